//! Deletes a user.

use std::sync::Arc;

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::access::revocation::AccountEvent;
use crate::command::audit::{Audited, Subject};
use crate::command::login::challenge::end_challenges;
use crate::command::{Apply, Moment, RecordDigest, RecordVersion, Refusal};
use crate::id::UserId;
use crate::state::State;
use crate::user::User;
use crate::user::deleted::DeletedUser;
use crate::user::device::Device;

/// Removes a user and all devices. For a while, [`RestoreUser`](super::restore_user::RestoreUser) brings them back.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeleteUser {
    /// The user.
    pub user: UserId,
}

impl DeleteUser {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditUsers;
}

impl Apply for DeleteUser {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { user: id } = *self;
        state.user(id).ok_or(Refusal::UserUnknown)?;
        check_deletable(state, id)?;
        delete_account(state, at, id);
        Ok(())
    }
}

/// Deletes the user `id`, if there is one, whatever speaks against it.
pub(crate) fn delete_account(state: &mut State, at: Moment, id: UserId) {
    let Some(user) = state.user(id).cloned() else { return };
    let kept = state.deletion_record(id);
    state.remember_all_names(id, &user);
    for &id in user.devices.iter() {
        // Another user can use a token with a serial number, so it goes back into stock.
        match state.device(id).filter(|device| !device.serial.is_empty()) {
            Some(token) => {
                let mut token = Device { user: None, ..Device::clone(token) };
                // The label may name the person, and a later erasure would not find it.
                if state.rules().expires_all_copies {
                    token.label = "".into();
                }
                state.devices.insert(id, Arc::new(token));
            }
            None if kept.is_some() => {
                state.set_device_aside(id);
                state.reserve_token_key(id, &user);
            }
            None => drop(state.remove_device(id)),
        }
    }
    end_challenges(state, at, id);
    state.release_application_name(id, &user);
    state.forget_chosen_username(&user);
    state.unlink(id, at);
    state.remove_name(&user.name);
    state.forget_names(id);
    state.administrators.remove(&id);
    state.accesses.end_all_of(id, at.now);
    state.enrolments.end_all_of(id);
    state.revoke(id, AccountEvent::ShutOut);
    state.revoked_before.remove(&id);
    state.ticket_generations.remove(&id);
    state.forget_outage_user(id);
    state.guesses.remove(&id);
    state.denied_inputs.remove(&id);
    state.habits.remove(&id);
    state.help_calls.remove(&id);
    state.campaigns.forget_user(id);
    state.notices.forget(id);
    state.outbox.forget_user(id);
    state.guests.remove(&id);
    state.entra_links.remove_all_of(id);
    state.end_exemptions(|user, _| user == id);
    match kept.zip(state.users.remove(&id)) {
        // By now the record has lost its bypass and its link, but also its names.
        Some((kept, last)) => {
            let user = User { names: user.names.clone(), ..User::clone(&last) };
            state.deleted.users.insert(id, Arc::new(DeletedUser { user, ..kept }));
        }
        None => {
            state.totals.last_sign_ins.remove(&id);
            state.annotations.remove(&id);
            state.retire_restrictions(id);
        }
    }
    state.follow_memberships(id, Some(&user));
    state.disconnect_deleted(id);
}

/// Refuses to delete a held user, the last owner, or somebody whom a source would add again without methods.
pub(super) fn check_deletable(state: &State, id: UserId) -> Result<(), Refusal> {
    check_not_held(state, id)?;
    if state.user(id).is_some_and(|user| !user.is_leaver()) {
        state.check_unlinked(id, "this user")?;
    }
    state.check_owner_stays(id)
}

pub(super) fn check_not_held(state: &State, id: UserId) -> Result<(), Refusal> {
    state.deletion_hold(id).map_or(Ok(()), |hold| Err(Refusal::UserHeld(hold.text.clone())))
}

impl Audited for DeleteUser {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, Some(self.user))
    }

    fn action(&self) -> &'static str {
        "user.delete"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::user(state, self.user)
    }

    fn expecting(&self, version: RecordDigest) -> Option<RecordVersion> {
        Some(RecordVersion::User(self.user, Some(version)))
    }
}
