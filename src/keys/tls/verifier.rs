//! Decides whether a server's certificate is trusted.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use rustls::client::danger::{ServerCertVerified, ServerCertVerifier};
use rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, Error, OtherError, RootCertStore};
use watchword_base::clock;
use watchword_core::directory::Trust;

use super::{CertificateProblem, TrustError};
use crate::certificate::{is_one_of, proofs_of_possession, provider};

/// The system's authorities are read at most this often, however many handshakes fail.
const REREAD_PAUSE: Duration = Duration::from_secs(1);

/// Applies a [`Trust`].
#[derive(Debug)]
pub(super) struct ServerVerifier {
    trust: Trust,
    authorities: Mutex<Authorities>,
    advice: &'static str,
    provider: Arc<CryptoProvider>,
}

#[derive(Debug)]
struct Authorities {
    roots: Arc<RootCertStore>,
    /// When they were read from the system, by the monotonic clock.
    read_at: Option<Duration>,
}

impl ServerVerifier {
    pub(super) fn new(trust: &Trust, advice: &'static str) -> Result<Self, TrustError> {
        let mut roots = RootCertStore::empty();
        if let Trust::Authorities(authorities) = trust {
            for authority in authorities.iter() {
                roots.add(CertificateDer::from(&**authority)).map_err(TrustError::Authority)?;
            }
        }
        let authorities = Mutex::new(Authorities { roots: Arc::new(roots), read_at: None });
        Ok(Self { trust: trust.clone(), authorities, advice, provider: provider() })
    }

    fn roots(&self) -> Arc<RootCertStore> {
        self.authorities.lock().unwrap_or_else(PoisonError::into_inner).roots.clone()
    }

    /// Reads the system's authorities. An administrator may have added the missing one.
    fn system_roots(&self) -> Arc<RootCertStore> {
        let mut known = self.authorities.lock().unwrap_or_else(PoisonError::into_inner);
        let now = clock::monotonic();
        if known.read_at.is_none_or(|read_at| now.saturating_sub(read_at) >= REREAD_PAUSE) {
            let mut roots = RootCertStore::empty();
            roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
            *known = Authorities { roots: Arc::new(roots), read_at: Some(now) };
        }
        known.roots.clone()
    }
}

impl ServerCertVerifier for ServerVerifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        _: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let issued_by = |roots: Arc<RootCertStore>| -> Result<(), Error> {
            let parsed = ParsedCertificate::try_from(certificate)?;
            let algorithms = self.provider.signature_verification_algorithms.all;
            verify_server_cert_signed_by_trust_anchor(
                &parsed,
                &roots,
                intermediates,
                now,
                algorithms,
            )?;
            verify_server_name(&parsed, name)
        };
        let verified = match &self.trust {
            Trust::System => issued_by(self.roots()).or_else(|_| issued_by(self.system_roots())),
            // The server has the key of an authority, so it could issue itself any certificate.
            Trust::Authorities(all) if all.iter().any(|one| **one == **certificate) => Ok(()),
            Trust::Authorities(_) => issued_by(self.roots()),
            Trust::Fingerprints(digests) if is_one_of(certificate, digests) => Ok(()),
            Trust::Fingerprints(_) => Err(CertificateError::ApplicationVerificationFailure.into()),
        };
        verified.map(|()| ServerCertVerified::assertion()).map_err(|error| {
            let problem = CertificateProblem::new(certificate, &error, self.advice);
            // rustls prints this variant with `Display`, and that for certificates with `Debug`.
            Error::Other(OtherError(Arc::new(problem)))
        })
    }

    proofs_of_possession!();
}
