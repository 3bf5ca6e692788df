//! What people are told about changes of their own accounts.
//!
//! Somebody who has taken over a session may change the methods. So the person hears of it by mail and
//! by text, at the addresses that were known before the change, and can object by a link. The leader
//! sends each notice; the log says which were sent. If the leader dies meanwhile, the next one may
//! send a notice again, but none is lost.

use std::ops::Bound::Included;
use std::sync::Arc;

use crate::id::{DeviceId, UserId};
use crate::limits::{NOTICE_MS, NOTICES_MAX};
use crate::persistent_map::OrdMap;
use crate::state::State;
use crate::time::Timestamp;
use crate::time_correction::Shift;
use crate::user::device::Device;

/// A change that its person is told of.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Notice {
    /// The person.
    pub user: UserId,
    /// When it happened.
    pub time: Timestamp,
    /// What was changed.
    pub news: NoticeKind,
    /// The mail address before the change. May be empty.
    pub mail: Arc<str>,
    /// The phones that were texted or called before the change.
    pub phones: Arc<[Arc<str>]>,
    /// Whether it was sent.
    pub is_sent: bool,
}

/// What somebody has changed about the own account.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NoticeKind {
    /// A method was added.
    Added {
        /// The method.
        device: DeviceId,
        /// Its name for people.
        label: Arc<str>,
    },
    /// A method was removed.
    Removed {
        /// Its name for people.
        label: Arc<str>,
    },
    /// There is another PIN.
    Pin,
    /// The next login needs no second factor.
    Bypass,
}

/// The notices of the last days, by the log index of the change.
#[derive(Clone, Default)]
pub struct Notices {
    by_number: OrdMap<u64, Arc<Notice>>,
}

impl Notices {
    /// The notice with this number.
    pub fn get(&self, number: u64) -> Option<&Arc<Notice>> {
        self.by_number.get(&number)
    }

    /// Those that nobody has sent yet, the oldest first.
    pub fn unsent(&self) -> impl Iterator<Item = (u64, &Arc<Notice>)> {
        let all = self.by_number.iter().map(|(number, notice)| (*number, notice));
        all.filter(|(_, notice)| !notice.is_sent)
    }

    /// Adds a notice, and forgets old ones.
    pub(crate) fn add(&mut self, number: u64, notice: Notice) {
        let now = notice.time;
        self.by_number.insert(number, Arc::new(notice));
        while let Some((&first, oldest)) = self.by_number.first() {
            if now.ms_since(oldest.time) < NOTICE_MS && self.by_number.len() <= NOTICES_MAX {
                break;
            }
            self.by_number.remove(&first);
        }
    }

    /// Records that a notice was sent.
    pub(crate) fn mark_sent(&mut self, number: u64) {
        if let Some(notice) = self.by_number.get_mut(&number) {
            Arc::make_mut(notice).is_sent = true;
        }
    }

    /// Takes a notice to which its person has objected, and all later ones of the same person.
    pub(crate) fn take_from(&mut self, number: u64, user: UserId) -> Vec<Arc<Notice>> {
        let later = self.by_number.range_from(Included(&number));
        let theirs = later.filter(|(_, notice)| notice.user == user).map(|(number, _)| *number);
        let theirs: Vec<_> = theirs.collect();
        theirs.into_iter().filter_map(|number| self.by_number.remove(&number)).collect()
    }

    pub(crate) fn correct_time(&mut self, shift: Shift) {
        let moved = |(&number, notice): (&u64, &Arc<Notice>)| {
            (number, Arc::new(Notice { time: shift.moment(notice.time), ..Notice::clone(notice) }))
        };
        *self = Self::from_records(self.by_number.iter().map(moved).collect());
    }

    /// Forgets the notices of `user`.
    pub(crate) fn forget(&mut self, user: UserId) {
        drop(self.take_from(0, user));
    }

    pub(crate) fn records(&self) -> &OrdMap<u64, Arc<Notice>> {
        &self.by_number
    }

    pub(crate) fn from_records(records: Vec<(u64, Arc<Notice>)>) -> Self {
        Self { by_number: records.into_iter().collect() }
    }
}

impl Device {
    /// What a notice calls it. Administrators often give a device no label.
    pub(crate) fn shown_name(&self) -> Arc<str> {
        match self.phone() {
            _ if !self.serial.is_empty() => self.serial.clone(),
            _ if !self.label.is_empty() => self.label.clone(),
            Some(phone) => phone.hint().into(),
            None => self.factor().name().into(),
        }
    }
}

impl State {
    /// What people are told about changes of their accounts.
    pub fn notices(&self) -> &Notices {
        &self.notices
    }

    /// A notice for `user`, who is reached as the state knows now.
    pub(crate) fn notice(&self, user: UserId, time: Timestamp, news: NoticeKind) -> Option<Notice> {
        let record = self.user(user)?;
        let number = |device: &Arc<Device>| Some(device.phone()?.number.clone());
        let mut phones: Vec<_> =
            self.devices_of(record).filter_map(|(_, device)| number(device)).collect();
        phones.sort_unstable();
        phones.dedup();
        let (mail, phones) = (record.profile.mail.clone(), phones.into());
        Some(Notice { user, time, news, mail, phones, is_sent: false })
    }
}
