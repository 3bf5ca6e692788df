//! The sections `[https]` and `[metrics]` of the node's file.

use std::net::SocketAddr;
use std::path::PathBuf;

use ipnet::IpNet;
use serde::{Deserialize, Deserializer, de};
use watchword_auth::PagePorts;
use watchword_base::balancer::BalancerRanges;
use watchword_base::sender::{self, Proxies, ProxyHeader};
use watchword_keys::certificate::CertificateFiles;

/// `[https]`
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct HttpsConfig {
    /// Address to answer apps on, and programs.
    #[serde(default = "HttpsConfig::listen")]
    pub listen: SocketAddr,
    /// Another address for programs. Then the first one answers only apps, and can face the
    /// internet.
    pub sdk_listen: Option<SocketAddr>,
    /// An address of this host's own, for the same in the clear: browsers trust `http://localhost`
    /// without a certificate, so people can try everything there.
    pub local_listen: Option<SocketAddr>,
    /// Where the node answers an ACME authority that checks a name over plain HTTP; see
    /// [`Self::challenge_address`].
    pub challenge_listen: Option<SocketAddr>,
    /// The certificate, with its intermediate certificates: PEM, DER, PFX or P7B. Without it, the
    /// node shows the cluster's certificate, or else one that it has made itself.
    pub certificate_file: Option<PathBuf>,
    /// Its private key, unless that is in the same file.
    pub key_file: Option<PathBuf>,
    /// The passphrase of these files, if they are encrypted.
    pub passphrase_file: Option<PathBuf>,
    /// How many connections one address may have at once. Behind a load balancer without the PROXY
    /// protocol, all connections have the same address.
    #[serde(default = "HttpsConfig::connections_per_address")]
    pub connections_per_address: usize,
    /// Load balancers and proxies that name the sender of a request in a header. Nobody else is
    /// believed.
    #[serde(default, deserialize_with = "ranges")]
    pub proxies: Vec<IpNet>,
    /// The header that they write. `None`: either, and a request with both must name one sender.
    pub proxy_header: Option<ProxyHeader>,
    /// Load balancers that name the sender with the PROXY protocol.
    #[serde(default)]
    pub proxy_protocol_from: BalancerRanges,
}

impl HttpsConfig {
    /// The ports on which browsers get pages.
    pub fn page_ports(&self) -> PagePorts {
        let https = [Some(self.listen), self.sdk_listen].into_iter().flatten();
        PagePorts {
            https: https.map(|address| address.port()).collect(),
            local: self.local_listen.map(|address| address.port()),
        }
    }

    /// The files of its certificate, if it names any.
    pub fn certificate(&self) -> Option<CertificateFiles> {
        Some(CertificateFiles {
            certificate: self.certificate_file.clone()?,
            key: self.key_file.clone(),
            passphrase: self.passphrase_file.clone(),
        })
    }

    /// The address for HTTP-01 challenges: by default that of `listen`, with port 80.
    pub fn challenge_address(&self) -> SocketAddr {
        self.challenge_listen.unwrap_or(SocketAddr::new(self.listen.ip(), 80))
    }

    /// The proxies whose word counts.
    pub fn known_proxies(&self) -> Proxies {
        Proxies { ranges: self.proxies.clone(), header: self.proxy_header }
    }

    fn connections_per_address() -> usize {
        1_024
    }

    fn listen() -> SocketAddr {
        SocketAddr::from(([0, 0, 0, 0], 8443))
    }
}

fn ranges<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<IpNet>, D::Error> {
    let range = |text: String| {
        let invalid = || de::Error::custom(format!("{text:?} is not a valid IP address or range"));
        sender::range(&text).ok_or_else(invalid)
    };
    Vec::<String>::deserialize(deserializer)?.into_iter().map(range).collect()
}

/// `[metrics]`
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct MetricsConfig {
    /// Address of `/metrics`, `/health/live` and `/health/ready`.
    pub listen: SocketAddr,
}

impl Default for MetricsConfig {
    fn default() -> Self {
        Self { listen: SocketAddr::from(([127, 0, 0, 1], 7480)) }
    }
}
