//! Gives devices to users, and takes them away.

use std::sync::Arc;

use crate::access::revocation::AccountEvent;
use crate::command::audit::{Subject, record_own_change};
use crate::command::refusal::check_count;
use crate::command::{Countable, Moment, Refusal};
use crate::id::{AccessId, DeviceId, UserId};
use crate::limits::{TEXT_BYTES_MAX, USER_DEVICES_MAX};
use crate::state::State;
use crate::user::device::{Device, PhoneOrigin};
use crate::user::strength::EnrolledBy;

/// Adds a device to those of its user, if it has one.
pub(super) fn hand_over(state: &mut State, id: DeviceId, device: Device) -> Result<(), Refusal> {
    if let Some(user) = device.user {
        let owner = state.users.get(&user).ok_or(Refusal::UserUnknown)?;
        check_count(owner.devices.len() + 1, USER_DEVICES_MAX, Countable::Devices)?;
    }
    adopt(state, id, device, None);
    Ok(())
}

/// The same without a limit, for a device that was counted before, and has worked in a `session`.
pub(in crate::command) fn adopt(
    state: &mut State,
    id: DeviceId,
    mut device: Device,
    session: Option<AccessId>,
) {
    let voucher = match session {
        Some(session) => state.voucher_in(session),
        None if device.origin == Some(PhoneOrigin::Source) => EnrolledBy::Source,
        None if device.imported.is_some() => EnrolledBy::Import,
        None => EnrolledBy::Administrator,
    };
    device.enrolled_by =
        (device.user.is_some() && state.rules().grades_passkeys).then_some(voucher);
    if let (Some(_), Some(mark)) = (device.user, &mut device.imported) {
        Arc::make_mut(mark).awaits_owner = false;
    }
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
    let owner = device.user;
    state.insert_device(id, Arc::new(device));
    owner.into_iter().for_each(|user| state.revoke_reminders_of(user));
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

/// Removes a device, so that no file or source brings it back.
pub(crate) fn revoke(state: &mut State, id: DeviceId) -> Result<(), Refusal> {
    let device = state.device(id).ok_or(Refusal::DeviceUnknown)?.clone();
    state.remember_revoked(&device);
    remove(state, id)
}

/// Removes a device. If it is a phone, its source can give it again.
pub(crate) fn remove(state: &mut State, id: DeviceId) -> Result<(), Refusal> {
    let device = state.remove_device(id).ok_or(Refusal::DeviceUnknown)?;
    state.revoke_token_key(&device);
    state.enrolments.end_of_device(id);
    if let Some(owner) = device.user {
        take_away(state, id, owner);
    }
    Ok(())
}

/// Takes a device from its user. A token with a serial number is the company's, and goes back to stock.
pub(in crate::command) fn retire(state: &mut State, id: DeviceId) -> Result<(), Refusal> {
    match state.device(id).is_some_and(|device| device.serial.is_empty()) {
        true => revoke(state, id),
        false => assign(state, id, None),
    }
}

/// Ends the `old` devices of `user`, who has added another in their place, perhaps in a `session`.
pub(super) fn replace_devices(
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
            state.revoke_except(user, AccountEvent::MethodRemoved, session);
            record_own_change(state, at, user, "device.revoke", subject, &before);
        }
    }
}

fn take_away(state: &mut State, id: DeviceId, owner: UserId) {
    // Somebody who had the device may have had a browser remembered with it.
    state.browsers.end_all_of(owner);
    let next_attempt = state.attempts.next();
    if let Some(owner) = state.user_mut(owner) {
        if let Some(pin) = &mut owner.pin {
            pin.renewable_from = next_attempt;
        }
        owner.devices = owner.devices.iter().copied().filter(|&device| device != id).collect();
    }
}

/// The label of the new `device` of `user`, with a number if one that is not `replaced` has it already. Apps
/// and passkeys are named after their platform, so two phones would both be "Android".
pub(super) fn distinct_label(
    state: &State,
    user: UserId,
    device: &Device,
    replaced: Option<DeviceId>,
) -> Arc<str> {
    let label = &device.label;
    let others = || state.user(user).into_iter().flat_map(|user| state.devices_of(user));
    let is_free =
        |label: &str| others().all(|(id, it)| Some(id) == replaced || *it.label != *label);
    if label.is_empty() || is_free(label) || !state.rules().numbers_labels {
        return label.clone();
    }
    let mut numbered = (2..=USER_DEVICES_MAX).map(|number| format!("{label} ({number})"));
    let free = numbered.find(|it| is_free(it) && it.len() <= TEXT_BYTES_MAX);
    free.map_or_else(|| label.clone(), Arc::from)
}
