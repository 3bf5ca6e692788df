//! Adds the sums of some records to the totals.

use crate::command::{Apply, Moment, Refusal};
use crate::report::totals::TotalsBatch;
use crate::state::State;

/// Adds a batch, unless another leader's has come first.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AddTotals {
    /// [`Totals::counted`](crate::report::totals::Totals::counted) when the batch was made.
    pub counted: u64,
    /// The sums.
    pub batch: Box<TotalsBatch>,
}

impl Apply for AddTotals {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        if self.counted != state.totals.counted || self.batch.next > state.history.next {
            return Err(Refusal::ChangedMeanwhile);
        }
        let mut totals = std::mem::take(&mut state.totals);
        totals.add(&self.batch, state);
        state.totals = totals;
        Ok(())
    }
}
