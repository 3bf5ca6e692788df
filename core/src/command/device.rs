//! Commands about devices.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::about::Subject;
use super::change::tell_own;
use super::{Countable, Moment, Refusal, Text, check_count, check_text, enrolment};
use crate::factor::{DIGITS_MAX, DIGITS_MIN, totp};
use crate::history::event::{BY_USER, Deed};
use crate::history::field_values::Fields;
use crate::id::{AccessId, DeviceId, UserId};
use crate::limits::{
    ACTIVATION_MS, QUESTIONS_MAX, RECOVERY_CODES_MAX, SEALED_BYTES_MAX, USER_DEVICES_MAX,
};
use crate::sealed::Sealed;
use crate::state::State;
use crate::time::Timestamp;
use crate::user::User;
use crate::user::activation::{Activation, CodeDigest};
use crate::user::device::{Device, Export, Kind, Oath, PublicKey, Question};

/// A device to enrol.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewDevice {
    /// Drawn at random by the proposer. Its secrets are sealed for this id.
    pub id: DeviceId,
    /// The serial number printed on it; empty if it has none.
    pub serial: Arc<str>,
    /// A name for people.
    pub label: Arc<str>,
    /// The kind of device.
    pub kind: Kind,
}

/// Checks a new device, without its owner.
pub(super) fn check(state: &State, new: &NewDevice) -> Result<(), Refusal> {
    check_text(&new.label, false, Text::Label)?;
    check_text(&new.serial, false, Text::Serial)?;
    if state.devices.contains_key(&new.id) {
        return Err(Refusal::IdTaken);
    }
    // If the same token existed twice, each passcode could be used twice.
    if state.device_by_serial(&new.serial).is_some() {
        return Err(Refusal::SerialTaken(new.serial.clone()));
    }
    let fits = match &new.kind {
        Kind::Oath { key, oath } => {
            let period_fits = match oath {
                Oath::Totp(totp) => matches!(totp.period_seconds, 30 | 60),
                Oath::Hotp(_) => true,
            };
            period_fits
                && (DIGITS_MIN..=DIGITS_MAX).contains(&oath.digits())
                && key.as_bytes().len() <= SEALED_BYTES_MAX
        }
        Kind::App { .. } => true,
        Kind::Passkey(passkey) => passkey.is_well_formed(),
        Kind::Phone(phone) => phone.is_well_formed(),
        Kind::Codes(codes) => (1..=RECOVERY_CODES_MAX).contains(&codes.len()),
        Kind::Questions(questions) => {
            questions.iter().try_for_each(|one| check_text(&one.text, true, Text::Question))?;
            let fits = |one: &Question| one.answer.as_bytes().len() <= SEALED_BYTES_MAX;
            (1..=QUESTIONS_MAX).contains(&questions.len()) && questions.iter().all(fits)
        }
    };
    if fits { Ok(()) } else { Err(Refusal::DeviceMalformed) }
}

/// The record of a device that has passed [`check`].
pub(super) fn enrolled(new: &NewDevice, user: Option<UserId>, now: Timestamp) -> Device {
    let NewDevice { serial, label, kind, .. } = new.clone();
    Device { user, serial, label, kind, created: now, exported: None }
}

/// Gives `user` a new device, or puts it in stock.
pub(super) fn add(
    state: &mut State,
    at: Moment,
    user: Option<UserId>,
    new: &NewDevice,
) -> Result<(), Refusal> {
    check(state, new)?;
    if user.is_none() && new.serial.is_empty() {
        return Err(Refusal::SerialMissing);
    }
    if let Some(owner) = user.and_then(|user| state.user(user)) {
        check_distinct(state, owner, &new.kind, &[])?;
    }
    hand_over(state, new.id, enrolled(new, user, at.now))
}

