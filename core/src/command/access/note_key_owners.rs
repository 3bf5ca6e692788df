//! Records who has made the API keys of earlier releases; see [`crate::access::key_owner`].

use crate::access::key_owner::KeyOwner;
use crate::command::{Apply, Moment, Refusal};
use crate::id::{AccessId, UserId};
use crate::state::State;

/// What the audit log says about keys whose owners are pending.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoteKeyOwners {
    /// Each key with the administrator who has made it. `None`: the log names none.
    pub owners: Vec<(AccessId, Option<UserId>)>,
}

impl Apply for NoteKeyOwners {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        for &(key, user) in &self.owners {
            if state.key_owner(key) == Some(KeyOwner::Pending) {
                state.set_key_owner(key, user.map(KeyOwner::Present));
            }
        }
        state.keep_holding(state.held_keys().collect());
        Ok(())
    }
}
