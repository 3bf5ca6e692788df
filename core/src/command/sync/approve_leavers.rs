//! Approves leavers who wait.

use super::put_source::authorize_source;
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, Refusal};
use crate::id::SourceId;
use crate::state::State;

/// Approves the leavers, and the departures from groups, that an administrator was shown.
/// The leader then disables them with
/// [`SweepLeavers`](crate::command::SweepLeavers).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ApproveLeavers {
    /// The source.
    pub source: SourceId,
    /// [`State::waiting_version`] when they were shown.
    pub version: u64,
}

impl ApproveLeavers {
    /// The permission that it needs, besides that to edit all users.
    pub const PERMISSION: Permission = Permission::EditDirectories;
}

impl Apply for ApproveLeavers {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        let record = state.sources.record_mut(self.source).ok_or(Refusal::SourceUnknown)?;
        let status = &mut record.status;
        if self.version > status.holds {
            return Err(Refusal::ChangedMeanwhile);
        }
        status.approved = status.approved.max(self.version);
        Ok(())
    }
}

impl Audited for ApproveLeavers {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        authorize_source(state, actor)
    }

    fn action(&self) -> &'static str {
        "source.approve"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::new(&state.source_name(self.source), Target::WaitingLeavers(self.source))
    }
}
