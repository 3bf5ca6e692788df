//! Records that notices of sensitive changes need no further attempt.

use crate::command::{Apply, Moment, Refusal};
use crate::state::State;

/// Removes the notices about the audit records with these numbers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SettleAuditNotices(pub Vec<u64>);

impl Apply for SettleAuditNotices {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        for number in &self.0 {
            state.audit_notices.remove(number);
        }
        Ok(())
    }
}
