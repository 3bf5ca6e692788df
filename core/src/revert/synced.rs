//! What a sync does through a source or a directory that a change under review has set up.
//!
//! A sync's audit records have no traces, and name their source as it was called then.

use std::collections::BTreeMap;
use std::sync::Arc;

use smol_str::SmolStr;

use super::form::user_field;
use super::{EXISTS, Edit, RecordKey, Slot, SlotKind};
use crate::history::record::Event;
use crate::id::{SourceId, UserId};
use crate::state::State;

/// The actions by which a source lets somebody in.
const ADMISSIONS: [&str; 3] = ["user.add", "user.link", "user.return"];

/// The sources and directories that changes under review have created or edited.
#[derive(Default)]
pub(super) struct SuspectSources {
    /// A source may be renamed or removed since.
    ids: BTreeMap<SmolStr, SourceId>,
    /// Each with the number of its change.
    created: BTreeMap<RecordKey, u64>,
    /// The same, until somebody else edits the record.
    edited: BTreeMap<RecordKey, u64>,
}

impl SuspectSources {
    /// Takes the next audit record. `change` is its number if it is under review.
    pub(super) fn see(&mut self, change: Option<u64>, event: &Event) {
        let Some(trace) = &event.trace else { return };
        if let Some(RecordKey::Source(id)) = trace.subject {
            self.ids.insert(event.about.clone(), id);
            let renamed = event.changes.iter().find(|change| change.field == "name");
            self.ids
                .extend(renamed.and_then(|it| it.after.as_deref()).map(|name| (name.into(), id)));
        }
        for edit in &trace.edits {
            let record = &edit.slot.record;
            if !matches!(record, RecordKey::Source(_) | RecordKey::Directory(_)) {
                continue;
            }
            match change {
                Some(change) if edit.is_creation() => {
                    _ = self.created.insert(record.clone(), change)
                }
                Some(change) => _ = self.edited.insert(record.clone(), change),
                None => _ = self.edited.remove(record),
            }
        }
    }

    /// The change under review that has made a sync do `event`. An edited source also does its usual work, so
    /// only whom it lets in counts.
    pub(super) fn origin_of(&self, state: &State, event: &Event) -> Option<u64> {
        let name = source_of(event)?;
        let id = self.ids.get(name).copied().or_else(|| Some(state.source_by_name(name)?.0))?;
        let directory = state.source(id).and_then(|source| source.directory());
        let records =
            [Some(RecordKey::Source(id)), directory.map(|it| RecordKey::Directory(it.id))];
        let admits = ADMISSIONS.contains(&event.action.as_str());
        records.iter().flatten().find_map(|record| {
            let edited = if admits { self.edited.get(record) } else { None };
            self.created.get(record).or(edited).copied()
        })
    }
}

/// The edits that a trace of a sync's `event` would have, as far as they let somebody in: a new user, or the
/// phones that another user got.
pub(super) fn edits_of(state: &State, event: &Event) -> Vec<Edit> {
    let (Some(user), Some(_)) = (event.user, source_of(event)) else { return Vec::new() };
    if event.action == "user.add" {
        return vec![addition(user, EXISTS, None, Arc::default())];
    }
    let format = state.format();
    let mut edits = Vec::new();
    for (id, device) in state.user(user).into_iter().flat_map(|user| state.devices_of(user)) {
        if device.phone().is_some() && device.created == event.time {
            let item = Some(format.encode(&id).into());
            edits.push(addition(user, user_field::METHODS, item, format.encode(&()).into()));
        }
    }
    edits
}

fn addition(user: UserId, field: &'static str, item: Option<Arc<[u8]>>, value: Arc<[u8]>) -> Edit {
    let slot = Slot { record: RecordKey::User(user), field: SmolStr::new_static(field), item };
    Edit { slot, kind: SlotKind::Plain, before: None, after: Some(value) }
}

/// The name of the source that has made `event`, if one has.
fn source_of(event: &Event) -> Option<&str> {
    if event.trace.is_some() {
        return None;
    }
    event.changes.iter().find(|change| change.field == "source")?.after.as_deref()
}
