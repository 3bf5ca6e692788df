//! The certificates by which makers vouch for authenticators (Web Authentication, level 3, section 8).

use std::sync::Arc;
use std::time::Duration;

use rustls::pki_types::{CertificateDer, UnixTime};
use watchword_base::clock::rfc3339;
use watchword_core::limits::ATTESTATION_ROOT_BYTES_MAX;
use watchword_core::time::Timestamp;
use watchword_core::user::strength::{AttestationFailure, PasskeyModel};
use webpki::{EndEntityCert, ExtendedKeyUsageValidator, KeyPurposeIdIter, aws_lc_rs};
use x509_parser::asn1_rs::{FromDer, Oid, oid};
use x509_parser::prelude::X509Certificate;

use super::fields::{self, display_name, first_text, is_issued_by, parse};
use super::{FormatError, certificates_in, fingerprint, provider};

/// `id-fido-gen-ce-aaguid`.
const AAGUID: Oid<'static> = oid!(1.3.6.1.4.1.45724.1.1.4);
/// Certificates between an authenticator's own and the root.
const INTERMEDIATES_MAX: usize = 4;

/// The certificate of an authenticator, and those between it and its maker's root.
pub struct AttestationChain<'a> {
    own: CertificateDer<'a>,
    intermediates: Vec<CertificateDer<'a>>,
}

impl<'a> AttestationChain<'a> {
    /// Takes certificates in DER, the authenticator's first. `None`: there are none, or too many.
    pub fn new(certificates: &[&'a [u8]]) -> Option<Self> {
        let (own, rest) = certificates.split_first()?;
        let intermediates = rest.iter().map(|one| CertificateDer::from(*one));
        (rest.len() <= INTERMEDIATES_MAX).then(|| Self {
            own: CertificateDer::from(*own),
            intermediates: intermediates.collect(),
        })
    }

    /// The fingerprint of the one of `roots` that it leads to at `now`.
    ///
    /// # Errors
    /// When it leads to none. The library also refuses an authenticator's certificate that is not
    /// of version 3, that is a CA's, or whose AAGUID extension is critical.
    pub fn root(
        &self,
        roots: &[Arc<[u8]>],
        now: Timestamp,
    ) -> Result<[u8; 32], AttestationFailure> {
        let roots = roots.iter().map(|root| CertificateDer::from(&**root));
        // The library does not read the dates of a root.
        let roots: Vec<_> =
            roots.filter(|root| parse(root).is_some_and(|it| fields::end(&it) >= now)).collect();
        let (fingerprints, anchors): (Vec<_>, Vec<_>) = roots
            .iter()
            .filter_map(|it| Some((fingerprint(it), webpki::anchor_from_trusted_cert(it).ok()?)))
            .unzip();
        let own = EndEntityCert::try_from(&self.own).map_err(failure)?;
        let algorithms = provider().signature_verification_algorithms.all;
        let (between, time) =
            (&self.intermediates, UnixTime::since_unix_epoch(Duration::from_millis(now.0)));
        let path = own
            .verify_for_usage(algorithms, &anchors, between, time, AnyPurpose, None, None)
            .map_err(failure)?;
        let place = anchors.iter().position(|anchor| anchor == path.anchor());
        place
            .and_then(|place| fingerprints.get(place).copied())
            .ok_or(AttestationFailure::UnknownRoot)
    }

    /// The model that the authenticator's certificate names.
    pub fn model(&self) -> Option<PasskeyModel> {
        let own = parse(&self.own)?;
        let extension = own.get_extension_unique(&AAGUID).ok()??;
        let (_, model) = <&[u8]>::from_der(extension.value).ok()?;
        model.try_into().ok()
    }

    /// Whether the authenticator's certificate has signed `message`. `algorithm` is a number of COSE.
    pub fn has_signed(&self, algorithm: i64, message: &[u8], signature: &[u8]) -> bool {
        let algorithm = match algorithm {
            -7 => aws_lc_rs::ECDSA_P256_SHA256,
            -8 => aws_lc_rs::ED25519,
            -35 => aws_lc_rs::ECDSA_P384_SHA384,
            -37 => aws_lc_rs::RSA_PSS_2048_8192_SHA256_LEGACY_KEY,
            -257 => aws_lc_rs::RSA_PKCS1_2048_8192_SHA256,
            _ => return false,
        };
        EndEntityCert::try_from(&self.own)
            .is_ok_and(|own| own.verify_signature(algorithm, message, signature).is_ok())
    }

    /// Whether the authenticator's certificate may sign a `packed` attestation for `model` (section 8.2.1).
    pub fn may_attest(&self, model: &PasskeyModel) -> bool {
        let Some(own) = parse(&self.own) else { return false };
        let subject = own.subject();
        let names_no_model = matches!(own.get_extension_unique(&AAGUID), Ok(None));
        first_text(subject.iter_country()).is_some()
            && first_text(subject.iter_organization()).is_some()
            && first_text(subject.iter_common_name()).is_some()
            && first_text(subject.iter_organizational_unit()) == Some("Authenticator Attestation")
            && matches!(own.basic_constraints(), Ok(Some(_)))
            && (names_no_model || self.model() == Some(*model))
    }
}

fn failure(error: webpki::Error) -> AttestationFailure {
    match error {
        // A root of the same name with another key is unknown, too.
        webpki::Error::UnknownIssuer | webpki::Error::InvalidSignatureForPublicKey => {
            AttestationFailure::UnknownRoot
        }
        webpki::Error::CertExpired { .. } | webpki::Error::CertNotValidYet { .. } => {
            AttestationFailure::Expired
        }
        _ => AttestationFailure::InvalidCertificate,
    }
}

/// WebAuthn names no extended key usage for these formats.
struct AnyPurpose;

impl ExtendedKeyUsageValidator for AnyPurpose {
    fn validate(&self, mut purposes: KeyPurposeIdIter<'_, '_>) -> Result<(), webpki::Error> {
        purposes.try_for_each(|purpose| purpose.map(drop))
    }
}

/// What people want to know of a maker's root.
#[derive(Clone, Debug)]
pub struct AttestationRoot {
    /// The organisation and the common name in its subject.
    pub subject: String,
    /// When it expires.
    pub end: Timestamp,
}

/// Why a file gives no attestation roots.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum RootError {
    /// It cannot be read.
    #[error(transparent)]
    Format(#[from] FormatError),
    /// It holds something else.
    #[error(
        "no certificate found in the file; use the maker's root certificate in PEM, DER or Base64"
    )]
    NoCertificate,
    /// No chain can end at this certificate.
    #[error("certificate {0:?} is not a CA certificate; use the root certificate that issued it")]
    NoAuthority(String),
    /// This certificate has expired.
    #[error("certificate {0:?} expired at {1}; get the maker's current root certificate")]
    Expired(String, String),
    /// This certificate does not fit into the log.
    #[error("certificate {0:?} is too large ({1} bytes, maximum {max})", max = ATTESTATION_ROOT_BYTES_MAX)]
    TooLarge(String, usize),
}

