//! The protection of packets between two RADIUS peers: a shared secret, or only TLS.
//!
//! RADIUS signs and hides with the shared secret. The first two blocks of an HMAC depend only on
//! the key, so they are computed once here, and not for each packet. The secret is never printed,
//! and its bytes are wiped when it is dropped.
//!
//! RADIUS/1.1 (RFC 9765) has no secret. It signs and hides nothing, because TLS protects the whole
//! connection. The codec always takes a [`Secret`], which says whether there is one.

use std::fmt;

use hmac::{Hmac, KeyInit, Mac};
use md5::{Digest, Md5};
use zeroize::Zeroizing;

/// Octets of an MD5 digest: of an authenticator, of a Message-Authenticator, of a password block.
pub const DIGEST_BYTES: usize = 16;

/// A shared secret of at least one byte (RFC 2865 section 3), or the statement that there is none,
/// as in RADIUS/1.1.
#[derive(Clone)]
pub struct Secret(Option<Key>);

/// The bytes of a shared secret, for code that signs and hides.
#[derive(Clone)]
pub(super) struct Key {
    bytes: Zeroizing<Box<[u8]>>,
    keyed: Hmac<Md5>,
}

/// An empty secret would let anybody sign; RFC 2865 section 3 forbids it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SecretError {
    /// There are no bytes.
    #[error("the shared secret is empty")]
    Empty,
}

impl Secret {
    /// Prepares `bytes` as a shared secret.
    ///
    /// # Errors
    /// [`SecretError::Empty`] when there are none.
    pub fn new(bytes: &[u8]) -> Result<Self, SecretError> {
        if bytes.is_empty() {
            return Err(SecretError::Empty);
        }
        // An HMAC key may have any length, so this cannot fail. The type allows an error all the
        // same, and the code must not panic.
        let keyed = Hmac::new_from_slice(bytes).map_err(|_| SecretError::Empty)?;
        Ok(Self(Some(Key { bytes: Zeroizing::new(bytes.into()), keyed })))
    }

    /// The secret of historic RADIUS over TLS, which is the same for all (RFC 6614 section 2.3).
    pub fn of_radsec() -> Self {
        const BYTES: &[u8; 6] = b"radsec";
        // An HMAC pads its key with zeros to the length of a block (RFC 2104 section 2).
        let mut block = [0; 64];
        block.iter_mut().zip(BYTES).for_each(|(to, from)| *to = *from);
        let bytes = Zeroizing::new(BYTES.as_slice().into());
        Self(Some(Key { bytes, keyed: Hmac::new(&block.into()) }))
    }

    /// The statement that there is no secret. Only for connections whose TLS handshake has chosen
    /// RADIUS/1.1.
    pub const fn of_version_1_1() -> Self {
        Self(None)
    }

    /// Whether TLS alone protects the packets.
    pub const fn is_of_version_1_1(&self) -> bool {
        self.0.is_none()
    }

    /// Whether both have the same bytes. Its time depends on them, so neither may come from a request.
    pub fn is_same(&self, other: &Self) -> bool {
        self.0.as_ref().map(|key| &key.bytes) == other.0.as_ref().map(|key| &key.bytes)
    }

    /// The key for signing and hiding. `None` in RADIUS/1.1.
    pub(super) const fn key(&self) -> Option<&Key> {
        self.0.as_ref()
    }
}

impl Key {
    /// HMAC-MD5 of the `parts` in order, keyed with the secret (RFC 2104).
    pub(super) fn hmac_md5(&self, parts: &[&[u8]]) -> [u8; DIGEST_BYTES] {
        let mut hmac = self.keyed.clone();
        for part in parts {
            hmac.update(part);
        }
        hmac.finalize().into_bytes().into()
    }

    /// MD5 of the `parts` in order, followed by the secret (RFC 2865 section 3).
    pub(super) fn md5_suffixed(&self, parts: &[&[u8]]) -> [u8; DIGEST_BYTES] {
        let mut md5 = Md5::new();
        for part in parts {
            md5.update(part);
        }
        md5.update(&self.bytes[..]);
        md5.finalize().into()
    }

    /// MD5 of the secret, followed by `part` (RFC 2865 section 5.2).
    pub(super) fn md5_prefixed(&self, part: &[u8]) -> [u8; DIGEST_BYTES] {
        let mut md5 = Md5::new();
        md5.update(&self.bytes[..]);
        md5.update(part);
        md5.finalize().into()
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Secret(..)")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_empty_secret_is_refused() {
        assert_eq!(Secret::new(b"").err(), Some(SecretError::Empty));
    }

    #[test]
    fn a_secret_is_never_printed() {
        let secret = Secret::new(b"xyzzy5461").expect("not empty");
        assert_eq!(format!("{secret:?}"), "Secret(..)");
    }

    #[test]
    fn the_secret_of_radsec_is_its_name() {
        let [one, other] = [Secret::of_radsec(), Secret::new(b"radsec").expect("not empty")];
        let digests = |secret: &Secret| {
            let key = secret.key().expect("a key");
            (key.hmac_md5(&[b"text"]), key.md5_prefixed(b"text"))
        };
        assert_eq!(digests(&one), digests(&other));
    }

    /// RFC 2202 section 2, cases 2 and 6: a short key, and a key longer than a block.
    #[test]
    fn hmac_md5_matches_rfc_2202() {
        let key = |bytes: &[u8]| Secret::new(bytes).expect("not empty").0.expect("a key");
        let short = key(b"Jefe");
        assert_eq!(
            short.hmac_md5(&[b"what do ya want ", b"for nothing?"]),
            0x750c_783e_6ab0_b503_eaa8_6e31_0a5d_b738_u128.to_be_bytes()
        );
        let long = key(&[0xaa; 80]);
        assert_eq!(
            long.hmac_md5(&[b"Test Using Larger Than Block-Size Key - Hash Key First"]),
            0x6b1a_b7fe_4bd7_bf8f_0b62_e6ce_61b9_d0cd_u128.to_be_bytes()
        );
    }
}
