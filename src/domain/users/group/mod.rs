//! Groups: create, rename and delete them, and add and remove members.

mod list;
pub mod origin;
mod role;
mod view;

use std::sync::Arc;

use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, GroupView, listed};
use watchword_base::compiled_here;
use watchword_core::command::{
    AddGroup, ChangeUser, RecordVersion, RemoveGroup, RenameGroup, UserChange,
};
use watchword_core::group::{Group, GroupEntry, GroupUse};
use watchword_core::id::{GroupId, UserId};
use watchword_core::state::State;
use watchword_core::{Command, Refusal};

use self::list::group_by_id;
use crate::Groups;

#[compiled_here]
impl Handler<api::AddGroup> for Groups {
    async fn handle(&self, caller: &Caller, op: api::AddGroup) -> Result<GroupView> {
        let (id, name) = (GroupId(caller.draw()?), new_name(&op.body)?);
        caller.state().await?;
        caller.propose(AddGroup { id, name, origin: None }.into()).await?;
        group_by_id(caller, id).await
    }
}

#[compiled_here]
impl Handler<api::RenameGroup> for Groups {
    async fn handle(&self, caller: &Caller, op: api::RenameGroup) -> Result<GroupView> {
        let state = caller.state().await?;
        let (group, _) = group_to_change(caller, &state, api::RenameGroup::NEEDS, &op.name)?;
        caller.propose(RenameGroup { group, name: new_name(&op.body)? }.into()).await?;
        group_by_id(caller, group).await
    }

    async fn recall(&self, caller: &Caller, op: api::RenameGroup) -> Result<GroupView> {
        caller.call(self, api::ShowGroup { name: op.body.name.trim().to_owned() }).await
    }
}

#[compiled_here]
impl Handler<api::RemoveGroup> for Groups {
    async fn handle(&self, caller: &Caller, op: api::RemoveGroup) -> Result<()> {
        let state = caller.state().await?;
        let (id, group) = group_to_change(caller, &state, api::RemoveGroup::NEEDS, &op.name)?;
        match caller.propose(RemoveGroup { group: id, only_if_empty: false }.into()).await {
            // `apply` names only the first place.
            Err(AdminError::Refused(Refusal::GroupInUse { name, by })) => {
                let places = places(&state, id, group);
                let by = if places.len() > 1 { listed(places, "and").into() } else { by };
                Err(Refusal::GroupInUse { name, by }.into())
            }
            removed => removed,
        }
    }
}

#[compiled_here]
impl Handler<api::AddGroupMember> for Groups {
    async fn handle(&self, caller: &Caller, op: api::AddGroupMember) -> Result<()> {
        change_membership(caller, &op.name, &op.user, Membership::Join).await
    }
}

#[compiled_here]
impl Handler<api::RemoveGroupMember> for Groups {
    async fn handle(&self, caller: &Caller, op: api::RemoveGroupMember) -> Result<()> {
        change_membership(caller, &op.name, &op.user, Membership::Leave).await
    }
}

#[compiled_here]
impl Handler<api::EditGroupMembers> for Groups {
    async fn handle(&self, caller: &Caller, op: api::EditGroupMembers) -> Result<()> {
        let api::GroupMembersEdit { add, remove } = &op.body;
        if add.len().max(remove.len()) > api::GROUP_MEMBER_EDITS_MAX {
            return Err(AdminError::invalid(format!(
                "at most {} members can be added or removed at once",
                api::GROUP_MEMBER_EDITS_MAX
            )));
        }
        let group = &op.name;
        group_to_change(caller, &caller.state().await?, api::EditUser::NEEDS, group)?;
        caller
            .all_or_nothing(|drafting| {
                Box::pin(async move {
                    for user in add {
                        change_membership(&drafting, group, user, Membership::Join).await?;
                    }
                    for user in remove {
                        change_membership(&drafting, group, user, Membership::Leave).await?;
                    }
                    Ok(())
                })
            })
            .await
    }
}

/// What a user does about a group.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Membership {
    Join,
    Leave,
}

/// It is a change of the user, so the user's history has it. Nothing to change is no error.
async fn change_membership(
    caller: &Caller,
    group: &str,
    user: &str,
    membership: Membership,
) -> Result<()> {
    let state = caller.state().await?;
    let (group, record) = group_to_change(caller, &state, api::EditUser::NEEDS, group)?;
    let (id, user) = caller.find_visible(&state, api::EditUser::NEEDS, user)?;
    let is_done = user.is_in(&record.name) == (membership == Membership::Join);
    if is_done && !state.rules().records_confirmations {
        return Ok(());
    }
    caller
        .change(|state| {
            Ok((RecordVersion::user(state, id), membership_edit(state, id, group, membership)?))
        })
        .await
}

/// The group called `name`, for a caller who has `permission` for all users. A role for some groups
/// changes none, and must not learn which others exist.
fn group_to_change<'a>(
    caller: &Caller,
    state: &'a State,
    permission: api::Permission,
    name: &str,
) -> Result<GroupEntry<'a>> {
    state.check_permission(&caller.context.actor, permission, None)?;
    state.group_by_name(name).ok_or_else(|| not_found(name))
}

fn membership_edit(
    state: &State,
    user: UserId,
    group: GroupId,
    membership: Membership,
) -> Result<Command, Refusal> {
    let name = &state.group(group).ok_or(Refusal::GroupUnknown)?.name;
    let record = state.user(user).ok_or(Refusal::UserUnknown)?;
    if record.is_in(name) == (membership == Membership::Join) && state.rules().records_confirmations
    {
        let change = UserChange { confirmed_group: Some(name.clone()), ..UserChange::default() };
        return Ok(ChangeUser { user, change }.into());
    }
    let mut groups = record.profile.groups.to_vec();
    groups.retain(|other| other != name);
    if membership == Membership::Join {
        groups.push(name.clone());
    }
    let change = UserChange { groups: Some(groups.into()), ..UserChange::default() };
    Ok(ChangeUser { user, change }.into())
}

/// Everything that keeps a group from being deleted, in words.
fn places(state: &State, id: GroupId, group: &Group) -> Vec<String> {
    let mut uses = state.uses_of_group(&group.name);
    uses.extend(state.scim_feeders(id).map(|(source, _)| GroupUse::Source(source)));
    uses.sort_unstable();
    let roles = group.grants.iter().map(|grant| format!("its role {:?}", grant.role));
    let mut places: Vec<_> = roles.chain(uses.iter().map(|it| state.describe_use(it))).collect();
    places.dedup();
    places
}

fn new_name(spec: &api::GroupSpec) -> Result<Arc<str>> {
    match spec.name.trim() {
        "" => Err(AdminError::field("name", "enter a group name")),
        // No URL can have such a part.
        "." | ".." => Err(AdminError::field("name", "a group name cannot be \".\" or \"..\"")),
        name => Ok(name.into()),
    }
}

fn not_found(name: &str) -> AdminError {
    AdminError::NotFound { what: "group", name: name.to_owned() }
}
