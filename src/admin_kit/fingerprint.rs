//! Makes the [fingerprints](watchword_core::fingerprint) of secrets, also for those of earlier releases.
//!
//! `apply` judges the fingerprints. This adds what it cannot know: the keys of tokens that have none yet, and
//! those that imports have barred.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use watchword_base::compiled_here;
use watchword_base::error_chain::chain;
use watchword_cluster::off_thread;
use watchword_core::command::{FingerprintedSecret, NoteFingerprints};
use watchword_core::data_key::Secret;
use watchword_core::factor::Algorithm;
use watchword_core::fingerprint::{DeviceList, SecretFingerprint};
use watchword_core::id::DeviceId;
use watchword_core::mutant::Mutant;
use watchword_core::sealed::Sealed;
use watchword_core::user::device::Kind;
use watchword_core::user::import::Fingerprint;
use watchword_core::{Refusal, State};
use watchword_keys::{FingerprintKey, KeyError, Keyring, Owner};

use crate::{AdminError, LeaderTask, Replica, Result};

/// How often the leader looks for secrets without a fingerprint.
const LOOK: Duration = Duration::from_secs(5);
/// Secrets in one entry. Each takes 400 bytes at most.
const ENTRY_SECRETS: usize = 200;

/// Makes fingerprints. Clones share everything.
#[derive(Clone)]
pub struct Fingerprinter {
    replica: Replica,
    catching_up: Arc<tokio::sync::Mutex<()>>,
    unmarked: Arc<Mutex<UnmarkedTokens>>,
    key: Arc<Mutex<Option<DerivedKey>>>,
}

/// Deriving the key costs more than a fingerprint, and an import needs several for each row.
struct DerivedKey {
    /// That of the data key.
    generation: u64,
    key: Arc<FingerprintKey>,
}

/// This node's index of the tokens that have no fingerprint yet.
#[derive(Default)]
struct UnmarkedTokens {
    indexed: DeviceList,
    keys: BTreeMap<DeviceId, Fingerprint>,
    tokens: BTreeSet<(Fingerprint, DeviceId)>,
}

/// Gives old secrets their fingerprints.
#[compiled_here]
impl LeaderTask for Fingerprinter {
    const INTERVAL: Duration = LOOK;
    const FAILURE: &str = "cannot fingerprint secrets; will retry";

    async fn step(&mut self) -> Result<()> {
        self.catch_up().await
    }
}

impl Fingerprinter {
    pub(crate) fn new(replica: Replica) -> Self {
        Self { replica, catching_up: Arc::default(), unmarked: Arc::default(), key: Arc::default() }
    }

    /// Returns when every secret has its fingerprint. That takes time only just after an upgrade.
    pub async fn catch_up(&self) -> Result<()> {
        if self.replica.cluster.look(State::missing_fingerprints).is_none() {
            return Ok(());
        }
        let _alone = self.catching_up.lock().await;
        loop {
            let state = self.replica.state().await?;
            let Some(missing) = state.missing_fingerprints() else { return Ok(()) };
            let keys = self.replica.keys.clone();
            let found = off_thread(move || without_fingerprints(&keys, &state)).await;
            let found = found.map_err(|_| AdminError::UnexpectedResult)??;
            if found.is_empty() {
                let done = NoteFingerprints { items: Vec::new(), completes: Some(missing) };
                return self.replica.propose_alone(done.into()).await;
            }
            for items in found.chunks(ENTRY_SECRETS) {
                let note = NoteFingerprints { items: items.to_vec(), completes: None };
                self.replica.propose_alone(note.into()).await?;
            }
        }
    }

    /// The cluster's key. `None`: its feature level has no fingerprints.
    fn key(&self) -> Result<Option<Arc<FingerprintKey>>, KeyError> {
        let mut kept = self.key.lock().unwrap_or_else(PoisonError::into_inner);
        self.replica.cluster.look(|state| {
            let generation = state.data_keys().generation;
            if kept.as_ref().is_none_or(|kept| kept.generation != generation) {
                let key = self.replica.keys.fingerprint_key(state)?;
                *kept = key.map(|key| DerivedKey { generation, key: Arc::new(key) });
            }
            Ok(kept.as_ref().map(|kept| kept.key.clone()))
        })
    }

    /// The fingerprint of a token's key.
    pub fn of_token(
        &self,
        key: &[u8],
        algorithm: Algorithm,
    ) -> Result<Option<SecretFingerprint>, KeyError> {
        self.key()?.map(|it| of_token(&it, key, algorithm)).transpose()
    }

    /// The fingerprint of a RADIUS shared secret.
    pub fn of_shared_secret(&self, secret: &[u8]) -> Result<Option<SecretFingerprint>, KeyError> {
        self.key()?.map(|it| of_shared_secret(&it, secret)).transpose()
    }

