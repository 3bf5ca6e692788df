//! Records that a notice was sent.

use crate::command::{Apply, Moment, Refusal};
use crate::state::State;

/// Records that a person was notified of a change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoteNotified {
    /// The number of the notice.
    pub notice: u64,
}

impl Apply for NoteNotified {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        state.notices.mark_sent(self.notice);
        Ok(())
    }
}
