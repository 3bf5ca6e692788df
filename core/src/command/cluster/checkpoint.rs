//! Marks the place at which the nodes compare their states.

use crate::command::login::follow_up::refuse_abandoned;
use crate::command::{Apply, Moment, Refusal};
use crate::state::State;

/// Does what falls due as time passes. After it, every node takes the digest of its state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Checkpoint;

impl Apply for Checkpoint {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        refuse_abandoned(state, at);
        state.forget_expired();
        state.forget_expired_exemptions();
        state.forget_lapsed_leases(at.stamped);
        Ok(())
    }
}
