//! Records how far the history was sent to syslog.

use crate::command::{Apply, Moment, Refusal};
use crate::state::State;

/// Records how much of the history the syslog server has.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoteForwarded {
    /// The number of the first record that it lacks.
    pub next: u64,
}

impl Apply for NoteForwarded {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        // An earlier leader's entry may come late.
        state.forwarded = state.forwarded.map(|known| known.max(self.next));
        Ok(())
    }
}
