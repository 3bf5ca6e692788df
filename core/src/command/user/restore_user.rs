//! Restores a deleted user.

use std::sync::Arc;

use super::validation::{check_name, checked_profile};
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::access::role::Grant;
use crate::command::audit::{Audited, Subject};
use crate::command::refusal::check_count;
use crate::command::{Apply, Countable, ExemptUser, GrantRoles, Moment, Refusal};
use crate::id::{DeviceId, UserId};
use crate::limits::USERS_MAX;
use crate::state::State;
use crate::user::deleted::DeletedUser;
use crate::user::device::Device;
use crate::user::name::UserName;
use crate::user::{Profile, User};
use crate::web::EntraMatch;

/// Brings a deleted user back, with methods and counters, and without sessions. What has gone to somebody
/// else meanwhile stays there: an alias, a hardware token, an Entra account.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RestoreUser {
    /// The user.
    pub user: UserId,
    /// A new name. `None`: the one that the user had.
    pub name: Option<UserName>,
}

impl RestoreUser {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditUsers;
}

impl Apply for RestoreUser {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let id = self.user;
        let entry = state.restorable_user(id).ok_or(Refusal::NotRestorable)?.clone();
        let name = self.name.as_ref().unwrap_or(&entry.user.name);
        check_name(state, id, name)?;
        check_count(state.users.len() + 1, USERS_MAX, Countable::Users)?;
        let groups = present_groups(state, &entry).into();
        let profile =
            checked_profile(state, &Profile { groups, ..Profile::clone(&entry.user.profile) })?;

        state.deleted.users.remove(&id);
        state.erasure.undone_imports.remove(&id);
        let devices = entry.user.devices.iter().copied();
        let devices = devices.filter(|device| restore_device(state, id, &entry, *device)).collect();
        let mut user = User {
            name: name.clone(),
            names: Arc::default(),
            profile: profile.into(),
            devices,
            ..entry.user.clone()
        };
        // No sign-in from before the deletion may continue, or be redeemed.
        let next_attempt = state.attempts.next();
        user.pin.iter_mut().for_each(|pin| pin.renewable_from = next_attempt);
        state.revoked_before.insert(id, next_attempt);
        state.revoke_tickets(id);
        state.users.insert(id, Arc::new(user));
        state.insert_name(name, id);
        for alias in entry.user.aliases() {
            // It is refused if somebody else has it by now.
            _ = state.add_name(id, alias);
        }
        if let Some(guesses) = entry.guesses {
            state.guesses.insert(id, guesses);
        }
        if let Some(habits) = entry.habits.clone() {
            state.habits.insert(id, habits);
        }
        state.follow_edit(id, None);
        state.restore_application_name(id, &entry.application_name);
        restore_rights(state, at, id, &entry);
        Ok(())
    }
}

/// The present names of the user's groups, except for those that are gone or that only a directory fills.
fn present_groups(state: &State, entry: &DeletedUser) -> Vec<Arc<str>> {
    let names = entry.user.profile.groups.iter().filter_map(|it| present_name(state, entry, it));
    names.filter(|name| state.check_takes_members(name).is_ok()).collect()
}

fn present_name(state: &State, entry: &DeletedUser, former: &str) -> Option<Arc<str>> {
    let (_, id) = entry.groups.iter().find(|(name, _)| **name == *former)?;
    Some(state.group(*id)?.name.clone())
}

/// Gives a device back to `user`. Returns whether it is still there to give.
fn restore_device(state: &mut State, user: UserId, entry: &DeletedUser, id: DeviceId) -> bool {
    if let Some(device) = state.deleted.devices.remove(&id) {
        // Two records with one key would accept each passcode twice.
        if is_imported_again(state, &device) || !state.can_restore_token_key(&device.kind) {
            state.forget_use_of(id);
            return false;
        }
        let mut device = Device::clone(&device);
        // An import in between may have used passcodes up.
        let used = device.imported.as_ref().and_then(|it| state.barred_import(it.fingerprint));
        if let Some((oath, used)) = device.oath_mut().zip(used) {
            oath.use_up(used);
        }
        state.insert_device(id, Arc::new(device));
        return true;
    }
    let label = entry.token_labels.iter().find(|(token, _)| *token == id).map(|(_, label)| label);
    let in_stock = state.device(id).filter(|token| token.user.is_none());
    let Some((token, label)) = in_stock.zip(label) else { return false };
    let token = Device { user: Some(user), label: label.clone(), ..Device::clone(token) };
    state.insert_device(id, Arc::new(token));
    state.enrolments.end_of_device(id);
    true
}

/// This looks at all devices, but only for one that came from a file.
fn is_imported_again(state: &State, device: &Device) -> bool {
    let fingerprint = |device: &Device| device.imported.as_ref().map(|mark| mark.fingerprint);
    let wanted = fingerprint(device);
    wanted.is_some() && state.devices().any(|(_, other)| fingerprint(other) == wanted)
}

/// Restores the roles, exemptions and Entra accounts that are still possible. The audit record and the
/// user's page show which those are.
fn restore_rights(state: &mut State, at: Moment, user: UserId, entry: &DeletedUser) {
    let renamed = |grant: &Grant| {
        let groups: Arc<[_]> =
            grant.groups.iter().filter_map(|name| present_name(state, entry, name)).collect();
        // Without any group, the role would cover everybody.
        let is_possible =
            groups.is_empty() == grant.groups.is_empty() && state.role(&grant.role).is_some();
        is_possible.then(|| Grant { groups, ..grant.clone() })
    };
    let grants: Vec<_> = entry.grants.iter().filter_map(renamed).collect();
    if !grants.is_empty() {
        _ = GrantRoles { user, grants }.apply(state, at);
    }
    for (scope, exemption) in entry.exemptions.iter().filter(|(_, it)| it.lasts(at.now)) {
        _ = ExemptUser { user, scope: *scope, exemption: Some(exemption.clone()) }.apply(state, at);
    }
    for link in &entry.entra_links {
        if state.entra_match(&link.account, None) == EntraMatch::Unknown {
            state.entra_links.insert(link.clone());
        }
    }
}

impl Audited for RestoreUser {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)?;
        let Some(entry) = state.restorable_user(self.user) else { return Ok(()) };
        state.authorize_joining(actor, present_groups(state, entry).iter())?;
        if !entry.grants.is_empty() {
            state.check_permission(actor, GrantRoles::PERMISSION, None)?;
        }
        if entry.exemptions.iter().any(|(_, exemption)| exemption.lasts(state.time)) {
            state.check_permission(actor, ExemptUser::PERMISSION, None)?;
        }
        Ok(())
    }

    fn action(&self) -> &'static str {
        "user.restore"
    }

    fn subject(&self, state: &State) -> Subject {
        let former = state.restorable_user(self.user).map(|entry| &entry.user.name);
        let name = self.name.as_ref().or(former).map(UserName::text).unwrap_or_default();
        Subject { name, ..Subject::user(state, self.user) }
    }
}
