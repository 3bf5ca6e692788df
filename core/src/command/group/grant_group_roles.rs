//! Sets the roles of a group.

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::access::role::{Grant, suits_groups};
use crate::command::access::grant_roles::checked_grants;
use crate::command::audit::{Audited, Subject};
use crate::command::refusal::check_count;
use crate::command::{Apply, Countable, Moment, Refusal};
use crate::id::GroupId;
use crate::limits::ADMINISTRATORS_MAX;
use crate::state::State;

/// Gives a group roles in place of those before. Its members have them while they are members.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GrantGroupRoles {
    /// The group.
    pub group: GroupId,
    /// The roles.
    pub grants: Vec<Grant>,
}

impl GrantGroupRoles {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditAdministrators;
}

impl Apply for GrantGroupRoles {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        let group = state.group(self.group).ok_or(Refusal::GroupUnknown)?;
        let grants = checked_grants(state, &self.grants)?;
        let is_too_great = |it: &&Grant| !suits_groups(state.role(&it.role).iter().flatten());
        if let Some(grant) = grants.iter().find(is_too_great) {
            return Err(Refusal::RoleNotForGroups(grant.role.clone()));
        }
        let members: Vec<_> = state.members_of(&group.name).map(|(id, _)| id).collect();
        if !grants.is_empty() {
            let new = members.iter().filter(|id| state.grants(**id).is_empty()).count();
            let count = state.administrators.len() + new;
            check_count(count, ADMINISTRATORS_MAX, Countable::Administrators)?;
        }
        state.groups.change(self.group, |group| group.grants = grants.into());
        state.settle_roles(members);
        Ok(())
    }
}

impl Audited for GrantGroupRoles {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "group.roles"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::group(state, self.group)
    }
}
