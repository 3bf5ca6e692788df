//! Records the use of a key.

use crate::command::{Apply, Moment, Refusal};
use crate::id::AccessId;
use crate::state::State;

/// Records that a key was used. Nodes do that once a day at most.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoteUse {
    /// The key.
    pub access: AccessId,
}

impl Apply for NoteUse {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        state.accesses.note_use(self.access, at.now);
        Ok(())
    }
}
