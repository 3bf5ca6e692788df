//! Adds, activates and removes the keys that sign for web applications: see [`crate::web::SigningKey`].

use std::sync::Arc;

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, Refusal};
use crate::id::SigningKeyId;
use crate::limits::{SEALED_BYTES_MAX, SIGNING_KEYS_MAX};
use crate::sealed::Sealed;
use crate::state::State;
use crate::time::Timestamp;
use crate::web::{KeyPurpose, SigningKey};

/// Changes one signing key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChangeSigningKey {
    /// The key. The proposer draws the id of a new one.
    pub id: SigningKeyId,
    /// What happens to it.
    pub change: KeyChange,
}

/// What happens to a signing key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum KeyChange {
    /// It is published. The first key for a purpose signs at once.
    Add {
        /// What it signs.
        purpose: KeyPurpose,
        /// Its certificate, in DER.
        certificate: Arc<[u8]>,
        /// The private key, sealed for the id.
        key: Sealed,
        /// After how many milliseconds it takes over. `None`: not by itself.
        delay_ms: Option<u64>,
    },
    /// It takes over now. That may also be an earlier key.
    Activate,
    /// It is no longer published. The key that signs cannot be removed.
    Remove,
}

impl ChangeSigningKey {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditClients;
}

impl Apply for ChangeSigningKey {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let invalid = |why: &str| Refusal::WebInvalid(why.into());
        let held = state.signing_keys.get(&self.id).cloned();
        let signer = |purpose| state.signing_key(purpose, at.now);
        match (&self.change, held) {
            (KeyChange::Add { .. }, Some(_)) => return Err(Refusal::IdTaken),
            (KeyChange::Add { purpose, certificate, key, delay_ms }, None) => {
                if certificate.len().max(key.as_bytes().len()) > SEALED_BYTES_MAX {
                    return Err(Refusal::KeyMalformed);
                }
                let alike = state.signing_keys().filter(|(_, one)| one.purpose == *purpose);
                if alike.count() >= SIGNING_KEYS_MAX {
                    return Err(invalid("too many signing keys; remove an old key first"));
                }
                let signs_from = match signer(*purpose) {
                    None => Some(at.now),
                    Some(_) => delay_ms.map(|ms| at.now.plus_ms(ms)),
                };
                let (purpose, certificate, key) = (*purpose, certificate.clone(), key.clone());
                let new = SigningKey { purpose, certificate, key, created: at.now, signs_from };
                insert(state, at, self.id, new);
            }
            (KeyChange::Activate | KeyChange::Remove, None) => {
                return Err(invalid("signing key not found"));
            }
            (KeyChange::Activate, Some(held)) => {
                let key = SigningKey { signs_from: Some(at.now), ..SigningKey::clone(&held) };
                insert(state, at, self.id, key);
            }
            (KeyChange::Remove, Some(held)) => {
                if signer(held.purpose).is_some_and(|(id, _)| id == self.id) {
                    return Err(invalid("this key is in use; activate another one first"));
                }
                state.signing_keys.remove(&self.id);
            }
        }
        Ok(())
    }

    fn secrets(&self, _: &State) -> Vec<&Sealed> {
        match &self.change {
            KeyChange::Add { key, .. } => vec![key],
            KeyChange::Activate | KeyChange::Remove => Vec::new(),
        }
    }
}

/// Stores `key`. If it takes over now, it also does so from one that has begun in this millisecond.
fn insert(state: &mut State, at: Moment, id: SigningKeyId, key: SigningKey) {
    let is_tied = |other: &SigningKey| {
        other.purpose == key.purpose && [other.signs_from, key.signs_from] == [Some(at.now); 2]
    };
    let tied: Vec<_> = state.signing_keys().filter(|(_, it)| is_tied(it)).map(|it| it.0).collect();
    for other in tied {
        if let Some(other) = state.signing_keys.get_mut(&other) {
            Arc::make_mut(other).signs_from = Some(Timestamp(at.now.0.saturating_sub(1)));
        }
    }
    state.signing_keys.insert(id, Arc::new(key));
}

impl Audited for ChangeSigningKey {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        match self.change {
            KeyChange::Add { .. } => "signing_key.add",
            KeyChange::Activate => "signing_key.activate",
            KeyChange::Remove => "signing_key.remove",
        }
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::new(&self.id.to_string(), Target::SigningKey(self.id))
    }
}
