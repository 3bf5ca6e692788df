//! Reads a certificate that an administrator gives to the cluster, and finds out whether it can be
//! served.

use rustls::SignatureScheme;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::CertifiedKey;
use watchword_core::time::Timestamp;
use zeroize::Zeroizing;

use super::fields::forbids_signing;
use super::file::{Contents, in_order};
use super::{CertificateDefect, FormatError, end, provider, public_key, validity};

/// The signatures that all browsers accept in a handshake. With any other, they do not even offer to
/// go on after a warning.
const BROWSER_SCHEMES: [SignatureScheme; 3] = [
    SignatureScheme::RSA_PSS_SHA256,
    SignatureScheme::ECDSA_NISTP256_SHA256,
    SignatureScheme::ECDSA_NISTP384_SHA384,
];

/// A certificate with its key.
pub struct UploadedCertificate {
    /// The certificate, followed by those that lead to its authority.
    pub chain: Vec<CertificateDer<'static>>,
    /// The private key in DER: PKCS#8, PKCS#1 or SEC 1.
    pub key: Zeroizing<Vec<u8>>,
}

/// Why a certificate cannot be served.
#[derive(Debug, thiserror::Error)]
pub enum UploadError {
    /// The file with the certificate cannot be read.
    #[error("invalid certificate file: {0}")]
    File(FormatError),
    /// The file with the key cannot be read.
    #[error("invalid private key: {0}")]
    KeyFile(FormatError),
    /// The file holds no certificate.
    #[error("no certificate found in the file")]
    NoCertificate,
    /// No file holds a key.
    #[error(
        "the private key is missing; add the key file, or export the certificate with its private key"
    )]
    NoKey,
    /// TLS cannot sign with the key, or browsers cannot check its signatures.
    #[error("browsers do not support this key type; use RSA (2048 bits or more), P-256 or P-384")]
    UnusableKey,
    /// The certificate does not allow its key to sign.
    #[error(
        "Chrome and Edge would reject this certificate; request one with the key usage \
         \"digital signature\""
    )]
    NotForSigning,
    /// The key is that of another certificate.
    #[error(
        "the private key does not match the certificate; use the key that the certificate was \
         requested with"
    )]
    Mismatch,
    /// No client would accept the certificate.
    #[error("browsers would reject this certificate: {0}")]
    Defect(CertificateDefect),
    /// A certificate of an authority has ended.
    #[error("a CA certificate in the chain has expired; get the current chain from the CA")]
    ChainExpired,
}

impl UploadedCertificate {
    /// Reads `file` in any format, and puts its chain in order. The key is in `key_file`, or else in
    /// `file`. `passphrase` decrypts both.
    ///
    /// # Errors
    /// When browsers would refuse the result at `now`, whichever authorities it trusts.
    pub fn read(
        file: &[u8],
        key_file: Option<&[u8]>,
        passphrase: &str,
        now: Timestamp,
    ) -> Result<Self, UploadError> {
        let Contents { certificates, mut keys, .. } =
            Contents::read(file, Some(passphrase)).map_err(UploadError::File)?;
        if certificates.is_empty() {
            return Err(UploadError::NoCertificate);
        }
        if let Some(file) = key_file {
            keys = Contents::read(file, Some(passphrase)).map_err(UploadError::KeyFile)?.keys;
        }
        let key = Zeroizing::new(keys.first().ok_or(UploadError::NoKey)?.secret_der().to_vec());
        let CertifiedKey { cert: chain, key: signer, .. } = certified_key(certificates, &key)?;
        let flaw = chain.first().and_then(|own| validity::flaw(own, now));
        match flaw {
            Some(defect) => Err(UploadError::Defect(defect)),
            None if end(&chain).is_some_and(|end| end < now) => Err(UploadError::ChainExpired),
            None if signer.choose_scheme(&BROWSER_SCHEMES).is_none() => {
                Err(UploadError::UnusableKey)
            }
            None if chain.first().is_some_and(forbids_signing) => Err(UploadError::NotForSigning),
            None => Ok(Self { chain, key }),
        }
    }
}

/// Joins `key`, in DER, with the one of `certificates` that it belongs to, and puts them in order.
///
/// # Errors
/// When TLS cannot use the key, or it belongs to none of them.
pub fn certified_key(
    certificates: Vec<CertificateDer<'static>>,
    key: &[u8],
) -> Result<CertifiedKey, UploadError> {
    let key = PrivateKeyDer::try_from(key).map_err(|_| UploadError::UnusableKey)?.clone_key();
    let key =
        provider().key_provider.load_private_key(key).map_err(|_| UploadError::UnusableKey)?;
    let public = key.public_key().ok_or(UploadError::UnusableKey)?.to_vec();
    let is_own = |one: &CertificateDer<'_>| public_key(one).is_some_and(|it| *it == *public);
    let own = certificates.iter().position(is_own).ok_or(UploadError::Mismatch)?;
    Ok(CertifiedKey::new(in_order(certificates, own), key))
}
