//! Asks the leader for a run.

use std::sync::Arc;

use super::put_source::{authorize_linking, authorize_source};
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, Refusal};
use crate::id::SourceId;
use crate::state::State;
use crate::sync::Linking;

/// Asks the leader for a run. It has ended when the status has served as many requests as there are
/// after this one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RequestRun {
    /// The source.
    pub source: SourceId,
    /// Whether the run must read everything.
    pub is_full: bool,
    /// Whom the run links by name; it then reads everything. `None`: as the source says.
    pub linking: Option<Linking>,
    /// Which waiting leavers the run gives the new entries with their names; it then reads everything.
    pub relinking: Linking,
}

impl RequestRun {
    /// The permission that it needs, besides that to edit all users.
    pub const PERMISSION: Permission = Permission::EditDirectories;
}

impl Apply for RequestRun {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let source = state.source(self.source).ok_or(Refusal::SourceUnknown)?;
        if source.is_paused {
            return Err(Refusal::SourcePaused(source.name.clone()));
        }
        let record = state.sources.record_mut(self.source).ok_or(Refusal::SourceUnknown)?;
        if let Some(linking) = self.linking {
            Arc::make_mut(&mut record.source).linking = linking;
            record.status.linking_since = at.now;
        }
        let relinks = self.relinking != Linking::Off;
        if relinks {
            Arc::make_mut(&mut record.source).relinking = self.relinking;
        }
        if self.is_full || self.linking.is_some() || relinks {
            // A run that is under way would store a cursor again.
            record.status.note_write(None);
            record.status.cursor = None;
        }
        if record.source.directory().is_none() {
            record.status.restored_from = None;
        }
        record.status.runs_requested += 1;
        Ok(())
    }
}

impl Audited for RequestRun {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        authorize_source(state, actor)?;
        authorize_linking(state, actor, self.relinking)?;
        self.linking.map_or(Ok(()), |linking| authorize_linking(state, actor, linking))
    }

    fn action(&self) -> &'static str {
        "source.request_run"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::new(&state.source_name(self.source), Target::Source(self.source))
    }
}
