//! Whether a certificate is that of a client (RFC 6614 section 2.3).

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use rustls::RootCertStore;
use rustls::pki_types::{CertificateDer, InvalidDnsNameError, ServerName, UnixTime};
use rustls::server::danger::ClientCertVerifier;
use rustls::server::{VerifierBuilderError, WebPkiClientVerifier};
use watchword_core::client::ClientCertificate;
use watchword_core::time::Timestamp;
use webpki::EndEntityCert;

use super::{is_one_of, provider};

/// How to recognise a client's certificate.
pub enum ClientVerifier {
    /// Its digest, or that of its key.
    Fingerprints(Arc<[[u8; 32]]>),
    /// Names of the issuer and of the subject.
    Names {
        /// Verifies the way to the authorities.
        issued: Arc<dyn ClientCertVerifier>,
        /// One of these must be in it.
        names: Box<[ServerName<'static>]>,
    },
}

impl fmt::Debug for ClientVerifier {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("KnownCertificate(..)")
    }
}

/// Why this node could not recognise any certificate in this way.
#[derive(Debug, thiserror::Error)]
pub enum ClientVerifierError {
    /// An authority's certificate is invalid.
    #[error("cannot read a CA certificate")]
    Authority(#[source] rustls::Error),
    /// There is no authority.
    #[error("no CA certificate is configured")]
    NoAuthority(#[source] VerifierBuilderError),
    /// No certificate can be for that name.
    #[error("{0:?} is not a valid hostname or IP address")]
    Name(Arc<str>, #[source] InvalidDnsNameError),
}

impl ClientVerifier {
    /// Prepares the replicated `certificate` for use.
    ///
    /// # Errors
    /// When an authority or a name is invalid.
    pub fn new(certificate: &ClientCertificate) -> Result<Self, ClientVerifierError> {
        let (authorities, names) = match certificate {
            ClientCertificate::Fingerprints(digests) => {
                return Ok(Self::Fingerprints(digests.clone()));
            }
            ClientCertificate::Names { authorities, names } => (authorities, names),
        };
        let mut roots = RootCertStore::empty();
        for authority in authorities.iter() {
            let authority = CertificateDer::from(authority.to_vec());
            roots.add(authority).map_err(ClientVerifierError::Authority)?;
        }
        let issued = WebPkiClientVerifier::builder_with_provider(Arc::new(roots), provider());
        let name = |name: &Arc<str>| {
            ServerName::try_from(name.to_string())
                .map_err(|error| ClientVerifierError::Name(name.clone(), error))
        };
        Ok(Self::Names {
            issued: issued.build().map_err(ClientVerifierError::NoAuthority)?,
            names: names.iter().map(name).collect::<Result<_, _>>()?,
        })
    }

    /// Whether the first certificate in `shown` is the client's. The others lead to its authority.
    ///
    /// # Errors
    /// When it is for one of the client's names, but no authority confirms it.
    pub fn is(&self, shown: &[CertificateDer<'_>], now: Timestamp) -> Result<bool, rustls::Error> {
        let Some((own, between)) = shown.split_first() else { return Ok(false) };
        match self {
            Self::Fingerprints(digests) => Ok(is_one_of(own, digests)),
            Self::Names { names, .. } if !is_for(own, names) => Ok(false),
            Self::Names { issued, .. } => {
                let now = UnixTime::since_unix_epoch(Duration::from_millis(now.0));
                issued.verify_client_cert(own, between, now).map(|_| true)
            }
        }
    }
}

fn is_for(certificate: &CertificateDer<'_>, names: &[ServerName<'_>]) -> bool {
    let Ok(certificate) = EndEntityCert::try_from(certificate) else { return false };
    names.iter().any(|name| certificate.verify_is_valid_for_subject_name(name).is_ok())
}

#[cfg(test)]
mod tests {
    use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair};

    use super::*;
    use crate::certificate::{fingerprint, key_fingerprint};
    use watchword_base::clock;

    struct Authority(CertificateDer<'static>, Issuer<'static, KeyPair>);

    impl Authority {
        fn new() -> Self {
            let mut params = CertificateParams::new([]).expect("parameters");
            params.distinguished_name.push(DnType::CommonName, "an authority");
            params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
            let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("a key");
            let certificate = params.self_signed(&key).expect("a certificate");
            Self(certificate.der().clone(), Issuer::new(params, key))
        }

        fn issue(&self, name: &str) -> CertificateDer<'static> {
            let params = CertificateParams::new([name.to_owned()]).expect("parameters");
            let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("a key");
            params.signed_by(&key, &self.1).expect("a certificate").der().clone()
        }
    }

    fn by_names(
        authority: &Authority,
        names: &[&str],
    ) -> Result<ClientVerifier, ClientVerifierError> {
        let authorities = [authority.0.as_ref().into()].into();
        let names = names.iter().map(|&name| name.into()).collect();
        ClientVerifier::new(&ClientCertificate::Names { authorities, names })
    }

    #[test]
    fn a_client_is_known_by_who_has_certified_it_and_for_whom() {
        let (ours, theirs) = (Authority::new(), Authority::new());
        let known = by_names(&ours, &["192.0.2.7", "proxy.example.org"]).expect("of use");
        let now = clock::now();
        for (certificate, is_known) in [
            (ours.issue("Proxy.example.org"), true),
            (ours.issue("192.0.2.7"), true),
            (ours.issue("example.org"), false),
            (theirs.issue("proxy.example.org"), false),
        ] {
            assert_eq!(known.is(&[certificate], now).unwrap_or(false), is_known);
        }
        let right = ours.issue("proxy.example.org");
        assert_eq!(known.is(&[], now), Ok(false));
        assert!(known.is(&[right], Timestamp(0)).is_err(), "not yet valid");
        assert!(by_names(&ours, &["not a name"]).is_err());
    }

    #[test]
    fn a_certificate_that_is_renewed_is_known_by_its_key() {
        let authority = Authority::new();
        let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("a key");
        let issue = |name: &str| {
            let params = CertificateParams::new([name.to_owned()]).expect("parameters");
            params.signed_by(&key, &authority.1).expect("a certificate").der().clone()
        };
        let [before, renewed] = ["a.example.org", "b.example.org"].map(issue);
        let known_by = |digest| {
            ClientVerifier::new(&ClientCertificate::Fingerprints([digest].into())).expect("of use")
        };
        let is = |known: ClientVerifier, shown: &CertificateDer<'static>| {
            known.is(std::slice::from_ref(shown), clock::now()) == Ok(true)
        };
        let digest = key_fingerprint(&before).expect("a certificate");
        assert!(is(known_by(digest), &before) && is(known_by(digest), &renewed));
        assert!(!is(known_by(digest), &authority.issue("a.example.org")));
        assert!(!is(known_by(fingerprint(&before)), &renewed));
    }

    #[test]
    fn a_client_is_known_by_its_certificate_alone() {
        let authority = Authority::new();
        let [own, other] = ["a.example.org", "a.example.org"].map(|name| authority.issue(name));
        let digests = ClientCertificate::Fingerprints([fingerprint(&own)].into());
        let known = ClientVerifier::new(&digests).expect("of use");
        assert_eq!(known.is(&[own.clone(), other.clone()], clock::now()), Ok(true));
        assert_eq!(known.is(&[other, own], clock::now()), Ok(false), "the first one counts");
    }
}
