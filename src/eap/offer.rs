//! What the server offers to a device: the methods, and the TLS of their tunnels.

use std::fmt;
use std::sync::Arc;

use rustls::ServerConfig;
use rustls::crypto::CryptoProvider;
use rustls::server::{NoServerSessionStorage, ResolvesServerCert};
use rustls::version::{TLS12, TLS13};

use crate::packet;

/// The methods of one conversation.
#[derive(Clone, Debug)]
pub struct Offer {
    /// Each method, with its inner method if it has a tunnel. The server proposes the first, and
    /// inside a tunnel the first of that tunnel. The device may ask for another.
    pub methods: Vec<(Method, Option<InnerMethod>)>,
    /// Without it, PEAP and EAP-TTLS are not offered.
    pub tls: Option<Tls>,
}

impl Offer {
    /// All that the server can do.
    pub const ALL_METHODS: [(Method, Option<InnerMethod>); 6] = [
        (Method::Peap, Some(InnerMethod::Mschapv2)),
        (Method::Peap, Some(InnerMethod::Gtc)),
        (Method::Ttls, Some(InnerMethod::Mschapv2)),
        (Method::Ttls, Some(InnerMethod::Gtc)),
        (Method::Ttls, Some(InnerMethod::Pap)),
        (Method::Mschapv2, None),
    ];

    /// The inner methods of `tunnel`.
    pub(crate) fn inside(&self, tunnel: Method) -> impl Iterator<Item = InnerMethod> {
        self.methods.iter().filter_map(move |(method, inner)| inner.filter(|_| *method == tunnel))
    }
}

/// A method that the gateway sees.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Method {
    /// PEAP, version 0 (MS-PEAP).
    Peap,
    /// EAP-TTLS, version 0 (RFC 5281).
    Ttls,
    /// EAP-MSCHAPv2 without a tunnel. Only for links that are protected otherwise, as in IKEv2.
    Mschapv2,
}

/// A method inside a tunnel.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InnerMethod {
    /// EAP-MSCHAPv2. In EAP-TTLS also MS-CHAPv2 without EAP.
    Mschapv2,
    /// EAP-GTC: the user types an answer to a prompt.
    Gtc,
    /// A name and a password. Only EAP-TTLS has it.
    Pap,
}

impl Method {
    pub(crate) fn eap_type(self) -> u8 {
        match self {
            Self::Peap => packet::PEAP,
            Self::Ttls => packet::TTLS,
            Self::Mschapv2 => packet::MSCHAPV2,
        }
    }
}

impl fmt::Display for Method {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Peap => "PEAP",
            Self::Ttls => "EAP-TTLS",
            Self::Mschapv2 => "EAP-MSCHAPv2",
        })
    }
}

impl fmt::Display for InnerMethod {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Mschapv2 => "MSCHAPv2",
            Self::Gtc => "GTC",
            Self::Pap => "PAP",
        })
    }
}

/// The versions of TLS that the server accepts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TlsVersions {
    /// For devices that propose TLS 1.3, but do not follow RFC 9427 in it.
    Tls12Only,
    /// The newest that the device proposes.
    Tls12And13,
}

/// The server's side of TLS. It is cheap to clone.
#[derive(Clone, Debug)]
pub struct Tls(pub(crate) Arc<ServerConfig>);

impl Tls {
    /// Shows `certificate`, and asks for none. It resumes no session: devices expect that a resumed
    /// session skips the inner method, and then nobody would decide the login.
    ///
    /// # Errors
    /// When `provider` has no cipher suite.
    pub fn new(
        provider: Arc<CryptoProvider>,
        certificate: Arc<dyn ResolvesServerCert>,
        versions: TlsVersions,
    ) -> Result<Self, rustls::Error> {
        let builder = ServerConfig::builder_with_provider(provider);
        let builder = match versions {
            TlsVersions::Tls12Only => builder.with_protocol_versions(&[&TLS12])?,
            TlsVersions::Tls12And13 => builder.with_protocol_versions(&[&TLS13, &TLS12])?,
        };
        let mut config = builder.with_no_client_auth().with_cert_resolver(certificate);
        config.session_storage = Arc::new(NoServerSessionStorage {});
        config.send_tls13_tickets = 0;
        Ok(Self(Arc::new(config)))
    }
}
