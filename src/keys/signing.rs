//! The RSA keys that sign ID tokens and SAML assertions. RS256 is the one algorithm that every
//! application takes.

use aws_lc_rs::signature::{KeyPair as _, RSA_PKCS1_SHA256, RsaKeyPair};
use rcgen::{CertificateParams, DnType, IsCa, KeyPair, PKCS_RSA_SHA256, RsaKeySize, SerialNumber};
use time::{Duration, OffsetDateTime};
use watchword_base::random;
use watchword_core::time::Timestamp;
use watchword_core::web::KeyPurpose;
use zeroize::Zeroizing;

use crate::KeyError;

/// Gateways pin the certificate, and refuse it after its end. So it outlasts them.
const LIFETIME: Duration = Duration::days(20 * 365);

/// The common name in the certificate of a key.
pub fn common_name(purpose: KeyPurpose) -> &'static str {
    match purpose {
        KeyPurpose::Tokens => "Watchword tokens",
        KeyPurpose::Saml => "Watchword SAML",
    }
}

/// A key that was just made.
pub struct NewSigningKey {
    /// Its self-signed certificate, in DER.
    pub certificate: Vec<u8>,
    /// The private key, in PKCS#8.
    pub key: Zeroizing<Vec<u8>>,
}

impl NewSigningKey {
    /// Makes a key whose certificate has this common name. That can take a second.
    ///
    /// # Errors
    /// When no random bytes can be drawn.
    pub fn generate(name: &str, now: Timestamp) -> Result<Self, KeyError> {
        let mut params = CertificateParams::default();
        params.distinguished_name.push(DnType::CommonName, name);
        params.serial_number = Some(SerialNumber::from_slice(&random::bytes::<16>()?));
        params.is_ca = IsCa::ExplicitNoCa;
        let now = i64::try_from(now.seconds()).ok();
        let now = now.and_then(|now| OffsetDateTime::from_unix_timestamp(now).ok());
        let now = now.ok_or(KeyError::Sign)?;
        // The clocks of applications may be behind.
        params.not_before = now.saturating_sub(Duration::days(1));
        params.not_after = now.saturating_add(LIFETIME);
        let key = KeyPair::generate_rsa_for(&PKCS_RSA_SHA256, RsaKeySize::_2048);
        let key = key.map_err(|_| KeyError::Sign)?;
        let certificate = params.self_signed(&key).map_err(|_| KeyError::Sign)?.der().to_vec();
        Ok(Self { certificate, key: Zeroizing::new(key.serialize_der()) })
    }
}

/// A private key, ready to sign.
pub struct RsaSigner(RsaKeyPair);

impl RsaSigner {
    /// Reads a key in PKCS#8.
    ///
    /// # Errors
    /// When it is no RSA key.
    pub fn from_pkcs8(key: &[u8]) -> Result<Self, KeyError> {
        RsaKeyPair::from_pkcs8(key).map(Self).map_err(|_| KeyError::Sign)
    }

    /// Signs with RSASSA-PKCS1-v1_5 and SHA-256.
    ///
    /// # Errors
    /// When the library fails.
    pub fn sign(&self, message: &[u8]) -> Result<Vec<u8>, KeyError> {
        let mut signature = vec![0; self.0.public_modulus_len()];
        let signed = self.0.sign(&RSA_PKCS1_SHA256, &random::generator(), message, &mut signature);
        signed.map(|()| signature).map_err(|_| KeyError::Sign)
    }

    /// The modulus and the exponent, big-endian and without leading zeros.
    pub fn public_numbers(&self) -> (Vec<u8>, Vec<u8>) {
        let key = self.0.public_key();
        let (modulus, exponent) = (key.modulus(), key.exponent());
        (
            modulus.big_endian_without_leading_zero().to_vec(),
            exponent.big_endian_without_leading_zero().to_vec(),
        )
    }
}
