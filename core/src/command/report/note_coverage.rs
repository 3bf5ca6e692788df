//! Records the coverage of a day.

use std::sync::Arc;

use crate::command::{Apply, Moment, Refusal};
use crate::report::coverage::Coverage;
use crate::report::totals::Day;
use crate::state::State;

/// The leader counts, because reading all users would hold up `apply`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoteCoverage {
    /// Today.
    pub day: Day,
    /// The count.
    pub coverage: Arc<Coverage>,
}

impl Apply for NoteCoverage {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        state.totals.coverage.insert(self.day, self.coverage.clone());
        Ok(())
    }
}
