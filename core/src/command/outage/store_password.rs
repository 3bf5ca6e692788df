//! Stores the hash of a password that a directory has verified.

use crate::command::{Apply, Moment, Refusal};
use crate::id::{DirectoryId, UserId};
use crate::limits::SEALED_BYTES_MAX;
use crate::sealed::Sealed;
use crate::state::State;

/// Stores a password for an emergency, unless anything has happened to it since it was verified.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StorePassword {
    /// The user.
    pub user: UserId,
    /// The directory that has verified it.
    pub directory: DirectoryId,
    /// [`State::stored_password_generation`] before the directory was asked.
    pub generation: u64,
    /// The argon2id hash, sealed for the user's id.
    pub hash: Sealed,
}

impl Apply for StorePassword {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        if self.hash.as_bytes().len() > SEALED_BYTES_MAX {
            return Err(Refusal::KeyMalformed);
        }
        if !state.may_store_password(self.directory, self.user, at.now)
            || !state.outages.passwords.is_unchanged(self.user, self.generation)
        {
            return Err(Refusal::PasswordReplaced);
        }
        state.outages.passwords.insert(self.user, self.directory, self.hash.clone(), at.now);
        Ok(())
    }

    fn secrets(&self, _: &State) -> Vec<&Sealed> {
        vec![&self.hash]
    }
}
