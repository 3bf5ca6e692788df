//! TLS with the servers that the cluster asks, and the certificates that these must show.

use std::net::IpAddr;
use std::sync::Arc;

use rustls::client::WantsClientCert;
use rustls::client::danger::{ServerCertVerified, ServerCertVerifier};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::{CertificateDer, InvalidDnsNameError, ServerName, UnixTime};
use rustls::{CertificateError, ClientConfig, ConfigBuilder, Error, RootCertStore};
use watchword_core::directory::Trust;

use crate::certificate::{ServerCertificate, is_one_of, proofs_of_possession, provider};

/// Why no server can be trusted.
#[derive(Debug, thiserror::Error)]
pub enum TrustError {
    /// The system knows no authority.
    #[error("the operating system has no certificate authorities")]
    NoAuthorities,
    /// The certificate of an authority is invalid.
    #[error("a certificate authority's certificate cannot be read")]
    Authority(#[source] rustls::Error),
    /// TLS cannot be set up.
    #[error("TLS cannot be set up")]
    Tls(#[source] rustls::Error),
}

/// TLS with servers whose certificates `trust` accepts. They get `certificate` if they ask for one.
///
/// # Errors
/// When there is no certificate or authority to trust, or TLS cannot be set up.
pub fn client(
    trust: &Trust,
    certificate: Option<Arc<ServerCertificate>>,
) -> Result<ClientConfig, TrustError> {
    let provider = provider();
    let builder = ClientConfig::builder_with_provider(provider.clone())
        .with_safe_default_protocol_versions()
        .map_err(TrustError::Tls)?;
    let roots = match trust {
        Trust::System => {
            let mut roots = RootCertStore::empty();
            roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
            if roots.is_empty() {
                return Err(TrustError::NoAuthorities);
            }
            roots
        }
        Trust::Authorities(authorities) => {
            let mut roots = RootCertStore::empty();
            for authority in authorities.iter() {
                let authority = CertificateDer::from(authority.to_vec());
                roots.add(authority).map_err(TrustError::Authority)?;
            }
            roots
        }
        Trust::Fingerprints(digests) => {
            let pinned = FingerprintVerifier { digests: digests.clone(), provider };
            let builder = builder.dangerous().with_custom_certificate_verifier(Arc::new(pinned));
            return Ok(showing(builder, certificate));
        }
    };
    Ok(showing(builder.with_root_certificates(roots), certificate))
}

/// TLS with servers whose certificates `trust` accepts.
///
/// # Errors
/// When there is no certificate or authority to trust, or TLS cannot be set up.
pub fn tls_client(trust: &Trust) -> Result<ClientConfig, TrustError> {
    client(trust, None)
}

fn showing(
    builder: ConfigBuilder<ClientConfig, WantsClientCert>,
    certificate: Option<Arc<ServerCertificate>>,
) -> ClientConfig {
    match certificate {
        Some(certificate) => builder.with_client_cert_resolver(certificate),
        None => builder.with_no_client_auth(),
    }
}

/// The name that must be in the certificate of the server at `host`.
///
/// # Errors
/// When no certificate can hold that name.
pub fn server_name(host: &Arc<str>) -> Result<ServerName<'static>, NameError> {
    match host.parse::<IpAddr>() {
        Ok(address) => Ok(address.into()),
        Err(_) => {
            ServerName::try_from(host.to_string()).map_err(|error| NameError(host.clone(), error))
        }
    }
}

/// A server's name that cannot be in a certificate.
#[derive(Debug, thiserror::Error)]
#[error("{0:?} cannot be the name of a server")]
pub struct NameError(Arc<str>, #[source] InvalidDnsNameError);

/// Accepts certificates by their digests, or by those of their keys. Names and dates do not matter.
#[derive(Debug)]
struct FingerprintVerifier {
    digests: Arc<[[u8; 32]]>,
    provider: Arc<CryptoProvider>,
}

impl ServerCertVerifier for FingerprintVerifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        if is_one_of(certificate, &self.digests) {
            Ok(ServerCertVerified::assertion())
        } else {
            Err(CertificateError::ApplicationVerificationFailure.into())
        }
    }

    proofs_of_possession!();
}
