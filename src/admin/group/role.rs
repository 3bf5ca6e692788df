//! The roles that a group gives to its members.

use watchword_api::{self as api, GroupView};
use watchword_base::compiled_here;
use watchword_core::Refusal;
use watchword_core::access::role::Grant;
use watchword_core::command::GrantGroupRoles;

use crate::access::role::parse_grant;
use crate::{Admin, AdminError, Handler};

#[compiled_here]
impl Handler<api::AddGroupRole> for Admin {
    async fn handle(&self, op: api::AddGroupRole) -> Result<GroupView, AdminError> {
        let state = self.state().await?;
        let (id, group) = self.group_to_change(&state, api::AddGroupRole::NEEDS, &op.name)?;
        let new = parse_grant(&state, &op.body)?;
        let mut grants = group.grants.to_vec();
        grants.retain(|grant| grant.role != new.role);
        grants.push(new);
        match self.propose(GrantGroupRoles { group: id, grants }.into()).await {
            Ok(()) => self.group_by_id(id).await,
            // To remove the scope would not help.
            Err(AdminError::Refused(Refusal::OwnerLimited)) => {
                Err(Refusal::RoleNotForGroups(op.body.role.into()).into())
            }
            Err(error) => Err(error),
        }
    }
}

#[compiled_here]
impl Handler<api::RemoveGroupRole> for Admin {
    async fn handle(&self, op: api::RemoveGroupRole) -> Result<(), AdminError> {
        let state = self.state().await?;
        let (id, group) = self.group_to_change(&state, api::RemoveGroupRole::NEEDS, &op.name)?;
        let role = op.query.role.as_deref();
        let stays = |grant: &&Grant| role.is_some_and(|role| *grant.role != *role);
        let grants: Vec<_> = group.grants.iter().filter(stays).cloned().collect();
        if grants.len() == group.grants.len() {
            return Err(AdminError::NotFound { what: "role assignment for group", name: op.name });
        }
        self.propose(GrantGroupRoles { group: id, grants }.into()).await
    }
}
