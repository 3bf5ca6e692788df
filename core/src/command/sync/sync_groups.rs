//! Applies what a directory says about the groups that are mirrored.

use super::record::{SyncRecorder, field};
use crate::access::actor::Actor;
use crate::command::group::link_group::check_origin;
use crate::command::{Apply, Moment, Refusal};
use crate::group::GroupOrigin;
use crate::id::SourceId;
use crate::node::NodeId;
use crate::state::State;
use crate::sync::RunTicket;
use crate::sync::plan::field_change;

/// Notes that mirrored groups were renamed or moved, are missing, or are back. Members change by
/// [`SyncPeople`](crate::command::SyncPeople).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SyncGroups {
    /// The source.
    pub source: SourceId,
    /// The run.
    pub run: RunTicket,
    /// The node that makes it.
    pub node: NodeId,
    /// The groups as the directory has them now. A rename reads all users, so send few at a time.
    pub groups: Vec<GroupOrigin>,
}

impl Apply for SyncGroups {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { source, run, node, ref groups } = *self;
        groups.iter().try_for_each(|origin| check_origin(state, origin))?;
        let status = &mut state.sources.record_mut(source).ok_or(Refusal::SourceUnknown)?.status;
        if !status.admits(&run) {
            return Err(Refusal::RunSuperseded);
        }
        status.note_write(Some(run.run));
        let actor = Actor::Node(node);
        let recorder = SyncRecorder::new(state, &actor, source);
        for new in groups.iter().filter(|origin| origin.source == source) {
            let Some((id, group)) = state.group_by_origin(source, new.object) else { continue };
            let name = group.name.clone();
            let Some(old) = group.origin.clone().filter(|old| old != new) else { continue };
            state.follow_origin(at.index, id, new.clone());
            let renamed = state.group(id).and_then(|it| field_change("name", &name, &it.name));
            let missing = if new.is_missing { "yes" } else { "no" };
            let missing = (old.is_missing != new.is_missing).then(|| field("missing", missing));
            let changes = [renamed, field_change("entry", &old.dn, &new.dn), missing];
            recorder.group(state, "group.sync", &name, changes.into_iter().flatten().collect());
        }
        Ok(())
    }
}