impl AttestationRoot {
    /// `None` if this is not a certificate.
    pub fn of(der: &[u8]) -> Option<Self> {
        parse(&CertificateDer::from(der)).as_ref().map(Self::with)
    }

    /// The certificates in a file, in DER.
    ///
    /// # Errors
    /// When there is none, or one of them could attest nothing at `now`.
    pub fn all_in(file: &[u8], now: Timestamp) -> Result<Vec<Arc<[u8]>>, RootError> {
        let certificates = certificates_in(file)?;
        if certificates.is_empty() {
            return Err(RootError::NoCertificate);
        }
        certificates.iter().map(|one| Self::checked(one, now)).collect()
    }

    fn checked(certificate: &CertificateDer<'_>, now: Timestamp) -> Result<Arc<[u8]>, RootError> {
        let parsed = parse(certificate).ok_or(FormatError::Damaged)?;
        let Self { subject, end } = Self::with(&parsed);
        // Some makers publish a self-signed attestation certificate in place of a root.
        if !is_issued_by(&parsed, &parsed) && !parsed.is_ca() {
            return Err(RootError::NoAuthority(subject));
        }
        if end < now {
            return Err(RootError::Expired(subject, rfc3339(end)));
        }
        let der: &[u8] = certificate;
        if der.len() > ATTESTATION_ROOT_BYTES_MAX {
            return Err(RootError::TooLarge(subject, der.len()));
        }
        Ok(der.into())
    }

    fn with(certificate: &X509Certificate<'_>) -> Self {
        let name = display_name(certificate.subject());
        let subject = if name.is_empty() { "(no name)".to_owned() } else { name };
        Self { subject, end: fields::end(certificate) }
    }
}

#[cfg(test)]
mod tests {
    use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair};

    use super::*;
    use crate::certificate::pem;

    const NOW: Timestamp = Timestamp(1_800_000_000_000);

    fn named(name: &str, is_ca: IsCa) -> CertificateParams {
        let mut params = CertificateParams::default();
        params.distinguished_name.push(DnType::CommonName, name);
        params.is_ca = is_ca;
        params
    }

    #[test]
    fn a_file_gives_its_roots_or_says_what_is_wrong() {
        let authority = || IsCa::Ca(BasicConstraints::Unconstrained);
        let (key, mut params) = (
            KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("a key"),
            named("Root", authority()),
        );
        let root = params.self_signed(&key).expect("a root").der().to_vec();
        params.not_after = rcgen::date_time_ymd(2020, 1, 1);
        let expired = params.self_signed(&key).expect("a root").der().to_vec();
        let issuer = Issuer::new(params, key);
        let issue = |params: CertificateParams| {
            let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("a key");
            params.signed_by(&key, &issuer).expect("a certificate").der().to_vec()
        };
        let read = |file: &[u8]| AttestationRoot::all_in(file, NOW).map(|roots| roots.len());

        let both =
            pem("CERTIFICATE", &root) + &pem("CERTIFICATE", &issue(named("CA", authority())));
        assert_eq!((read(&root), read(both.as_bytes())), (Ok(1), Ok(2)));
        assert_eq!(AttestationRoot::of(&root).expect("a root").subject, "Root");
        assert_eq!(read(&root[..100]), Err(FormatError::Damaged.into()));
        assert_eq!(read(pem("PUBLIC KEY", b"key").as_bytes()), Err(RootError::NoCertificate));
        let leaf = issue(named("Key", IsCa::ExplicitNoCa));
        assert_eq!(read(&leaf), Err(RootError::NoAuthority("Key".to_owned())));
        let end = "2020-01-01T00:00:00Z".to_owned();
        assert_eq!(read(&expired), Err(RootError::Expired("Root".to_owned(), end)));
    }
}
