//! Removes a role.

use std::sync::Arc;

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::access::role::{Grant, is_built_in};
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, Refusal};
use crate::state::State;

/// Removes a role that nobody has.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RemoveRole {
    /// Its name.
    pub name: Arc<str>,
}

impl RemoveRole {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditAdministrators;
}

impl Apply for RemoveRole {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        let Self { name } = self;
        if is_built_in(name) {
            return Err(Refusal::RoleBuiltIn(name.clone()));
        }
        let has = |grants: &[Grant]| grants.iter().any(|grant| grant.role == *name);
        if state.administrators().any(|(_, grants)| has(grants))
            || state.groups_with_role(name).next().is_some()
        {
            return Err(Refusal::RoleInUse(name.clone()));
        }
        state.roles.remove(name).ok_or_else(|| Refusal::RoleUnknown(name.clone()))?;
        // A restore must not give a later role of the same name.
        if state.rules().removes_roles_of_deleted {
            let holders = state.deleted_users().filter(|(_, entry)| has(&entry.grants));
            for id in holders.map(|(id, _)| id).collect::<Vec<_>>() {
                if let Some(entry) = state.deleted.users.get_mut(&id) {
                    Arc::make_mut(entry).grants.retain(|grant| grant.role != *name);
                }
            }
        }
        Ok(())
    }
}

impl Audited for RemoveRole {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "role.remove"
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::new(&self.name, Target::Role(self.name.clone()))
    }
}
