//! Removes a group.

use crate::access::Holder;
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, client_name};
use crate::command::{Apply, Moment, Refusal};
use crate::group::{Group, GroupUse};
use crate::id::GroupId;
use crate::state::State;

/// Removes a group that nothing refers to, and takes its members out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RemoveGroup {
    /// The group.
    pub group: GroupId,
    /// Whether a group with members stays.
    pub only_if_empty: bool,
}

impl RemoveGroup {
    /// The permission that it needs. A group of a source also needs that to change sources.
    pub const PERMISSION: Permission = Permission::EditUsers;

    /// Removes `group` unless it has members, also if one joins before the entry is applied.
    pub fn if_empty(state: &State, group: GroupId) -> Self {
        Self { group, only_if_empty: state.rules().removes_empty_groups }
    }
}

impl Apply for RemoveGroup {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        let group = state.group(self.group).ok_or(Refusal::GroupUnknown)?;
        check_unused(state, group)?;
        if self.only_if_empty && state.members_of(&group.name).next().is_some() {
            return Err(Refusal::GroupInUse { name: group.name.clone(), by: "its members".into() });
        }
        if let Some((source, _)) = state.scim_feeders(self.group).next() {
            return Err(state.group_in_use(group, &GroupUse::Source(source)));
        }
        state.remove_group(self.group);
        Ok(())
    }
}

/// Refuses a group that something refers to. An empty list of groups means everybody, so a reference must
/// never just vanish.
pub(in crate::command) fn check_unused(state: &State, group: &Group) -> Result<(), Refusal> {
    if let Some(grant) = group.grants.first() {
        let by = format!("its role {:?}", grant.role).into();
        return Err(Refusal::GroupInUse { name: group.name.clone(), by });
    }
    let uses = state.uses_of_group(&group.name);
    uses.first().map_or(Ok(()), |place| Err(state.group_in_use(group, place)))
}

impl State {
    pub(super) fn group_in_use(&self, group: &Group, place: &GroupUse) -> Refusal {
        Refusal::GroupInUse { name: group.name.clone(), by: self.describe_use(place).into() }
    }

    /// A place that names a group, for administrators.
    pub fn describe_use(&self, place: &GroupUse) -> String {
        match *place {
            GroupUse::Allowed(id) => format!("application {:?}", client_name(self, id)),
            GroupUse::Override(id) => {
                format!("a group override of application {:?}", client_name(self, id))
            }
            GroupUse::ReplyRule(id) => {
                format!("a reply rule of application {:?}", client_name(self, id))
            }
            GroupUse::Policy(id) => {
                format!("policy {:?}", self.policy(id).map_or("", |policy| &policy.name))
            }
            GroupUse::Administrator(_) => "an administrator's role".to_owned(),
            GroupUse::GroupRole(id) => {
                format!("a role of group {:?}", self.group(id).map_or("", |group| &group.name))
            }
            GroupUse::Key(id) => match self.accesses.get(id).map(|key| &key.holder) {
                Some(&Holder::Application { client, .. }) => {
                    format!("an API key of application {:?}", client_name(self, client))
                }
                Some(Holder::Person { .. }) | None => "an API key".to_owned(),
            },
            GroupUse::Deputy(id) => format!("the offline mode of node {id}"),
            GroupUse::Setting(ref key) => format!("setting {key}"),
            GroupUse::Source(id) => format!("sync source {:?}", self.source_name(id)),
            GroupUse::Campaign(id) => {
                format!("campaign {:?}", self.campaign(id).map_or("", |campaign| &campaign.name))
            }
        }
    }
}

impl Audited for RemoveGroup {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        if state.group(self.group).is_some_and(|group| group.origin.is_some()) {
            state.check_permission(actor, Permission::EditDirectories, None)?;
        }
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "group.remove"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::group(state, self.group)
    }
}
