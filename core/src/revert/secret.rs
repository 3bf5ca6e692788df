//! Which secrets of applications were set by changes under review, and are still valid.
//!
//! A rotation leaves the replaced secret valid for a while. So a suspect's secret can outlast its replacement,
//! and the real one may still be in use beside the suspect's.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::form::client_field;
use super::{Edit, RecordKey};
use crate::client::Client;
use crate::history::record::Event;
use crate::id::ClientId;
use crate::state::State;

/// The secrets of one application that must stop working.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SecretRevocation {
    /// The application.
    pub client: ClientId,
    /// Whether that is so for the current secret.
    pub current: bool,
    /// The same for the previous one.
    pub previous: bool,
}

/// The applications whose secrets a change under review has set.
#[derive(Default)]
pub(super) struct SuspectSecrets(BTreeMap<ClientId, SecretHistory>);

#[derive(Default)]
struct SecretHistory {
    /// The latest of those changes.
    change: u64,
    /// Whether nobody else has set the secret since.
    is_current: bool,
    /// The digests of the secrets that others have set, before or after.
    trusted: BTreeSet<Arc<[u8]>>,
    /// The digest of the secret that the latest rotation has kept valid.
    kept: Option<Arc<[u8]>>,
}

impl SecretHistory {
    /// A revocation replaces the current secret, and leaves the previous one as it is.
    fn follow_rotation(&mut self, event: &Event, edit: &Edit) {
        if event.changes.iter().any(|change| change.field.contains("previous")) {
            self.kept = edit.before.clone();
        }
    }

    /// Whether `client` has a valid previous secret that may be the suspect's.
    fn doubts_previous(&self, state: &State, client: &Client) -> bool {
        if client.previous_secret_until().is_none_or(|until| until <= state.time) {
            return false;
        }
        let digest = match client.radius().and_then(|radius| radius.previous_secret.as_ref()) {
            // After a new data key it matches no trace, so the secret counts as the suspect's.
            Some(previous) => Some(state.format().version(&previous.secret).into()),
            // The form of a web application shows only the number of its current secret.
            None => self.kept.clone(),
        };
        digest.is_some_and(|digest| !self.trusted.contains(&digest))
    }
}

impl SuspectSecrets {
    /// Takes an edit of the `change` under review, whose audit record is `event`.
    pub(super) fn see_suspect(&mut self, change: u64, event: &Event, edit: &Edit) {
        let Some(client) = client_of(edit) else { return };
        let history = self.0.entry(client).or_default();
        if !history.is_current {
            history.trusted.extend(edit.before.clone());
        }
        history.change = change;
        history.is_current = true;
        history.follow_rotation(event, edit);
    }

    /// Takes an edit by somebody else.
    pub(super) fn see_other(&mut self, event: &Event, edit: &Edit) {
        if let Some(history) = client_of(edit).and_then(|client| self.0.get_mut(&client)) {
            history.is_current = false;
            history.trusted.extend(edit.after.clone());
            history.follow_rotation(event, edit);
        }
    }

    /// What must be revoked in `state`, each with the number of its change.
    pub(super) fn revocations(&self, state: &State) -> Vec<(u64, SecretRevocation)> {
        let mut revocations = Vec::new();
        for (&client, history) in &self.0 {
            let Some(record) = state.client(client).filter(|record| has_secret(record)) else {
                continue;
            };
            let previous = history.doubts_previous(state, record);
            if history.is_current || previous {
                revocations.push((
                    history.change,
                    SecretRevocation { client, current: history.is_current, previous },
                ));
            }
        }
        revocations
    }
}

fn client_of(edit: &Edit) -> Option<ClientId> {
    match edit.slot.record {
        RecordKey::Client(client) if edit.slot.field == client_field::SECRET => Some(client),
        _ => None,
    }
}

fn has_secret(client: &Client) -> bool {
    client.radius().is_some() || client.oidc().is_some_and(|oidc| oidc.secret.is_some())
}
