//! Edits a source.

use std::sync::Arc;

use super::put_source::require;
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, PutSource, RecordDigest, RecordVersion, Refusal};
use crate::state::State;
use crate::sync::Linking;

/// Replaces a source. A run that is under way ends. If the change can affect people, the next run
/// reads everything, and starts at once.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EditSource(pub PutSource);

impl EditSource {
    /// The permission that it needs, besides that to edit all users.
    pub const PERMISSION: Permission = Permission::EditDirectories;
}

impl Apply for EditSource {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self(put @ PutSource { id, source }) = self;
        let old = state.source(*id).ok_or(Refusal::SourceUnknown)?.clone();
        let is_same_kind =
            source.kind == old.kind || source.directory().and(old.directory()).is_some();
        require(is_same_kind, || {
            "a sync source cannot be switched to or from SCIM, or to another SCIM client".to_owned()
        })?;
        put.check(state)?;
        let record = state.sources.record_mut(*id).ok_or(Refusal::SourceUnknown)?;
        record.note_change(at.index, source.needs_full_run_after(&old));
        if old.linking == Linking::Off && source.linking != Linking::Off {
            record.status.linking_since = at.now;
        }
        record.source = Arc::new(source.clone());
        state.follow_user_sources(at.index);
        for (object, _) in state.clone().scim_groups(*id) {
            state.settle_scim_group(at.index, *id, object);
        }
        Ok(())
    }
}

impl Audited for EditSource {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        self.0.authorize(state, actor)
    }

    fn action(&self) -> &'static str {
        "source.edit"
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::new(&self.0.source.name, Target::Source(self.0.id))
    }

    fn expecting(&self, version: RecordDigest) -> Option<RecordVersion> {
        Some(RecordVersion::Source(self.0.id, Some(version)))
    }
}
