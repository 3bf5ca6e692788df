//! The groups of a SCIM source. Each member's record names its groups, so a change of members, or of a
//! group's name, is a report about those users.

use std::collections::BTreeSet;
use std::sync::Arc;

use watchword_api::{self as api, Page, ScimGroupQuery, ScimGroupView, ScimReference};
use watchword_base::clock::rfc3339;
use watchword_base::compiled_here;
use watchword_core::command::{PutScimGroup, RemoveScimGroup};
use watchword_core::id::ObjectId;
use watchword_core::limits::BATCH_PEOPLE_MAX;
use watchword_core::sync::{ScimGroup, ScimRecord};

use super::{ScimSource, ScimUser, page};
use crate::{Admin, AdminError, Handler, Repetition};

/// A user's SCIM id, and whether the user will be a member.
type Membership = (ObjectId, bool);

#[compiled_here]
impl Handler<api::ListScimGroups> for Admin {
    async fn handle(&self, op: api::ListScimGroups) -> Result<Page<ScimGroupView>, AdminError> {
        let state = self.state_for(api::ListScimGroups::NEEDS).await?;
        let source = self.scim_source(&state)?;
        let ScimGroupQuery { id, name, external_id, members, skip, limit } = op.query;
        let id = id.map(|id| id.parse::<ObjectId>().ok());
        let named = name.map(|name| state.scim_group_by_name(source.id, &name).map(|(id, _)| id));
        let found = state.scim_groups(source.id).filter(|(own, group)| {
            [id, named].into_iter().flatten().all(|wanted| wanted == Some(*own))
                && external_id.as_deref().is_none_or(|wanted| wanted == &*group.external_id)
        });
        Ok(page(found, skip, limit, |(id, group)| source.group_view(id, group, members)))
    }
}

#[compiled_here]
impl Handler<api::AddScimGroup> for Admin {
    async fn handle(&self, op: api::AddScimGroup) -> Result<ScimGroupView, AdminError> {
        let api::ScimGroupSpec { name, external_id, members } = op.body;
        let state = self.state().await?;
        let source = self.scim_source(&state)?;
        source.check_not_paused()?;
        let (id, members) = (ObjectId(self.draw()?), source.joining(&members)?);
        let (name, external_id) = (name.trim().into(), external_id.into());
        self.propose(PutScimGroup { source: source.id, id, name, external_id }.into()).await?;
        self.set_memberships(id, &members).await?;
        let state = self.state().await?;
        let source = self.scim_source(&state)?;
        Ok(source.group_view(id, source.find_group(&id.to_string())?.1, false))
    }

    fn repetition(_: &api::AddScimGroup) -> Repetition {
        Repetition::Anew
    }
}

#[compiled_here]
impl Handler<api::EditScimGroup> for Admin {
    async fn handle(&self, op: api::EditScimGroup) -> Result<(), AdminError> {
        let edit = op.body;
        let state = self.state().await?;
        let source = self.scim_source(&state)?;
        source.check_not_paused()?;
        let (id, old) = source.find_group(&op.id)?;
        let mut changes = source.joining(&edit.join)?;
        changes.extend(edit.leave.iter().filter_map(|user| Some((user.parse().ok()?, false))));
        let name: Arc<str> = edit.name.as_deref().map_or(&*old.name, str::trim).into();
        let external_id: Arc<str> = edit.external_id.as_deref().unwrap_or(&old.external_id).into();
        if edit.name.is_some() {
            // A request that was cut off may have renamed the group, but not for all of its members.
            let lacks_name = |one: &ScimUser<'_>| !one.user.profile.groups.contains(&name);
            let stale = source.members(id).filter(|one| name != old.name || lacks_name(one));
            changes.extend(stale.map(|one| (one.link.object, true)));
        }
        // What the request says about a user comes first, and stays.
        let mut seen = BTreeSet::new();
        changes.retain(|(user, _)| seen.insert(*user));
        if name != old.name || external_id != old.external_id {
            self.propose(PutScimGroup { source: source.id, id, name, external_id }.into()).await?;
        }
        self.set_memberships(id, &changes).await
    }

    fn repetition(_: &api::EditScimGroup) -> Repetition {
        Repetition::Anew
    }
}

#[compiled_here]
impl Handler<api::RemoveScimGroup> for Admin {
    async fn handle(&self, op: api::RemoveScimGroup) -> Result<(), AdminError> {
        let state = self.state().await?;
        let source = self.scim_source(&state)?;
        source.check_not_paused()?;
        let (id, _) = source.find_group(&op.id)?;
        // The members go first: if this is cut off, the client still finds the group, and tries again.
        let members: Vec<_> = source.members(id).map(|one| (one.link.object, false)).collect();
        self.set_memberships(id, &members).await?;
        self.propose(RemoveScimGroup { source: source.id, id }.into()).await
    }

    fn repetition(_: &api::RemoveScimGroup) -> Repetition {
        Repetition::Anew
    }
}

impl Admin {
    /// Puts users into a group, or takes them out. A user who is refused stops no other, and is the error.
    async fn set_memberships(&self, group: ObjectId, all: &[Membership]) -> Result<(), AdminError> {
        let mut refused = Ok(());
        for batch in all.chunks(BATCH_PEOPLE_MAX) {
            let set = |source: ScimSource<'_>| {
                let people = batch.iter().filter_map(|&(user, is_member)| {
                    let user = source.user(user)?;
                    let others = user.record.groups.iter().copied().filter(|other| *other != group);
                    let groups: BTreeSet<_> = others.chain(is_member.then_some(group)).collect();
                    let groups = groups.into_iter().collect();
                    Some(source.changed(user, ScimRecord { groups, ..user.record.clone() }))
                });
                Ok((people.collect::<Result<_, _>>()?, ()))
            };
            match self.report(set).await {
                Err(error @ (AdminError::Invalid(_) | AdminError::Conflict(_))) => {
                    refused = Err(error)
                }
                reported => reported?,
            }
        }
        refused
    }
}

impl<'a> ScimSource<'a> {
    fn find_group(self, id: &str) -> Result<(ObjectId, &'a ScimGroup), AdminError> {
        let group = |id| Some((id, &**self.state.scim_group(self.id, id)?));
        let found = id.parse().ok().and_then(group);
        found.ok_or_else(|| AdminError::NotFound { what: "group", name: id.to_owned() })
    }

    fn members(self, group: ObjectId) -> impl Iterator<Item = ScimUser<'a>> {
        self.state.scim_members(self.id, group).filter_map(move |(_, user)| self.own(user))
    }

    /// Checks the ids of users who join a group.
    fn joining(self, ids: &[String]) -> Result<Vec<Membership>, AdminError> {
        let join = |id: &String| match self.find_user(id) {
            Ok(user) => Ok((user.link.object, true)),
            Err(_) => Err(AdminError::invalid(format!(
                "member {id:?} is not a user in this sync source; provision the user first \
                 (nested groups are not supported)"
            ))),
        };
        ids.iter().map(join).collect()
    }

    fn group_view(self, id: ObjectId, group: &ScimGroup, has_members: bool) -> ScimGroupView {
        let members = self.members(id).take_while(|_| has_members).map(|one| ScimReference {
            id: one.link.object.to_string(),
            name: one.user.name.to_string(),
        });
        ScimGroupView {
            id: id.to_string(),
            name: group.name.to_string(),
            external_id: group.external_id.to_string(),
            members: members.collect(),
            created: rfc3339(group.created),
            modified: rfc3339(group.modified),
        }
    }
}
