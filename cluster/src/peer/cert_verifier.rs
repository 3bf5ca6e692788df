//! Accepts certificates of the cluster's own authority whatever their dates say.
//!
//! A date can only be compared with a clock. One wrong clock, here or where a certificate was made,
//! would keep the nodes apart, and without each other they cannot even find out whose clock is
//! wrong. Between nodes the dates protect nothing: somebody who can use a node's key has read its
//! data directory, and finds the authority's key there. To shut a node out, an administrator
//! removes it.

use std::fmt;
use std::sync::Arc;

use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{CertificateError, DigitallySignedStruct, DistinguishedName, Error, SignatureScheme};

/// Verifies a certificate at `now`. If only its dates are wrong, verifies it on the nearest day on
/// which they are right.
///
/// # Errors
/// When something else is wrong with the certificate.
pub fn verify_ignoring_dates<T>(
    now: UnixTime,
    verify: impl Fn(UnixTime) -> Result<T, Error>,
) -> Result<T, Error> {
    match verify(now) {
        Err(Error::InvalidCertificate(CertificateError::NotValidYetContext {
            not_before, ..
        })) => verify(not_before),
        Err(Error::InvalidCertificate(CertificateError::ExpiredContext { not_after, .. })) => {
            verify(not_after)
        }
        verified => verified,
    }
}

/// Verifies the nodes that this one connects to.
pub(crate) struct PeerCertVerifier(pub(crate) Arc<WebPkiServerVerifier>);

impl fmt::Debug for PeerCertVerifier {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Dateless").finish_non_exhaustive()
    }
}

impl ServerCertVerifier for PeerCertVerifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        verify_ignoring_dates(now, |time| {
            self.0.verify_server_cert(certificate, intermediates, name, ocsp, time)
        })
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.0.verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.0.verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.supported_verify_schemes()
    }

    fn root_hint_subjects(&self) -> Option<&[DistinguishedName]> {
        self.0.root_hint_subjects()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use rcgen::{BasicConstraints, CertificateParams, IsCa, Issuer, KeyPair, date_time_ymd};
    use rustls::RootCertStore;
    use rustls::crypto::aws_lc_rs::default_provider;

    use super::*;

    fn issuer() -> (CertificateDer<'static>, Issuer<'static, KeyPair>) {
        let mut params = CertificateParams::new([]).expect("parameters");
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("a key");
        let certificate = params.self_signed(&key).expect("a certificate");
        (certificate.der().clone(), Issuer::new(params, key))
    }

    #[test]
    fn members_are_known_whatever_the_dates_of_their_certificates() {
        let ((authority, ours), (_, theirs)) = (issuer(), issuer());
        let mut roots = RootCertStore::empty();
        roots.add(authority).expect("a root");
        let verifier = WebPkiServerVerifier::builder_with_provider(
            Arc::new(roots),
            Arc::new(default_provider()),
        );
        let verifier = PeerCertVerifier(verifier.build().expect("a verifier"));
        let knows = |issuer, from, to, name: &'static str| {
            let mut params = CertificateParams::new(["one.watchword".to_owned()]).expect("a name");
            (params.not_before, params.not_after) =
                (date_time_ymd(from, 1, 1), date_time_ymd(to, 1, 1));
            let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("a key");
            let certificate = params.signed_by(&key, issuer).expect("a certificate");
            let name = ServerName::try_from(name).expect("a name");
            // In 2027.
            let now = UnixTime::since_unix_epoch(Duration::from_secs(1_800_000_000));
            verifier.verify_server_cert(certificate.der(), &[], &name, &[], now).is_ok()
        };
        for (from, to) in [(2026, 2028), (2060, 2061), (2001, 2002)] {
            assert!(knows(&ours, from, to, "one.watchword"), "{from} to {to}");
            assert!(!knows(&ours, from, to, "two.watchword"), "{from} to {to}");
            assert!(!knows(&theirs, from, to, "one.watchword"), "{from} to {to}");
        }
        assert!(!knows(&ours, 2028, 2026, "one.watchword"), "it was never valid");
    }
}
