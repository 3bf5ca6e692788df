//! Removes the outage plan of a directory.

use super::record::{close_emergency, plan_subject};
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject};
use crate::command::{Apply, Moment, Refusal};
use crate::id::DirectoryId;
use crate::state::State;

/// Removes an outage plan. That ends its emergency, and deletes its stored passwords.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RemoveOutagePlan {
    /// The directory.
    pub directory: DirectoryId,
}

impl RemoveOutagePlan {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditDirectories;
}

impl Apply for RemoveOutagePlan {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        state.outage_plan(self.directory).ok_or(Refusal::OutagePlanUnknown)?;
        close_emergency(state, self.directory, at.now);
        state.outages.remove_plan(self.directory);
        Ok(())
    }
}

impl Audited for RemoveOutagePlan {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "outage_plan.remove"
    }

    fn subject(&self, state: &State) -> Subject {
        plan_subject(state, self.directory)
    }
}
