//! Deleted users, who can be restored for [`RESTORABLE_MS`].
//!
//! They are in no index, so no name, sign-in or report finds them. But their secrets follow a new data key,
//! and their passcodes stay used up: [`State::secrets`], a backup's restore and a deputy's journal reach them.

use std::sync::Arc;

use smol_str::SmolStr;

use crate::access::role::Grant;
use crate::alone::JournalItem;
use crate::client::{ExemptionScope, UserExemption};
use crate::id::{DeviceId, GroupId, UserId};
use crate::limits::{MEASURED_TIME_STEP_MS, RESTORABLE_MS, USERS_MAX};
use crate::login::lockout::guess_budget::Guesses;
use crate::login::memory::habits::Habits;
use crate::persistent_map::OrdMap;
use crate::state::State;
use crate::time::Timestamp;
use crate::user::User;
use crate::user::device::{Device, Kind, Oath};
use crate::web::EntraLink;

/// All deleted users.
#[derive(Clone, Default)]
pub(crate) struct DeletedUsers {
    pub(crate) users: OrdMap<UserId, Arc<DeletedUser>>,
    /// Their devices, except for the hardware tokens, which go back into stock.
    pub(crate) devices: OrdMap<DeviceId, Arc<Device>>,
}

/// What a restore brings back.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeletedUser {
    /// The record, without a link to a source.
    pub user: User,
    /// When it was deleted.
    pub deleted: Timestamp,
    /// The same by the measured time.
    pub(crate) measured: Timestamp,
    /// The groups that it and its roles name. They may be renamed meanwhile, or replaced by a namesake.
    pub(crate) groups: Vec<(Arc<str>, GroupId)>,
    /// The labels of its hardware tokens.
    pub(crate) token_labels: Vec<(DeviceId, Arc<str>)>,
    /// The roles that were assigned directly.
    pub grants: Vec<Grant>,
    pub(crate) exemptions: Vec<(ExemptionScope, UserExemption)>,
    pub(crate) entra_links: Vec<EntraLink>,
    pub(crate) guesses: Option<Guesses>,
    pub(crate) habits: Option<Habits>,
    pub(crate) application_name: SmolStr,
}

/// What a restore could not bring back.
pub struct LostInRestore {
    /// The former names of groups.
    pub groups: Vec<Arc<str>>,
    /// How many exemptions.
    pub exemptions: usize,
    /// How many links to Entra accounts.
    pub entra_accounts: usize,
}

impl DeletedUser {
    /// Until when it can be restored.
    pub fn restorable_until(&self) -> Timestamp {
        self.deleted.plus_ms(RESTORABLE_MS)
    }
}

impl DeletedUsers {
    /// Uses up what a deputy has accepted from a device whose user it did not know to be deleted.
    pub(crate) fn take_in(&mut self, item: &JournalItem) {
        match *item {
            JournalItem::Step { token, step } => {
                let device = self.devices.get_mut(&token).map(Arc::make_mut);
                if let Some(Oath::Totp(totp)) = device.and_then(|it| it.token_mut().oath_mut()) {
                    totp.last_step = totp.last_step.max(Some(step));
                }
            }
            JournalItem::Signature { passkey, counter } => {
                let device = self.devices.get_mut(&passkey).map(Arc::make_mut);
                if let Some(Kind::Passkey(passkey)) = device.map(|it| &mut it.kind) {
                    passkey.counter = passkey.counter.max(counter);
                }
            }
            JournalItem::Failure { .. }
            | JournalItem::Guess { .. }
            | JournalItem::BlindGuess { .. }
            | JournalItem::Fraud(_)
            | JournalItem::Login { .. }
            | JournalItem::Success { .. }
            | JournalItem::GatewaySession(_) => {}
        }
    }
}

impl State {
    /// The deleted users who can still be restored.
    pub fn restorable_users(&self) -> impl Iterator<Item = (UserId, &DeletedUser)> {
        self.deleted_users().filter(|(_, entry)| self.time < entry.restorable_until())
    }

    /// All deleted users whom the state still has.
    pub fn deleted_users(&self) -> impl Iterator<Item = (UserId, &DeletedUser)> {
        self.deleted.users.iter().map(|(id, entry)| (*id, &**entry))
    }

    /// The deleted user with this id, if it can still be restored.
    pub fn restorable_user(&self, id: UserId) -> Option<&DeletedUser> {
        let entry = self.deleted.users.get(&id)?;
        (self.time < entry.restorable_until()).then_some(&**entry)
    }

