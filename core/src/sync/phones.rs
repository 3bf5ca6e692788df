//! Which phones a source gives and takes.
//!
//! A source only replaces phones that it has given, or that had the same number when it came. A
//! number that the user has proved stays, and the source adds none for the same factor beside it.

use std::sync::Arc;

use crate::id::{DeviceId, UserId};
use crate::limits::{SOURCE_PHONES_MAX, USER_DEVICES_MAX};
use crate::state::State;
use crate::user::User;
use crate::user::device::{Contact, Phone, PhoneOrigin};

/// What changes about a user's phones.
#[derive(Default)]
pub(crate) struct PhonePlan {
    /// Phones of the source that it no longer has.
    pub(crate) removed: Vec<DeviceId>,
    /// Phones of unknown origin that the source has, too. It keeps them up to date from now on.
    pub(crate) adopted: Vec<DeviceId>,
    pub(crate) added: Vec<Phone>,
    /// All phones that the source has given by then, the preferred one first.
    pub(crate) given: Arc<[Phone]>,
}

impl PhonePlan {
    /// No change of the phones that were `given`.
    pub(super) fn keeping(given: &Arc<[Phone]>) -> Self {
        Self { given: given.clone(), ..Self::default() }
    }

    pub(super) fn changes_devices(&self) -> bool {
        !(self.removed.is_empty() && self.adopted.is_empty() && self.added.is_empty())
    }

    /// The numbers that go, and those that come, as the history lists them.
    pub(super) fn numbers(&self, state: &State) -> (String, String) {
        let removed = self.removed.iter().filter_map(|&id| state.device(id)?.phone());
        (listed(removed), listed(self.added.iter()))
    }
}

fn listed<'a>(phones: impl Iterator<Item = &'a Phone>) -> String {
    let text = |phone: &Phone| {
        let comma = if phone.extension.is_empty() { "" } else { "," };
        let contact = match phone.contact {
            Contact::Text => "text",
            Contact::Call => "call",
            Contact::Reply => "reply",
        };
        format!("{}{comma}{} ({contact})", phone.number, phone.extension)
    };
    phones.map(text).collect::<Vec<_>>().join(", ")
}

impl State {
    /// What changes if the source, which has `given` some phones to `user`, now has `wanted`.
    pub(super) fn plan_phones(
        &self,
        user: Option<&User>,
        given: &[Phone],
        wanted: &[Phone],
    ) -> PhonePlan {
        let devices = user.into_iter().flat_map(|user| self.devices_of(user));
        let held: Vec<_> =
            devices.filter_map(|(id, device)| Some((id, device.phone()?, device.origin))).collect();
        let mut plan = PhonePlan::default();
        for &(id, phone, origin) in &held {
            match (origin, wanted.contains(phone)) {
                (Some(PhoneOrigin::Source), false) => plan.removed.push(id),
                (None, true) => plan.adopted.push(id),
                _ => {}
            }
        }
        let kept = user.map_or(0, |user| user.devices.len()) - plan.removed.len();
        let is_call = |phone: &Phone| phone.contact == Contact::Call;
        let mut now_given: Vec<Phone> = Vec::new();
        for phone in wanted.iter().take(SOURCE_PHONES_MAX) {
            if now_given.contains(phone) {
                continue;
            }
            if !given.contains(phone) && held.iter().all(|(_, other, _)| *other != phone) {
                let has_proved = held.iter().any(|(_, other, origin)| {
                    *origin == Some(PhoneOrigin::Proved) && is_call(other) == is_call(phone)
                });
                if has_proved || kept + plan.added.len() >= USER_DEVICES_MAX {
                    continue;
                }
                plan.added.push(phone.clone());
            }
            now_given.push(phone.clone());
        }
        if !now_given.is_empty() {
            plan.given = now_given.into();
        }
        plan
    }

    /// The same for an administrator, who gets no phone and only loses outdated ones. `None`: no
    /// method would remain, and a password alone might then be enough to enrol one.
    pub(super) fn plan_outdated_phones(
        &self,
        user: &User,
        given: &[Phone],
        wanted: &[Phone],
    ) -> Option<PhonePlan> {
        let is_current = |phone: &&Phone| {
            wanted.iter().any(|it| it.number == phone.number && it.extension == phone.extension)
        };
        let current: Vec<_> = given.iter().filter(is_current).cloned().collect();
        let plan = self.plan_phones(Some(user), given, &current);
        let has_method =
            self.devices_of(user).any(|(id, it)| it.is_everyday() && !plan.removed.contains(&id));
        (plan.removed.is_empty() || has_method).then_some(plan)
    }

    /// Puts the phones of the source into the order of `given`. Logins try a user's phones in order.
    pub(crate) fn order_phones(&mut self, id: UserId, given: &[Phone]) {
        let Some(user) = self.user(id).filter(|_| given.len() > 1) else { return };
        let rank = |device: &DeviceId| {
            let phone = self.device(*device)?.phone()?;
            given.iter().position(|it| it == phone)
        };
        let mut phones: Vec<_> = user.devices.iter().filter(|it| rank(it).is_some()).collect();
        phones.sort_by_key(|it| rank(it));
        let mut phones = phones.into_iter();
        let in_order = |device| rank(device).and_then(|_| phones.next()).unwrap_or(device);
        let devices = user.devices.iter().map(in_order).copied().collect();
        if let Some(user) = self.user_mut(id) {
            user.devices = devices;
        }
    }

    /// Makes the phones of a user who leaves a source's care like any others.
    pub(crate) fn disown_phones(&mut self, id: UserId) {
        let devices = self.user(id).into_iter().flat_map(|user| self.devices_of(user));
        let given = devices.filter(|(_, device)| device.origin == Some(PhoneOrigin::Source));
        for device in given.map(|(device, _)| device).collect::<Vec<_>>() {
            self.device_mut(device).into_iter().for_each(|device| device.origin = None);
        }
    }
}
