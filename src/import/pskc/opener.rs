//! Opens the encrypted parts of a PSKC file (RFC 6030 section 6).

use std::num::NonZeroU32;

use aws_lc_rs::cipher::{
    AES_128, AES_256, DecryptionContext, PaddedBlockDecryptingKey, UnboundCipherKey,
};
use aws_lc_rs::{hmac, pbkdf2};
use zeroize::Zeroizing;

use super::element::Element;
use super::limit::{ROUNDS_MAX, RoundBudget};
use super::{PskcError, PskcSecret, base64};

/// Octets of an initialisation vector, which comes before the ciphertext.
const VECTOR_BYTES: usize = 16;

/// Opens and checks encrypted values.
pub(super) struct Opener {
    key: Zeroizing<Vec<u8>>,
    mac: hmac::Key,
}

impl Opener {
    /// `None` where nothing is encrypted.
    pub(super) fn new(
        container: Element<'_>,
        secret: Option<PskcSecret<'_>>,
        budget: &RoundBudget,
    ) -> Result<Option<Self>, PskcError> {
        let Some(encryption) = container.child("EncryptionKey") else { return Ok(None) };
        let key = match (secret.ok_or(PskcError::Encrypted)?, encryption.child("DerivedKey")) {
            (PskcSecret::Password(password), Some(derived)) => derive(derived, password, budget)?,
            (PskcSecret::Key(key), _) => Zeroizing::new(key.to_vec()),
            (PskcSecret::Password(_), None) => return Err(PskcError::WrongKey),
        };
        // AES-CBC alone would accept a wrong key, and a file that somebody has changed.
        let method = container.child("MACMethod").ok_or(PskcError::Missing("MACMethod"))?;
        let algorithm = match method.attribute("Algorithm").rsplit('#').next() {
            Some("hmac-sha1") => hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY,
            Some("hmac-sha256") => hmac::HMAC_SHA256,
            Some("hmac-sha512") => hmac::HMAC_SHA512,
            _ => return Err(PskcError::Unsupported),
        };
        let own = method.child("MACKey").map(|sealed| decrypt(&key, cipher_value(sealed)?));
        let own = own.transpose()?;
        let mac = hmac::Key::new(algorithm, own.as_ref().unwrap_or(&key));
        Ok(Some(Self { key, mac }))
    }

    /// The content of `encrypted`, if `mac` confirms it.
    pub(super) fn open(
        &self,
        encrypted: Element<'_>,
        mac: &[u8],
    ) -> Result<Zeroizing<Vec<u8>>, PskcError> {
        let bytes = cipher_value(encrypted)?;
        hmac::verify(&self.mac, &bytes, mac).map_err(|_| PskcError::WrongKey)?;
        decrypt(&self.key, bytes)
    }
}

/// PBKDF2 (RFC 8018 section 5.2), with HMAC-SHA-1 unless the file names another function.
fn derive(
    derived: Element<'_>,
    password: &[u8],
    budget: &RoundBudget,
) -> Result<Zeroizing<Vec<u8>>, PskcError> {
    let parameters = derived.descendant("PBKDF2-params").ok_or(PskcError::Unsupported)?;
    let text = |name| parameters.descendant(name).map(Element::trimmed_text);
    let salt = text("Specified").as_deref().and_then(base64).ok_or(PskcError::Missing("Salt"))?;
    let rounds = text("IterationCount").and_then(|digits| digits.parse().ok());
    let rounds = rounds.and_then(NonZeroU32::new).filter(|rounds| rounds.get() <= ROUNDS_MAX);
    let rounds = rounds.ok_or(PskcError::Missing("IterationCount"))?;
    let length = text("KeyLength").and_then(|digits| digits.parse::<usize>().ok()).unwrap_or(16);
    if !matches!(length, 16 | 32) {
        return Err(PskcError::Missing("KeyLength"));
    }
    let function = parameters.descendant("PRF").map_or("", |found| found.attribute("Algorithm"));
    let algorithm = match function.rsplit(['#', '/']).next().unwrap_or_default() {
        "" | "hmac-sha1" | "hmac-SHA1" => pbkdf2::PBKDF2_HMAC_SHA1,
        "hmac-sha256" => pbkdf2::PBKDF2_HMAC_SHA256,
        "hmac-sha512" => pbkdf2::PBKDF2_HMAC_SHA512,
        _ => return Err(PskcError::Unsupported),
    };
    budget.spend(rounds.get())?;
    let mut key = Zeroizing::new(vec![0; length]);
    pbkdf2::derive(algorithm, rounds, &salt, password, &mut key);
    Ok(key)
}

fn cipher_value(encrypted: Element<'_>) -> Result<Vec<u8>, PskcError> {
    let method = encrypted.child("EncryptionMethod").map_or("", |one| one.attribute("Algorithm"));
    if !matches!(method.rsplit('#').next(), Some("aes128-cbc" | "aes256-cbc")) {
        return Err(PskcError::Unsupported);
    }
    let value = encrypted.descendant("CipherValue").and_then(|value| base64(&value.trimmed_text()));
    value.ok_or(PskcError::Missing("CipherValue"))
}

/// Decrypts AES-CBC as in XML Encryption section 5.2: the initialisation vector comes first.
fn decrypt(key: &[u8], bytes: Vec<u8>) -> Result<Zeroizing<Vec<u8>>, PskcError> {
    let algorithm = if key.len() == 32 { &AES_256 } else { &AES_128 };
    let key =
        UnboundCipherKey::new(algorithm, key).and_then(PaddedBlockDecryptingKey::cbc_iso10126);
    let key = key.map_err(|_| PskcError::WrongKey)?;
    let (vector, text) =
        bytes.split_first_chunk::<VECTOR_BYTES>().ok_or(PskcError::Missing("CipherValue"))?;
    let mut text = Zeroizing::new(text.to_vec());
    let context = DecryptionContext::Iv128(vector.into());
    let length = key.decrypt(&mut text, context).map_err(|_| PskcError::WrongKey)?.len();
    text.truncate(length);
    Ok(text)
}
