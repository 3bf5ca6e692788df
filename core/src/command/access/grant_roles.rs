//! Sets the roles of a user.

use crate::access::actor::Actor;
use crate::access::owner::is_owner;
use crate::access::permission::Permission;
use crate::access::role::{Grant, OWNER};
use crate::command::audit::{Audited, Subject};
use crate::command::refusal::{check_count, check_text};
use crate::command::{Apply, Countable, Moment, RecordDigest, RecordVersion, Refusal, Text};
use crate::id::UserId;
use crate::limits::{ADMINISTRATORS_MAX, GRANTS_MAX, USER_GROUPS_MAX};
use crate::state::State;

/// Gives a user roles in place of those before. The roles of the user's groups stay.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GrantRoles {
    /// The user.
    pub user: UserId,
    /// The roles. None: the user is no administrator any more.
    pub grants: Vec<Grant>,
}

impl GrantRoles {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditAdministrators;
}

impl Apply for GrantRoles {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        let Self { user: id, ref grants } = *self;
        let user = state.user(id).ok_or(Refusal::UserUnknown)?;
        if !is_owner(grants) {
            state.check_owner_stays(id)?;
        }
        let mut grants = checked_grants(state, grants)?;
        if is_owner(&grants) && !user.enabled {
            return Err(Refusal::OwnerDisabled);
        }
        if is_owner(&grants) && user.end_date().is_some() {
            return Err(Refusal::OwnerEnds);
        }
        grants.extend(state.grants(id).iter().filter(|grant| grant.via.is_some()).cloned());
        if grants.is_empty() {
            state.administrators.remove(&id);
            return Ok(());
        }
        let is_new = !state.administrators.contains_key(&id);
        let count = state.administrators.len() + usize::from(is_new);
        check_count(count, ADMINISTRATORS_MAX, Countable::Administrators)?;
        grants.sort_unstable();
        state.administrators.insert(id, grants.into());
        // Less was enough to begin them than an administrator must show.
        state.enrolments.end_all_of(id);
        Ok(())
    }
}

/// The roles that are given directly among `grants`, sorted, if they exist and are within bounds.
pub(in crate::command) fn checked_grants(
    state: &State,
    grants: &[Grant],
) -> Result<Vec<Grant>, Refusal> {
    let mut grants: Vec<_> = grants.iter().filter(|grant| grant.via.is_none()).cloned().collect();
    check_count(grants.len(), GRANTS_MAX, Countable::Grants)?;
    for grant in &grants {
        state.role(&grant.role).ok_or_else(|| Refusal::RoleUnknown(grant.role.clone()))?;
        check_count(grant.groups.len(), USER_GROUPS_MAX, Countable::Groups)?;
        grant.groups.iter().try_for_each(|group| check_text(group, true, Text::Profile))?;
        if &*grant.role == OWNER && !grant.groups.is_empty() {
            return Err(Refusal::OwnerLimited);
        }
    }
    grants.sort_unstable();
    grants.dedup();
    Ok(grants)
}

impl Audited for GrantRoles {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, Some(self.user))
    }

    fn action(&self) -> &'static str {
        "admin.set"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::user(state, self.user)
    }

    fn expecting(&self, version: RecordDigest) -> Option<RecordVersion> {
        Some(RecordVersion::User(self.user, Some(version)))
    }
}
