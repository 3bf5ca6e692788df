//! TLS with RADIUS servers.

use std::sync::Arc;

use rustls::ClientConfig;
use rustls::client::Resumption;
use watchword_core::directory::Trust;
use watchword_keys::certificate::ServerCertificate;
use watchword_keys::tls::{self, TrustError};
use watchword_radius::stream::PROTOCOLS;

/// Returns the TLS configuration for RADIUS servers that `trust` describes, in both protocol
/// versions (RFC 9765). The node shows `certificate` to servers that ask for one.
///
/// # Errors
/// When `trust` holds no usable certificate.
pub(crate) fn client(
    trust: &Trust,
    certificate: Option<Arc<ServerCertificate>>,
) -> Result<Arc<ClientConfig>, TrustError> {
    let mut config = tls::client(trust, certificate, tls::ADVICE_TO_TRUST)?;
    config.alpn_protocols = PROTOCOLS.map(<[u8]>::to_vec).into();
    // A resumed session might use an older protocol version (RFC 9765 section 3.5).
    config.resumption = Resumption::disabled();
    Ok(Arc::new(config))
}
