//! The roles that a group gives to its members.

use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, GroupView};
use watchword_base::compiled_here;
use watchword_core::Refusal;
use watchword_core::access::role::Grant;
use watchword_core::command::GrantGroupRoles;

use super::group_to_change;
use super::list::group_by_id;
use crate::Groups;
use crate::role::parse_grant;

#[compiled_here]
impl Handler<api::AddGroupRole> for Groups {
    async fn handle(&self, caller: &Caller, op: api::AddGroupRole) -> Result<GroupView> {
        let state = caller.state().await?;
        let (id, group) = group_to_change(caller, &state, api::AddGroupRole::NEEDS, &op.name)?;
        let new = parse_grant(&state, &op.body)?;
        let mut grants = group.grants.to_vec();
        grants.retain(|grant| grant.role != new.role);
        grants.push(new);
        match caller.propose(GrantGroupRoles { group: id, grants }.into()).await {
            Ok(()) => group_by_id(caller, id).await,
            // To remove the scope would not help.
            Err(AdminError::Refused(Refusal::OwnerLimited)) => {
                Err(Refusal::RoleNotForGroups(op.body.role.into()).into())
            }
            Err(error) => Err(error),
        }
    }
}

#[compiled_here]
impl Handler<api::RemoveGroupRole> for Groups {
    async fn handle(&self, caller: &Caller, op: api::RemoveGroupRole) -> Result<()> {
        let state = caller.state().await?;
        let (id, group) = group_to_change(caller, &state, api::RemoveGroupRole::NEEDS, &op.name)?;
        let role = op.query.role.as_deref();
        let stays = |grant: &&Grant| role.is_some_and(|role| *grant.role != *role);
        let grants: Vec<_> = group.grants.iter().filter(stays).cloned().collect();
        if grants.len() == group.grants.len() {
            return Err(AdminError::NotFound { what: "role assignment for group", name: op.name });
        }
        caller.propose(GrantGroupRoles { group: id, grants }.into()).await
    }
}
