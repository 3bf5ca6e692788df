//! Stops an emergency by an administrator's command.

use super::record::emergency_subject;
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject};
use crate::command::{Apply, Moment, Refusal};
use crate::id::DirectoryId;
use crate::outage::{Emergency, EmergencyEnd, EndCause};
use crate::state::State;

/// Stops an emergency that is active or could resume. It does not start by itself again in the same outage.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StopEmergency {
    /// The directory.
    pub directory: DirectoryId,
}

impl StopEmergency {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditDirectories;
}

impl Apply for StopEmergency {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let plan = state.outage_plan(self.directory).ok_or(Refusal::OutagePlanUnknown)?;
        let latest = state.emergency(self.directory).copied();
        let open = latest.filter(|it| it.is_active(at.now) || it.can_resume(plan, at.now));
        let open = open.ok_or(Refusal::EmergencyInactive)?;
        let end = Some(EmergencyEnd { time: at.now, cause: EndCause::Stopped });
        state.outages.emergencies.insert(self.directory, Emergency { end, ..open });
        Ok(())
    }
}

impl Audited for StopEmergency {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "emergency.stop"
    }

    fn subject(&self, state: &State) -> Subject {
        emergency_subject(state, self.directory)
    }
}
