//! The LDAP ports of a node whose file has no `[ldap]` section. They follow the cluster's settings
//! `ldap.port` and `ldap.tls_port`, so an administrator can open them without a shell or a restart.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use watchword_admin::LdapPorts;
use watchword_auth::Logins;
use watchword_base::error_chain::chain;
use watchword_front_ldap::LdapConfig;
use watchword_keys::certificate::ServerCertificate;

use super::ldap::LdapSockets;
use super::port_gate::PortGate;

/// Pause between two looks at the settings, and between two tries to open a port.
const PAUSE: Duration = Duration::from_secs(1);

pub(super) struct LdapBySettings {
    /// The interfaces to listen on: those of RADIUS, which serves the same network.
    pub(super) interfaces: Vec<IpAddr>,
    /// The certificate of HTTPS, if the node serves that.
    pub(super) certificate: Option<Arc<ServerCertificate>>,
    pub(super) logins: Logins,
    pub(super) gate: PortGate,
    pub(super) tasks: TaskTracker,
    /// Tells the node's status which ports are open.
    pub(super) ports: watch::Sender<LdapPorts>,
}

/// The addresses that the settings ask for.
#[derive(PartialEq)]
struct Addresses {
    plain: Vec<SocketAddr>,
    tls: Vec<SocketAddr>,
}

impl LdapBySettings {
    /// Keeps the ports as the settings say, until `stop`.
    pub(super) async fn follow(self, stop: CancellationToken) {
        let following = async {
            loop {
                let (wanted, close) = (self.wanted(), stop.child_token());
                let is_open = self.open(&wanted, &close);
                while is_open && self.wanted() == wanted {
                    sleep(PAUSE).await;
                }
                close.cancel();
                // The old sockets need a moment to close.
                sleep(PAUSE).await;
            }
        };
        stop.run_until_cancelled(following).await;
    }

    fn wanted(&self) -> Addresses {
        let addresses = |port: u64| {
            let port = u16::try_from(port).ok().filter(|port| *port != 0);
            self.interfaces.iter().filter_map(|ip| Some(SocketAddr::new(*ip, port?))).collect()
        };
        let has_tls = self.certificate.is_some();
        self.logins.look(|state| Addresses {
            plain: addresses(state.settings().ldap_port()),
            tls: if has_tls { addresses(state.settings().ldap_tls_port()) } else { Vec::new() },
        })
    }

    /// Serves these addresses until `close`. Returns whether they could be bound.
    fn open(&self, wanted: &Addresses, close: &CancellationToken) -> bool {
        if wanted.plain.is_empty() && wanted.tls.is_empty() {
            self.ports.send_replace(LdapPorts::default());
            return true;
        }
        let config = LdapConfig {
            listen: wanted.plain.clone(),
            tls_listen: Some(wanted.tls.clone()),
            ..LdapConfig::default()
        };
        match LdapSockets::bind(&config, self.certificate.clone()) {
            Ok(sockets) => {
                tracing::info!(ldap = ?wanted.plain, ldaps = ?wanted.tls, "listening for LDAP");
                self.ports.send_replace(sockets.ports.clone());
                sockets.serve(&self.logins, &self.gate, close, &self.tasks);
                true
            }
            Err(error) => {
                let failure = Some(chain(&error));
                if self.ports.borrow().failure != failure {
                    tracing::warn!(error = chain(&error), "cannot listen for LDAP; will retry");
                }
                self.ports.send_replace(LdapPorts { failure, ..LdapPorts::default() });
                false
            }
        }
    }
}
