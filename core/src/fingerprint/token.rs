//! The keys of tokens: one token has each, a revoked one stays out, and no passcode works twice.

use std::sync::Arc;

use super::{FormerToken, SecretFingerprint, remember};
use crate::command::Refusal;
use crate::id::DeviceId;
use crate::mutant::Mutant;
use crate::persistent_map::{OrdMap, changes};
use crate::state::State;
use crate::time::DAY_MS;
use crate::user::User;
use crate::user::device::{Device, Kind, Oath};
use crate::user::import::UsedUp;

/// An HOTP counter from here on is no count of button presses, and may be a time step.
const TIME_STEPS_FROM: u64 = 1 << 24;
/// The shortest period of a TOTP token, in seconds.
const PERIOD_SECONDS_MIN: u64 = 30;

/// The devices of a state, for a node that keeps a table of its own. A clone is one pointer.
#[derive(Clone, Default)]
pub struct DeviceList(OrdMap<DeviceId, Arc<Device>>);

impl DeviceList {
    /// The devices that were added, changed or removed since `earlier`.
    pub fn changed_since(&self, earlier: &Self) -> Vec<DeviceId> {
        changes(&earlier.0, &self.0).map(|change| *change.key).collect()
    }
}

impl Kind {
    /// The fingerprint of its key, if it is a token whose seal has one.
    pub fn fingerprint(&self) -> Option<SecretFingerprint> {
        let Self::Oath { key, .. } = self else { return None };
        key.fingerprint()
    }
}

impl Oath {
    /// Uses up what an earlier token with this key has used. HOTP and TOTP make the same passcode if the
    /// counter equals the time step, so each counts for the other.
    pub(crate) fn continue_after(&mut self, used: UsedUp) {
        self.use_up(used);
        match self {
            Self::Totp(totp) => totp.last_step = totp.last_step.max(used.counter.checked_sub(1)),
            Self::Hotp(hotp) if hotp.next_counter >= TIME_STEPS_FROM => {
                hotp.next_counter = hotp.next_counter.max(used.second.div_ceil(PERIOD_SECONDS_MIN));
            }
            Self::Hotp(_) => {}
        }
    }
}

impl State {
    /// The tokens that have the key with this fingerprint.
    pub fn tokens_with(&self, key: SecretFingerprint) -> impl Iterator<Item = DeviceId> {
        let first = (key, DeviceId([0; 16]));
        let following = self.fingerprints.tokens.range(first..);
        following.take_while(move |((other, _), ())| *other == key).map(|((_, id), ())| *id)
    }

    /// Whether a token with this key was revoked, or went with a deleted user.
    pub fn is_token_key_revoked(&self, key: SecretFingerprint) -> bool {
        self.former_token(key).is_some_and(|former| former.is_revoked || former.is_reserved)
    }

    /// Whether the deleted user's token `id` keeps others from having its key.
    pub fn reserves_token_key(&self, id: DeviceId) -> bool {
        self.deleted_token_key(id)
            .and_then(|key| self.former_token(key))
            .is_some_and(|former| former.is_reserved)
    }

    /// Whether a deleted user's token can return with the user.
    pub(crate) fn can_restore_token_key(&self, token: &Kind) -> bool {
        let former = token.fingerprint().and_then(|key| self.former_token(key));
        self.check_token_key(token, true).is_ok() && former.is_none_or(|it| !it.is_revoked)
    }

    /// Keeps an unchanged file from adding a deleted user again with the token `id`. A new account that was
    /// never used or restricted is a mistake that is being corrected, so its keys stay free.
    pub(crate) fn reserve_token_key(&mut self, id: DeviceId, user: &User) {
        let oath = self.deleted.devices.get(&id).and_then(|device| device.oath());
        let is_unused = oath.is_some_and(|oath| oath.used_up() == UsedUp::default());
        let is_new = self.time.ms_since(user.created) < DAY_MS;
        let is_mistake = is_unused && is_new && user.enabled && user.block.is_none();
        self.set_token_key_reserved(id, !is_mistake);
    }

