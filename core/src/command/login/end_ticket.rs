//! Ends the ticket of a sign-in.

use crate::command::{Apply, Moment, Refusal};
use crate::login::challenge::ChallengeRef;
use crate::state::State;

/// A browser has signed in. Its ticket, which has stood in for the password meanwhile, counts no more.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EndTicket {
    /// The ticket. It is kept like a challenge that was answered.
    pub ticket: ChallengeRef,
}

impl Apply for EndTicket {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        state.answered_challenges.record(self.ticket, at.now, state.rules());
        Ok(())
    }
}
