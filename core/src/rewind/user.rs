//! Accounts: who was erased, deleted, disabled or blocked stays so, and a replaced password is gone.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::{Rewind, UserLoss, Withheld, common, first_end, group, method, right};
use crate::command::{ChangeUser, UserChange, delete_account};
use crate::id::{GroupId, UserId};
use crate::login::lockout::Lockout;
use crate::state::State;
use crate::sync::SourceLink;
use crate::time::Timestamp;
use crate::user::naming::application::{Reservation, digest};
use crate::user::{Block, User};

/// Without any PIN, the token alone would be enough.
const PIN_REASON: &str = "the PIN was set after the restored time; set a new PIN, then unblock";

pub(super) fn narrow(rewind: &mut Rewind) {
    let strict = group::strict_groups(rewind);
    let last = rewind.last.clone();
    for (id, _) in rewind.earlier.clone().stored_users() {
        if let Some(last_user) = last.stored_user(id) {
            let losses = narrow_user(rewind, id, last_user, &strict);
            rewind.withheld.extend(losses.into_iter().map(|loss| Withheld::User(id, loss)));
        } else {
            delete_account(&mut rewind.state, rewind.at, id);
            // Otherwise the user was deleted too long ago.
            if last.is_erased(id) {
                rewind.state.forget_person(id);
            }
            rewind.state.purge_deleted_user(id);
        }
    }
    method::narrow_stock(rewind);
    keep_application_names_reserved(rewind);
}

fn narrow_user(
    rewind: &mut Rewind,
    id: UserId,
    last_user: &User,
    strict: &BTreeSet<GroupId>,
) -> Vec<UserLoss> {
    let mut losses = narrow_account(rewind, id, last_user);
    losses.extend(method::narrow_user(rewind, id, last_user));
    if rewind.state.user(id).is_none() {
        // The user was deleted at the earlier time already, and the review has nothing to give back.
        return Vec::new();
    }
    keep_guesses(rewind, id);
    losses.extend(narrow_aliases(&mut rewind.state, id, last_user));
    losses.extend(group::narrow_memberships(rewind, id, last_user, strict));
    losses.extend(right::narrow_user(rewind, id));
    if rewind.last.user(id).is_none() {
        let link = rewind.state.user(id).and_then(|user| user.link.clone());
        delete_account(&mut rewind.state, rewind.at, id);
        losses.insert(0, UserLoss::Deleted(link));
    }
    losses
}

fn narrow_account(Rewind { state, at, .. }: &mut Rewind, id: UserId, last: &User) -> Vec<UserLoss> {
    let Some(old) = state.stored_user(id).cloned() else { return Vec::new() };
    let mut user = old.clone();
    let mut losses = narrow_status(&mut user, last, at.now);
    losses.extend(narrow_credentials(&mut user, last, at.now));
    // Somebody who has enrolled since has no method now, and the password alone must not add one.
    user.has_enrolled |= last.has_enrolled;
    user.was_leaver |= last.was_leaver;
    user.password_lockout = later_lockout(*old.password_lockout, *last.password_lockout).into();
    user.passcode_lockout = later_lockout(*old.passcode_lockout, *last.passcode_lockout).into();
    let valid_until = user.profile.valid_until;
    if user != old
        && let Some(stored) = state.stored_user_mut(id)
    {
        *stored = user;
        if state.user(id).is_some() {
            state.follow_memberships(id, Some(&old));
        }
    }
    if valid_until != old.profile.valid_until {
        let change = UserChange { valid_until: Some(valid_until), ..UserChange::default() };
        state.remember_edit(&ChangeUser { user: id, change }, &old);
    }
    if let Some(new) = last.link.as_deref() {
        state.change_link(id, |link| narrow_link(link, new));
    }
    losses
}

fn narrow_status(user: &mut User, last: &User, now: Timestamp) -> Vec<UserLoss> {
    let mut losses = Vec::new();
    if user.enabled && !last.enabled {
        user.enabled = false;
        losses.push(UserLoss::Disabled);
    }
    if let Some(block) = last.block_at(now) {
        let lasts_as_long = |old: &Block| first_end(old.until, block.until) == block.until;
        match user.block_at(now) {
            Some(old) if lasts_as_long(old) => {}
            // Lifting it would also lift the earlier block.
            Some(_) => user.block = Some(Box::new(block.clone())),
            None => {
                user.block = Some(Box::new(block.clone()));
                losses.push(UserLoss::Blocked(block.since));
            }
        }
    }
    let end = first_end(user.end_date(), last.end_date());
    if user.link.is_none() && end != user.end_date() {
        losses.push(UserLoss::EndDate(user.end_date()));
        user.profile.valid_until = end;
    }
    losses
}

