//! The keys and certificates that ACME needs (RFC 8555, RFC 8737).

use aws_lc_rs::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair as _};
use rcgen::{
    CertificateParams, CustomExtension, DistinguishedName, KeyPair, PKCS_RSA_SHA256, RsaKeySize,
};
use rustls::pki_types::PrivateKeyDer;
use rustls::sign::CertifiedKey;
use watchword_base::random;
use watchword_core::sha256::sha256;
use zeroize::Zeroizing;

use super::provider;
use crate::pki::PkiError;

/// The protocol that an authority names in the TLS handshake when it checks a name.
pub const ACME_PROTOCOL: &[u8] = b"acme-tls/1";

/// The bytes before and after the 32 bytes of a key on P-256, in an `ECPrivateKey` (RFC 5915).
const SEC1_PREFIX: &[u8] = b"\x30\x31\x02\x01\x01\x04\x20";
const SEC1_SUFFIX: &[u8] = b"\xa0\x0a\x06\x08\x2a\x86\x48\xce\x3d\x03\x01\x07";

/// A key for ECDSA on P-256: that of an account, and by default that of a certificate.
pub struct AcmeKey(EcdsaKeyPair);

impl AcmeKey {
    /// The key that consists of these random bytes.
    ///
    /// # Errors
    /// For one in 2^32 values, which is no key.
    pub fn from_seed(seed: &[u8; 32]) -> Result<Self, PkiError> {
        Self::from_der(&Zeroizing::new([SEC1_PREFIX, seed.as_slice(), SEC1_SUFFIX].concat()))
    }

    /// Reads what [`Self::der`] has returned.
    ///
    /// # Errors
    /// When it is no such key.
    pub fn from_der(der: &[u8]) -> Result<Self, PkiError> {
        let key = EcdsaKeyPair::from_private_key_der(&ECDSA_P256_SHA256_FIXED_SIGNING, der);
        key.map(Self).map_err(|_| PkiError::Key)
    }

    /// The private key in PKCS#8.
    ///
    /// # Errors
    /// When the library fails.
    pub fn der(&self) -> Result<Zeroizing<Vec<u8>>, PkiError> {
        Ok(Zeroizing::new(self.0.to_pkcs8v1().map_err(|_| PkiError::Key)?.as_ref().to_vec()))
    }

    /// The coordinates x and y of the public key.
    pub fn coordinates(&self) -> (&[u8], &[u8]) {
        let point = self.0.public_key().as_ref().get(1..).unwrap_or_default();
        point.split_at(point.len() / 2)
    }

    /// Signs as `ES256` does (RFC 7518 section 3.4).
    ///
    /// # Errors
    /// When the library fails.
    pub fn sign(&self, message: &[u8]) -> Result<Vec<u8>, PkiError> {
        let signature = self.0.sign(&random::generator(), message).map_err(|_| PkiError::Key)?;
        Ok(signature.as_ref().to_vec())
    }
}

/// Generates an RSA key of 2048 bits for a certificate, in PKCS#8. This can take a second.
///
/// # Errors
/// When the library fails.
pub fn new_rsa_key() -> Result<Zeroizing<Vec<u8>>, PkiError> {
    let key = KeyPair::generate_rsa_for(&PKCS_RSA_SHA256, RsaKeySize::_2048)?;
    Ok(Zeroizing::new(key.serialize_der()))
}

/// A request for a certificate, in DER (RFC 2986). `key` is an ECDSA or RSA key in PKCS#8.
///
/// # Errors
/// When it is no such key, or a name cannot be in a certificate.
pub fn certificate_request(key: &[u8], names: Vec<String>) -> Result<Vec<u8>, PkiError> {
    let mut params = CertificateParams::new(names)?;
    params.distinguished_name = DistinguishedName::new();
    Ok(params.serialize_request(&KeyPair::try_from(key)?)?.der().to_vec())
}

/// The certificate that answers a TLS-ALPN-01 challenge for `name` (RFC 8737 section 3).
///
/// # Errors
/// When the name cannot be in a certificate.
pub fn challenge_certificate(
    name: &str,
    key_authorization: &str,
) -> Result<CertifiedKey, PkiError> {
    let mut params = CertificateParams::new([name.to_owned()])?;
    let digest = sha256(key_authorization);
    params.custom_extensions = vec![CustomExtension::new_acme_identifier(&digest)];
    let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?;
    let chain = vec![params.self_signed(&key)?.der().clone()];
    let key = PrivateKeyDer::Pkcs8(key.serialize_der().into());
    let key = provider().key_provider.load_private_key(key).map_err(|_| PkiError::Key)?;
    Ok(CertifiedKey::new(chain, key))
}
