//! Reverts a change; see [`crate::revert`].

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, Refusal};
use crate::revert::{Edit, RecordKey};
use crate::state::State;

/// Undoes those of some edits that are still in effect, all or none. Its [`Change`](crate::command::Change)
/// turns it into ordinary commands, and checks and records each of them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Revert {
    /// The number of the audit record of the change.
    pub record: u64,
    /// The edits, ordered by their records.
    pub edits: Vec<Edit>,
}

impl Revert {
    /// The permission that it needs, besides those of its commands.
    pub const PERMISSION: Permission = Permission::SeeChanges;

    /// The records that it edits.
    pub(crate) fn records(&self) -> impl Iterator<Item = &RecordKey> {
        let runs = self.edits.chunk_by(|one, next| one.slot.record == next.slot.record);
        runs.filter_map(|run| Some(&run.first()?.slot.record))
    }
}

impl Apply for Revert {
    /// Without an envelope, there is nobody whose permissions count.
    fn apply(&self, _: &mut State, _: Moment) -> Result<(), Refusal> {
        Err(Refusal::NoChange)
    }
}

impl Audited for Revert {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "audit.revert"
    }

    fn subject(&self, state: &State) -> Subject {
        match self.records().next() {
            Some(RecordKey::User(user)) => Subject::person(state, *user),
            _ => Subject::new("", Target::None),
        }
    }
}
