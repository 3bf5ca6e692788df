//! The keys for requests that may be sent again.
//!
//! Each data key has a request key, which is derived from it. The next data key seals it for a while,
//! so that a request from before a rotation is still recognised. It opens nothing that is made later.

use std::fmt;

use watchword_core::id::RequestId;
use watchword_core::sealed::Sealed;
use zeroize::Zeroizing;

use super::sealing::{KEY_BYTES, SealingKey};
use super::{DataKey, KeyError, Keyring, Owner};

/// The key that names requests, or the key of one request.
pub struct RequestKey {
    bytes: Zeroizing<[u8; KEY_BYTES]>,
    sealing: SealingKey,
}

impl fmt::Debug for RequestKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("RequestKey(..)")
    }
}

impl RequestKey {
    fn new(bytes: Option<[u8; KEY_BYTES]>) -> Result<Self, KeyError> {
        let bytes = Zeroizing::new(bytes.ok_or(KeyError::Seal)?);
        Ok(Self { sealing: SealingKey::from_bytes(&*bytes).ok_or(KeyError::Seal)?, bytes })
    }

    /// The key of one request. Nobody has it who lacks the request itself.
    ///
    /// # Errors
    /// As [`Keyring::digest`].
    pub fn for_request(&self, request: RequestId, nonce: &[u8]) -> Result<Self, KeyError> {
        Self::new(self.sealing.digest("request", &[&request.0, nonce]))
    }

    /// As [`Keyring::short_digest`], under this key.
    ///
    /// # Errors
    /// As there.
    pub fn short_digest(&self, purpose: &str, parts: &[&[u8]]) -> Result<[u8; 16], KeyError> {
        let digest = self.sealing.digest(purpose, parts).ok_or(KeyError::Seal)?;
        digest.first_chunk().copied().ok_or(KeyError::Seal)
    }

    /// The part `number` of the bytes that the request of this key draws from `seed`, for an id or a
    /// secret. An import draws several for each user, so this costs a single HMAC.
    ///
    /// # Errors
    /// As [`Keyring::digest`].
    pub fn draw(&self, seed: &[u8], number: u64) -> Result<[u8; 16], KeyError> {
        self.sealing.draw(seed, number).ok_or(KeyError::Seal)
    }

    /// Seals the answer to the request of this key.
    ///
    /// # Errors
    /// When no random bytes can be drawn.
    pub fn seal(&self, answer: &[u8]) -> Result<Sealed, KeyError> {
        self.sealing.seal(Owner::Requests, answer)
    }

    /// Opens that answer.
    ///
    /// # Errors
    /// [`KeyError::DoesNotOpen`].
    pub fn open(&self, sealed: &Sealed) -> Result<Zeroizing<Vec<u8>>, KeyError> {
        self.sealing.open(Owner::Requests, sealed.as_bytes())
    }
}

impl DataKey {
    /// Its request key.
    ///
    /// # Errors
    /// As [`Keyring::digest`].
    pub fn request_key(&self) -> Result<RequestKey, KeyError> {
        RequestKey::new(self.sealing.digest("request key", &[]))
    }

    /// Seals the request key of an earlier data key.
    ///
    /// # Errors
    /// When no random bytes can be drawn.
    pub fn seal_request_key(&self, earlier: &RequestKey) -> Result<Sealed, KeyError> {
        self.sealing.seal(Owner::Requests, &*earlier.bytes)
    }
}

impl Keyring {
    /// The inverse of [`DataKey::seal_request_key`].
    ///
    /// # Errors
    /// [`KeyError::DoesNotOpen`].
    pub fn open_request_key(&self, sealed: &Sealed) -> Result<RequestKey, KeyError> {
        RequestKey::new(self.open(Owner::Requests, sealed)?.as_slice().try_into().ok())
    }
}
