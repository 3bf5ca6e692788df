//! Records that an owner has saved the recovery key.

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, Refusal};
use crate::state::State;

/// Records that somebody has typed the recovery key back. The proposing node has compared it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfirmRecoveryKey {
    /// The revision of the schedule that has this key.
    pub revision: u64,
}

impl ConfirmRecoveryKey {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::BackUp;
}

impl Apply for ConfirmRecoveryKey {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        let schedule = state.backups.schedule.as_mut();
        let schedule = schedule.filter(|schedule| schedule.revision == self.revision);
        schedule.ok_or(Refusal::ChangedMeanwhile)?.is_key_unsaved = false;
        Ok(())
    }
}

impl Audited for ConfirmRecoveryKey {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "backup.confirm_key"
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::new("", Target::Cluster)
    }
}
