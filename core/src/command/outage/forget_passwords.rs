//! Deletes stored passwords that have expired, or that the directory no longer accepts.

use crate::command::{Apply, Moment, Refusal};
use crate::id::UserId;
use crate::state::State;

/// Deletes the stored passwords of some users.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ForgetPasswords {
    /// The users.
    pub users: Vec<UserId>,
}

impl Apply for ForgetPasswords {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        self.users.iter().for_each(|user| state.forget_stored_password(*user));
        Ok(())
    }
}
