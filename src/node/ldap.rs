//! The sockets of the LDAP front, and its start.

use std::net::SocketAddr;
use std::sync::Arc;

use rustls::ServerConfig;
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use watchword_admin::LdapPorts;
use watchword_auth::Logins;
use watchword_base::balancer::{BalancedListener, BalancerRanges, ClosingListener};
use watchword_base::connect::listen;
use watchword_front_ldap::{LdapConfig, LdapFront, Port};
use watchword_keys::certificate::ServerCertificate;

use super::NodeError;
use super::port_gate::PortGate;
use super::services::files_max;

/// Files that stay free for the rest of the node, most of them for apps. If the process may open
/// few, half of them stay free.
const OTHER_FILES: usize = 5_120;

/// The sockets for LDAP, bound and not served yet.
#[derive(Default)]
pub(super) struct LdapSockets {
    listeners: Vec<(TcpListener, Port)>,
    pub(super) ports: LdapPorts,
    tls: Option<Arc<ServerConfig>>,
    connections_max: usize,
    balancers: BalancerRanges,
}

impl LdapSockets {
    pub(super) fn bind(
        config: &LdapConfig,
        certificate: Option<Arc<ServerCertificate>>,
    ) -> Result<Self, NodeError> {
        let tls = certificate.clone().map(LdapFront::tls).transpose()?;
        let mut listeners = Vec::new();
        let mut bind = |addresses: &[SocketAddr], port, what| {
            let bound = addresses.iter().map(|&address| {
                let failed =
                    |source| NodeError::Bind { what, address: address.to_string(), source };
                let listener = listen(address).map_err(failed)?;
                let bound = listener.local_addr().map_err(failed)?;
                listeners.push((listener, port));
                Ok(bound)
            });
            bound.collect::<Result<Vec<_>, NodeError>>()
        };
        let ports = LdapPorts {
            plain: bind(&config.listen, Port::Plain, "LDAP")?,
            tls: bind(&config.tls_addresses(), Port::Tls, "LDAP over TLS")?,
            certificate,
            failure: None,
        };
        let connections_max = connections_within_files(config.connections_max);
        let balancers = config.proxy_protocol_from.clone();
        Ok(Self { listeners, ports, tls, connections_max, balancers })
    }

    /// Serves them behind `gate`, until `stop`.
    pub(super) fn serve(
        self,
        logins: &Logins,
        gate: &PortGate,
        stop: &CancellationToken,
        tasks: &TaskTracker,
    ) {
        let front = LdapFront::new(logins.binds(), self.tls, self.connections_max);
        for (listener, port) in self.listeners {
            let listener = ClosingListener::new(listener, gate.is_open());
            let listener = BalancedListener::new(
                listener,
                logins.observations.balancers("ldap", &self.balancers),
            );
            tasks.spawn(gate.hold(front.clone().serve(
                listener,
                port,
                stop.clone(),
                tasks.clone(),
            )));
        }
    }
}

/// How many of the `wanted` connections the process has files for. Each needs a second one, to the
/// directory. Without files, the node could not even write its log.
fn connections_within_files(wanted: usize) -> usize {
    let files = files_max();
    let possible = (files - OTHER_FILES.min(files / 2)) / 2;
    if possible < wanted {
        tracing::warn!(
            files,
            "the limit on open files allows only {possible} LDAP connections; raise it, or lower \
             [ldap] connections_max"
        );
    }
    wanted.min(possible)
}
