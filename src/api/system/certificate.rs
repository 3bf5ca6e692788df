//! The certificate that the nodes show for HTTPS, and the one for EAP.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::{Items, Json, NoContent};

/// The ACME directory of Let's Encrypt.
pub const LETS_ENCRYPT: &str = "https://acme-v02.api.letsencrypt.org/directory";

operations! {
    tag: "Nodes";
    service: Certificates;

    /// Show the cluster's certificate for HTTPS, and where its order stands.
    ShowCertificate: GET "/certificate" {
        audience: Needs(SeeNodes),
        answer: Json<HttpsView>,
    }

    /// List the certificate that each node shows. Nodes that are down or have no HTTPS are absent.
    ListNodeCertificates: GET "/certificate/nodes" {
        audience: Needs(SeeNodes),
        answer: Items<NodeHttpsView>,
    }

    /// Give the cluster a certificate. This ends ACME.
    UploadCertificate: POST "/certificate" {
        audience: Needs(EditNodes),
        influence: Everybody,
        body: Json<CertificateUpload>,
        answer: Json<HttpsView>,
    }

    /// Register at an ACME authority, and have the leader order and renew the certificate.
    OrderCertificate: POST "/certificate/acme" {
        audience: Needs(EditNodes),
        influence: Everybody,
        slow: true,
        body: Json<AcmeSpec>,
        answer: Json<HttpsView>,
    }

    /// Have the leader order the next certificate now.
    RenewCertificate: POST "/certificate/acme/renewal" {
        audience: Needs(EditNodes),
        influence: Everybody,
        answer: NoContent,
    }

    /// Order no more certificates. The present one stays.
    StopRenewal: DELETE "/certificate/acme" {
        audience: Needs(EditNodes),
        influence: Everybody,
        answer: NoContent,
    }

    /// Show the certificate that the nodes present in PEAP and EAP-TTLS.
    ShowEapCertificate: GET "/certificate/eap" {
        audience: Needs(SeeNodes),
        answer: Json<EapCertificateView>,
    }

    /// Give EAP a dedicated certificate, or replace it. It may be for any name, so `other_name` has no
    /// effect.
    UploadEapCertificate: POST "/certificate/eap" {
        audience: Needs(EditNodes),
        influence: Everybody,
        body: Json<CertificateUpload>,
        answer: Json<EapCertificateView>,
    }

    /// Remove the dedicated certificate. EAP then uses the cluster's.
    RemoveEapCertificate: DELETE "/certificate/eap" {
        audience: Needs(EditNodes),
        influence: Everybody,
        answer: NoContent,
    }
}

/// A certificate with its key.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CertificateUpload {
    /// The file in base64: PFX, PEM, DER or P7B, with the intermediate certificates in any order.
    pub certificate: String,
    /// The file with the private key in base64, unless the key is in the same file.
    pub key: Option<String>,
    /// The password of these files, if they are encrypted.
    pub password: Option<String>,
    /// Whether to take it although it is not for the host in the setting `app.url`.
    #[serde(default)]
    pub other_name: bool,
}

/// Where and what to order.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct AcmeSpec {
    /// The URL of the authority's ACME directory. Absent: Let's Encrypt.
    pub directory: Option<String>,
    /// The root certificates of that server, in PEM. Empty: those of the operating system. Absent: as
    /// before, if the directory is the same.
    pub authorities: Option<Vec<String>>,
    /// The host names. Empty: the host in the setting `app.url`.
    pub names: Vec<String>,
    /// Whether to order although the host in `app.url` is not among the names.
    pub other_name: bool,
    /// A mail address at which the authority can reach you.
    pub contact: Option<String>,
    /// `tls-alpn-01`, `http-01` or `dns-01`. Absent: the first if `app.url` has port 443, else the second.
    pub challenge: Option<ChallengeKind>,
    /// The type of the certificate's key: `ecdsa-p256` or `rsa-2048`. Absent: as before, and at first
    /// `ecdsa-p256`. A change of the type generates a new key.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key_type: Option<CertificateKeyType>,
    /// The key id for external account binding, if the authority demands that.
    pub key_id: Option<String>,
    /// The HMAC key that belongs to it, as the authority has given it. It is not stored.
    pub hmac_key: Option<String>,
    /// Whether you accept the authority's terms of service. It must be `true`.
    pub accept_terms: bool,
}

