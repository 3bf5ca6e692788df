//! Which servers a node asks, and in which order: those in the directory's settings, or those that
//! DNS names for its domain, the controllers of the node's own site first.
//!
//! Only the first logins after a start wait for DNS. Later the list is renewed in the background, and
//! stays as it is while DNS does not answer.

pub(super) mod dns;
mod site;

use std::cmp::Reverse;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

pub(super) use dns::DnsError;
use dns::ServiceRecord;
use rustls::ClientConfig;
use tokio::sync::watch;
use tokio::time::Instant;
use watchword_base::connect::{Dial, over_tcp};
use watchword_base::error_chain::chain;
use watchword_core::directory::{Ldap, LdapServer, Security, Trust};
use watchword_core::limits::DIRECTORY_SERVERS_MAX;
use watchword_keys::tls::{self, TrustError};

use super::server::Server;

/// How long a node uses what DNS has said before it asks again.
const LOOKUP_INTERVAL: Duration = Duration::from_secs(60);
const LDAP_PORT: u16 = 389;
pub(super) const LDAPS_PORT: u16 = 636;

/// Where the servers of a directory are, and how to connect to them.
#[derive(Clone, Debug)]
pub struct Location {
    /// The domain whose DNS records name the servers. Empty: only `servers` count.
    pub domain: Arc<str>,
    /// The servers that an administrator has named or seen.
    pub servers: Arc<[LdapServer]>,
    /// How connections to the servers in DNS are protected.
    pub security: Security,
    /// The certificates to trust.
    pub trust: Trust,
    /// How long one operation may take.
    pub timeout: Duration,
}

impl From<&Ldap> for Location {
    fn from(settings: &Ldap) -> Self {
        Self {
            domain: settings.domain.clone(),
            servers: settings.servers.clone(),
            security: settings.servers.first().map_or(Security::StartTls, |one| one.security),
            trust: settings.trust.clone(),
            timeout: Duration::from_millis(settings.timeout_ms),
        }
    }
}

/// Keeps the list of a directory's servers up to date.
pub(super) struct Locator {
    location: Location,
    tls: Arc<ClientConfig>,
    dial: Dial,
    found: watch::Sender<ServerList>,
    /// When the first and the latest lookup began.
    lookups: Mutex<Option<(Instant, Instant)>>,
}

/// The servers, the preferred one first.
#[derive(Clone, Default)]
pub(super) struct ServerList {
    pub(super) servers: Arc<[Arc<Server>]>,
    /// The address of each, and whether it serves the node's site.
    pub(super) addresses: Vec<(LdapServer, bool)>,
    pub(super) site: Option<String>,
    /// Whether a lookup has ended, with or without success.
    is_settled: bool,
}

impl Locator {
    /// Starts with the servers in `location`. Asks nobody yet.
    pub(super) fn new(location: Location) -> Result<Self, TrustError> {
        Self::dialling(location, over_tcp())
    }

    /// The same, but `dial` opens the connections to the servers.
    pub(super) fn dialling(location: Location, dial: Dial) -> Result<Self, TrustError> {
        let tls = Arc::new(tls::tls_client(&location.trust)?);
        let addresses = location.servers.iter().map(|server| (server.clone(), false)).collect();
        let (found, lookups) = (watch::Sender::new(ServerList::default()), Mutex::default());
        let locator = Self { location, tls, dial, found, lookups };
        locator.publish(addresses, None);
        Ok(locator)
    }

    /// The servers to ask now. Begins a lookup if one is due.
    pub(super) async fn servers(self: &Arc<Self>) -> Arc<[Arc<Server>]> {
        if !self.location.domain.is_empty() {
            let deadline = self.renew() + self.location.timeout;
            let mut found = self.found.subscribe();
            // If DNS is slow, the servers in the settings must do.
            let settled = async move { found.wait_for(|list| list.is_settled).await.is_ok() };
            let _ = tokio::time::timeout_at(deadline, settled).await;
        }
        self.found.borrow().servers.clone()
    }

    /// Where it looks for servers.
    pub(super) fn location(&self) -> &Location {
        &self.location
    }

    /// The list as it is.
    pub(super) fn list(&self) -> ServerList {
        self.found.borrow().clone()
    }

    /// Begins a lookup in the background if one is due. Returns when the first one began.
    fn renew(self: &Arc<Self>) -> Instant {
        let now = tokio::time::Instant::now();
        let mut lookups = self.lookups.lock().unwrap_or_else(PoisonError::into_inner);
        let first = match *lookups {
            Some((first, latest)) if now < latest + LOOKUP_INTERVAL => return first,
            Some((first, _)) => first,
            None => now,
        };
        *lookups = Some((first, now));
        let locator = self.clone();
        tokio::spawn(async move {
            if let Err(error) = locator.look_up().await {
                tracing::warn!(error = chain(&error), "keeping the directory servers known so far");
            }
            locator.found.send_modify(|list| list.is_settled = true);
        });
        first
    }

    /// Asks DNS for the domain's servers, and one of them for this node's site.
    pub(super) async fn look_up(&self) -> Result<(), DnsError> {
        let Location { domain, timeout, .. } = &self.location;
        let all = dns::ldap_servers(domain, None).await?;
        let controllers = self.location.ordered(Vec::new(), all.clone());
        let controllers: Vec<_> = controllers.into_iter().map(|(address, _)| address).collect();
        if let (true, Some(record)) = (controllers.is_empty(), all.first()) {
            return Err(DnsError::Outside { domain: domain.clone(), host: record.host.clone() });
        }
        let site = match site::of_this_host(controllers, domain, &self.tls, *timeout).await {
            Some(site) => site,
            None => self.list().site,
        };
        let near = match &site {
            // A site need not have controllers or records. The others still serve.
            Some(site) => dns::ldap_servers(domain, Some(site)).await.unwrap_or_default(),
            None => Vec::new(),
        };
        let mut addresses = self.location.ordered(near, all);
        addresses.truncate(DIRECTORY_SERVERS_MAX);
        self.publish(addresses, site);
        Ok(())
    }

