//! Records what gateways report about sessions.

use crate::command::{Apply, Moment, Refusal};
use crate::gateway::AccountingReport;
use crate::state::State;

/// Updates the sessions that these reports are about. It opens none without an earlier sign-in.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoteAccounting(pub Vec<AccountingReport>);

impl Apply for NoteAccounting {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let rules = state.rules();
        for report in &self.0 {
            state.gateways.sessions.account(report, at.now, rules);
            state.judge_grants_later(report.user);
            state.drop_sessions_of_deleted(report.user);
        }
        Ok(())
    }
}
