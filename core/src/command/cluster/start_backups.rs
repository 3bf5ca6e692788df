//! Turns backups on in a new or upgraded cluster.

use crate::backup::BackupSchedule;
use crate::command::{Apply, Moment, Refusal};
use crate::limits::{BACKUP_HOURS_DEFAULT, BACKUPS_KEPT_DEFAULT};
use crate::sealed::Sealed;
use crate::state::State;

/// Sets the default schedule, unless an administrator has set or stopped one. Any node may propose it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StartBackups {
    /// A generated recovery key.
    pub recovery_key: Sealed,
}

impl Apply for StartBackups {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        if state.awaits_default_backups() {
            state.backups.schedule = Some(BackupSchedule {
                every_hours: BACKUP_HOURS_DEFAULT,
                keep: BACKUPS_KEPT_DEFAULT,
                passphrase: self.recovery_key.clone(),
                since: at.now,
                revision: at.index,
                is_key_unsaved: true,
            });
        }
        Ok(())
    }

    fn secrets(&self, _: &State) -> Vec<&Sealed> {
        vec![&self.recovery_key]
    }
}
