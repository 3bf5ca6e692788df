//! Secrets that only ever appear sealed.
//!
//! The proposer seals a secret under the cluster's data key before it enters a command. So log,
//! snapshot, backup and network traffic contain no readable secret. The key of each seal
//! (AES-256-GCM) is derived from the data key and the record that the secret belongs to. This crate
//! cannot open a seal. It knows only the header, which names the data key. The seal authenticates
//! the header as additional data.

use std::fmt;
use std::sync::Arc;

use crate::fingerprint::SecretFingerprint;

/// First byte of everything sealed: HKDF-SHA-256, AES-256-GCM.
const FORMAT: u8 = 1;
/// Begins a seal that has the fingerprint of its secret in front.
const FINGERPRINT_MARK: &[u8] = b"\x02fp";
/// The format and the id of the key.
pub const HEADER_BYTES: usize = 1 + KEY_ID_BYTES;
/// Length of a [`KeyId`].
pub const KEY_ID_BYTES: usize = 4;

/// Identifies a key. It is a part of a hash of the key and reveals nothing about it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct KeyId(pub [u8; KEY_ID_BYTES]);

impl KeyId {
    /// Returns the beginning of every secret that is sealed under this key.
    pub fn header(self) -> [u8; HEADER_BYTES] {
        let [a, b, c, d] = self.0;
        [FORMAT, a, b, c, d]
    }

    /// The key under which `sealed` is sealed, and the bytes after the header. `None` if it is no
    /// seal.
    pub fn split(sealed: &[u8]) -> Option<(Self, &[u8])> {
        let (&[format, a, b, c, d], rest) = sealed.split_first_chunk::<HEADER_BYTES>()?;
        (format == FORMAT).then_some((Self([a, b, c, d]), rest))
    }
}

impl fmt::Display for KeyId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|byte| write!(f, "{byte:02x}"))
    }
}

impl fmt::Debug for KeyId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{self}")
    }
}

/// Ciphertext of one secret. Only the crate `keys` knows what follows the header.
#[derive(Clone, PartialEq, Eq)]
pub struct Sealed(pub(crate) Arc<[u8]>);

impl Sealed {
    /// Wraps ciphertext.
    pub fn new(ciphertext: &[u8]) -> Self {
        Self(ciphertext.into())
    }

    /// The ciphertext.
    pub fn as_bytes(&self) -> &[u8] {
        self.split().map_or(&self.0, |(_, ciphertext)| ciphertext)
    }

    /// The key that it is sealed under; `None` if the bytes are no seal.
    pub fn key(&self) -> Option<KeyId> {
        KeyId::split(self.as_bytes()).map(|(key, _)| key)
    }

    /// The same ciphertext with the fingerprint of its secret, which then goes wherever the seal goes.
    #[must_use]
    pub fn with_fingerprint(&self, fingerprint: Option<SecretFingerprint>) -> Self {
        let Some(SecretFingerprint(bytes)) = fingerprint else { return self.clone() };
        Self([FINGERPRINT_MARK, &bytes, self.as_bytes()].concat().into())
    }

    /// The fingerprint of its secret. Token keys and shared secrets have one from feature level 6 on.
    pub fn fingerprint(&self) -> Option<SecretFingerprint> {
        self.split().map(|(fingerprint, _)| SecretFingerprint(*fingerprint))
    }

    fn split(&self) -> Option<(&[u8; 16], &[u8])> {
        self.0.strip_prefix(FINGERPRINT_MARK)?.split_first_chunk()
    }
}

impl fmt::Debug for Sealed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Sealed({} bytes)", self.0.len())
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn the_header_tells_the_key_and_garbage_tells_none(
            id in any::<[u8; 4]>(),
            rest in any::<Vec<u8>>(),
        ) {
            let sealed = [&KeyId(id).header()[..], &rest].concat();
            prop_assert_eq!(KeyId::split(&sealed), Some((KeyId(id), &rest[..])));
            let unarchived = KeyId::split(&rest);
            prop_assert_eq!(unarchived.is_some(), rest.len() >= 5 && rest[0] == FORMAT);
        }
    }
}
