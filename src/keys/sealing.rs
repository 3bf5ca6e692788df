//! Sealing under one key.
//!
//! Each seal has a key of its own, derived from this one, 128 random bits and what the secret
//! belongs to. So there is no number of secrets after which a nonce may repeat, however many
//! challenges a cluster issues, and a sealed secret that was moved to another record does not open.

use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use aws_lc_rs::hmac;
use watchword_core::sealed::{HEADER_BYTES, KEY_ID_BYTES, KeyId, Sealed};
use watchword_core::sha256::Sha256;
use zeroize::Zeroizing;

use super::{KeyError, Owner};
use watchword_base::random;

pub(super) const KEY_BYTES: usize = 32;
const SALT_BYTES: usize = 16;
const TAG_BYTES: usize = 16;

/// A seal is so much longer than its secret.
pub const SEAL_OVERHEAD_BYTES: usize = HEADER_BYTES + SALT_BYTES + TAG_BYTES;

/// A key that other keys are derived from.
pub(super) struct SealingKey {
    id: KeyId,
    /// Prepared once, which halves the hashing for each derived key.
    key: Box<hmac::Key>,
}

impl SealingKey {
    /// The key with these bytes, if there are 32.
    pub(super) fn from_bytes(bytes: &[u8]) -> Option<Self> {
        // Uniformly random already, so HKDF's first half (RFC 5869 section 3.3) is left out.
        (bytes.len() == KEY_BYTES).then(|| Self {
            id: id_of(bytes),
            key: Box::new(hmac::Key::new(hmac::HMAC_SHA256, bytes)),
        })
    }

    /// The id that tells it from other keys.
    pub(super) fn id(&self) -> KeyId {
        self.id
    }

    /// Seals `secret` for `owner`: header, salt, ciphertext and 128-bit tag, so 37 bytes more than
    /// the secret.
    pub(super) fn seal(&self, owner: Owner, secret: &[u8]) -> Result<Sealed, KeyError> {
        let salt = random::bytes::<SALT_BYTES>()?;
        let key = self.derive(owner, &salt).ok_or(KeyError::Seal)?;
        let header: [u8; HEADER_BYTES] = self.id.header();
        let mut sealed = [&header[..], &salt, secret, &[0; TAG_BYTES]].concat();
        let rest = sealed.get_mut(HEADER_BYTES + SALT_BYTES..).ok_or(KeyError::Seal)?;
        let (text, end) = rest.split_last_chunk_mut::<TAG_BYTES>().ok_or(KeyError::Seal)?;
        let tag = key.seal_in_place_separate_tag(only_nonce(), Aad::from(header), text);
        end.copy_from_slice(tag.map_err(|_| KeyError::Seal)?.as_ref());
        Ok(Sealed::new(&sealed))
    }

    /// Opens what was sealed for `owner`; the bytes may come from anywhere.
    pub(super) fn open(&self, owner: Owner, sealed: &[u8]) -> Result<Zeroizing<Vec<u8>>, KeyError> {
        self.try_open(owner, sealed).ok_or(KeyError::DoesNotOpen)
    }

    fn try_open(&self, owner: Owner, sealed: &[u8]) -> Option<Zeroizing<Vec<u8>>> {
        let (id, rest) = KeyId::split(sealed)?;
        let (salt, text) = rest.split_first_chunk::<SALT_BYTES>()?;
        if id != self.id {
            return None;
        }
        let mut text = Zeroizing::new(text.to_vec());
        let key = self.derive(owner, salt)?;
        let length = key.open_in_place(only_nonce(), Aad::from(id.header()), &mut text).ok()?.len();
        text.truncate(length);
        Some(text)
    }

    /// A digest of `parts`, in order, that only holders of this key can make; another for each
    /// `purpose`.
    pub(super) fn digest(&self, purpose: &str, parts: &[&[u8]]) -> Option<[u8; 32]> {
        let key = self.expand(&[b"watchword digest".as_slice(), purpose.as_bytes()]);
        let mut digest = hmac::Context::with_key(&hmac::Key::new(hmac::HMAC_SHA256, key.as_ref()));
        for part in parts {
            // A length in front keeps two neighbours from being read as two others.
            digest.update(&(part.len() as u64).to_be_bytes());
            digest.update(part);
        }
        digest.sign().as_ref().try_into().ok()
    }

    /// The part `number` of the bytes that holders of this key draw from `seed`.
    pub(super) fn draw(&self, seed: &[u8], number: u64) -> Option<[u8; 16]> {
        let info = [&b"watchword draw"[..], &number.to_be_bytes(), seed];
        self.expand(&info).as_ref().first_chunk().copied()
    }

    fn derive(&self, owner: Owner, salt: &[u8; SALT_BYTES]) -> Option<LessSafeKey> {
        let owner = owner.additional_data();
        let info = [&b"watchword seal"[..], &owner, salt];
        UnboundKey::new(&AES_256_GCM, self.expand(&info).as_ref()).ok().map(LessSafeKey::new)
    }

    /// HKDF-Expand for a key of 32 bytes, which is its first block (RFC 5869 section 2.3). The
    /// library's HKDF would prepare the HMAC key again for each call.
    fn expand(&self, info: &[&[u8]]) -> hmac::Tag {
        let mut block = hmac::Context::with_key(&self.key);
        for part in info {
            block.update(part);
        }
        block.update(&[1]);
        block.sign()
    }
}

/// A few bits of a hash of the key: enough to tell keys apart, and too few to help an attacker find
/// the key.
fn id_of(key: &[u8]) -> KeyId {
    let hash = Sha256::new().chain_update(b"watchword key id").chain_update(key).finalize();
    let mut id = [0; KEY_ID_BYTES];
    id.iter_mut().zip(hash).for_each(|(to, from)| *to = from);
    KeyId(id)
}

/// A derived key seals one secret, so its nonce is used once.
fn only_nonce() -> Nonce {
    Nonce::assume_unique_for_key([0; NONCE_LEN])
}

#[cfg(test)]
mod tests {
    use aws_lc_rs::hkdf::{HKDF_SHA256, Prk};
    use proptest::prelude::*;

    use super::*;

    proptest! {
        /// Released versions derive with the library, and their seals must open here.
        #[test]
        fn derived_keys_are_those_of_hkdf(
            bytes in any::<[u8; KEY_BYTES]>(),
            first in any::<Vec<u8>>(),
            second in any::<Vec<u8>>(),
        ) {
            let (info, mut expected) = ([first.as_slice(), second.as_slice()], [0; KEY_BYTES]);
            let library = Prk::new_less_safe(HKDF_SHA256, &bytes);
            library.expand(&info, HKDF_SHA256).expect("expands").fill(&mut expected).expect("fits");
            let derived = SealingKey::from_bytes(&bytes).expect("a key").expand(&info);
            prop_assert_eq!(derived.as_ref(), expected.as_slice());
        }
    }

    #[test]
    fn drawn_bytes_depend_on_key_seed_and_number_alone() {
        let draw = |key: u8, seed: &str, number: u64| {
            let key = SealingKey::from_bytes(&[key; KEY_BYTES]).expect("a key");
            key.draw(seed.as_bytes(), number).expect("draws")
        };
        assert_eq!(draw(1, "seed", 0), draw(1, "seed", 0));
        for other in [draw(2, "seed", 0), draw(1, "other", 0), draw(1, "seed", 1)] {
            assert_ne!(draw(1, "seed", 0), other);
        }
    }
}
