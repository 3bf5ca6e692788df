//! Ends grants whose reason time has ended.

use crate::command::{Apply, Moment, Refusal};
use crate::id::UserId;
use crate::state::State;

/// Ends the [lapsed grants](State::lapsed_grants) of these users. It judges them again, because the
/// proposer's state and clock are its own.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EndLapsedGrants(pub Vec<UserId>);

impl Apply for EndLapsedGrants {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        state.end_lapsed_grants_of(&self.0);
        Ok(())
    }
}
