//! Finds the certificate with which a node starts to serve HTTPS: the one in its files, or else one
//! that it makes itself.

use rustls::pki_types::ServerName;
use watchword_base::{clock, host};
use watchword_keys::certificate::{CertificateError, ServerCertificate};

use crate::config::Config;

/// Returns the node's own certificate for HTTPS, or `None` if it has no `[https]`. If that section
/// names no files, the first call makes one in the data directory, and later calls return the same.
///
/// # Errors
/// When the files cannot be used, or the data directory cannot be written.
pub fn https_certificate(config: &Config) -> Result<Option<ServerCertificate>, CertificateError> {
    let Some(https) = &config.https else { return Ok(None) };
    if let Some(files) = https.certificate() {
        return ServerCertificate::read(&files).map(Some);
    }
    let advertised = config.peers.advertised();
    let advertised = advertised.rsplit_once(':').map(|(host, _)| host.trim_matches(['[', ']']));
    let listening = [Some(https.listen), https.sdk_listen].into_iter().flatten().map(|it| it.ip());
    let listening = listening.filter(|ip| !ip.is_unspecified()).map(|ip| ip.to_string());
    let names = usable(advertised.map(str::to_owned).into_iter().chain(listening));
    // These may change with each start of a container, which is no reason for a new certificate.
    let further = [host::name(), "localhost".to_owned(), "127.0.0.1".to_owned(), "::1".to_owned()];
    let further = usable(further.into_iter().chain(host::aliases()));
    ServerCertificate::self_signed(&config.data_dir, &names, &further, clock::now()).map(Some)
}

/// Where a browser most likely reaches this node's console: scheme, host and port.
pub fn console_origin(config: &Config) -> Option<String> {
    let https = config.https.as_ref()?;
    let listen = https.sdk_listen.unwrap_or(https.listen);
    if !listen.ip().is_unspecified() {
        return Some(format!("https://{listen}"));
    }
    let advertised = config.peers.advertised();
    let (host, _) = advertised.rsplit_once(':')?;
    let host = full_name(config).unwrap_or_else(|| host.to_owned());
    Some(format!("https://{host}:{}", listen.port()))
}

/// The name with its domain, if the other nodes know this one by the short name of its host. Phones
/// and gateways do not complete a short name.
pub(super) fn full_name(config: &Config) -> Option<String> {
    let advertised = config.peers.advertised();
    let (host, _) = advertised.rsplit_once(':')?;
    let is_full = |name: &String| name.strip_prefix(host).is_some_and(|rest| rest.starts_with('.'));
    host::aliases().into_iter().filter(|_| host != "localhost").find(is_full)
}

/// The node's own certificate for LDAP.
pub(super) fn ldap_certificate(
    config: &Config,
) -> Result<Option<ServerCertificate>, CertificateError> {
    match &config.ldap {
        Some(ldap) if ldap.shares_certificate => https_certificate(config),
        Some(ldap) => ldap.certificate().as_ref().map(ServerCertificate::read).transpose(),
        None => Ok(None),
    }
}

/// Those of `names` that can be in a certificate.
fn usable(names: impl Iterator<Item = String>) -> Vec<String> {
    let names = names.map(|name| name.trim_end_matches('.').to_ascii_lowercase());
    names.filter(|name| ServerName::try_from(name.as_str()).is_ok()).collect()
}
