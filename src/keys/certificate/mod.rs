//! The certificates that this node shows to browsers, programs and RADIUS peers, and those by which
//! it recognises its clients.
//!
//! They are the operator's, not the cluster's: the nodes recognise each other by [`crate::pki`].

mod acme;
mod attestation;
mod client;
mod eap;
mod fields;
mod file;
#[cfg(test)]
pub(crate) mod openssl;
mod self_signed;
mod server;
mod signature;
mod upload;
mod validity;

use std::sync::Arc;

pub use acme::{ACME_PROTOCOL, AcmeKey, certificate_request, challenge_certificate, new_rsa_key};
pub use attestation::{AttestationChain, AttestationRoot, RootError};
pub use client::{ClientVerifier, ClientVerifierError};
use data_encoding::BASE64;
pub use eap::EapDefect;
pub use fields::Summary;
pub use file::{CertificateError, CertificateFiles, FormatError, certificates_in};
use rustls::DistinguishedName;
use rustls::crypto::{CryptoProvider, aws_lc_rs};
use rustls::pki_types::{CertificateDer, ServerName, SubjectPublicKeyInfoDer, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::server::{NoServerSessionStorage, ServerConfig};
pub use server::{CertificateOrigin, ServerCertificate};
pub use signature::{verify_tls12_signature, verify_tls13_signature};
pub use upload::{UploadError, UploadedCertificate, certified_key};
pub use validity::{CertificateDefect, ExpiryWarning, end};
use watchword_core::sha256::sha256;

/// The methods that all verifiers with a `provider` share. They check that the other end holds the
/// key of its certificate.
#[macro_export]
macro_rules! proofs_of_possession {
    () => {
        fn verify_tls12_signature(
            &self,
            message: &[u8],
            certificate: &rustls::pki_types::CertificateDer<'_>,
            signature: &rustls::DigitallySignedStruct,
        ) -> Result<rustls::client::danger::HandshakeSignatureValid, rustls::Error> {
            $crate::certificate::verify_tls12_signature(
                message,
                certificate,
                signature,
                &self.provider,
            )
        }

        fn verify_tls13_signature(
            &self,
            message: &[u8],
            certificate: &rustls::pki_types::CertificateDer<'_>,
            signature: &rustls::DigitallySignedStruct,
        ) -> Result<rustls::client::danger::HandshakeSignatureValid, rustls::Error> {
            $crate::certificate::verify_tls13_signature(
                message,
                certificate,
                signature,
                &self.provider,
            )
        }

        fn supported_verify_schemes(&self) -> Vec<rustls::SignatureScheme> {
            self.provider.signature_verification_algorithms.supported_schemes()
        }
    };
}
pub use proofs_of_possession;

/// Accepts any certificate of a client. Other code then finds out which client it belongs to.
#[derive(Debug)]
struct AcceptAnyClient {
    provider: Arc<CryptoProvider>,
    /// Whether clients without a certificate are refused.
    is_required: bool,
}

impl ClientCertVerifier for AcceptAnyClient {
    fn client_auth_mandatory(&self) -> bool {
        self.is_required
    }

    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &[]
    }

    fn verify_client_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: UnixTime,
    ) -> Result<ClientCertVerified, rustls::Error> {
        Ok(ClientCertVerified::assertion())
    }

    proofs_of_possession!();
}

/// TLS with any client that shows a certificate, for `protocol` alone.
///
/// # Errors
/// When it cannot be set up.
pub fn mutual_tls(
    shown: Arc<ServerCertificate>,
    protocol: &[u8],
) -> Result<ServerConfig, rustls::Error> {
    tls_with_client_auth(shown, protocol, true)
}

/// TLS that asks each client for a certificate, which need not have one unless `is_required` it. Browsers
/// ask their users which certificate to show, so this is for programs.
///
/// # Errors
/// When it cannot be set up.
pub fn tls_with_client_auth(
    shown: Arc<ServerCertificate>,
    protocol: &[u8],
    is_required: bool,
) -> Result<ServerConfig, rustls::Error> {
    let provider = provider();
    let mut config = ServerConfig::builder_with_provider(provider.clone())
        .with_safe_default_protocol_versions()?
        .with_client_cert_verifier(Arc::new(AcceptAnyClient { provider, is_required }))
        .with_cert_resolver(shown);
    config.alpn_protocols = vec![protocol.to_vec()];
    // A resumed session shows no certificate.
    config.session_storage = Arc::new(NoServerSessionStorage {});
    config.send_tls13_tickets = 0;
    Ok(config)
}

/// The only provider of cryptography.
pub fn provider() -> Arc<CryptoProvider> {
    Arc::new(aws_lc_rs::default_provider())
}

/// Returns the SHA-256 digest of a certificate, which identifies it.
pub fn fingerprint(certificate: &CertificateDer<'_>) -> [u8; 32] {
    sha256(certificate)
}

/// Returns the SHA-256 digest of a certificate's public key (RFC 5280 section 4.1.2.7). A renewed
/// certificate often has the same key. `None` if this is not a certificate.
pub fn key_fingerprint(certificate: &CertificateDer<'_>) -> Option<[u8; 32]> {
    public_key(certificate).map(sha256)
}

/// The public key in a certificate. The library reads version 1 and unknown critical extensions only
/// in the certificates of authorities, so this asks for one of those.
fn public_key(certificate: &CertificateDer<'_>) -> Option<SubjectPublicKeyInfoDer<'static>> {
    let anchor = webpki::anchor_from_trusted_cert(certificate).ok()?;
    Some(webpki::spki_for_anchor(&anchor))
}

/// Whether `certificate` is for a host of this name, or at this address.
pub fn is_for(certificate: &CertificateDer<'_>, host: &str) -> bool {
    let both =
        webpki::EndEntityCert::try_from(certificate).ok().zip(ServerName::try_from(host).ok());
    both.is_some_and(|(one, name)| one.verify_is_valid_for_subject_name(&name).is_ok())
}

/// Whether `digests` contain that of the certificate or of its key.
pub fn is_one_of(certificate: &CertificateDer<'_>, digests: &[[u8; 32]]) -> bool {
    let is_named = |digest: [u8; 32]| digests.contains(&digest);
    is_named(fingerprint(certificate)) || key_fingerprint(certificate).is_some_and(is_named)
}

/// `der` in PEM (RFC 7468).
pub fn pem(label: &str, der: &[u8]) -> String {
    let text = BASE64.encode(der);
    let lines: Vec<_> = text.as_bytes().chunks(64).map(String::from_utf8_lossy).collect();
    format!("-----BEGIN {label}-----\n{}\n-----END {label}-----\n", lines.join("\n"))
}
