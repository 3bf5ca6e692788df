//! The certificate that all nodes show for HTTPS, and the ACME order that renews it.
//!
//! This crate cannot read a certificate. The node that proposes one has checked it. Each step of an
//! order is recorded here, so that a new leader continues the order of the old one.

use std::sync::Arc;

use crate::directory::Trust;
use crate::sealed::Sealed;
use crate::state::State;
use crate::time::Timestamp;

/// What the cluster knows about its certificate.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Https {
    /// The certificate. It is replaced, but never removed.
    pub certificate: Option<HttpsCertificate>,
    /// The authority from which the leader gets certificates.
    pub acme: Option<Acme>,
    /// How far the leader is with the next certificate.
    pub order: OrderProgress,
    /// Counts the changes of the fields above.
    pub revision: u64,
    /// The certificate that PEAP and EAP-TTLS use in place of `certificate`.
    pub eap_certificate: Option<HttpsCertificate>,
}

/// A certificate with its key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HttpsCertificate {
    /// The certificate in DER, followed by those that lead to its authority.
    pub chain: Arc<[Arc<[u8]>]>,
    /// Its private key in DER.
    pub key: Sealed,
}

/// An account at an ACME authority (RFC 8555), and what to order there.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Acme {
    /// The URL of the authority's directory.
    pub directory: Arc<str>,
    /// How to recognise the authority's server.
    pub trust: Trust,
    /// The host names of the certificate.
    pub names: Arc<[Arc<str>]>,
    /// The mail address that the authority has for the account. May be empty.
    pub contact: Arc<str>,
    /// How the authority checks the names.
    pub challenge: AcmeChallenge,
    /// The key id of the external account that the account is bound to. May be empty.
    pub external_account: Arc<str>,
    /// The URL of the account.
    pub account: Arc<str>,
    /// The private key of the account.
    pub account_key: Sealed,
    /// The private key of each certificate. It stays, because clients may know it by its fingerprint.
    pub certificate_key: Sealed,
    /// The type of that key.
    pub key_type: AcmeKeyType,
}

/// The type of an ordered certificate's key.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum AcmeKeyType {
    /// ECDSA on P-256.
    #[default]
    EcdsaP256,
    /// RSA with 2048 bits.
    Rsa2048,
}

/// How an authority checks that a name leads to the nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AcmeChallenge {
    /// By a TLS handshake at port 443 (TLS-ALPN-01, RFC 8737).
    TlsAlpn,
    /// By a request at port 80 (HTTP-01, RFC 8555 section 8.3).
    Http,
    /// By a TXT record in DNS (DNS-01, RFC 8555 section 8.4).
    Dns,
}

/// How far the leader is with the next certificate.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OrderProgress {
    /// From when on the leader works on it. `None`: at once.
    pub due: Option<Timestamp>,
    /// The order, once the authority has taken it.
    pub open: Option<OpenOrder>,
    /// Why the last attempt has failed.
    pub failure: Option<OrderFailure>,
}

/// An order that the authority has taken.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OpenOrder {
    /// Its URL.
    pub url: Arc<str>,
    /// For each name that the authority will check: the name, and the key authorization that any
    /// node answers with (RFC 8555 section 8.1). They are not secret.
    pub answers: Arc<[(Arc<str>, Arc<str>)]>,
}

/// Attempts that have failed in a row.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OrderFailure {
    /// How many.
    pub count: u32,
    /// Why the last one has failed.
    pub reason: Arc<str>,
    /// Whether the authority has said to wait until the next attempt is due.
    pub is_rate_limit: bool,
}

impl State {
    /// What the cluster knows about its certificate.
    pub fn https(&self) -> &Arc<Https> {
        &self.https
    }

    /// The same, for a change, which this counts.
    pub(crate) fn change_https(&mut self) -> &mut Https {
        let https = Arc::make_mut(&mut self.https);
        https.revision += 1;
        https
    }
}
