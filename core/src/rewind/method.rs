//! Methods: no passcode works again, and a revoked method stays revoked.

use std::sync::Arc;

use super::{Rewind, UserLoss, Withheld, common};
use crate::command::revoke_device;
use crate::fingerprint::{Fingerprints, FormerToken};
use crate::id::{DeviceId, UserId};
use crate::user::User;
use crate::user::device::{Device, Kind, Oath};

/// Uses up what was accepted later, also from a token that had the same key.
pub(super) fn keep_passcodes_used(Rewind { state, earlier, last, .. }: &mut Rewind) {
    merge_fingerprints(&mut state.fingerprints, &last.fingerprints);
    for (&fingerprint, &used) in last.barred_imports.iter() {
        state.bar_import(fingerprint, used);
    }
    for (id, device) in last.stored_devices() {
        if earlier.stored_device(id).is_none() {
            state.release_token_key(id, device);
        }
    }
    for (id, old) in earlier.stored_devices() {
        let mut device = Device::clone(old);
        if let Some(new) = last.stored_device(id) {
            continue_from(&mut device, new);
        }
        let key = device.kind.fingerprint();
        let former = key.and_then(|key| state.fingerprints.former_tokens.get(&key));
        if let Some((oath, former)) = device.oath_mut().zip(former) {
            oath.continue_after(former.used);
        }
        if device != **old
            && let Some(stored) = state.stored_device_mut(id)
        {
            *stored = device;
        }
    }
}

fn merge_fingerprints(earlier: &mut Fingerprints, last: &Fingerprints) {
    let Fingerprints { key, missing, former_tokens, api_keys, replaced, tokens: _ } = last.clone();
    // It is the same key, sealed under the last data key.
    earlier.key = key;
    earlier.missing = earlier.missing.max(missing);
    earlier.api_keys = api_keys.union(earlier.api_keys.clone());
    earlier.replaced = replaced.union(earlier.replaced.clone());
    for (key, new) in former_tokens {
        let old = earlier.former_tokens.get(&key).copied().unwrap_or_default();
        let both = FormerToken {
            used: old.used.and(new.used),
            is_revoked: old.is_revoked || new.is_revoked,
            is_reserved: old.is_reserved || new.is_reserved,
        };
        earlier.former_tokens.insert(key, both);
    }
}

/// Gives `device` the counters of its `last` version.
fn continue_from(device: &mut Device, last: &Device) {
    device.exported.clone_from(&last.exported);
    if let Some((token, last)) = device.token.as_mut().zip(last.token.as_ref()) {
        continue_from(Arc::make_mut(token), last);
    }
    if let Some((codes, left)) = device.codes_mut().zip(last.codes()) {
        *codes = common(codes, left);
    }
    match (&mut device.kind, &last.kind) {
        (Kind::Oath { oath, .. }, Kind::Oath { oath: last, .. }) => {
            oath.use_up(last.used_up());
            if let (Oath::Totp(totp), Oath::Totp(last)) = (oath, last) {
                totp.drift = last.drift;
                totp.deviation = last.deviation;
            }
        }
        (Kind::Passkey(passkey), Kind::Passkey(last)) => {
            passkey.counter = passkey.counter.max(last.counter);
        }
        _ => {}
    }
}

/// Removes the tokens in stock that were deleted since.
pub(super) fn narrow_stock(rewind: &mut Rewind) {
    for (id, _) in rewind.state.clone().stock() {
        if rewind.last.stored_device(id).is_none() && set_aside(rewind, id) {
            rewind.withheld.push(Withheld::Token(id));
        }
    }
}

/// Takes from a user, even a deleted one, the methods that `last_user` no longer has.
pub(super) fn narrow_user(rewind: &mut Rewind, id: UserId, last_user: &User) -> Vec<UserLoss> {
    let devices = rewind.state.stored_user(id).map(|user| user.devices.to_vec());
    let is_deleted = rewind.state.user(id).is_none();
    let mut losses = Vec::new();
    for device in devices.unwrap_or_default() {
        let exists = rewind.last.stored_device(device).is_some();
        if exists && last_user.devices.contains(&device) {
            continue;
        }
        if is_deleted {
            rewind.state.deleted.devices.remove(&device);
        } else if exists && let Some(token) = rewind.state.device_mut(device) {
            // Only a hardware token outlasts its assignment. Its label may name the user.
            token.user = None;
            token.label = Arc::default();
            losses.push(UserLoss::Method(device));
        } else if set_aside(rewind, device) {
            losses.push(UserLoss::Method(device));
        }
        if let Some(user) = rewind.state.stored_user_mut(id) {
            user.devices = user.devices.iter().copied().filter(|it| *it != device).collect();
        }
    }
    losses
}

/// Revokes a method. Returns whether it is kept for the review.
fn set_aside(Rewind { state, .. }: &mut Rewind, id: DeviceId) -> bool {
    let Some(device) = state.device(id).cloned() else { return false };
    // Nobody knows how far these were used when they were revoked. The restore uses up all time steps.
    let is_use_unknown = device.codes().is_some()
        || (matches!(device.oath(), Some(Oath::Hotp(_))) && device.kind.fingerprint().is_none());
    if revoke_device(state, id).is_err() || is_use_unknown {
        return false;
    }
    state.deleted.devices.insert(id, device);
    true
}
