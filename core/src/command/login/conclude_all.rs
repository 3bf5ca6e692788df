//! Decides several logins in one entry.

use super::verdict::conclude;
use crate::command::{Applied, Apply, LoginClaim, Moment, Refusal};
use crate::state::State;

/// Decides several attempts, each as if it came alone. This lets refusals share an entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConcludeAll(pub Vec<LoginClaim>);

impl Apply<Applied> for ConcludeAll {
    fn apply(&self, state: &mut State, at: Moment) -> Result<Applied, Refusal> {
        let conclude = |command| match conclude(state, at, command) {
            Applied::Concluded(decision) => Some(decision),
            _ => None,
        };
        Ok(Applied::ConcludedAll(self.0.iter().map(conclude).collect()))
    }
}
