//! Commands about roles and administrators; see [`crate::access::role`].

use std::sync::Arc;

use super::{Countable, Refusal, Text, check_count, check_text};
use crate::access::permission::Permission;
use crate::access::role::{Grant, OWNER, Role, is_built_in, is_owner};
use crate::id::UserId;
use crate::limits::{ADMINISTRATORS_MAX, GRANTS_MAX, ROLES_MAX, USER_GROUPS_MAX};
use crate::state::State;

/// Adds or replaces a role.
pub(super) fn put(
    state: &mut State,
    name: &Arc<str>,
    permissions: &[Permission],
) -> Result<(), Refusal> {
    check_text(name, true, Text::RoleName)?;
    if is_built_in(name) {
        return Err(Refusal::RoleBuiltIn(name.clone()));
    }
    let is_new = !state.roles.contains_key(name);
    check_count(state.roles.len() + usize::from(is_new), ROLES_MAX, Countable::Roles)?;
    let mut permissions = permissions.to_vec();
    permissions.sort_unstable();
    permissions.dedup();
    state.roles.insert(name.clone(), Arc::new(Role { permissions: permissions.into() }));
    Ok(())
}

/// Removes a role that nobody has.
pub(super) fn remove(state: &mut State, name: &Arc<str>) -> Result<(), Refusal> {
    if is_built_in(name) {
        return Err(Refusal::RoleBuiltIn(name.clone()));
    }
    let has = |grants: &[Grant]| grants.iter().any(|grant| grant.role == *name);
    if state.administrators().any(|(_, grants)| has(grants)) {
        return Err(Refusal::RoleInUse(name.clone()));
    }
    state.roles.remove(name).map(drop).ok_or_else(|| Refusal::RoleUnknown(name.clone()))
}

/// Gives a user exactly these roles.
pub(super) fn grant(state: &mut State, id: UserId, grants: &[Grant]) -> Result<(), Refusal> {
    let user = state.user(id).ok_or(Refusal::UserUnknown)?;
    if !is_owner(grants) {
        state.check_owner_stays(id)?;
    }
    check_count(grants.len(), GRANTS_MAX, Countable::Grants)?;
    for grant in grants {
        state.role(&grant.role).ok_or_else(|| Refusal::RoleUnknown(grant.role.clone()))?;
        check_count(grant.groups.len(), USER_GROUPS_MAX, Countable::Groups)?;
        grant.groups.iter().try_for_each(|group| check_text(group, true, Text::Profile))?;
        if &*grant.role == OWNER && !grant.groups.is_empty() {
            return Err(Refusal::OwnerLimited);
        }
    }
    if is_owner(grants) && !user.enabled {
        return Err(Refusal::OwnerDisabled);
    }
    if grants.is_empty() {
        state.administrators.remove(&id);
        return Ok(());
    }
    let is_new = !state.administrators.contains_key(&id);
    let count = state.administrators.len() + usize::from(is_new);
    check_count(count, ADMINISTRATORS_MAX, Countable::Administrators)?;
    let mut grants = grants.to_vec();
    grants.sort_unstable();
    grants.dedup();
    state.administrators.insert(id, grants.into());
    // Less was enough to begin them than an administrator must show.
    state.enrolments.end_all_of(id);
    Ok(())
}
