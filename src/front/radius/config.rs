//! The sections `[radius]` and `[radsec]` of the node's file.

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::time::Duration;

use serde::Deserialize;
use watchword_base::balancer::BalancerRanges;
use watchword_keys::certificate::CertificateFiles;

/// `[radius]`
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct RadiusConfig {
    /// Addresses to answer logins on.
    pub listen: Vec<SocketAddr>,
    /// Addresses to take accounting on.
    pub accounting: Vec<SocketAddr>,
    /// How many requests the node works on at once. It drops further ones. Requests that wait for
    /// their users' answers do not count.
    pub in_flight_max: usize,
    /// How long the node keeps a reply, to send it again for a copy of the request (RFC 5080
    /// section 2.2.2).
    #[serde(with = "humantime_serde")]
    pub duplicate_window: Duration,
    /// Load balancers that name the sender with the PROXY protocol.
    pub proxy_protocol_from: BalancerRanges,
    /// IP addresses that move to this node when another fails. No packet shows that an address is virtual.
    pub virtual_addresses: Vec<IpAddr>,
}

impl Default for RadiusConfig {
    fn default() -> Self {
        Self {
            listen: vec![SocketAddr::from(([0, 0, 0, 0], 1812))],
            accounting: vec![SocketAddr::from(([0, 0, 0, 0], 1813))],
            in_flight_max: 4_096,
            duplicate_window: Duration::from_secs(30),
            proxy_protocol_from: BalancerRanges::default(),
            virtual_addresses: Vec::new(),
        }
    }
}

/// `[radsec]`
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RadsecConfig {
    /// Addresses to answer RADIUS over TLS on.
    #[serde(default = "RadsecConfig::listen")]
    pub listen: Vec<SocketAddr>,
    /// The certificate, with its intermediate certificates: PEM, DER, PFX or P7B.
    pub certificate_file: PathBuf,
    /// Its private key, unless that is in the same file.
    pub key_file: Option<PathBuf>,
    /// The passphrase of these files, if they are encrypted.
    pub passphrase_file: Option<PathBuf>,
    /// Load balancers that name the sender with the PROXY protocol.
    #[serde(default)]
    pub proxy_protocol_from: BalancerRanges,
}

impl RadsecConfig {
    /// The files of its certificate.
    pub fn certificate(&self) -> CertificateFiles {
        CertificateFiles {
            certificate: self.certificate_file.clone(),
            key: self.key_file.clone(),
            passphrase: self.passphrase_file.clone(),
        }
    }

    fn listen() -> Vec<SocketAddr> {
        vec![SocketAddr::from(([0, 0, 0, 0], 2083))]
    }
}