/// Gives `user` recovery codes or questions in place of the earlier ones.
pub(super) fn renew(
    state: &mut State,
    at: Moment,
    user: UserId,
    new: &NewDevice,
) -> Result<(), Refusal> {
    let is_such = |kind: &Kind| {
        matches!(
            (kind, &new.kind),
            (Kind::Codes(_), Kind::Codes(_)) | (Kind::Questions(_), Kind::Questions(_))
        )
    };
    if !is_such(&new.kind) {
        return Err(Refusal::DeviceMalformed);
    }
    check(state, new)?;
    let owner = state.user(user).ok_or(Refusal::UserUnknown)?;
    let earlier = state.devices_of(owner).filter(|(_, device)| is_such(&device.kind));
    for id in earlier.map(|(id, _)| id).collect::<Vec<_>>() {
        revoke(state, id)?;
    }
    hand_over(state, new.id, enrolled(new, Some(user), at.now))
}

/// Refuses something that `owner` has already, except as one of the devices that are `replaced`.
pub(super) fn check_distinct(
    state: &State,
    owner: &User,
    new: &Kind,
    replaced: &[DeviceId],
) -> Result<(), Refusal> {
    let kept = state.devices_of(owner).filter(|(id, _)| !replaced.contains(id));
    for (_, device) in kept {
        match (new, &device.kind) {
            (Kind::Phone(new), Kind::Phone(phone)) if new == phone => {
                return Err(Refusal::NumberTaken);
            }
            (Kind::Questions(_), Kind::Questions(_)) => return Err(Refusal::QuestionsTaken),
            _ => {}
        }
    }
    Ok(())
}

/// Adds a device to those of its user, if it has one.
fn hand_over(state: &mut State, id: DeviceId, device: Device) -> Result<(), Refusal> {
    if let Some(user) = device.user {
        let owner = state.users.get(&user).ok_or(Refusal::UserUnknown)?;
        check_count(owner.devices.len() + 1, USER_DEVICES_MAX, Countable::Devices)?;
    }
    adopt(state, id, device, None);
    Ok(())
}

/// The same without a limit, for a device that was counted before, and has worked in a `session`.
pub(super) fn adopt(state: &mut State, id: DeviceId, device: Device, session: Option<AccessId>) {
    if let Some(user) = device.user
        && let Some(owner) = state.user_mut(user)
    {
        owner.devices = owner.devices.iter().copied().chain([id]).collect();
        // Until now, the password was enough to sign in and add a method. Whoever knows it has no more
        // than that.
        if !std::mem::replace(&mut owner.has_enrolled, true) {
            state.enrolments.end_all_of(user);
            state.accesses.end_others_of(user, session, state.time);
        }
    }
    state.insert_device(id, Arc::new(device));
}

/// Gives a token in stock to a user, or takes it back.
pub(super) fn assign(state: &mut State, id: DeviceId, user: Option<UserId>) -> Result<(), Refusal> {
    let device = state.devices.get(&id).ok_or(Refusal::DeviceUnknown)?.clone();
    match (device.user, user) {
        (old, new) if old == new => return Ok(()),
        (Some(_), Some(_)) => return Err(Refusal::DeviceTaken),
        (Some(_), None) if device.serial.is_empty() => return Err(Refusal::SerialMissing),
        (Some(owner), None) => take_away(state, id, owner),
        (None, _) => {}
    }
    hand_over(state, id, Device { user, ..Device::clone(&device) })?;
    state.enrolments.end_of_device(id);
    Ok(())
}

/// Takes a device from its user. A token with a serial number is the company's, and goes back to stock.
pub(super) fn retire(state: &mut State, id: DeviceId) -> Result<(), Refusal> {
    match state.device(id).is_some_and(|device| device.serial.is_empty()) {
        true => revoke(state, id),
        false => assign(state, id, None),
    }
}

/// Ends the `old` devices of `user`, who has added another in their place, perhaps in a `session`.
pub(super) fn replace(
    state: &mut State,
    at: Moment,
    user: UserId,
    old: &[DeviceId],
    session: Option<AccessId>,
) {
    for &old in old {
        // An administrator may have given it to somebody else.
        if state.device(old).is_none_or(|old| old.user != Some(user)) {
            continue;
        }
        let subject = Subject::device_of(state, user, old);
        let before = subject.fields(state);
        if retire(state, old).is_ok() {
            super::access::reset(state, at, user, session);
            tell_own(state, at, user, "device.revoke", subject, &before);
        }
    }
}

