//! What the configuration file says about this node.

pub mod ldap_ports;

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;

use tokio::sync::watch;
use watchword_keys::certificate::ServerCertificate;

use self::ldap_ports::LdapPorts;

/// Where a node listens and keeps its data. The default has neither ports nor a disk.
pub struct Host {
    /// The certificates that the node shows, by the sections of its file that name them.
    pub certificates: Vec<(&'static str, Arc<ServerCertificate>)>,
    /// Where the node answers RADIUS sign-ins.
    pub radius_addresses: Vec<SocketAddr>,
    /// Where the node answers LDAP.
    pub ldap_ports: watch::Receiver<LdapPorts>,
    /// The name of the host with its domain, if the node's record has only the short one.
    pub full_host_name: Option<String>,
    /// Where the node serves the API.
    pub api_address: Option<SocketAddr>,
    /// Whether the console has an address of its own, at which there is no portal.
    pub is_console_apart: bool,
    /// Where the node keeps its data, if it has a disk.
    pub data_dir: Option<PathBuf>,
}

impl Default for Host {
    fn default() -> Self {
        Self {
            certificates: Vec::new(),
            radius_addresses: Vec::new(),
            ldap_ports: watch::channel(LdapPorts::default()).1,
            full_host_name: None,
            api_address: None,
            is_console_apart: false,
            data_dir: None,
        }
    }
}
