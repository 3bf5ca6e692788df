//! The key of the [fingerprints](watchword_core::fingerprint) of secrets.
//!
//! It must outlive every data key, because a revoked secret is gone and cannot be fingerprinted again. It is
//! derived from the data key until the first rotation, and each rotation seals it under the new one.

use watchword_core::State;
use watchword_core::fingerprint::SecretFingerprint;
use watchword_core::sealed::{KeyId, Sealed};
use zeroize::Zeroizing;

use super::sealing::{KEY_BYTES, SealingKey};
use super::{DataKey, KeyError, Keyring, Owner};

/// Makes digests that stay the same for the life of a cluster and its backups.
pub struct FingerprintKey {
    bytes: Zeroizing<[u8; KEY_BYTES]>,
    sealing: SealingKey,
}

impl FingerprintKey {
    fn new(bytes: Option<[u8; KEY_BYTES]>) -> Result<Self, KeyError> {
        let bytes = Zeroizing::new(bytes.ok_or(KeyError::Seal)?);
        Ok(Self { sealing: SealingKey::from_bytes(&*bytes).ok_or(KeyError::Seal)?, bytes })
    }

    /// The fingerprint of `parts`, in order: another for each `purpose`.
    ///
    /// # Errors
    /// As [`Keyring::digest`].
    pub fn fingerprint(
        &self,
        purpose: &str,
        parts: &[&[u8]],
    ) -> Result<SecretFingerprint, KeyError> {
        let digest = self.sealing.digest(purpose, parts).ok_or(KeyError::Seal)?;
        digest.first_chunk().copied().map(SecretFingerprint).ok_or(KeyError::Seal)
    }

    /// The id in what it seals.
    pub fn id(&self) -> KeyId {
        self.sealing.id()
    }

    /// Seals what a node keeps in a file of its own. No rotation reaches such a file.
    ///
    /// # Errors
    /// When no random bytes can be drawn.
    pub fn seal(&self, owner: Owner, secret: &[u8]) -> Result<Sealed, KeyError> {
        self.sealing.seal(owner, secret)
    }

    /// Opens what it has sealed for `owner`.
    ///
    /// # Errors
    /// [`KeyError::DoesNotOpen`].
    pub fn open(&self, owner: Owner, sealed: &[u8]) -> Result<Zeroizing<Vec<u8>>, KeyError> {
        self.sealing.open(owner, sealed)
    }

    /// Seals it under the next data key.
    ///
    /// # Errors
    /// When no random bytes can be drawn.
    pub fn seal_under(&self, next: &DataKey) -> Result<Sealed, KeyError> {
        next.sealing.seal(Owner::FingerprintKey, &*self.bytes)
    }
}

impl Keyring {
    /// The fingerprint key of `state`. `None`: its feature level has no fingerprints.
    ///
    /// # Errors
    /// When this keyring lacks the data key of `state`.
    pub fn fingerprint_key(&self, state: &State) -> Result<Option<FingerprintKey>, KeyError> {
        if !state.rules().fingerprints_secrets {
            return Ok(None);
        }
        if let Some(sealed) = state.fingerprint_key() {
            let bytes = self.open(Owner::FingerprintKey, sealed)?;
            return FingerprintKey::new(bytes.as_slice().try_into().ok()).map(Some);
        }
        // Not the keyring's current key, which may already be that of a later state.
        let held = self.held.load();
        let data_key = match state.data_keys().current {
            Some(id) => held.get(id).ok_or(KeyError::NotHeld(id))?,
            None => &held.keys.current,
        };
        FingerprintKey::new(data_key.sealing.digest("fingerprint key", &[])).map(Some)
    }
}
