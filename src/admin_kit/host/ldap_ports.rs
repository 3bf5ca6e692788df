//! Where the nodes answer LDAP, and whether a directory leads back to them.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use watchword_api::{LdapListenerView, StatusView};
use watchword_core::directory::LdapServer;
use watchword_core::state::State;
use watchword_keys::certificate::ServerCertificate;

use crate::address::host_and_port;
use crate::{AdminError, Caller, Result};

/// How long DNS may take. A name that it does not resolve leads nowhere.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(1);

/// The ports at which a node answers LDAP.
#[derive(Clone, Default)]
pub struct LdapPorts {
    /// Those that begin without TLS.
    pub plain: Vec<SocketAddr>,
    /// Those that begin with it.
    pub tls: Vec<SocketAddr>,
    /// The certificate that they show.
    pub certificate: Option<Arc<ServerCertificate>>,
    /// Why the ports that the settings ask for are not open.
    pub failure: Option<String>,
}

impl LdapPorts {
    /// The ports, as applications reach them at a node called `own_host`.
    fn views(&self, own_host: &str) -> Vec<LdapListenerView> {
        let is_certified = |host: &str| self.certificate.as_ref().is_some_and(|it| it.is_for(host));
        let view = |scheme: &str, address: &SocketAddr| {
            let ip = address.ip();
            let is_name_better =
                !ip.is_loopback() && !is_certified(&ip.to_string()) && is_certified(own_host);
            let host = match ip.is_unspecified() || is_name_better {
                true => own_host.to_owned(),
                false => ip.to_string(),
            };
            let url = match host.contains(':') {
                true => format!("{scheme}://[{host}]:{}", address.port()),
                false => format!("{scheme}://{host}:{}", address.port()),
            };
            let (has_tls, is_certified) = (self.certificate.is_some(), is_certified(&host));
            LdapListenerView { url, address: *address, has_tls, is_certified }
        };
        let tls = self.tls.iter().map(|address| view("ldaps", address));
        tls.chain(self.plain.iter().map(|address| view("ldap", address))).collect()
    }
}

pub fn ldap_listeners(caller: &Caller, state: &State) -> Vec<LdapListenerView> {
    let own = state.nodes().get(caller.node()).and_then(|node| node.address.rsplit_once(':'));
    caller
        .host
        .ldap_ports
        .borrow()
        .views(own.map_or("localhost", |(host, _)| host.trim_matches(['[', ']'])))
}

/// Refuses servers of a directory that are a node's own LDAP port: the node would ask itself.
pub async fn refuse_loop(caller: &Caller, servers: &[LdapServer]) -> Result<()> {
    // Clusters without LDAP applications need not wait for the other nodes.
    let ports = caller.host.ldap_ports.borrow().clone();
    if ports.plain.is_empty() && ports.tls.is_empty() {
        return Ok(());
    }
    let nodes = caller.statuses(&caller.state().await?).await;
    find_loop(servers, &nodes).await.map_or(Ok(()), |why| Err(AdminError::invalid(why)))
}

/// Says which of a directory's servers is a port of one of the nodes, if any is.
pub async fn find_loop(servers: &[LdapServer], nodes: &[StatusView]) -> Option<String> {
    let mut checks = Vec::new();
    for server in servers {
        for status in nodes {
            for listener in status.ldap.iter().filter(|it| it.address.port() == server.port) {
                checks.push(async move {
                    leads_to(server, listener).await.then_some((server, status.node))
                });
            }
        }
    }
    let (server, node) = join_all(checks).await.into_iter().flatten().next()?;
    Some(format!(
        "{server} is Watchword node {node}, not a directory server; enter the directory's own \
         servers here, and use node addresses only in applications"
    ))
}

async fn leads_to(server: &LdapServer, listener: &LdapListenerView) -> bool {
    let (targets, bound) = (addresses_of(&server.host).await, listener.address.ip());
    if !bound.is_unspecified() {
        return targets.contains(&bound);
    }
    let host = listener.url.split_once("://").and_then(|(_, rest)| host_and_port(rest, 0));
    let own = addresses_of(host.map_or("", |(host, _)| host)).await;
    targets.iter().any(|target| target.is_loopback() || own.contains(target))
}

async fn addresses_of(host: &str) -> Vec<IpAddr> {
    match tokio::time::timeout(LOOKUP_TIMEOUT, tokio::net::lookup_host((host, 0))).await {
        Ok(Ok(found)) => found.map(|address| address.ip()).collect(),
        Ok(Err(_)) | Err(_) => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use watchword_core::directory::Security;

    use super::*;

    fn listener(bound: &str, own_host: &str) -> LdapListenerView {
        let ports = LdapPorts { plain: vec![bound.parse().unwrap()], ..LdapPorts::default() };
        ports.views(own_host).remove(0)
    }

    #[test]
    fn an_application_is_never_told_to_connect_to_any_address() {
        assert_eq!(listener("0.0.0.0:389", "n1.example.org").url, "ldap://n1.example.org:389");
        assert_eq!(listener("[::]:389", "2001:db8::1").url, "ldap://[2001:db8::1]:389");
        assert_eq!(listener("192.0.2.7:1389", "n1.example.org").url, "ldap://192.0.2.7:1389");
    }

    #[tokio::test]
    async fn a_directory_on_another_address_of_the_same_host_is_no_loop() {
        for (bound, host, is_loop) in [
            ("0.0.0.0:389", "192.0.2.1", true),
            ("0.0.0.0:389", "127.0.0.1", true),
            ("0.0.0.0:389", "192.0.2.2", false),
            ("192.0.2.1:389", "192.0.2.1", true),
            ("192.0.2.1:389", "127.0.0.1", false),
        ] {
            let server = LdapServer { host: host.into(), port: 389, security: Security::None };
            let found = leads_to(&server, &listener(bound, "192.0.2.1")).await;
            assert_eq!(found, is_loop, "{host} and {bound}");
        }
    }
}
