//! The certificate that this node shows. Its files are read again while the node runs, so that a
//! renewed one is shown without a restart.

use std::fmt;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use arc_swap::ArcSwap;
use rustls::SignatureScheme;
use rustls::client::ResolvesClientCert;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, pem};
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use tokio_util::sync::CancellationToken;
use watchword_core::time::Timestamp;

use super::provider;
use super::validity::{self, CertificateDefect, ExpiryWarning};
use crate::{KeyError, read_private};
use watchword_base::clock;
use watchword_base::error_chain::chain;

/// Pause between two looks at the files.
const LOOK: Duration = Duration::from_secs(60);
const LOOKS_A_DAY: u32 = 24 * 60;

/// A certificate that cannot be shown.
#[derive(Debug, thiserror::Error)]
pub enum CertificateError {
    /// The certificate's file cannot be read.
    #[error("cannot read {path}")]
    Read {
        /// The file.
        path: PathBuf,
        /// The reason.
        source: io::Error,
    },
    /// The key's file cannot be read, or others may read it.
    #[error(transparent)]
    Key(#[from] KeyError),
    /// A file holds something else.
    #[error("{path} holds no {what} in PEM")]
    Malformed {
        /// The file.
        path: PathBuf,
        /// The expected content.
        what: &'static str,
        /// Why it does not.
        source: pem::Error,
    },
    /// The key is not the certificate's, or of a kind that TLS does not know.
    #[error("{certificate} and {key} do not belong together, or cannot be used")]
    Unusable {
        /// The certificate's file.
        certificate: PathBuf,
        /// The key's file.
        key: PathBuf,
        /// The reason.
        source: rustls::Error,
    },
}

/// A certificate that is shown, and where it comes from.
pub struct ServerCertificate {
    current: ArcSwap<LoadedCertificate>,
}

/// The files of a certificate and its key, and their last valid content.
#[derive(Clone)]
struct LoadedCertificate {
    certificate_file: PathBuf,
    key_file: PathBuf,
    certified: Arc<CertifiedKey>,
}

impl fmt::Debug for ServerCertificate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "ServerCertificate({})", self.current.load().certificate_file.display())
    }
}

impl ServerCertificate {
    /// Reads a certificate, with those between it and its authority behind it, and its key, all in
    /// PEM.
    ///
    /// # Errors
    /// When they are invalid.
    pub fn read(certificate_file: &Path, key_file: &Path) -> Result<Self, CertificateError> {
        let certified = Arc::new(read(certificate_file, key_file)?);
        let [certificate_file, key_file] = [certificate_file, key_file].map(Path::to_owned);
        let current = LoadedCertificate { certificate_file, key_file, certified };
        Ok(Self { current: ArcSwap::from_pointee(current) })
    }

    /// Shows the certificate of `new` from now on, and follows its files.
    pub fn replace_by(&self, new: &Self) {
        self.show(LoadedCertificate::clone(&new.current.load()));
    }

    fn show(&self, new: LoadedCertificate) {
        let before = self.current.swap(Arc::new(new.clone()));
        if before.certified.cert != new.certified.cert {
            tracing::info!(certificate = %new.certificate_file.display(), "loaded a new certificate");
        }
    }

    /// Whether it is for a host of this name, or at this address.
    pub fn is_for(&self, host: &str) -> bool {
        let shown = self.current.load();
        let certificate = shown.certified.end_entity_cert().ok();
        let certificate = certificate.and_then(|one| webpki::EndEntityCert::try_from(one).ok());
        let name = ServerName::try_from(host).ok();
        let both = certificate.as_ref().zip(name);
        both.is_some_and(|(one, name)| one.verify_is_valid_for_subject_name(&name).is_ok())
    }

    /// Returns the reason if every client would refuse this certificate for a server, even if it
    /// trusted the issuer.
    pub fn flaw(&self, now: Timestamp) -> Option<CertificateDefect> {
        let shown = self.current.load();
        validity::flaw(shown.certified.end_entity_cert().ok()?, now)
    }

    /// When the first certificate of the chain expires.
    pub fn end(&self) -> Option<Timestamp> {
        validity::end(&self.current.load().certified.cert)
    }

    /// Reads the files again and again until `stop`. If they cannot be used, the earlier
    /// certificate stays. The log warns of a certificate that expires soon, at once and then daily.
    pub async fn follow(self: Arc<Self>, stop: CancellationToken) {
        let mut look = tokio::time::interval(LOOK);
        let mut looks_until_told = 0;
        loop {
            tokio::select! {
                () = stop.cancelled() => return,
                _ = look.tick() => {}
            }
            self.look();
            let lapse = self.end().and_then(|end| ExpiryWarning::of(end, clock::now()));
            match lapse {
                Some(lapse) if looks_until_told == 0 => {
                    let certificate = self.current.load().certificate_file.display().to_string();
                    tracing::warn!(certificate, "a certificate in this file {lapse}; renew it");
                    looks_until_told = LOOKS_A_DAY;
                }
                Some(_) => looks_until_told -= 1,
                None => looks_until_told = 0,
            }
        }
    }

