//! Advances the measured time; see [`crate::history::retention`].

use crate::command::{Apply, Moment, Refusal};
use crate::state::State;
use crate::time::Timestamp;

/// Says how much time has really passed. It names the new value, not the step, so two leaders cannot
/// count the same hour.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AdvanceMeasuredTime {
    /// A value that the leader has seen, plus the time since then by its monotonic clock.
    pub to: Timestamp,
}

impl Apply for AdvanceMeasuredTime {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        state.history.advance_measured(self.to);
        state.purge_deleted_users();
        Ok(())
    }
}