/// The revision tells whether they were replaced, because a new data key changes only the seals.
fn narrow_credentials(user: &mut User, last: &User, now: Timestamp) -> Vec<UserLoss> {
    let mut losses = Vec::new();
    if let Some(password) = &mut user.password {
        match last.password.as_deref() {
            Some(new) if new.revision == password.revision => {}
            Some(new) if new.hash == password.hash => password.nt_hash = None,
            Some(_) | None => {
                user.password = None;
                losses.push(UserLoss::Password);
            }
        }
    }
    // Removing a PIN is a widening, so then the earlier one stays.
    let earlier_revision = user.pin.as_ref().map(|pin| pin.revision);
    if last.pin.as_ref().is_some_and(|pin| Some(pin.revision) != earlier_revision) {
        user.pin = None;
        let reason = PIN_REASON.into();
        user.block =
            Some(Box::new(Block { reason, by: "restore".into(), since: now, until: None }));
        losses.push(UserLoss::Pin);
    }
    losses
}

/// An application may have an account under an alias. A synced user gets aliases from the source.
fn narrow_aliases(state: &mut State, id: UserId, last: &User) -> Vec<UserLoss> {
    let Some(user) = state.user(id).filter(|user| user.link.is_none()).cloned() else {
        return Vec::new();
    };
    let mut losses = Vec::new();
    for alias in user.aliases() {
        let is_kept = last.name == alias.to_user_name() || last.aliases().any(|it| it == alias);
        // The only name that tells the user from a namesake must stay.
        if !is_kept && state.take_name(id, alias).is_ok() {
            losses.push(UserLoss::Alias(alias.clone()));
        }
    }
    state.remember_lost_names(id, &user);
    losses
}

fn later_lockout(earlier: Lockout, last: Lockout) -> Lockout {
    std::cmp::max_by_key(earlier, last, |it| (it.locked_until, it.last_failure))
}

/// A leaver stays one. The source may report the person again, as it could in the last state.
fn narrow_link(link: &mut SourceLink, last: &SourceLink) {
    if (link.source, link.object) != (last.source, last.object) {
        return;
    }
    if link.left().is_none() && last.left().is_some() {
        link.standing = last.standing;
    }
    link.stays_disabled |= last.stays_disabled;
    link.needs_confirmation |= last.needs_confirmation;
    if let Some((scim, last)) = link.scim.as_mut().zip(last.scim.as_ref()) {
        let scim = Arc::make_mut(scim);
        scim.is_deleted |= last.is_deleted;
        scim.groups = common(&scim.groups, &last.groups);
    }
}

/// An intruder may have refilled the guess budget. The user's own sign-ins still count as activity.
fn keep_guesses(Rewind { state, last, .. }: &mut Rewind, id: UserId) {
    let deleted = last.deleted.users.get(&id);
    let guesses = last.guesses(id).or_else(|| deleted?.guesses);
    let both = state.guesses(id).into_iter().chain(guesses);
    if let Some(most) = both.max_by_key(|it| (it.spent, it.blind)) {
        state.guesses.insert(id, most);
    }
    if let Some(active) = last.habits.get(&id).map(|habits| habits.active) {
        let mut habits = state.habits.get(&id).cloned().unwrap_or_default();
        habits.active = habits.active.max(active);
        state.habits.insert(id, habits);
    }
}

/// Applications may have accounts under the names that they got later. Such a name goes only to its user, or
/// to a namesake if that user must be added again.
fn keep_application_names_reserved(Rewind { state, last, .. }: &mut Rewind) {
    for (&name, &reservation) in last.application_names.reserved.iter() {
        if state.application_names.reserved.contains_key(&name) {
            continue;
        }
        let reservation = match reservation {
            Reservation::User(id) if state.stored_user(id).is_none() => match last.user(id) {
                Some(user) => Reservation::Namesake(digest(&last.whole_name(user))),
                None => Reservation::Nobody,
            },
            other => other,
        };
        state.application_names.reserved.insert(name, reservation);
    }
}
