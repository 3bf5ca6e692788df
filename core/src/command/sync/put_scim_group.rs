//! Adds or changes a group of a SCIM client.

use std::sync::Arc;

use super::put_source::authorize_report;
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::refusal::{check_count, check_text};
use crate::command::{Apply, Countable, Moment, Refusal, Text};
use crate::id::{ObjectId, SourceId};
use crate::limits::SCIM_GROUPS_MAX;
use crate::state::State;
use crate::sync::{ScimGroup, SourceObject};

/// Adds a group of a SCIM client, or changes the one with this id.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PutScimGroup {
    /// The source.
    pub source: SourceId,
    /// Drawn at random by the proposer, or that of the group to change.
    pub id: ObjectId,
    /// Its name.
    pub name: Arc<str>,
    /// The client's own id for it. May be empty.
    pub external_id: Arc<str>,
}

impl PutScimGroup {
    /// The permission that a key of the source's client needs.
    pub const PERMISSION: Permission = Permission::Provision;
}

impl Apply for PutScimGroup {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { source, id, ref name, ref external_id } = *self;
        check_text(name, true, Text::Profile)?;
        check_text(external_id, false, Text::Profile)?;
        if state.scim_group_by_name(source, name).is_some_and(|(other, _)| other != id) {
            return Err(Refusal::GroupExists(name.clone()));
        }
        if state.scim_group(source, id).is_some_and(|old| old.name != *name) {
            state.release_forbidden_group(source, id);
        }
        let groups = &mut state.sources.record_mut(source).ok_or(Refusal::SourceUnknown)?.groups;
        let old = groups.get(&id).cloned();
        let created = old.as_ref().map(|group| group.created);
        let count = groups.len() + usize::from(created.is_none());
        check_count(count, SCIM_GROUPS_MAX, Countable::ScimGroups)?;
        let group = ScimGroup {
            name: name.clone(),
            external_id: external_id.clone(),
            created: created.unwrap_or(at.now),
            modified: at.now,
            feeds: old.as_ref().and_then(|old| old.feeds),
        };
        groups.insert(id, Arc::new(group));
        if let Some(old) = old.filter(|old| old.name != *name && state.rules().has_groups) {
            follow_in_rules(state, at, source, &old.name, name);
        }
        state.settle_scim_group(at.index, source, id);
        Ok(())
    }
}

/// Rules name a SCIM group by its name. After a rename its members would match none, and be leavers.
fn follow_in_rules(state: &mut State, at: Moment, source: SourceId, old: &str, new: &Arc<str>) {
    let is_old = |group: &SourceObject| group.name.to_lowercase() == old.to_lowercase();
    let Some(record) = state.sources.record_mut(source) else { return };
    if record.source.rules.iter().any(|rule| rule.group.as_ref().is_some_and(is_old)) {
        let rules = Arc::make_mut(&mut Arc::make_mut(&mut record.source).rules);
        let named = rules.iter_mut().filter_map(|rule| rule.group.as_mut());
        named.filter(|group| is_old(group)).for_each(|group| group.name = new.clone());
        record.note_change(at.index, false);
    }
}

impl Audited for PutScimGroup {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        authorize_report(state, actor, self.source)
    }

    fn action(&self) -> &'static str {
        "source.put_group"
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::new(&self.name, Target::ScimGroup(self.source, self.id))
    }
}
