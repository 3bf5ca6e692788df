//! Gives the secrets of earlier releases their fingerprints; see [`crate::fingerprint`].

use crate::command::refusal::check_count;
use crate::command::{Apply, Countable, Moment, Refusal};
use crate::data_key::Secret;
use crate::fingerprint::SecretFingerprint;
use crate::limits::RESEALED_MAX;
use crate::sealed::Sealed;
use crate::state::State;

/// Attaches fingerprints to seals. No revision changes: the secrets are the same.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoteFingerprints {
    /// The secrets.
    pub items: Vec<FingerprintedSecret>,
    /// [`State::missing_fingerprints`] of a state in which the node has found no further secret.
    pub completes: Option<u64>,
}

/// A token key or a shared secret, with its fingerprint.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FingerprintedSecret {
    /// The secret.
    pub secret: Secret,
    /// Its seal. If the secret has another seal by now, nothing happens.
    pub seal: Sealed,
    /// Its fingerprint.
    pub fingerprint: SecretFingerprint,
}

impl Apply for NoteFingerprints {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        check_count(self.items.len(), RESEALED_MAX, Countable::Reseals)?;
        for &FingerprintedSecret { secret, ref seal, fingerprint } in &self.items {
            if let Secret::ClientSecret(id) | Secret::PreviousClientSecret(id) = secret {
                state.mark_client_secret(id, seal, fingerprint);
                // The RADIUS front reports secrets by their fingerprints.
                state.clients_revision = at.index;
            } else if let Secret::DeviceKey(id) = secret
                && state.secret(secret) == Some(seal)
            {
                state.mark_token_key(id, fingerprint);
            }
        }
        if self.completes == state.missing_fingerprints() {
            state.fingerprints.missing = 0;
        }
        Ok(())
    }
}
