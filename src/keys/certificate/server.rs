//! The certificate that this node shows. Its files are read again while the node runs, so that a
//! renewed one is shown without a restart. If the node has made them itself, the cluster's
//! certificate takes their place.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use arc_swap::{ArcSwap, ArcSwapOption};
use rustls::SignatureScheme;
use rustls::client::ResolvesClientCert;
use rustls::pki_types::CertificateDer;
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use tokio_util::sync::CancellationToken;
use watchword_core::time::Timestamp;

use super::file::{CertificateError, CertificateFiles};
use super::validity::{self, CertificateDefect, ExpiryWarning};
use super::{ACME_PROTOCOL, is_for};
use crate::private_file::own_groups;
use watchword_base::clock;
use watchword_base::error_chain::chain;

/// Pause between two looks at the files.
const LOOK: Duration = Duration::from_secs(60);
const LOOKS_A_DAY: u32 = 24 * 60;

/// A certificate that is shown, and where it comes from.
pub struct ServerCertificate {
    current: ArcSwap<LoadedCertificate>,
    /// The cluster's certificate.
    shared: ArcSwapOption<CertifiedKey>,
    /// What an ACME authority gets while it checks a name.
    challenges: ArcSwap<BTreeMap<String, Arc<CertifiedKey>>>,
}

/// Whose certificate a node shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CertificateOrigin {
    /// That in the files which the node's file names.
    Files,
    /// That of the cluster.
    Cluster,
    /// The one that the node has made for itself.
    SelfSigned,
}

/// The files of a certificate and its key, and their last valid content.
#[derive(Clone)]
struct LoadedCertificate {
    files: CertificateFiles,
    certified: Arc<CertifiedKey>,
    /// Whether the node has made the files, because its operator has named none.
    is_fallback: bool,
}

impl fmt::Debug for ServerCertificate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "ServerCertificate({})", self.current.load().files.certificate.display())
    }
}

impl ServerCertificate {
    /// Reads a certificate and its key.
    ///
    /// # Errors
    /// When they are invalid, or others can read the key.
    pub fn read(files: &CertificateFiles) -> Result<Self, CertificateError> {
        Self::read_for(files, &own_groups())
    }

    /// The same, as a process in these groups would do it.
    ///
    /// # Errors
    /// As for [`Self::read`].
    pub fn read_for(files: &CertificateFiles, groups: &[u32]) -> Result<Self, CertificateError> {
        Self::load(files, groups, false)
    }

    pub(super) fn load(
        files: &CertificateFiles,
        groups: &[u32],
        is_fallback: bool,
    ) -> Result<Self, CertificateError> {
        let certified = Arc::new(files.read(groups)?);
        let current = LoadedCertificate { files: files.clone(), certified, is_fallback };
        let (shared, challenges) = Default::default();
        Ok(Self { current: ArcSwap::from_pointee(current), shared, challenges })
    }

    /// Shows the cluster's certificate from now on, unless the operator has named files.
    pub fn share(&self, certificate: CertifiedKey) {
        self.shared.store(Some(Arc::new(certificate)));
    }

    /// Answers these TLS-ALPN-01 challenges from now on, by their names, and no others.
    pub fn answer(&self, challenges: BTreeMap<String, Arc<CertifiedKey>>) {
        self.challenges.store(Arc::new(challenges));
    }

    /// Whose certificate it is.
    pub fn origin(&self) -> CertificateOrigin {
        self.shown().0
    }

    fn shown(&self) -> (CertificateOrigin, Arc<CertifiedKey>) {
        let current = self.current.load();
        match self.shared.load_full() {
            Some(shared) if current.is_fallback => (CertificateOrigin::Cluster, shared),
            _ if current.is_fallback => (CertificateOrigin::SelfSigned, current.certified.clone()),
            _ => (CertificateOrigin::Files, current.certified.clone()),
        }
    }

