//! Commands about users.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::about::Subject;
use super::attempt::shown_before;
use super::change::tell_own;
use super::{
    Applied, Countable, Moment, NewDevice, Refusal, Report, Text, challenge, check_count,
    check_text, device,
};
use crate::history::event::Deed;
use crate::id::{ChallengeId, DeviceId, UserId};
use crate::language::Language;
use crate::limits::{PIN_DIGITS, PINS_REMEMBERED, USER_DEVICES_MAX, USER_GROUPS_MAX, USERS_MAX};
use crate::login::challenge::ChallengeRef;
use crate::login::lockout::Lockout;
use crate::login::open_challenge::Approval;
use crate::sealed::Sealed;
use crate::state::State;
use crate::user::device::Device;
use crate::user::name::UserName;
use crate::user::name_index::FullName;
use crate::user::{Block, Bypass, Method, Password, Pin, Profile, User};

/// A user to add.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewUser {
    /// Drawn at random by the proposer.
    pub id: UserId,
    /// Canonical name.
    pub name: UserName,
    /// The descriptive part.
    pub profile: Profile,
    /// A local password.
    pub password: Option<NewPassword>,
    /// False adds the user disabled.
    pub enabled: bool,
    /// Devices to enrol along with the user.
    pub devices: Vec<NewDevice>,
}

/// A local password to set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewPassword {
    /// Its argon2id hash, sealed for the user's id.
    pub hash: Sealed,
    /// Its NT hash, sealed for the user's id, if the user may log in by MS-CHAPv2. An administrator
    /// who sets another password must ask for this again.
    pub nt_hash: Option<Sealed>,
}

impl NewPassword {
    /// A password that does not work for MS-CHAPv2.
    pub fn new(hash: Sealed) -> Self {
        Self { hash, nt_hash: None }
    }

    /// Its sealed hashes.
    pub(super) fn seals(&self) -> impl Iterator<Item = &Sealed> {
        std::iter::once(&self.hash).chain(&self.nt_hash)
    }

    /// The record of this password when it is set at `at`.
    fn set(&self, at: Moment) -> Password {
        let Self { hash, nt_hash } = self.clone();
        Password { hash, nt_hash, revision: at.index }
    }
}

/// A change to a user. Fields that are `None` stay as they are.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct UserChange {
    /// A new name.
    pub name: Option<UserName>,
    /// A new full name.
    pub full_name: Option<Arc<str>>,
    /// A new mail address.
    pub mail: Option<Arc<str>>,
    /// New groups.
    pub groups: Option<Arc<[Arc<str>]>>,
    /// The language for the user; `Some(None)` leaves it to the settings.
    pub language: Option<Option<Language>>,
    /// Enables or disables.
    pub enabled: Option<bool>,
    /// A new password; `Some(None)` takes the password away.
    pub password: Option<Option<NewPassword>>,
    /// Removes the NT hash but keeps the password. Logins under way no longer count.
    pub forget_nt_hash: bool,
    /// A new PIN; `Some(None)` takes the PIN away.
    pub pin: Option<Option<NewPin>>,
    /// How the user wants to be asked; `Some(None)` leaves that open.
    pub method: Option<Option<Method>>,
}

/// A PIN to set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewPin {
    /// Its argon2id hash, sealed for the user's id.
    pub hash: Sealed,
    /// How many digits it has.
    pub digits: u8,
    /// Whether the user must choose another at the next login.
    pub is_temporary: bool,
}

/// The login in which the user showed the PIN that is being replaced.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ShownBy {
    /// The attempt with this number, which was refused because the PIN had to be changed.
    Attempt(u64),
    /// A login that waits for its user, who is on the telephone.
    Call {
        /// Its challenge.
        challenge: ChallengeId,
        /// The telephone.
        phone: DeviceId,
    },
}

pub(super) fn add(state: &mut State, at: Moment, new: &NewUser) -> Result<(), Refusal> {
    check_name(state, new.id, &new.name)?;
    match state.users.get(&new.id) {
        Some(held) if held.name == new.name => {
            return Err(Refusal::UserExists(new.name.as_str().into()));
        }
        Some(_) => return Err(Refusal::IdTaken),
        None => {}
    }
    check_count(state.users.len() + 1, USERS_MAX, Countable::Users)?;
    check_count(new.devices.len(), USER_DEVICES_MAX, Countable::Devices)?;
    let profile = checked_profile(&new.profile)?;
    for (position, one) in new.devices.iter().enumerate() {
        device::check(state, one)?;
        let is_same = |other: &NewDevice| {
            other.id == one.id || (!one.serial.is_empty() && other.serial == one.serial)
        };
        if new.devices.iter().take(position).any(is_same) {
            return Err(Refusal::IdTaken);
        }
    }
    let user = User {
        name: new.name.clone(),
        profile,
        enabled: new.enabled,
        password: new.password.as_ref().map(|password| password.set(at)),
        pin: None,
        devices: new.devices.iter().map(|one| one.id).collect(),
        has_enrolled: !new.devices.is_empty(),
        method: None,
        block: None,
        bypass: None,
        password_lockout: Lockout::default(),
        passcode_lockout: Lockout::default(),
        created: at.now,
    };
    for one in &new.devices {
        state.insert_device(one.id, Arc::new(device::enrolled(one, Some(new.id), at.now)));
    }
    state.insert_name(&new.name, new.id);
    state.users.insert(new.id, Arc::new(user));
    Ok(())
}

