//! Removes a source.

use super::put_source::authorize_source;
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, RecordDigest, RecordVersion, Refusal, RemoveClient};
use crate::id::SourceId;
use crate::state::State;
use crate::sync::SourceKind;

/// Removes a source, and its SCIM client. Its users stay as they are, without a link: leavers
/// are blocked, and nobody deletes them. Its groups become local.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RemoveSource {
    /// The source.
    pub source: SourceId,
}

impl RemoveSource {
    /// The permission that it needs, besides that to edit all users.
    pub const PERMISSION: Permission = Permission::EditDirectories;
}

impl Apply for RemoveSource {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { source: id } = *self;
        let record = state.sources.records.get(&id).ok_or(Refusal::SourceUnknown)?.clone();
        let users: Vec<_> = state.linked_users(id).map(|(user, _)| user).collect();
        users.into_iter().for_each(|user| state.unlink(user, at));
        state.sources.records.remove(&id);
        state.sources.indexes.remove(&id);
        state.follow_user_sources(at.index);
        for (group, _) in state.clone().groups_of_source(id) {
            state.groups.change(group, |group| group.origin = None);
        }
        match record.source.kind {
            // Nothing else can remove the client while the source exists, so this succeeds.
            SourceKind::Scim { client } => RemoveClient { client }.apply(state, at),
            SourceKind::Directory(_) => Ok(()),
        }
    }
}

impl Audited for RemoveSource {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        authorize_source(state, actor)
    }

    fn action(&self) -> &'static str {
        "source.remove"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::new(&state.source_name(self.source), Target::Source(self.source))
    }

    fn expecting(&self, version: RecordDigest) -> Option<RecordVersion> {
        Some(RecordVersion::Source(self.source, Some(version)))
    }
}
