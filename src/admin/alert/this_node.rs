//! The alerts that only this node knows: requests that it drops, and servers that it cannot reach.

use std::time::Duration;

use watchword_api::{AlertCode, AlertView};
use watchword_auth::RecentError;
use watchword_base::clock::{self, rfc3339};
use watchword_cluster::set_aside_archives;
use watchword_core::directory::DirectoryKind;
use watchword_core::id::DirectoryId;
use watchword_core::node::NodeId;
use watchword_core::provider::Medium;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_domain_applications::client::requests::sighting::has_gateway_at;
use watchword_domain_applications::client::setup::LDAP_STRANGER;
use watchword_domain_applications::logout::alert::rejected_logout_alerts;
use watchword_domain_provisioning::directory::health::with_service_account_alerts;

use crate::{Admin, DirectoryStatus};

/// How many throttled origins an alert names.
const ORIGINS_NAMED_MAX: usize = 10;

impl Admin {
    pub(crate) fn own_alerts(&self, state: &State) -> Vec<AlertView> {
        let node = self.node();
        let errors = self.logins.observations.recent_errors.with_ages().into_iter();
        let errors = errors.filter(|(error, age)| !self.is_resolved(state, error, *age));
        let errors = errors.map(|(error, age)| with_last_seen(of_error(node, error), age));
        // A follower posts only while it is cut off, which mostly fails. No later post would end that alert.
        let mut providers = state.providers();
        providers
            .retain(|(_, it)| it.fields.gateway.medium() != Medium::Alert || self.replica.leads());
        let providers = providers.into_iter().filter_map(|provider| {
            let (name, why) =
                (&provider.1.fields.name, self.reach.deliveries.failure_of(&provider)?);
            let text = format!(
                "Provider \"{name}\" failed to deliver the last message from node {node}: {why}. \
                 This alert clears when the provider accepts a message from that node. The outbox \
                 lists the messages that wait or have failed."
            );
            let age = self.reach.deliveries.idle_time_of(provider.0)?;
            Some(with_last_seen(AlertCode::DeliveryFailed.about(name, text), age))
        });
        let failure = self.services.syslog.failure().or_else(|| self.services.accounting.failure());
        let syslog = failure.map(|why| {
            let server = state.settings().syslog_server();
            let text = format!("Cannot send events to syslog server {server}: {why}.");
            AlertCode::SyslogUnavailable.about(&server, text)
        });
        let ldap = self.host.ldap_ports.borrow().failure.as_ref().map(|why| {
            let text = format!("Node {node} cannot open its LDAP ports: {why}.");
            AlertCode::LdapPortUnavailable.about(node, text)
        });
        let alerts = errors.chain(providers).chain(syslog).chain(ldap).chain(self.archive_alert());
        let alerts = alerts
            .chain(rejected_logout_alerts(self, &self.services.request_log.logouts, state))
            .chain(self.services.declaration.alert(self, state));
        let alerts = alerts.chain(self.overload_alert()).chain(self.slow_directory_alerts(state));
        let alerts = alerts.chain(DirectoryStatus::of(self).forwarding_alerts(state));
        with_service_account_alerts(self, state, alerts.chain(self.spray_alert()).collect())
    }

    fn overload_alert(&self) -> Option<AlertView> {
        let age = self.logins.decider.admission.last_overload()?;
        let node = self.node();
        let code = AlertCode::NodeOverloaded;
        let text = format!(
            "Node {node} rejected sign-ins because they arrived faster than the cluster could process \
             them. Check CPU and disk on this node and on the leader."
        );
        Some(with_last_seen(code.about(format!("{node} {code}"), text), age))
    }

    fn slow_directory_alerts(&self, state: &State) -> Vec<AlertView> {
        let node = self.node();
        let code = AlertCode::DirectorySlow;
        let alert = |(id, time): (DirectoryId, Duration)| {
            // A RADIUS server may be waiting for its user.
            let directory =
                state.directory(id).filter(|it| !matches!(it.kind, DirectoryKind::Radius(_)))?;
            let name = &directory.name;
            let text = format!(
                "Directory \"{name}\" takes {:.1} s to verify a password for node {node}, so sign-ins \
                 may time out. Check its servers and the network to them.",
                time.as_secs_f64()
            );
            Some(code.about(format!("{name} {code}"), text))
        };
        self.logins.observations.slow_directories().into_iter().filter_map(alert).collect()
    }

    /// One alert for all throttled origins, because an attacker may have thousands.
    fn spray_alert(&self) -> Option<AlertView> {
        let (node, code) = (self.node(), AlertCode::PasswordSpray);
        let origins = self.logins.limits.throttled_origins();
        let (named, others) = origins.split_at(origins.len().min(ORIGINS_NAMED_MAX));
        (!named.is_empty()).then(|| {
            let named = named.join(", ");
            let others = match others.len() {
                0 => String::new(),
                count => format!(" and {count} more"),
            };
            let text = format!(
                "Node {node} is throttling sign-ins from {named}{others}: too many different \
                 usernames failed. Users who have signed in from there before are not affected. \
                 If you do not recognize an address, block it at your firewall."
            );
            code.about(format!("{node} {code}"), text)
        })
    }

