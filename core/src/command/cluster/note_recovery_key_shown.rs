//! Records that somebody has seen the recovery key.

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, Refusal};
use crate::state::State;

/// Puts a look at the recovery key into the audit log, and changes nothing else. The key opens every
/// backup, so the node shows it only after this.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoteRecoveryKeyShown {}

impl NoteRecoveryKeyShown {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::BackUp;
}

impl Apply for NoteRecoveryKeyShown {
    fn apply(&self, _: &mut State, _: Moment) -> Result<(), Refusal> {
        Ok(())
    }
}

impl Audited for NoteRecoveryKeyShown {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "backup.show_key"
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::new("", Target::None)
    }
}
