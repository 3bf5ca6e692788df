//! A secret has one life.
//!
//! The state keeps a fingerprint of each token key, API key and application secret, also after its record is
//! gone. Every command that stores such a secret consults these tables.
//!
//! This crate cannot open a seal, so the proposer attaches the fingerprint to it; see
//! [`Sealed::with_fingerprint`]. Seals from before feature level 6 get theirs by
//! [`NoteFingerprints`](crate::command::NoteFingerprints).

mod application;
mod token;

pub use token::DeviceList;

use crate::id::{ClientId, DeviceId, RequestId};
use crate::limits::FINGERPRINTS_MAX;
use crate::persistent_map::OrdMap;
use crate::sealed::Sealed;
use crate::sha256::sha256_of;
use crate::state::State;
use crate::user::import::UsedUp;

/// Identifies a secret, and does not reveal it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SecretFingerprint(pub [u8; 16]);

/// What the state remembers of secrets.
#[derive(Clone, Default)]
pub(crate) struct Fingerprints {
    /// The key of the fingerprints, sealed under the current data key. `None`: it is derived from that key.
    pub(crate) key: Option<Sealed>,
    /// Goes up with each secret that is stored without a fingerprint. Zero: none lacks one.
    pub(crate) missing: u64,
    /// The keys of tokens that were removed.
    pub(crate) former_tokens: OrdMap<SecretFingerprint, FormerToken>,
    /// All API keys that were ever added, each with the transaction that has removed it.
    pub(crate) api_keys: OrdMap<SecretFingerprint, Option<RequestId>>,
    /// The secrets that applications have replaced, each with the transaction that did so.
    pub(crate) replaced: OrdMap<(SecretFingerprint, ClientId), Option<RequestId>>,
    /// The tokens that have each key. It is derived. Earlier releases allowed several.
    pub(crate) tokens: OrdMap<(SecretFingerprint, DeviceId), ()>,
}

/// What is left of a token that was removed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct FormerToken {
    pub(crate) used: UsedUp,
    /// False if it only went with its user.
    pub(crate) is_revoked: bool,
    /// It went with a deleted user, and returns only with that user, or if it is revived.
    pub(crate) is_reserved: bool,
}

impl SecretFingerprint {
    /// That of a secret of which the state has only the digest. Such secrets are long and random.
    fn of_digest(digest: &[u8; 32]) -> Self {
        let hash = sha256_of(&[b"watchword fingerprint", digest]);
        Self(hash.first_chunk().copied().unwrap_or_default())
    }
}

impl State {
    /// The sealed key of the fingerprints. `None`: it is derived from the current data key.
    pub fn fingerprint_key(&self) -> Option<&Sealed> {
        self.fingerprints.key.as_ref()
    }

    /// A number that changes whenever a secret is stored without a fingerprint. `None`: no secret lacks one.
    pub fn missing_fingerprints(&self) -> Option<u64> {
        let missing = self.fingerprints.missing;
        (missing > 0).then_some(missing)
    }

    /// Takes over the secrets of an earlier feature level.
    pub(crate) fn begin_fingerprints(&mut self) {
        let keys = self.accesses.iter().filter(|(_, access)| access.person().is_none());
        self.fingerprints.api_keys =
            keys.map(|(_, key)| (SecretFingerprint::of_digest(&key.digest), None)).collect();
        let has_tokens = self.stored_devices().any(|(_, device)| device.oath().is_some());
        let has_secrets = self.clients().any(|(_, client)| client.radius().is_some());
        self.fingerprints.missing = u64::from(has_tokens || has_secrets);
    }

    fn note_missing_fingerprint(&mut self) {
        if self.rules().fingerprints_secrets {
            self.fingerprints.missing += 1;
        }
    }
}

/// Inserts a value. A full table first drops the lowest fingerprint, which nobody can choose.
fn remember<K: Ord + Copy, V: Clone>(table: &mut OrdMap<K, V>, key: K, value: V) {
    if table.len() >= FINGERPRINTS_MAX
        && let Some(&(first, _)) = table.get_min()
    {
        table.remove(&first);
    }
    table.insert(key, value);
}
