//! Makes an existing group mirror a group of a source.

use std::sync::Arc;

use super::remove_group::check_unused;
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject};
use crate::command::refusal::check_text;
use crate::command::sync::put_source::{authorize_source, check_long_text};
use crate::command::{Apply, Moment, Refusal, Text};
use crate::group::{GroupOrigin, GroupUse};
use crate::id::{GroupId, SourceId};
use crate::state::State;

/// Makes a group mirror a group of a source, with its name, access and roles. This converts a group that
/// a rule has given, and repairs one whose origin was deleted and created again.
///
/// Another group that mirrors the same one is removed, unless it is in use.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LinkGroup {
    /// The group.
    pub group: GroupId,
    /// What it mirrors from now on.
    pub origin: GroupOrigin,
}

impl LinkGroup {
    /// The permission that it needs, besides that to edit all users.
    pub const PERMISSION: Permission = Permission::EditDirectories;
}

impl Apply for LinkGroup {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { group: id, ref origin } = *self;
        let group = state.group(id).ok_or(Refusal::GroupUnknown)?;
        check_origin(state, origin)?;
        let fed_by_scim = state.scim_feeders(id).map(|(source, _)| GroupUse::Source(source));
        let uses: Vec<_> =
            state.uses_of_group(&group.name).into_iter().chain(fed_by_scim).collect();
        let feeder =
            uses.into_iter().find(|it| matches!(it, GroupUse::Source(id) if *id != origin.source));
        let earlier = group.source().filter(|source| *source != origin.source);
        if let Some(place) = feeder.or(earlier.filter(|_| group.members > 0).map(GroupUse::Source))
        {
            return Err(state.group_in_use(group, &place));
        }
        let name = group.name.clone();
        let is_directory = state.source(origin.source).is_some_and(|it| it.directory().is_some());
        if is_directory {
            check_members(state, &name, origin.source)?;
        }
        let double = state.group_by_origin(origin.source, origin.object);
        if let Some((double, record)) = double.filter(|(double, _)| *double != id) {
            check_unused(state, record).map_err(|_| Refusal::GroupMirrored(record.name.clone()))?;
            state.remove_group(double);
        }
        if is_directory {
            hand_over_members(state, &name);
        }
        link(state, at, id, origin);
        Ok(())
    }
}

/// Refuses a member whom the directory `source` never reports, and so could never take out.
fn check_members(state: &State, group: &str, source: SourceId) -> Result<(), Refusal> {
    let mut members = state.members_of(group);
    match members.find(|(_, user)| user.link.as_ref().is_none_or(|link| link.source != source)) {
        Some((user, _)) => {
            let (user, source) = (state.own_name(user), state.source_name(source));
            let reason = format!(
                "a directory group can have only members from its directory; first remove {user} \
                 and any other members that are not synced from {source}"
            );
            Err(Refusal::SourceInvalid(reason.into()))
        }
        None => Ok(()),
    }
}

/// Makes the memberships that administrators have given the directory's, so that its reports can end them.
fn hand_over_members(state: &mut State, group: &Arc<str>) {
    let members: Vec<_> = state.members_of(group).map(|(user, _)| user).collect();
    for user in members {
        state.change_link(user, |link| {
            link.local_groups =
                link.local_groups.iter().filter(|it| *it != group).cloned().collect();
        });
    }
}

pub(in crate::command) fn check_origin(state: &State, origin: &GroupOrigin) -> Result<(), Refusal> {
    let source = state.source(origin.source).ok_or(Refusal::SourceUnknown)?;
    if source.directory().is_none() {
        state.scim_group(origin.source, origin.object).ok_or(Refusal::GroupUnknown)?;
    }
    check_text(&origin.name, true, Text::Profile)?;
    check_long_text(&origin.dn)
}

/// Gives the group `id` its origin, and has the source report everybody again.
pub(super) fn link(state: &mut State, at: Moment, id: GroupId, origin: &GroupOrigin) {
    let Some(name) = state.group(id).map(|group| group.name.clone()) else { return };
    state.groups.change(id, |group| group.origin = Some(origin.clone()));
    for (source, object) in state.scim_feeders(id).collect::<Vec<_>>() {
        state.set_scim_feed(source, object, None);
    }
    state.set_scim_feed(origin.source, origin.object, Some(id));
    let Some(record) = state.sources.record_mut(origin.source) else { return };
    if record.source.directory().is_some() {
        for rule in Arc::make_mut(&mut Arc::make_mut(&mut record.source).rules) {
            rule.groups = rule.groups.iter().filter(|given| **given != name).cloned().collect();
        }
    }
    record.note_change(at.index, true);
}

pub(super) fn authorize_origin(
    state: &State,
    actor: &Actor,
    origin: &GroupOrigin,
) -> Result<(), Refusal> {
    authorize_source(state, actor)?;
    let source = state.source(origin.source).ok_or(Refusal::SourceUnknown)?;
    state.authorize_feeding(actor, origin.source, source)
}

impl Audited for LinkGroup {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        authorize_origin(state, actor, &self.origin)?;
        state.authorize_joining(actor, state.group(self.group).map(|it| &it.name).into_iter())
    }

    fn action(&self) -> &'static str {
        "group.link"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::group(state, self.group)
    }
}