    /// Shows the certificate of `new` from now on, and follows its files.
    pub fn replace_by(&self, new: &Self) {
        self.show(LoadedCertificate::clone(&new.current.load()));
    }

    fn show(&self, new: LoadedCertificate) {
        let before = self.current.swap(Arc::new(new.clone()));
        if before.certified.cert != new.certified.cert {
            tracing::info!(certificate = %new.files.certificate.display(), "loaded a new certificate");
        }
    }

    /// Whether it is for a host of this name, or at this address.
    pub fn is_for(&self, host: &str) -> bool {
        self.shown().1.cert.first().is_some_and(|own| is_for(own, host))
    }

    /// Returns the reason if every client would refuse this certificate for a server, even if it
    /// trusted the issuer.
    pub fn flaw(&self, now: Timestamp) -> Option<CertificateDefect> {
        validity::flaw(self.shown().1.cert.first()?, now)
    }

    /// The certificate, followed by those that lead to its authority.
    pub fn chain(&self) -> Vec<CertificateDer<'static>> {
        self.shown().1.cert.clone()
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
            // A key with a passphrase is slow to read, on purpose.
            let shown = self.clone();
            if tokio::task::spawn_blocking(move || shown.look()).await.is_err() {
                return;
            }
            // An alert tells of the cluster's certificate, and the node renews its own.
            let has_files = self.origin() == CertificateOrigin::Files;
            match ExpiryWarning::of(&self.chain(), clock::now()).filter(|_| has_files) {
                Some(lapse) if looks_until_told == 0 => {
                    let certificate = self.current.load().files.certificate.display().to_string();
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
        match current.files.read(&own_groups()) {
            // A reload may have named other files meanwhile.
            Ok(_) if !Arc::ptr_eq(&current, &self.current.load_full()) => {}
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
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        if hello.alpn().is_some_and(|protocols| protocols.eq([ACME_PROTOCOL])) {
            return self.challenges.load().get(hello.server_name()?).cloned();
        }
        Some(self.shown().1)
    }
}

impl ResolvesClientCert for ServerCertificate {
    fn resolve(&self, _: &[&[u8]], _: &[SignatureScheme]) -> Option<Arc<CertifiedKey>> {
        Some(self.shown().1)
    }

    fn has_certs(&self) -> bool {
        true
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use rcgen::{CertifiedKey as Made, generate_simple_self_signed};

    use super::*;
    use crate::certificate::pem;
    use crate::replace_private;

    fn written(dir: &Path, name: &str) -> (CertificateFiles, CertificateDer<'static>) {
        let Made { cert, signing_key } =
            generate_simple_self_signed([name.to_owned()]).expect("a certificate");
        let [certificate, key] = ["pem", "key"].map(|kind| dir.join(format!("{name}.{kind}")));
        std::fs::write(&certificate, pem("CERTIFICATE", cert.der())).expect("written");
        let text = pem("PRIVATE KEY", &signing_key.serialize_der());
        replace_private(&key, text.as_bytes()).expect("written");
        (CertificateFiles { certificate, key: Some(key), passphrase: None }, cert.der().clone())
    }

    #[test]
    fn a_renewed_certificate_is_shown_and_a_broken_one_is_not() {
        let dir = tempfile::tempdir().expect("a directory");
        let (files, first) = written(dir.path(), "a.example.org");
        let shown = ServerCertificate::read(&files).expect("of use");
        std::fs::write(&files.certificate, "half a file").expect("written");
        shown.look();
        assert_eq!(shown.current.load().certified.cert, [first]);
        let (_, second) = written(dir.path(), "a.example.org");
        shown.look();
        assert_eq!(shown.current.load().certified.cert, [second]);
        let (elsewhere, third) = written(dir.path(), "b.example.org");
        shown.replace_by(&ServerCertificate::read(&elsewhere).expect("of use"));
        shown.look();
        assert_eq!(shown.current.load().certified.cert, [third]);
    }
}