    fn look(&self) {
        let current = self.current.load_full();
        match read(&current.certificate_file, &current.key_file) {
            Ok(new) => self.show(LoadedCertificate {
                certified: Arc::new(new),
                ..LoadedCertificate::clone(&current)
            }),
            Err(error) => {
                tracing::error!(
                    error = chain(&error),
                    "cannot load the new certificate; keeping the old one"
                );
            }
        }
    }
}

impl ResolvesServerCert for ServerCertificate {
    fn resolve(&self, _: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        Some(self.current.load().certified.clone())
    }
}

impl ResolvesClientCert for ServerCertificate {
    fn resolve(&self, _: &[&[u8]], _: &[SignatureScheme]) -> Option<Arc<CertifiedKey>> {
        Some(self.current.load().certified.clone())
    }

    fn has_certs(&self) -> bool {
        true
    }
}

fn read(certificate_file: &Path, key_file: &Path) -> Result<CertifiedKey, CertificateError> {
    let malformed = |path: &Path, what| {
        let path = path.to_owned();
        move |source| CertificateError::Malformed { path, what, source }
    };
    let text = std::fs::read(certificate_file);
    let text = text
        .map_err(|source| CertificateError::Read { path: certificate_file.to_owned(), source })?;
    let certificates: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&text).collect();
    let certificates = certificates.map_err(malformed(certificate_file, "certificate"))?;
    if certificates.is_empty() {
        let none = pem::Error::NoItemsFound;
        return Err(malformed(certificate_file, "certificate")(none));
    }
    let key = PrivateKeyDer::from_pem_slice(&read_private(key_file)?);
    let key = key.map_err(malformed(key_file, "private key"))?;
    CertifiedKey::from_der(certificates, key, &provider()).map_err(|source| {
        let [certificate, key] = [certificate_file, key_file].map(Path::to_owned);
        CertificateError::Unusable { certificate, key, source }
    })
}

#[cfg(test)]
mod tests {
    use rcgen::{CertifiedKey as Made, generate_simple_self_signed};

    use super::*;
    use crate::certificate::pem;
    use crate::replace_private;

    fn written(dir: &Path, name: &str) -> (PathBuf, PathBuf, CertificateDer<'static>) {
        let Made { cert, signing_key } =
            generate_simple_self_signed([name.to_owned()]).expect("a certificate");
        let [certificate, key] = ["pem", "key"].map(|kind| dir.join(format!("{name}.{kind}")));
        std::fs::write(&certificate, pem("CERTIFICATE", cert.der())).expect("written");
        let text = pem("PRIVATE KEY", &signing_key.serialize_der());
        replace_private(&key, text.as_bytes()).expect("written");
        (certificate, key, cert.der().clone())
    }

    #[test]
    fn a_certificate_belongs_to_its_key() {
        let dir = tempfile::tempdir().expect("a directory");
        let (certificate, key, _) = written(dir.path(), "a.example.org");
        let (_, other_key, _) = written(dir.path(), "b.example.org");
        assert!(ServerCertificate::read(&certificate, &key).is_ok());
        let mixed = ServerCertificate::read(&certificate, &other_key);
        assert!(matches!(mixed, Err(CertificateError::Unusable { .. })), "{mixed:?}");
        let swapped = ServerCertificate::read(&key, &key);
        assert!(matches!(swapped, Err(CertificateError::Malformed { .. })), "{swapped:?}");
        let exposed = ServerCertificate::read(&certificate, &certificate);
        assert!(matches!(exposed, Err(CertificateError::Key(_))), "{exposed:?}");
        let missing = ServerCertificate::read(&dir.path().join("none"), &key);
        assert!(matches!(missing, Err(CertificateError::Read { .. })), "{missing:?}");
    }

    #[test]
    fn a_renewed_certificate_is_shown_and_a_broken_one_is_not() {
        let dir = tempfile::tempdir().expect("a directory");
        let (certificate, key, first) = written(dir.path(), "a.example.org");
        let shown = ServerCertificate::read(&certificate, &key).expect("of use");
        std::fs::write(&certificate, "half a file").expect("written");
        shown.look();
        assert_eq!(shown.current.load().certified.cert, [first]);
        let (.., second) = written(dir.path(), "a.example.org");
        shown.look();
        assert_eq!(shown.current.load().certified.cert, [second]);
        let (elsewhere, its_key, third) = written(dir.path(), "b.example.org");
        shown.replace_by(&ServerCertificate::read(&elsewhere, &its_key).expect("of use"));
        shown.look();
        assert_eq!(shown.current.load().certified.cert, [third]);
    }
}
