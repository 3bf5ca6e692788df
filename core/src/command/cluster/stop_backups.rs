//! Removes the schedule of backups.

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::backup::Backups;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, Refusal};
use crate::state::State;

/// Removes the schedule of backups, with its passphrase. The files stay.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StopBackups {}

impl StopBackups {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::BackUp;
}

impl Apply for StopBackups {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        if state.backup_schedule().is_none() {
            return Err(Refusal::ScheduleInvalid("no backups are scheduled".into()));
        }
        let was_stopped = state.rules().backs_up_continuously;
        state.backups = Backups { was_stopped, ..Backups::default() };
        Ok(())
    }
}

impl Audited for StopBackups {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "backup.stop"
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::new("", Target::BackupSchedule)
    }
}
