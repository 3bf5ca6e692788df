//! How the history records what a source does to its users.

use std::sync::Arc;

use smol_str::SmolStr;

use crate::access::actor::Actor;
use crate::history::record::{Event, FieldChange, Record};
use crate::id::{SourceId, UserId};
use crate::state::State;

/// Writes the records of one entry of a source.
pub(super) struct SyncRecorder<'a> {
    actor: &'a Actor,
    by: SmolStr,
    source: Arc<str>,
}

impl<'a> SyncRecorder<'a> {
    pub(super) fn new(state: &State, actor: &'a Actor, source: SourceId) -> Self {
        Self { actor, by: state.actor_name(actor), source: state.source_name(source) }
    }

    /// Records a change of a user who is in the state. Each record names the source.
    pub(super) fn user(
        &self,
        state: &mut State,
        action: &str,
        id: UserId,
        mut changes: Vec<FieldChange>,
    ) {
        let about = state.user(id).map(|user| user.name.text()).unwrap_or_default();
        changes.push(field("source", &self.source));
        self.add(state, action, about, Some(id), changes);
    }

    /// Records a change of a group of the source.
    pub(super) fn group(
        &self,
        state: &mut State,
        action: &str,
        name: &str,
        mut changes: Vec<FieldChange>,
    ) {
        changes.push(field("source", &self.source));
        self.add(state, action, name.into(), None, changes);
    }

    /// Records something about the source itself.
    pub(super) fn source(&self, state: &mut State, action: &str, changes: Vec<FieldChange>) {
        self.add(state, action, SmolStr::new(&self.source), None, changes);
    }

    fn add(
        &self,
        state: &mut State,
        action: &str,
        about: SmolStr,
        user: Option<UserId>,
        changes: Vec<FieldChange>,
    ) {
        state.add_record(Record::Event(Box::new(Event {
            time: state.time,
            actor: self.actor.clone(),
            by: self.by.clone(),
            from: SmolStr::default(),
            request: None,
            action: action.into(),
            about,
            user,
            changes,
            trace: None,
        })));
    }
}

/// A field that only has a value afterwards.
pub(super) fn field(name: &str, value: &str) -> FieldChange {
    FieldChange { field: name.into(), before: None, after: Some(value.into()) }
}