pub(super) fn change(
    state: &mut State,
    at: Moment,
    id: UserId,
    change: &UserChange,
) -> Result<(), Refusal> {
    let user = state.user(id).ok_or(Refusal::UserUnknown)?;
    let mut next = User::clone(user);
    if let Some(name) = &change.name {
        check_name(state, id, name)?;
        next.name = name.clone();
    }
    if let Some(full_name) = &change.full_name {
        next.profile.full_name = full_name.clone();
    }
    if let Some(mail) = &change.mail {
        next.profile.mail = mail.clone();
    }
    if let Some(groups) = &change.groups {
        next.profile.groups = groups.clone();
    }
    next.profile.language = change.language.unwrap_or(next.profile.language);
    next.profile = checked_profile(&next.profile)?;
    if change.enabled == Some(false) {
        state.check_owner_stays(id)?;
    }
    next.enabled = change.enabled.unwrap_or(next.enabled);
    match (&change.password, &mut next.password) {
        (Some(password), _) => {
            next.password = password.as_ref().map(|password| password.set(at));
            next.password_lockout.clear();
            if let Some(pin) = &mut next.pin {
                pin.renewable_from = state.attempts.next();
            }
        }
        (None, Some(password)) if change.forget_nt_hash && password.nt_hash.is_some() => {
            password.nt_hash = None;
            password.revision = at.index;
        }
        (None, _) => {}
    }
    if let Some(pin) = &change.pin {
        next.pin = pin.as_ref().map(|pin| next_pin(&next, pin, at)).transpose()?;
        next.passcode_lockout.clear();
    }
    next.method = change.method.unwrap_or(next.method);
    let old_name = user.name.clone();
    if next.name != old_name {
        state.remove_name(&old_name);
        state.insert_name(&next.name, id);
    }
    state.users.insert(id, Arc::new(next));
    Ok(())
}

/// Refuses a name that another user has.
fn check_name(state: &State, id: UserId, name: &UserName) -> Result<(), Refusal> {
    let taken = || Refusal::UserExists(name.as_str().into());
    if state.is_exact() {
        let whole = FullName::canonical(name.as_str()).map_err(|_| taken())?;
        return state.check_name(id, &whole);
    }
    match state.user_names.get(name).is_some_and(|holder| *holder != id) {
        true => Err(taken()),
        false => Ok(()),
    }
}

/// The new PIN, together with the hashes of earlier ones.
fn next_pin(user: &User, new: &NewPin, at: Moment) -> Result<Box<Pin>, Refusal> {
    let NewPin { hash, digits, is_temporary } = new.clone();
    if !PIN_DIGITS.contains(&digits) {
        return Err(Refusal::PinMalformed);
    }
    let before = user.pin.iter().flat_map(|pin| pin.hashes().cloned());
    let earlier = before.take(PINS_REMEMBERED).collect();
    let (revision, set) = (at.index, at.now);
    let renewable_from = user.pin.as_ref().map_or(0, |pin| pin.renewable_from);
    Ok(Box::new(Pin { hash, digits, revision, set, is_temporary, renewable_from, earlier }))
}

/// Replaces the PIN with revision `old` by one that the user has chosen.
pub(super) fn renew_pin(
    state: &mut State,
    at: Moment,
    id: UserId,
    (old, shown_by): (u64, ShownBy),
    new: &NewPin,
) -> Result<Applied, Refusal> {
    let user = state.user(id).ok_or(Refusal::UserUnknown)?;
    let still_counts = |pin: &Pin| match shown_by {
        ShownBy::Attempt(attempt) => {
            attempt >= pin.renewable_from && (!state.is_exact() || has_shown(state, id, attempt))
        }
        ShownBy::Call { challenge, phone } => {
            user.devices.contains(&phone) && challenge::stands(state, at, challenge, id)
        }
    };
    if !user.pin.as_deref().is_some_and(|pin| pin.revision == old && still_counts(pin)) {
        return Err(Refusal::PinReplaced);
    }
    let subject = Subject::user(state, id);
    let before = subject.fields(state);
    let user = state.user_mut(id).ok_or(Refusal::UserUnknown)?;
    user.pin = Some(next_pin(user, new, at)?);
    tell_own(state, at, id, "user.pin", subject, &before);
    Ok(match shown_by {
        ShownBy::Attempt(_) => Applied::Done,
        // One entry does both, so that no user ends up with a new PIN and a refused login.
        ShownBy::Call { challenge, phone } => {
            let approval = Approval { device: phone, pin: Some(at.index) };
            challenge::answer(state, at, challenge, Report::Approved(approval))
        }
    })
}

