//! TLS with every server that Watchword calls: directories, providers, webhooks, syslog, and the
//! nodes as the command line and the hosts in a DMZ see them.
//!
//! This is the only place that decides whether to trust such a server, and the only one that
//! explains a failed handshake. The nodes recognise each other by [`crate::pki`] instead.

mod problem;
#[cfg(test)]
mod tests;
mod trust_text;
mod verifier;

use std::io;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

pub use problem::CertificateProblem;
use rustls::ClientConfig;
use rustls::client::danger::ServerCertVerifier;
use rustls::pki_types::{CertificateDer, InvalidDnsNameError, ServerName, UnixTime};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
pub use trust_text::{TrustTextError, changed_trust, parse_authorities, parse_digests};
use verifier::ServerVerifier;
use watchword_core::directory::Trust;
use watchword_core::time::Timestamp;

use crate::certificate::{ServerCertificate, provider};

/// How administrators trust a server that they add by a command.
pub const ADVICE_TO_TRUST: &str = "trust that fingerprint, or provide the CA certificate";

/// Why no server can be trusted.
#[derive(Debug, thiserror::Error)]
pub enum TrustError {
    /// The certificate of an authority is invalid.
    #[error("cannot read a CA certificate")]
    Authority(#[source] rustls::Error),
    /// TLS cannot be set up.
    #[error("cannot initialise TLS")]
    Tls(#[source] rustls::Error),
}

/// TLS with servers whose certificates `trust` accepts. They get `certificate` if they ask for one.
/// `advice` ends the error for any other server, and says where its fingerprint belongs.
///
/// # Errors
/// When an authority's certificate is invalid, or TLS cannot be set up.
pub fn client(
    trust: &Trust,
    certificate: Option<Arc<ServerCertificate>>,
    advice: &'static str,
) -> Result<ClientConfig, TrustError> {
    let builder = ClientConfig::builder_with_provider(provider())
        .with_safe_default_protocol_versions()
        .map_err(TrustError::Tls)?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(ServerVerifier::new(trust, advice)?));
    Ok(match certificate {
        Some(certificate) => builder.with_client_cert_resolver(certificate),
        None => builder.with_no_client_auth(),
    })
}

/// The same without a certificate of our own, and with [`ADVICE_TO_TRUST`].
///
/// # Errors
/// As for [`client`].
pub fn tls_client(trust: &Trust) -> Result<ClientConfig, TrustError> {
    client(trust, None, ADVICE_TO_TRUST)
}

/// Starts TLS on a connection to the server `name`. The caller must limit the time.
///
/// # Errors
/// Says in plain words why the handshake has failed; see [`CertificateProblem::behind`].
pub async fn handshake<S: AsyncRead + AsyncWrite + Unpin>(
    config: &Arc<ClientConfig>,
    name: ServerName<'static>,
    stream: S,
) -> io::Result<TlsStream<S>> {
    TlsConnector::from(config.clone()).connect(name, stream).await.map_err(problem::explained)
}

/// Whether a client with the authorities of this host's operating system takes `chain` from `host` at `now`.
pub fn is_trusted_by_system(chain: &[CertificateDer<'_>], host: &str, now: Timestamp) -> bool {
    let now = UnixTime::since_unix_epoch(Duration::from_millis(now.0));
    let (Some((own, intermediates)), Ok(name), Ok(verifier)) =
        (chain.split_first(), ServerName::try_from(host), ServerVerifier::new(&Trust::System, ""))
    else {
        return false;
    };
    verifier.verify_server_cert(own, intermediates, &name, &[], now).is_ok()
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
#[error("invalid server name {0:?}")]
pub struct NameError(Arc<str>, #[source] InvalidDnsNameError);
