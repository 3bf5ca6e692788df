//! Roles, and who has them.

use std::collections::BTreeSet;
use std::sync::Arc;

use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, AdministratorView, GrantView, GroupRoleView, RoleView};
use watchword_base::{clock, compiled_here};
use watchword_core::Refusal;
use watchword_core::access::permission::Permission;
use watchword_core::access::role::{Grant, is_built_in};
use watchword_core::command::{GrantRoles, PutRole, RemoveRole};
use watchword_core::state::State;

use crate::Roles;

#[compiled_here]
impl Handler<api::ListRoles> for Roles {
    async fn handle(&self, caller: &Caller, _: api::ListRoles) -> Result<Vec<RoleView>> {
        let state = caller.state_for(api::ListRoles::NEEDS).await?;
        let view = |(name, purpose, allowed): (&str, &str, BTreeSet<Permission>)| RoleView {
            name: name.to_owned(),
            purpose: purpose.to_owned(),
            built_in: is_built_in(name),
            permissions: allowed.iter().map(ToString::to_string).collect(),
        };
        Ok(state.roles().map(view).collect())
    }
}

#[compiled_here]
impl Handler<api::PutRole> for Roles {
    async fn handle(&self, caller: &Caller, op: api::PutRole) -> Result<()> {
        let permission = |name: &String| {
            Permission::parse(name).ok_or_else(|| {
                let known = Permission::ALL.map(Permission::name).join(", ");
                AdminError::field(
                    "permissions",
                    format!("unknown permission {name:?}; valid permissions: {known}"),
                )
            })
        };
        let permissions = op.body.permissions.iter().map(permission).collect::<Result<_, _>>()?;
        caller.propose(PutRole { name: op.body.name.trim().into(), permissions }.into()).await
    }
}

#[compiled_here]
impl Handler<api::RemoveRole> for Roles {
    async fn handle(&self, caller: &Caller, op: api::RemoveRole) -> Result<()> {
        let name = op.name.as_str();
        caller.propose(RemoveRole { name: name.into() }.into()).await
    }
}

#[compiled_here]
impl Handler<api::ListAdministrators> for Roles {
    async fn handle(
        &self,
        caller: &Caller,
        _: api::ListAdministrators,
    ) -> Result<Vec<AdministratorView>> {
        let state = caller.state_for(api::ListAdministrators::NEEDS).await?;
        let all = state.administrators();
        let mut all: Vec<_> = all.filter_map(|(id, grants)| view(&state, id, grants)).collect();
        all.sort_by(|one, other| one.username.cmp(&other.username));
        Ok(all)
    }
}

#[compiled_here]
impl Handler<api::AddAdministrator> for Roles {
    async fn handle(
        &self,
        caller: &Caller,
        op: api::AddAdministrator,
    ) -> Result<AdministratorView> {
        let (name, new) = (op.user.as_str(), op.body);
        let state = caller.state().await?;
        let (id, _) = caller.find_visible(&state, api::AddAdministrator::NEEDS, name)?;
        let new = parse_grant(&state, &new)?;
        let mut grants: Vec<_> =
            direct(state.grants(id)).filter(|grant| grant.role != new.role).cloned().collect();
        grants.push(new);
        let is_invited = |state: &State| {
            state.activations().iter().any(|one| one.user == id && one.expires > clock::now())
        };
        let was_invited = is_invited(&state);
        caller.propose(GrantRoles { user: id, grants }.into()).await?;
        let state = caller.state().await?;
        let shown = view(&state, id, state.grants(id)).ok_or(Refusal::UserUnknown)?;
        Ok(AdministratorView { invitation_revoked: was_invited && !is_invited(&state), ..shown })
    }
}

#[compiled_here]
impl Handler<api::RemoveAdministrator> for Roles {
    async fn handle(&self, caller: &Caller, op: api::RemoveAdministrator) -> Result<()> {
        let (name, role) = (op.user.as_str(), op.query.role.as_deref());
        let state = caller.state().await?;
        let (id, _) = caller.find_visible(&state, api::RemoveAdministrator::NEEDS, name)?;
        let grants = state.grants(id);
        let is_taken = |grant: &Grant| role.is_none_or(|role| *grant.role == *role);
        if !direct(grants).any(is_taken) {
            let inherited = grants.iter().find(|grant| is_taken(grant));
            return Err(match inherited.and_then(|grant| group_role_view(&state, grant)) {
                Some(GroupRoleView { via, grant }) => AdminError::Conflict(format!(
                    "{name} has role {:?} as a member of group {via:?}; remove the user from the \
                     group, or remove the group's role",
                    grant.role
                )),
                None => AdminError::NotFound { what: "administrator", name: name.to_owned() },
            });
        }
        let grants = direct(grants).filter(|grant| !is_taken(grant)).cloned().collect();
        caller.propose(GrantRoles { user: id, grants }.into()).await
    }
}

/// The role of a request, for a user or a group.
pub(crate) fn parse_grant(state: &State, new: &GrantView) -> Result<Grant> {
    if !state.roles().any(|(name, ..)| name == new.role) {
        let known = state.roles().map(|(name, ..)| name).collect::<Vec<_>>().join(", ");
        let reason = format!("role {:?} not found; available roles: {known}", new.role);
        return Err(AdminError::field("role", reason));
    }
    // A directory's group may really have such a name.
    let is_list = |name: &&String| {
        name.contains([',', ';', '|']) && state.group_by_name(name.trim()).is_none()
    };
    if let Some(several) = new.groups.iter().find(is_list) {
        let reason =
            format!("{several:?} would be treated as a single group; enter each group separately");
        return Err(AdminError::field("groups", reason));
    }
    let mut groups: Vec<Arc<str>> = new.groups.iter().map(|one| one.trim().into()).collect();
    groups.sort_unstable();
    groups.dedup();
    Ok(Grant { role: new.role.as_str().into(), groups: groups.into(), via: None })
}

/// The roles that do not come from a group.
fn direct(grants: &[Grant]) -> impl Iterator<Item = &Grant> {
    grants.iter().filter(|grant| grant.via.is_none())
}

pub fn grant_view(grant: &Grant) -> GrantView {
    GrantView {
        role: grant.role.to_string(),
        groups: grant.groups.iter().map(ToString::to_string).collect(),
    }
}

fn group_role_view(state: &State, grant: &Grant) -> Option<GroupRoleView> {
    Some(GroupRoleView { via: state.group(grant.via?)?.name.to_string(), grant: grant_view(grant) })
}

fn view(
    state: &State,
    id: watchword_core::id::UserId,
    grants: &[Grant],
) -> Option<AdministratorView> {
    let user = state.user(id)?;
    Some(AdministratorView {
        invitation_revoked: false,
        username: state.own_name(id).to_string(),
        full_name: user.profile.full_name.to_string(),
        roles: direct(grants).map(grant_view).collect(),
        group_roles: grants.iter().filter_map(|grant| group_role_view(state, grant)).collect(),
    })
}
