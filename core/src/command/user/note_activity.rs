//! Records that a user has used a grant.

use crate::command::{Apply, Moment, Refusal};
use crate::id::UserId;
use crate::state::State;

/// Restarts a user's inactivity period. Checking a token, a cookie or a bind needs no entry, so a node
/// proposes this when [`State::is_activity_due`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoteActivity {
    /// The user.
    pub user: UserId,
}

impl Apply for NoteActivity {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        // A node that is behind must not enable a user whom inactivity has disabled.
        if state.check_standing(self.user, at.now).is_ok() {
            state.note_activity(self.user, None, at.now);
        }
        Ok(())
    }
}