    /// Records that were set aside are missing from the logs, and no retention period erases them.
    fn archive_alert(&self) -> Option<AlertView> {
        let (node, code) = (self.node(), AlertCode::ArchiveSetAside);
        let folders = set_aside_archives(self.host.data_dir.as_deref()?)
            .inspect_err(|error| tracing::debug!(%error, "cannot look for set-aside archives"))
            .ok()?;
        let folders: Vec<_> = folders.iter().map(|folder| folder.display().to_string()).collect();
        (!folders.is_empty()).then(|| {
            let text = format!(
                "Node {node} moved archive files that it cannot verify to {}. They are not part of \
                 the sign-in log or audit log, and never expire. Move them out of the data \
                 directory, or delete them.",
                folders.join(", ")
            );
            code.about(format!("{node} {code}"), text)
        })
    }

    /// Whether the cause of an error that was last seen `age` ago is gone.
    fn is_resolved(&self, state: &State, error: &RecentError, age: Duration) -> bool {
        match error {
            RecentError::Directory(name) => state.directory_by_name(name).is_none(),
            RecentError::UnknownLdapClient(from) => state.ldap_client(*from).is_some(),
            RecentError::UnknownClient(from) => has_gateway_at(state, *from),
            // Of several gateways behind one address, one may work while another does not.
            RecentError::WrongSecret(from)
            | RecentError::Unsigned(from)
            | RecentError::UnknownNasIdentifier(from, _)
            | RecentError::WrongPlugInKey(from)
            | RecentError::MisplacedPlugIn(from) => {
                let latest = self.logins.observations.request_log.latest_from(*from);
                latest.is_some_and(|(client, since)| {
                    let radius = state.client(client).and_then(|client| client.radius());
                    since < age && radius.is_none_or(|radius| !radius.shared_address)
                })
            }
            RecentError::AmbiguousClient(_) | RecentError::ProxyHeader(_) => false,
        }
    }
}

/// Adds when the error last happened. The node learns of a repair only from the next request, so the
/// reader must be able to tell that an alert is older than the repair.
fn with_last_seen(alert: AlertView, age: Duration) -> AlertView {
    let time = rfc3339(Timestamp(clock::now().0.saturating_sub(clock::in_ms(age))));
    AlertView { text: format!("{} Last seen at {time}.", alert.text), ..alert }
}

fn of_error(node: NodeId, error: RecentError) -> AlertView {
    let dropped = |code: AlertCode, from, why: &str| {
        code.about(from, format!("Node {node} is dropping requests from {from}: {why}"))
    };
    match error {
        RecentError::Directory(name) => {
            let text = format!(
                "Directory \"{name}\" did not respond to node {node}, so its users could not sign in."
            );
            AlertCode::DirectoryUnavailable.about(name, text)
        }
        RecentError::WrongSecret(from) => {
            dropped(AlertCode::SharedSecretMismatch, from, "the shared secret does not match.")
        }
        RecentError::Unsigned(from) => {
            let why = "the RADIUS client does not send Message-Authenticator.";
            dropped(AlertCode::MessageAuthenticatorMissing, from, why)
        }
        RecentError::UnknownClient(from) => dropped(
            AlertCode::UnknownRadiusClient,
            from,
            "no application is configured for this IP address.",
        ),
        RecentError::UnknownNasIdentifier(from, name) if name.is_empty() => {
            let why = "the RADIUS client does not send a NAS-Identifier, but the application requires \
                 one.";
            dropped(AlertCode::UnknownNasIdentifier, from, why)
        }
        RecentError::UnknownNasIdentifier(from, name) => {
            let why = format!("NAS-Identifier {name:?} is not configured for the application.");
            dropped(AlertCode::UnknownNasIdentifier, from, &why)
        }
        RecentError::AmbiguousClient(from) => {
            let why = "the requests match several applications that share this IP address. Enable \
                       Message-Authenticator on the RADIUS client, or enter its NAS-Identifier.";
            dropped(AlertCode::AmbiguousRadiusClient, from, why)
        }
        RecentError::WrongPlugInKey(from) => dropped(
            AlertCode::InvalidPlugInKey,
            from,
            "the plug-in's URL path does not contain a valid API key.",
        ),
        RecentError::MisplacedPlugIn(from) => {
            let why = "the plug-in's API key belongs to an application that does not allow this \
                       IP address.";
            dropped(AlertCode::PlugInAddressMismatch, from, why)
        }
        RecentError::ProxyHeader(problem) => {
            let subject = format!("{} {}", problem.section, problem.from);
            let text = format!("Node {node} is rejecting requests: {problem}.");
            AlertCode::ProxyProtocolMismatch.about(subject, text)
        }
        RecentError::UnknownLdapClient(from) => {
            let text = format!(
                "Node {node} is rejecting LDAP requests from {from}: no LDAP application is \
                 configured for this IP address."
            );
            AlertCode::UnknownLdapClient.about(format!("{LDAP_STRANGER}{from}"), text)
        }
    }
}