fn take_away(state: &mut State, id: DeviceId, owner: UserId) {
    let next_attempt = state.attempts.next();
    if let Some(owner) = state.user_mut(owner) {
        if let Some(pin) = &mut owner.pin {
            pin.renewable_from = next_attempt;
        }
        owner.devices = owner.devices.iter().copied().filter(|&device| device != id).collect();
    }
}

/// Stores the digest of a code that enrols an app for `user`, perhaps in the place of an `old` device.
pub(super) fn invite(
    state: &mut State,
    at: Moment,
    digest: CodeDigest,
    (user, by): (UserId, &Arc<str>),
    for_ms: u64,
    old: Option<DeviceId>,
) -> Result<(), Refusal> {
    let record = state.user(user).ok_or(Refusal::UserUnknown)?;
    if old.is_some_and(|old| !record.devices.contains(&old)) {
        return Err(Refusal::DeviceUnknown);
    }
    if !ACTIVATION_MS.contains(&for_ms) {
        return Err(Refusal::ActivationTooLong);
    }
    let expires = at.now.plus_ms(for_ms);
    // If the first link has not arrived, the next one still replaces the old phone.
    let old = old.or_else(|| state.activations.replaced_for(user, at.now));
    state.activations.invite(Activation { digest, user, expires }, at.now);
    old.into_iter().for_each(|old| state.activations.note_replaced(digest, old));
    state.record_event(at.now, user, by, Deed::AppInvited);
    Ok(())
}

/// Ends the invitation of `user`, if there is one. The phone that it would have replaced stays.
pub(super) fn withdraw_invitation(state: &mut State, user: UserId) -> Result<(), Refusal> {
    state.user(user).ok_or(Refusal::UserUnknown)?;
    state.activations.withdraw(user);
    Ok(())
}

/// An app that shows an activation code.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ActivateApp {
    /// Digest of the code.
    pub digest: CodeDigest,
    /// A digest of the code and the key, so that a repeated command enrols the same device.
    pub device: DeviceId,
    /// The name of the phone.
    pub label: Arc<str>,
    /// The app's own key.
    pub public_key: PublicKey,
}

/// Enrols an app; the code is used up.
pub(super) fn activate(state: &mut State, at: Moment, new: &ActivateApp) -> Result<(), Refusal> {
    check_text(&new.label, false, Text::Label)?;
    if let Some(there) = state.app(new.device) {
        // The proposer repeats the command because it has not learned the outcome of the first one.
        let is_same =
            matches!(&there.kind, Kind::App { public_key, .. } if *public_key == new.public_key);
        return if is_same { Ok(()) } else { Err(Refusal::IdTaken) };
    }
    let enrols = state.enrols_app(&new.digest, at.now);
    let invited = || state.activations.get(&new.digest, at.now).map(|invited| invited.user);
    let user = enrols.or_else(invited).ok_or(Refusal::ActivationUnknown)?;
    let kind = Kind::App { public_key: new.public_key.clone(), push: None };
    let (label, serial) = (new.label.clone(), Arc::default());
    let device = Device { user: Some(user), serial, label, kind, created: at.now, exported: None };
    if enrols.is_some() {
        enrolment::connect(state, &new.digest, (new.device, device));
        return Ok(());
    }
    let (subject, before) = (Subject::device_of(state, user, new.device), Fields::default());
    let old = state.activations.replaced_by(&new.digest);
    hand_over(state, new.device, device)?;
    replace(state, at, user, old.as_slice(), None);
    tell_own(state, at, user, "device.add", subject, &before);
    state.activations.forget(&new.digest);
    state.record_event(
        at.now,
        user,
        &BY_USER.into(),
        Deed::AppEnrolled { label: new.label.clone() },
    );
    Ok(())
}

