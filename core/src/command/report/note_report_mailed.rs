//! Records that a scheduled report was emailed, so that the next leader does not send it again.

use crate::command::{Apply, Moment, Refusal};
use crate::report::totals::Day;
use crate::state::State;

/// Records the end of the period that was reported.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoteReportMailed {
    /// The day after that period.
    pub until: Day,
}

impl Apply for NoteReportMailed {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        state.totals.mailed_until = state.totals.mailed_until.max(self.until);
        Ok(())
    }
}
