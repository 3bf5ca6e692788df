//! Signs users out of applications that they may no longer use.

use crate::command::{Apply, Moment, Refusal};
use crate::id::{ClientId, UserId};
use crate::state::State;

/// Ends those of the [lapsed sessions](State::lapsed_sessions) that still are so, with their tokens.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EndLapsedSessions(pub Vec<(UserId, ClientId)>);

impl Apply for EndLapsedSessions {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        for &(user, client) in &self.0 {
            if !state.may_stay(user, client, at.now) {
                state.accesses.logouts.end_of(user, |of, _| of == client, at.now);
                state.accesses.at_clients.end_of(user, |one| one.client == client);
            }
        }
        Ok(())
    }
}