/// Records that an administrator gets the keys of these devices.
pub(super) fn export(
    state: &mut State,
    at: Moment,
    devices: &[DeviceId],
    by: &Arc<str>,
) -> Result<(), Refusal> {
    if devices.iter().any(|id| state.device(*id).is_none()) {
        return Err(Refusal::DeviceUnknown);
    }
    let export = Arc::new(Export { at: at.now, by: by.clone() });
    for id in devices {
        if let Some(device) = state.device_mut(*id) {
            device.exported = Some(export.clone());
        }
    }
    Ok(())
}

/// Sets `push` as the way to wake an app when a login waits, in place of any earlier one.
pub(super) fn subscribe(state: &mut State, id: DeviceId, push: &Sealed) -> Result<(), Refusal> {
    if push.as_bytes().len() > SEALED_BYTES_MAX {
        return Err(Refusal::KeyMalformed);
    }
    *pushed(state, id)? = Some(push.clone());
    Ok(())
}

/// Removes `push` as the way to wake an app. If the app has another by now, that one stays.
pub(super) fn unsubscribe(state: &mut State, id: DeviceId, push: &Sealed) -> Result<(), Refusal> {
    let present = pushed(state, id)?;
    if present.as_ref() == Some(push) {
        *present = None;
    }
    Ok(())
}

fn pushed(state: &mut State, id: DeviceId) -> Result<&mut Option<Sealed>, Refusal> {
    let device = match state.devices.contains_key(&id) {
        true => state.device_mut(id),
        false => state.enrolments.device_mut(id),
    };
    match device.map(|device| &mut device.kind) {
        Some(Kind::App { push, .. }) => Ok(push),
        _ => Err(Refusal::DeviceUnknown),
    }
}

pub(super) fn revoke(state: &mut State, id: DeviceId) -> Result<(), Refusal> {
    let device = state.remove_device(id).ok_or(Refusal::DeviceUnknown)?;
    state.enrolments.end_of_device(id);
    if let Some(owner) = device.user {
        take_away(state, id, owner);
    }
    Ok(())
}

/// Moves a device to `first` and the step or counter after it, both used up.
///
/// It can only move forwards. Otherwise passcodes that were accepted or skipped before would work
/// again.
pub(super) fn resync(
    state: &mut State,
    at: Moment,
    id: DeviceId,
    first: u64,
) -> Result<(), Refusal> {
    let counters = state.settings.hotp_resync_counters();
    let steps = u32::try_from(state.settings.totp_resync_steps()).unwrap_or(u32::MAX);
    let is_spent = (0..2).any(|next| state.is_spent(id, first.saturating_add(next)));
    let device = state.token_mut(id).ok_or(Refusal::DeviceUnknown)?;
    let second = first.checked_add(1).ok_or(Refusal::ResyncTooFar)?;
    match device.oath_mut().ok_or(Refusal::DeviceMalformed)? {
        Oath::Hotp(hotp) => {
            if first < hotp.next_counter {
                return Err(Refusal::ResyncBehind);
            }
            if first - hotp.next_counter >= counters {
                return Err(Refusal::ResyncTooFar);
            }
            hotp.next_counter = second.checked_add(1).ok_or(Refusal::ResyncTooFar)?;
        }
        Oath::Totp(totp) => {
            if is_spent || totp.last_step.is_some_and(|last| first <= last) {
                return Err(Refusal::ResyncBehind);
            }
            let current = totp::step(at.now, totp.period_seconds);
            if !totp::window(current, 0, steps).contains(&first) {
                return Err(Refusal::ResyncTooFar);
            }
            totp.drift = drift(second, current);
            totp.last_step = Some(second);
        }
    }
    state.enrolments.end_of_device(id);
    Ok(())
}

/// How many steps `step` is ahead of `current`.
pub(super) fn drift(step: u64, current: u64) -> i32 {
    let ahead = i128::from(step) - i128::from(current);
    i32::try_from(ahead).unwrap_or(if ahead < 0 { i32::MIN } else { i32::MAX })
}