    /// What `entry` had, beside its record and roles, that the restored user `id` lacks.
    pub fn lost_in_restore(&self, id: UserId, entry: &DeletedUser) -> LostInRestore {
        let is_member = |group: GroupId| {
            self.user(id).zip(self.group(group)).is_some_and(|(user, it)| user.is_in(&it.name))
        };
        let groups =
            entry.groups.iter().filter(|(name, it)| entry.user.is_in(name) && !is_member(*it));
        let exemptions = entry.exemptions.iter().filter(|(_, it)| it.lasts(self.time));
        LostInRestore {
            groups: groups.map(|(name, _)| name.clone()).collect(),
            exemptions: exemptions.count().saturating_sub(self.exemptions_of(id).count()),
            entra_accounts: entry.entra_links.len().saturating_sub(self.entra_links.of(id).count()),
        }
    }

    /// What to keep of the user `id`, who is about to be deleted. `None`: nothing can be kept.
    pub(crate) fn deletion_record(&self, id: UserId) -> Option<DeletedUser> {
        let user = self.user(id)?;
        if !self.rules().keeps_deleted_users || self.deleted.users.len() >= USERS_MAX {
            return None;
        }
        let grants: Vec<_> =
            self.grants(id).iter().filter(|it| it.via.is_none()).cloned().collect();
        let names = user.profile.groups.iter().chain(grants.iter().flat_map(|it| it.groups.iter()));
        let groups = names.filter_map(|name| Some((name.clone(), self.group_by_name(name)?.0)));
        let tokens = self.devices_of(user).filter(|(_, device)| !device.serial.is_empty());
        Some(DeletedUser {
            user: User::clone(user),
            deleted: self.time,
            measured: self.history.measured.plus_ms(MEASURED_TIME_STEP_MS),
            groups: groups.collect(),
            token_labels: tokens.map(|(id, token)| (id, token.label.clone())).collect(),
            grants,
            exemptions: self.exemptions_of(id).map(|(scope, it)| (scope, it.clone())).collect(),
            entra_links: self.entra_links.of(id).cloned().collect(),
            guesses: self.guesses.get(&id).copied(),
            habits: self.habits.get(&id).cloned(),
            application_name: self.application_name(id),
        })
    }

    /// Moves a device without a serial number to the deleted ones. It stays in its deputy's lease, because
    /// a deputy that is cut off may still accept its passcodes.
    pub(crate) fn set_device_aside(&mut self, id: DeviceId) {
        if let Some(device) = self.devices.remove(&id) {
            self.bar_removed(&device);
            self.release_token_key(id, &device);
            self.deleted.devices.insert(id, device);
        }
    }

    /// Drops the deleted users whose time is over by both clocks.
    pub(crate) fn purge_deleted_users(&mut self) {
        let is_over = |entry: &DeletedUser| {
            entry.restorable_until() <= self.time
                && self.history.measured.ms_since(entry.measured) >= RESTORABLE_MS
        };
        let over = self.deleted_users().filter(|(_, entry)| is_over(entry));
        for id in over.map(|(id, _)| id).collect::<Vec<_>>() {
            self.purge_deleted_user(id);
        }
    }

    /// Drops all that is kept of the deleted user `id`.
    pub(crate) fn purge_deleted_user(&mut self, id: UserId) {
        let Some(entry) = self.deleted.users.remove(&id) else { return };
        self.totals.last_sign_ins.remove(&id);
        self.annotations.remove(&id);
        self.forget_withheld_from(id);
        self.retire_restrictions(id);
        for device in entry.user.devices.iter() {
            if self.deleted.devices.remove(device).is_some() {
                self.forget_use_of(*device);
            }
        }
    }

    /// The user with this id, even a deleted one.
    pub(crate) fn stored_user(&self, id: UserId) -> Option<&User> {
        let deleted = || self.deleted.users.get(&id).map(|entry| &entry.user);
        self.user(id).map(Arc::as_ref).or_else(deleted)
    }

    pub(crate) fn stored_user_mut(&mut self, id: UserId) -> Option<&mut User> {
        if self.users.contains_key(&id) {
            return self.user_mut(id);
        }
        self.deleted.users.get_mut(&id).map(|entry| &mut Arc::make_mut(entry).user)
    }

    /// The device with this id, even that of a deleted user.
    pub fn stored_device(&self, id: DeviceId) -> Option<&Arc<Device>> {
        self.device(id).or_else(|| self.deleted.devices.get(&id))
    }

    pub(crate) fn stored_device_mut(&mut self, id: DeviceId) -> Option<&mut Device> {
        if self.devices.contains_key(&id) {
            return self.device_mut(id);
        }
        self.deleted.devices.get_mut(&id).map(Arc::make_mut)
    }

    pub(crate) fn stored_users(&self) -> impl Iterator<Item = (UserId, &User)> {
        let deleted = self.deleted_users().map(|(id, entry)| (id, &entry.user));
        self.users.iter().map(|(id, user)| (*id, &**user)).chain(deleted)
    }

    pub(crate) fn stored_devices(&self) -> impl Iterator<Item = (DeviceId, &Arc<Device>)> {
        self.devices().chain(self.deleted.devices.iter().map(|(id, device)| (*id, device)))
    }
}