    /// Replaces the list. A server that stays keeps its connections and its health.
    fn publish(&self, addresses: Vec<(LdapServer, bool)>, site: Option<String>) {
        self.found.send_modify(|list| {
            let server = |(address, _): &(LdapServer, bool)| {
                let mut known = list.addresses.iter().zip(list.servers.iter());
                let kept = known.find(|((old, _), _)| old == address).map(|(_, one)| one.clone());
                let (tls, timeout) = (self.tls.clone(), self.location.timeout);
                let dial = self.dial.clone();
                kept.unwrap_or_else(|| Arc::new(Server::new(address.clone(), tls, dial, timeout)))
            };
            let servers = addresses.iter().map(server).collect();
            *list = ServerList { servers, addresses, site, is_settled: list.is_settled };
        });
    }
}

impl Location {
    /// The servers of the node's site, then all others, each with whether it is of the site.
    ///
    /// Weights only sort, and nothing is drawn at random: all nodes of a site then ask the same
    /// controller, so a new password works at each of them at once.
    fn ordered(
        &self,
        near: Vec<ServiceRecord>,
        all: Vec<ServiceRecord>,
    ) -> Vec<(LdapServer, bool)> {
        let mut ordered: Vec<(LdapServer, bool)> = Vec::new();
        for (mut records, is_in_site) in [(near, true), (all, false)] {
            records.retain(|record| self.may_ask(&record.host));
            records.sort_by_key(|one| {
                (one.priority, !self.names(&one.host), Reverse(one.weight), one.host.clone())
            });
            for record in records {
                if !ordered.iter().any(|(known, _)| known.host == record.host) {
                    ordered.push((self.address(record), is_in_site));
                }
            }
        }
        ordered
    }

    /// Whether DNS may send passwords to `host`. Anybody who forges an answer could name a host of
    /// their own, with a valid certificate for its name (RFC 9525 section 6.1.1).
    fn may_ask(&self, host: &str) -> bool {
        let inner = host.strip_suffix(&*self.domain);
        inner.is_some_and(|inner| inner.is_empty() || inner.ends_with('.')) || self.names(host)
    }

    fn names(&self, host: &str) -> bool {
        self.servers.iter().any(|server| server.host.eq_ignore_ascii_case(host))
    }

    /// DNS has no records for `ldaps://`, which listens beside the usual port.
    fn address(&self, ServiceRecord { host, port, .. }: ServiceRecord) -> LdapServer {
        let (security, port) = match (self.security, port) {
            (Security::Tls, LDAP_PORT) | (_, LDAPS_PORT) => (Security::Tls, LDAPS_PORT),
            other => other,
        };
        LdapServer { host, port, security }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn record(host: &str, priority: u16, weight: u16) -> ServiceRecord {
        ServiceRecord { host: host.into(), port: LDAP_PORT, priority, weight }
    }

    fn location(security: Security) -> Location {
        let seen = LdapServer { host: "seen.elsewhere.test".into(), port: LDAP_PORT, security };
        Location {
            domain: "corp.test".into(),
            servers: [seen].into(),
            security,
            trust: Trust::Fingerprints(Arc::default()),
            timeout: Duration::from_secs(1),
        }
    }

    fn urls(addresses: &[(LdapServer, bool)]) -> Vec<String> {
        addresses.iter().map(|(address, _)| address.to_string()).collect()
    }

    #[test]
    fn the_controllers_of_the_own_site_come_first() {
        let all = vec![
            record("spare.corp.test", 10, 100),
            record("near.corp.test", 0, 100),
            record("a.corp.test", 0, 50),
            record("b.corp.test", 0, 100),
        ];
        let ordered = location(Security::Tls).ordered(vec![record("near.corp.test", 5, 0)], all);
        let hosts = ["near", "b", "a", "spare"];
        assert_eq!(urls(&ordered), hosts.map(|host| format!("ldaps://{host}.corp.test:636")));
        assert_eq!(ordered.iter().filter(|(_, is_in_site)| *is_in_site).count(), 1);
    }

    #[test]
    fn dns_cannot_send_passwords_to_a_host_outside_the_domain() {
        let hosts =
            ["dc.corp.test", "dc.evilcorp.test", "corp.test.evil.test", "seen.elsewhere.test"];
        let all = hosts.map(|host| record(host, 0, 0)).to_vec();
        let ordered = location(Security::StartTls).ordered(Vec::new(), all);
        assert_eq!(urls(&ordered), ["ldap://seen.elsewhere.test:389", "ldap://dc.corp.test:389"]);
    }

    #[test]
    fn a_server_that_stays_in_dns_keeps_its_connections() {
        let locator = Locator::new(location(Security::StartTls)).expect("is set up");
        let before = locator.list().servers;
        let all = vec![record("new.corp.test", 0, 0), record("seen.elsewhere.test", 1, 0)];
        locator.publish(locator.location.ordered(Vec::new(), all), None);
        let after = locator.list().servers;
        assert_eq!(after.len(), 2);
        assert!(Arc::ptr_eq(&before[0], &after[1]));
    }
}