/// The cluster's certificate.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct HttpsView {
    /// `none`, `uploaded`, `ordering`, `issued` or `failing`.
    pub state: HttpsState,
    /// The same in a sentence or two.
    pub summary: String,
    /// The address at which people reach the nodes: the setting `app.url`.
    pub address: String,
    /// The certificate, if the cluster has one.
    pub certificate: Option<HttpsCertificateView>,
    /// Where it is ordered, if it is.
    pub acme: Option<AcmeView>,
    /// What is wrong with the certificate, or may be.
    pub warnings: Vec<String>,
    /// Who may know the nodes by a fingerprint, and what they need when the certificate changes.
    pub affected: Vec<String>,
}

/// The certificate that the nodes present in PEAP and EAP-TTLS.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct EapCertificateView {
    /// Whether EAP has a certificate of its own. Otherwise it uses the cluster's.
    pub is_dedicated: bool,
    /// The certificate. Absent if there is neither.
    pub certificate: Option<HttpsCertificateView>,
    /// Why devices may reject it.
    pub warnings: Vec<String>,
}

/// A certificate as shown.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct HttpsCertificateView {
    /// The host names that it is for.
    pub names: Vec<String>,
    /// Who has issued it.
    pub issuer: String,
    /// When it ends.
    pub expires: String,
    /// Its SHA-256 digest, in hexadecimal.
    pub fingerprint: String,
    /// That of its public key. A renewal by ACME does not change it.
    pub key_fingerprint: String,
}

/// Where and what the leader orders.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct AcmeView {
    /// The URL of the authority's directory.
    pub directory: String,
    /// Whether its server is known by root certificates of its own.
    pub has_own_root: bool,
    /// The host names.
    pub names: Vec<String>,
    /// The mail address that the authority has. May be empty.
    pub contact: String,
    /// `tls-alpn-01`, `http-01` or `dns-01`.
    pub challenge: ChallengeKind,
    /// `ecdsa-p256` or `rsa-2048`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key_type: Option<CertificateKeyType>,
    /// The key id of the external account. May be empty.
    pub key_id: String,
    /// When the leader orders next. Absent: it is doing so now.
    pub next_order: Option<String>,
}

/// What one node shows for HTTPS.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct NodeHttpsView {
    /// The node's id.
    pub node: u64,
    /// Its name.
    pub name: Option<String>,
    /// `files`, `cluster` or `self-signed`.
    pub source: CertificateSource,
    /// The certificate.
    pub certificate: HttpsCertificateView,
    /// How many changes of the cluster's certificate and its order the node has followed.
    pub revision: u64,
    /// Why it cannot show that certificate, or cannot answer the authority.
    pub problem: Option<String>,
}

state_words! {
    /// Where the cluster's certificate stands.
    HttpsState {
        /// The cluster has none.
        Missing = "none",
        /// It has one that nobody renews automatically.
        Uploaded = "uploaded",
        /// The leader is ordering one.
        Ordering = "ordering",
        /// It has one that the leader will renew.
        Issued = "issued",
        /// The last order has failed.
        Failing = "failing",
    }

    /// How an authority checks that a name leads to the nodes.
    ChallengeKind {
        /// By a TLS handshake at port 443.
        TlsAlpn = "tls-alpn-01",
        /// By a request at port 80.
        Http = "http-01",
        /// By a TXT record, which the leader's hook publishes.
        Dns = "dns-01",
    }

    /// The type of an ordered certificate's key.
    CertificateKeyType {
        /// ECDSA on P-256.
        EcdsaP256 = "ecdsa-p256",
        /// RSA with 2048 bits.
        Rsa2048 = "rsa-2048",
    }

    /// Whose certificate a node shows.
    CertificateSource {
        /// That in the files which its own file names.
        Files = "files",
        /// That of the cluster.
        Cluster = "cluster",
        /// One that it has made for itself.
        SelfSigned = "self-signed",
    }
}

impl ChallengeKind {
    /// The one that is likely to reach nodes which people reach at `address`, a URL.
    pub fn fitting(address: &str) -> Self {
        match address.parse::<http::Uri>().ok().and_then(|url| url.port_u16()) {
            None | Some(443) => Self::TlsAlpn,
            Some(_) => Self::Http,
        }
    }

    /// The port at which the authority connects, if it does.
    pub fn port(self) -> Option<u16> {
        match self {
            Self::TlsAlpn => Some(443),
            Self::Http => Some(80),
            Self::Dns => None,
        }
    }
}

impl CertificateSource {
    /// The same for people.
    pub fn in_words(self) -> &'static str {
        match self {
            Self::Files => "local certificate files",
            Self::Cluster => "cluster certificate",
            Self::SelfSigned => "self-signed certificate",
        }
    }
}
