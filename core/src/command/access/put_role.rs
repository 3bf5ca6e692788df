//! Adds or replaces a role.

use std::sync::Arc;

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::access::role::{Role, is_built_in, suits_groups};
use crate::command::audit::{Audited, Subject, Target};
use crate::command::refusal::{check_count, check_text};
use crate::command::{Apply, Countable, Moment, Refusal, Text};
use crate::limits::ROLES_MAX;
use crate::state::State;

/// Adds or replaces a role.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PutRole {
    /// Its name.
    pub name: Arc<str>,
    /// What it allows.
    pub permissions: Vec<Permission>,
}

impl PutRole {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditAdministrators;
}

impl Apply for PutRole {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        let Self { name, permissions } = self;
        check_text(name, true, Text::RoleName)?;
        if is_built_in(name) {
            return Err(Refusal::RoleBuiltIn(name.clone()));
        }
        if !suits_groups(permissions) && state.groups_with_role(name).next().is_some() {
            return Err(Refusal::RoleNotForGroups(name.clone()));
        }
        let is_new = !state.roles.contains_key(name);
        check_count(state.roles.len() + usize::from(is_new), ROLES_MAX, Countable::Roles)?;
        let mut permissions = permissions.to_vec();
        permissions.sort_unstable();
        permissions.dedup();
        state.roles.insert(name.clone(), Arc::new(Role { permissions: permissions.into() }));
        Ok(())
    }
}

impl Audited for PutRole {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "role.set"
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::new(&self.name, Target::Role(self.name.clone()))
    }
}