/// Whether this attempt of the user has shown both factors, and waits for a new PIN.
fn has_shown(state: &State, user: UserId, attempt: u64) -> bool {
    let earlier = state.attempts.get(attempt).filter(|earlier| earlier.user == Some(user));
    earlier.is_some_and(|earlier| {
        let challenge = ChallengeRef::of_renewal(earlier);
        shown_before(state, challenge.id, attempt).is_some()
    })
}

pub(super) fn delete(state: &mut State, at: Moment, id: UserId) -> Result<(), Refusal> {
    let user = state.user(id).ok_or(Refusal::UserUnknown)?.clone();
    state.check_owner_stays(id)?;
    for &id in user.devices.iter() {
        // Another user can use a token with a serial number, so it goes back into stock.
        match state.device(id).filter(|device| !device.serial.is_empty()) {
            Some(token) => {
                let token = Device { user: None, ..Device::clone(token) };
                state.devices.insert(id, Arc::new(token));
            }
            None => drop(state.remove_device(id)),
        }
    }
    challenge::end_all(state, at, id);
    state.remove_name(&user.name);
    state.forget_names(id);
    state.administrators.remove(&id);
    state.accesses.end_all_of(id, at.now);
    state.enrolments.end_all_of(id);
    state.notices.forget(id);
    state.users.remove(&id);
    Ok(())
}

/// Removes a user, and what names the person in the records of what was.
pub(super) fn erase(state: &mut State, at: Moment, id: UserId) -> Result<(), Refusal> {
    if let Some(user) = state.user(id).cloned() {
        // Tokens with serial numbers go back into stock, without the person's name on them.
        for device in user.devices.iter() {
            state.device_mut(*device).into_iter().for_each(|device| device.label = "".into());
        }
        delete(state, at, id)?;
    }
    state.forget_person(id);
    Ok(())
}

pub(super) fn block(
    state: &mut State,
    at: Moment,
    id: UserId,
    reason: &Arc<str>,
    by: &Arc<str>,
    for_ms: Option<u64>,
) -> Result<(), Refusal> {
    check_text(reason, true, Text::Reason)?;
    state.check_owner_stays(id)?;
    let user = state.user_mut(id).ok_or(Refusal::UserUnknown)?;
    let until = for_ms.map(|ms| at.now.plus_ms(ms));
    let (reason, since) = (reason.clone(), at.now);
    user.block = Some(Box::new(Block { reason: reason.clone(), by: by.clone(), since, until }));
    state.record_event(at.now, id, by, Deed::Blocked { until, reason });
    Ok(())
}

pub(super) fn unblock(
    state: &mut State,
    at: Moment,
    id: UserId,
    reason: &Arc<str>,
    by: &Arc<str>,
) -> Result<(), Refusal> {
    check_text(reason, false, Text::Reason)?;
    let user = state.user_mut(id).ok_or(Refusal::UserUnknown)?;
    user.block = None;
    user.password_lockout.clear();
    user.passcode_lockout.clear();
    state.record_event(at.now, id, by, Deed::Unblocked { reason: reason.clone() });
    Ok(())
}

pub(super) fn grant_bypass(
    state: &mut State,
    at: Moment,
    id: UserId,
    reason: &Arc<str>,
    by: &Arc<str>,
    for_ms: u64,
) -> Result<(), Refusal> {
    check_text(reason, true, Text::Reason)?;
    let user = state.user_mut(id).ok_or(Refusal::UserUnknown)?;
    let (until, reason) = (at.now.plus_ms(for_ms), reason.clone());
    let bypass = Bypass { reason: reason.clone(), by: by.clone(), until, revision: at.index };
    user.bypass = Some(Box::new(bypass));
    // An administrator withdraws a bypass by replacing it with one that ends at once.
    let is_withdrawn = for_ms == 0;
    let deed = if is_withdrawn { Deed::BypassWithdrawn } else { Deed::Bypassed { until, reason } };
    state.record_event(at.now, id, by, deed);
    Ok(())
}

/// The profile with sorted groups, if its texts are within bounds.
fn checked_profile(profile: &Profile) -> Result<Profile, Refusal> {
    check_text(&profile.full_name, false, Text::Profile)?;
    check_text(&profile.mail, false, Text::Profile)?;
    check_count(profile.groups.len(), USER_GROUPS_MAX, Countable::Groups)?;
    profile.groups.iter().try_for_each(|group| check_text(group, true, Text::Profile))?;
    let mut groups = profile.groups.to_vec();
    groups.sort_unstable();
    groups.dedup();
    Ok(Profile {
        full_name: compact(&profile.full_name),
        mail: compact(&profile.mail),
        groups: if groups.is_empty() { Arc::default() } else { groups.into() },
        language: profile.language,
    })
}

/// The text, where all empty ones share one allocation.
fn compact(text: &Arc<str>) -> Arc<str> {
    if text.is_empty() { Arc::default() } else { text.clone() }
}
