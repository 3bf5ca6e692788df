//! Ends a client session.

use crate::command::{Apply, Moment, Refusal};
use crate::id::AccessId;
use crate::state::State;

/// Ends the tokens of one sign-in: its application has revoked them, or a code or a refresh token was
/// shown twice, so somebody may have stolen it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EndClientSession {
    /// The client session. It may have ended already.
    pub session: AccessId,
}

impl Apply for EndClientSession {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        state.accesses.at_clients.remove(&self.session);
        Ok(())
    }
}