    /// A token in `state` that has this key.
    pub fn token_with(
        &self,
        state: &State,
        key: &[u8],
        algorithm: Algorithm,
    ) -> Result<Option<DeviceId>, KeyError> {
        let marked = self.of_token(key, algorithm)?.and_then(|it| state.tokens_with(it).next());
        let mut unmarked = self.unmarked.lock().unwrap_or_else(PoisonError::into_inner);
        if state.rules().fingerprints_secrets && state.missing_fingerprints().is_none() {
            *unmarked = UnmarkedTokens::default();
            return Ok(marked);
        }
        unmarked.follow(&self.replica.keys, state);
        Ok(marked.or(unmarked.token_with(Fingerprint::of_token_with(key, algorithm))))
    }

    /// Whether a token with this key was revoked here, or was disabled in an imported file.
    pub fn is_revoked(
        &self,
        state: &State,
        key: &[u8],
        algorithm: Algorithm,
    ) -> Result<bool, KeyError> {
        let is_barred = state.barred_import(Fingerprint::of_token(key)).is_some();
        Ok((is_barred && !Mutant::ReviveSecrets.is_active())
            || self.of_token(key, algorithm)?.is_some_and(|it| state.is_token_key_revoked(it)))
    }

    /// Refuses a key that somebody has supplied for a new token, if it is in use or revoked.
    pub fn check_token_key(
        &self,
        state: &State,
        key: &[u8],
        algorithm: Algorithm,
        revives: bool,
    ) -> Result<()> {
        if self.token_with(state, key, algorithm)?.is_some() && !Mutant::ReviveSecrets.is_active() {
            return Err(Refusal::TokenKeyTaken.into());
        }
        if !revives && self.is_revoked(state, key, algorithm)? {
            return Err(Refusal::TokenKeyRevoked.into());
        }
        Ok(())
    }
}

impl UnmarkedTokens {
    fn follow(&mut self, keys: &Keyring, state: &State) {
        let devices = state.device_list();
        for id in devices.changed_since(&self.indexed) {
            if let Some(old) = self.keys.remove(&id) {
                self.tokens.remove(&(old, id));
            }
            if let Some(Kind::Oath { key, oath }) = state.device(id).map(|device| &device.kind)
                && key.fingerprint().is_none()
                && let Ok(key) = keys.open(Owner::DeviceKey(id), key)
            {
                let fingerprint = Fingerprint::of_token_with(&key, oath.algorithm());
                self.keys.insert(id, fingerprint);
                self.tokens.insert((fingerprint, id));
            }
        }
        self.indexed = devices;
    }

    fn token_with(&self, key: Fingerprint) -> Option<DeviceId> {
        let (found, id) = self.tokens.range((key, DeviceId([0; 16]))..).next()?;
        (*found == key).then_some(*id)
    }
}

fn of_token(
    fingerprints: &FingerprintKey,
    key: &[u8],
    algorithm: Algorithm,
) -> Result<SecretFingerprint, KeyError> {
    fingerprints.fingerprint("token", &[&Fingerprint::of_token_with(key, algorithm).0])
}

fn of_shared_secret(
    fingerprints: &FingerprintKey,
    secret: &[u8],
) -> Result<SecretFingerprint, KeyError> {
    fingerprints.fingerprint("shared secret", &[secret])
}

/// The secrets that lack a fingerprint, each with it. One that cannot be decrypted lets nobody in, and is skipped.
fn without_fingerprints(
    keys: &Keyring,
    state: &State,
) -> Result<Vec<FingerprintedSecret>, KeyError> {
    let mut found = Vec::new();
    let Some(fingerprints) = keys.fingerprint_key(state)? else { return Ok(found) };
    for (secret, seal) in state.secrets().filter(|(_, seal)| seal.fingerprint().is_none()) {
        match of_stored(keys, &fingerprints, state, secret, seal) {
            Ok(Some(fingerprint)) => {
                found.push(FingerprintedSecret { secret, seal: seal.clone(), fingerprint });
            }
            Ok(None) => {}
            Err(error) => {
                tracing::warn!(?secret, error = chain(&error), "cannot fingerprint a secret");
            }
        }
    }
    Ok(found)
}

/// `None`: this kind of secret has no fingerprint.
fn of_stored(
    keys: &Keyring,
    fingerprints: &FingerprintKey,
    state: &State,
    secret: Secret,
    seal: &Sealed,
) -> Result<Option<SecretFingerprint>, KeyError> {
    if let Secret::ClientSecret(id) | Secret::PreviousClientSecret(id) = secret {
        let plain = keys.open(Owner::ClientSecret(id), seal)?;
        return of_shared_secret(fingerprints, &plain).map(Some);
    }
    let Secret::DeviceKey(id) = secret else { return Ok(None) };
    let Some(oath) = state.stored_device(id).and_then(|it| it.oath()) else { return Ok(None) };
    let plain = keys.open(Owner::DeviceKey(id), seal)?;
    of_token(fingerprints, &plain, oath.algorithm()).map(Some)
}
