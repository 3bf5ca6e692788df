//! Roles, and who has them.

use std::collections::BTreeSet;
use std::sync::Arc;

use watchword_api::{AdministratorView, GrantView, RoleSpec, RoleView};
use watchword_core::Refusal;
use watchword_core::access::permission::Permission;
use watchword_core::access::role::{Grant, is_built_in};
use watchword_core::command::{GrantRoles, PutRole, RemoveRole};
use watchword_core::state::State;

use crate::{Admin, AdminError};

impl Admin {
    /// All roles, first those that every cluster has.
    ///
    /// # Errors
    /// When no fresh state can be read.
    pub async fn roles(&self) -> Result<Vec<RoleView>, AdminError> {
        let state = self.see(Permission::SeeAdministrators).await?;
        let view = |(name, purpose, allowed): (&str, &str, BTreeSet<Permission>)| RoleView {
            name: name.to_owned(),
            purpose: purpose.to_owned(),
            built_in: is_built_in(name),
            permissions: allowed.iter().map(ToString::to_string).collect(),
        };
        Ok(state.roles().map(view).collect())
    }

    /// Adds a role, or changes what it allows.
    ///
    /// # Errors
    /// When a permission is unknown, or every cluster has the role.
    pub async fn put_role(&self, spec: RoleSpec) -> Result<(), AdminError> {
        let permission = |name: &String| {
            Permission::parse(name).ok_or_else(|| {
                let known = Permission::ALL.map(Permission::name).join(", ");
                AdminError::Invalid(format!("{name:?} is no permission; there are {known}"))
            })
        };
        let permissions = spec.permissions.iter().map(permission).collect::<Result<_, _>>()?;
        self.propose(PutRole { name: spec.name.trim().into(), permissions }.into()).await
    }

    /// Removes a role that nobody has.
    ///
    /// # Errors
    /// When there is none, or somebody has it.
    pub async fn remove_role(&self, name: &str) -> Result<(), AdminError> {
        self.propose(RemoveRole { name: name.into() }.into()).await
    }

    /// The administrators, by name.
    ///
    /// # Errors
    /// When no fresh state can be read.
    pub async fn administrators(&self) -> Result<Vec<AdministratorView>, AdminError> {
        let state = self.see(Permission::SeeAdministrators).await?;
        let all = state.administrators();
        let mut all: Vec<_> = all.filter_map(|(id, grants)| view(&state, id, grants)).collect();
        all.sort_by(|one, other| one.username.cmp(&other.username));
        Ok(all)
    }

    /// Gives a user a role, in place of the same one with other groups.
    ///
    /// # Errors
    /// When there is no such user or role.
    pub async fn add_administrator(
        &self,
        name: &str,
        new: GrantView,
    ) -> Result<AdministratorView, AdminError> {
        let state = self.state().await?;
        let (id, _) = self.find_visible(&state, Permission::EditAdministrators, name)?;
        let others = state.grants(id).iter().filter(|grant| *grant.role != *new.role);
        if !state.roles().any(|(name, ..)| name == new.role) {
            let known = state.roles().map(|(name, ..)| name).collect::<Vec<_>>().join(", ");
            let reason = format!("there is no role {:?}; there are {known}", new.role);
            return Err(AdminError::Invalid(reason));
        }
        if let Some(several) = new.groups.iter().find(|one| one.contains([',', ';', '|'])) {
            let reason = format!("{several:?} is one group; give --group once for each");
            return Err(AdminError::Invalid(reason));
        }
        let mut groups: Vec<Arc<str>> = new.groups.iter().map(|one| one.trim().into()).collect();
        groups.sort_unstable();
        groups.dedup();
        let grant = Grant { role: new.role.as_str().into(), groups: groups.into() };
        let grants = others.cloned().chain([grant]).collect();
        self.propose(GrantRoles { user: id, grants }.into()).await?;
        let state = self.state().await?;
        view(&state, id, state.grants(id)).ok_or_else(|| Refusal::UserUnknown.into())
    }

    /// Takes a role of a user away, or all roles.
    ///
    /// # Errors
    /// When the user does not have it, or is the last owner.
    pub async fn remove_administrator(
        &self,
        name: &str,
        role: Option<&str>,
    ) -> Result<(), AdminError> {
        let state = self.state().await?;
        let (id, _) = self.find_visible(&state, Permission::EditAdministrators, name)?;
        let grants = state.grants(id);
        let is_taken = |grant: &Grant| role.is_none_or(|role| *grant.role == *role);
        if !grants.iter().any(is_taken) {
            let (what, name) = ("administrator", name.to_owned());
            return Err(AdminError::NotFound { what, name });
        }
        let grants = grants.iter().filter(|grant| !is_taken(grant)).cloned().collect();
        self.propose(GrantRoles { user: id, grants }.into()).await
    }
}

fn view(
    state: &State,
    id: watchword_core::id::UserId,
    grants: &[Grant],
) -> Option<AdministratorView> {
    let user = state.user(id)?;
    let role = |grant: &Grant| GrantView {
        role: grant.role.to_string(),
        groups: grant.groups.iter().map(ToString::to_string).collect(),
    };
    Some(AdministratorView {
        username: state.own_name(id).to_string(),
        full_name: user.profile.full_name.to_string(),
        roles: grants.iter().map(role).collect(),
    })
}
