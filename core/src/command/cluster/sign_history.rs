//! Records signatures of the history.

use crate::command::{Apply, Moment, Refusal};
use crate::history::record::SignedDigest;
use crate::state::State;

/// Records that several nodes have signed the history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SignHistory(pub SignedDigest);

impl Apply for SignHistory {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        state.sign_history(&self.0)
    }
}
