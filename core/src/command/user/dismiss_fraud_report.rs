//! Records that an administrator has reviewed a user's fraud reports.

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject};
use crate::command::{Apply, Moment, Refusal};
use crate::id::UserId;
use crate::state::State;

/// Ends the alert about a user's fraud reports. The reports are in the history, and so is this: the
/// state does not change, and a block stays.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DismissFraudReport {
    /// The user who has reported.
    pub user: UserId,
}

impl DismissFraudReport {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::HelpUsers;
    /// Its action in the audit log.
    pub const ACTION: &str = "user.dismiss_fraud";
}

impl Apply for DismissFraudReport {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        state.user(self.user).map(drop).ok_or(Refusal::UserUnknown)
    }
}

impl Audited for DismissFraudReport {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, Some(self.user))
    }

    fn action(&self) -> &'static str {
        Self::ACTION
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::person(state, self.user)
    }
}
