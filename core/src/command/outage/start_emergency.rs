//! Starts an emergency by an administrator's command.

use super::record::{close_emergency, emergency_subject};
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject};
use crate::command::{Apply, Moment, Refusal};
use crate::id::DirectoryId;
use crate::outage::{Emergency, OutageStart};
use crate::state::State;

/// Starts an emergency with the full hours of the plan. If the directory answers, the nodes end it at once.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StartEmergency {
    /// The directory.
    pub directory: DirectoryId,
}

impl StartEmergency {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditDirectories;
}

impl Apply for StartEmergency {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let plan = state.outage_plan(self.directory).ok_or(Refusal::OutagePlanUnknown)?;
        if state.is_in_emergency(self.directory, at.now) {
            return Err(Refusal::EmergencyActive);
        }
        let emergency = Emergency::begin(plan, OutageStart::Manual, at.now);
        close_emergency(state, self.directory, at.now);
        state.outages.emergencies.insert(self.directory, emergency);
        Ok(())
    }
}

impl Audited for StartEmergency {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "emergency.start"
    }

    fn subject(&self, state: &State) -> Subject {
        emergency_subject(state, self.directory)
    }
}
