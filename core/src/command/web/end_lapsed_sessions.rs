//! Signs users out of applications that they may no longer use.

use crate::command::{Apply, Moment, Refusal};
use crate::id::{ClientId, UserId};
use crate::state::State;

/// Ends the sessions and tokens of those users who [have left](State::has_left_application) these
/// applications. From feature level 5 on, [`EndLapsedGrants`](crate::command::EndLapsedGrants) replaces it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EndLapsedSessions(pub Vec<(UserId, ClientId)>);

impl Apply for EndLapsedSessions {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        for &(user, client) in &self.0 {
            if state.has_left_application(user, client, at.now) {
                state.accesses.logouts.end_of(user, |of, _| of == client, at.now);
                state.accesses.at_clients.end_of(user, |one| one.client == client);
            }
        }
        Ok(())
    }
}
