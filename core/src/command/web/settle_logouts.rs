//! Records that applications were told of ended sessions.

use crate::command::{Apply, Moment, Refusal};
use crate::state::State;
use crate::web::PendingLogout;

/// Forgets logouts that were delivered, or given up.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SettleLogouts(pub Vec<PendingLogout>);

impl Apply for SettleLogouts {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        self.0.iter().for_each(|logout| state.accesses.logouts.settle(*logout));
        Ok(())
    }
}
