//! Marks the place at which the nodes compare their states.

use crate::command::{Apply, Moment, Refusal};
use crate::state::State;

/// Changes nothing: after it, every node takes the digest of its state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Checkpoint;

impl Apply for Checkpoint {
    fn apply(&self, _: &mut State, _: Moment) -> Result<(), Refusal> {
        Ok(())
    }
}
