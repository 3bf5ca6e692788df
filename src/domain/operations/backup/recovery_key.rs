//! Shows, confirms and replaces the recovery key.

use watchword_admin_kit::{AdminError, Caller, Handler, Repetition, Result};
use watchword_api::{self as api, RecoveryKeyText};
use watchword_base::compiled_here;
use watchword_core::Refusal;
use watchword_core::backup::BackupSchedule;
use watchword_core::command::{ConfirmRecoveryKey, NoteRecoveryKeyShown, ScheduleBackups};
use watchword_core::state::State;
use watchword_keys::{Owner, RecoveryKey};
use zeroize::Zeroizing;

use super::disclosure::Disclosure;
use crate::Backups;

#[compiled_here]
impl Handler<api::ShowRecoveryKey> for Backups {
    async fn handle(&self, caller: &Caller, _: api::ShowRecoveryKey) -> Result<RecoveryKeyText> {
        let disclosure = Disclosure::begin(caller, api::ShowRecoveryKey::NEEDS).await?;
        let key =
            caller.keys.open(Owner::BackupPassphrase, &schedule(&disclosure.state)?.passphrase)?;
        disclosure.record(caller, NoteRecoveryKeyShown {}.into()).await?;
        Ok(RecoveryKeyText { key: Zeroizing::new(String::from_utf8_lossy(&key).into_owned()) })
    }

    fn repetition(_: &api::ShowRecoveryKey) -> Repetition {
        Repetition::Anew
    }
}

#[compiled_here]
impl Handler<api::ConfirmRecoveryKey> for Backups {
    async fn handle(&self, caller: &Caller, op: api::ConfirmRecoveryKey) -> Result<()> {
        let state = caller.state_for(api::ConfirmRecoveryKey::NEEDS).await?;
        let schedule = schedule(&state)?;
        let key = caller.keys.open(Owner::BackupPassphrase, &schedule.passphrase)?;
        if !RecoveryKey::from_passphrase(&key).matches(op.body.key.as_bytes()) {
            let reason =
                "this is not the current recovery key; check your copy, or save the key again";
            return Err(AdminError::field("key", reason));
        }
        // An owner may check a saved copy at any time.
        if !schedule.is_key_unsaved {
            return Ok(());
        }
        caller.propose(ConfirmRecoveryKey { revision: schedule.revision }.into()).await
    }
}

#[compiled_here]
impl Handler<api::ReplaceRecoveryKey> for Backups {
    async fn handle(&self, caller: &Caller, _: api::ReplaceRecoveryKey) -> Result<()> {
        let state = caller.state_for(api::ReplaceRecoveryKey::NEEDS).await?;
        let &BackupSchedule { every_hours, keep, .. } = schedule(&state)?;
        caller.propose(with_generated_key(caller, every_hours, keep)?.into()).await
    }
}

/// A schedule with a new recovery key.
pub(super) fn with_generated_key(
    caller: &Caller,
    every_hours: u32,
    keep: u32,
) -> Result<ScheduleBackups> {
    let sealed = caller.keys.seal(Owner::BackupPassphrase, RecoveryKey::generate()?.as_bytes())?;
    Ok(ScheduleBackups { every_hours, keep, passphrase: Some(sealed), is_generated: true })
}

fn schedule(state: &State) -> Result<&BackupSchedule, Refusal> {
    let reason = "backups are off, so there is no recovery key";
    state.backup_schedule().ok_or_else(|| Refusal::ScheduleInvalid(reason.into()))
}
