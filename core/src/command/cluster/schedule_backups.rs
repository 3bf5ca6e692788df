//! Sets or changes the schedule of backups.

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::backup::BackupSchedule;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, Refusal, Violation};
use crate::limits::{BACKUP_HOURS, BACKUPS_KEPT, SEALED_BYTES_MAX};
use crate::sealed::Sealed;
use crate::state::State;

/// Has each full node write a backup now, and then at an interval.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScheduleBackups {
    /// Hours from one backup to the next.
    pub every_hours: u32,
    /// How many backups each node keeps.
    pub keep: u32,
    /// The passphrase. `None`: that of the present schedule stays.
    pub passphrase: Option<Sealed>,
    /// Whether that passphrase is a generated recovery key.
    pub is_generated: bool,
}

impl ScheduleBackups {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::BackUp;

    /// Checks the interval and the number of backups.
    ///
    /// # Errors
    /// When one is out of range.
    pub fn check_fields(&self) -> Result<(), Violation> {
        if !BACKUP_HOURS.contains(&self.every_hours) {
            let (least, most) = BACKUP_HOURS.into_inner();
            let reason = format!("the backup interval must be between {least} and {most} hours");
            return Err(Violation::new("every_hours", reason));
        }
        if !BACKUPS_KEPT.contains(&self.keep) {
            let (least, most) = BACKUPS_KEPT.into_inner();
            return Err(Violation::new(
                "keep",
                format!("the number of backups to keep must be between {least} and {most}"),
            ));
        }
        Ok(())
    }
}

impl Apply for ScheduleBackups {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { every_hours, keep, ref passphrase, is_generated } = *self;
        let invalid = |reason: &str| Refusal::ScheduleInvalid(reason.into());
        self.check_fields().map_err(|violation| invalid(&violation.reason))?;
        let is_key_unsaved = match passphrase {
            Some(_) => is_generated,
            None => state.backup_schedule().is_some_and(|schedule| schedule.is_key_unsaved),
        };
        let held = state.backup_schedule().map(|schedule| &schedule.passphrase);
        let passphrase = passphrase.as_ref().or(held).cloned();
        let passphrase =
            passphrase.ok_or_else(|| invalid("a new backup schedule requires a passphrase"))?;
        if passphrase.as_bytes().len() > SEALED_BYTES_MAX {
            return Err(invalid("the passphrase is too long"));
        }
        let (since, revision) = (at.now, at.index);
        state.backups.schedule =
            Some(BackupSchedule { every_hours, keep, passphrase, since, revision, is_key_unsaved });
        Ok(())
    }

    fn secrets(&self, _: &State) -> Vec<&Sealed> {
        self.passphrase.iter().collect()
    }
}

impl Audited for ScheduleBackups {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "backup.schedule"
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::new("", Target::BackupSchedule)
    }
}