    pub(crate) fn set_token_key_reserved(&mut self, id: DeviceId, is_reserved: bool) {
        let key = self.deleted_token_key(id);
        if let Some(former) = key.and_then(|key| self.fingerprints.former_tokens.get_mut(&key)) {
            former.is_reserved = is_reserved;
        }
    }

    /// Each set of tokens that share a key, so that a passcode works once for each. Only earlier releases
    /// have accepted those.
    pub fn tokens_sharing_keys(&self) -> Vec<Vec<DeviceId>> {
        let all: Vec<_> = self.fingerprints.tokens.iter().map(|(entry, ())| *entry).collect();
        let sets = all.chunk_by(|(one, _), (next, _)| one == next).filter(|set| set.len() > 1);
        sets.map(|set| set.iter().map(|(_, id)| *id).collect()).collect()
    }

    /// All devices as they are now.
    pub fn device_list(&self) -> DeviceList {
        DeviceList(self.devices.clone())
    }

    /// Refuses a new token whose key is in use or revoked. An administrator may revive a revoked one.
    pub(crate) fn check_token_key(&self, new: &Kind, revives: bool) -> Result<(), Refusal> {
        let Some(key) = new.fingerprint() else { return Ok(()) };
        if self.tokens_with(key).next().is_some() && !Mutant::ReviveSecrets.is_active() {
            return Err(Refusal::TokenKeyTaken);
        }
        if self.is_token_key_revoked(key) && !revives {
            return Err(Refusal::TokenKeyRevoked);
        }
        Ok(())
    }

    /// Indexes the key of a device that is about to be stored. A key that returns continues where it was.
    pub(crate) fn admit_token_key(&mut self, id: DeviceId, device: &mut Arc<Device>) {
        let Some(key) = device.kind.fingerprint() else {
            if device.oath().is_some() {
                self.note_missing_fingerprint();
            }
            return;
        };
        let is_new = self.fingerprints.tokens.insert((key, id), ()).is_none();
        if is_new
            && let Some(FormerToken { used, .. }) = self.former_token(key)
            && let Some(oath) = Arc::make_mut(device).oath_mut()
        {
            oath.continue_after(used);
            self.fingerprints
                .former_tokens
                .insert(key, FormerToken { used, ..FormerToken::default() });
        }
    }

    /// Remembers the key of a device that was revoked.
    pub(crate) fn revoke_token_key(&mut self, device: &Device) {
        let Some(key) = device.kind.fingerprint() else { return };
        if let Some(former) = self.fingerprints.former_tokens.get_mut(&key) {
            former.is_revoked = true;
        }
    }

    /// Remembers how far the key of a removed device is used up.
    pub(crate) fn release_token_key(&mut self, id: DeviceId, device: &Device) {
        let Some((key, oath)) = device.kind.fingerprint().zip(device.oath()) else { return };
        let earlier = self.former_token(key).unwrap_or_default();
        let former = FormerToken { used: oath.used_up().and(earlier.used), ..earlier };
        self.fingerprints.tokens.remove(&(key, id));
        remember(&mut self.fingerprints.former_tokens, key, former);
    }

    /// Gives the seal of a stored token its fingerprint.
    pub(crate) fn mark_token_key(&mut self, id: DeviceId, key: SecretFingerprint) {
        let Some(device) = self.stored_device_mut(id) else { return };
        let Kind::Oath { key: sealed, .. } = &mut device.kind else { return };
        *sealed = sealed.with_fingerprint(Some(key));
        match self.deleted.devices.get(&id).cloned() {
            Some(deleted) => self.release_token_key(id, &deleted),
            None => _ = self.fingerprints.tokens.insert((key, id), ()),
        }
    }

    pub(crate) fn index_token_keys(&mut self) {
        let keys = self.devices().filter_map(|(id, it)| Some(((it.kind.fingerprint()?, id), ())));
        self.fingerprints.tokens = keys.collect();
    }

    fn deleted_token_key(&self, id: DeviceId) -> Option<SecretFingerprint> {
        self.deleted.devices.get(&id)?.kind.fingerprint()
    }

    fn former_token(&self, key: SecretFingerprint) -> Option<FormerToken> {
        if Mutant::ReviveSecrets.is_active() {
            return None;
        }
        self.fingerprints.former_tokens.get(&key).copied()
    }
}
