//! Finds out what a person must hear of, by comparing the account before and after a change. So no
//! command has to say what it changes, and none can forget to.

use std::sync::Arc;

use crate::factor::recovery::RecoveryDigest;
use crate::id::{DeviceId, UserId};
use crate::provider::Medium;
use crate::state::State;
use crate::time::Timestamp;
use crate::user::User;
use crate::user::device::Device;
use crate::user::notice::{Notice, NoticeAuthor, NoticeKind, RemovedMethod};

/// A user with all devices, at one moment.
pub(crate) struct Account {
    id: UserId,
    user: Arc<User>,
    devices: Vec<(DeviceId, Arc<Device>)>,
    pass: Option<RecoveryDigest>,
}

impl Account {
    /// A notice to the addresses of this account.
    pub(crate) fn notice(&self, time: Timestamp, news: NoticeKind) -> Notice {
        self.notice_of_all(time, news, Vec::new())
    }

    /// The same for a method that was added, with those that it has replaced in `state`.
    pub(crate) fn notice_of_replacement(&self, state: &State, added: NoticeKind) -> Notice {
        let gone = state.account(self.id).map(|now| self.devices_not_in(&now)).unwrap_or_default();
        let more = gone.into_iter().map(|(_, label)| NoticeKind::Removed { label });
        self.notice_of_all(state.time(), added, more.collect())
    }

    fn notice_of_all(&self, time: Timestamp, news: NoticeKind, more: Vec<NoticeKind>) -> Notice {
        let removed = std::iter::once(&news).chain(&more).filter_map(|news| match news {
            NoticeKind::Removed { label } => self.method_named(label),
            _ => None,
        });
        let removed = removed.collect();
        let phones = self.devices.iter().filter_map(|(_, device)| device.phone());
        let mut phones: Vec<_> = phones.map(|phone| phone.number.clone()).collect();
        phones.sort_unstable();
        phones.dedup();
        let (mail, phones) = (self.user.profile.mail.clone(), phones.into());
        let (user, more) = (self.id, more.into());
        Notice { user, time, news, more, mail, phones, is_sent: false, author: None, removed }
    }

    /// The method with this name. `None` also if there are several: a wrong date would mislead.
    fn method_named(&self, label: &Arc<str>) -> Option<RemovedMethod> {
        let mut named = self.devices.iter().filter(|(_, device)| device.shown_name() == *label);
        let (_, device) = named.next().filter(|_| named.next().is_none())?;
        Some(RemovedMethod {
            label: label.clone(),
            factor: device.factor(),
            created: device.created,
        })
    }

    /// How the ways in differ from those of the account `before`.
    fn news_since(&self, before: &Self, now: Timestamp) -> Vec<NoticeKind> {
        let added = self.devices_not_in(before);
        // New recovery codes take the place of the old ones, under the same name.
        let mut removed = before.devices_not_in(self);
        removed.retain(|(_, label)| added.iter().all(|(_, new)| new != label));
        let added = added.into_iter().map(|(device, label)| NoticeKind::Added { device, label });
        let removed = removed.into_iter().map(|(_, label)| NoticeKind::Removed { label });

        let (old, new) = (&*before.user, &*self.user);
        let differs = |revision: fn(&User) -> Option<u64>| revision(old) != revision(new);
        // A new data key changes only the hash. Forgetting the NT hash changes only the revision.
        let has_other_password = differs(|user| Some(user.password.as_ref()?.revision))
            && old.password.as_ref().map(|it| &it.hash) != new.password.as_ref().map(|it| &it.hash);
        let has_other_pin = differs(|user| Some(user.pin.as_ref()?.revision));
        let has_other_bypass = differs(|user| Some(user.bypass.as_ref()?.revision));
        let others = [
            (has_other_password, NoticeKind::Password),
            (has_other_pin && new.pin.is_some(), NoticeKind::Pin),
            (has_other_pin && new.pin.is_none(), NoticeKind::PinRemoved),
            (has_other_bypass && new.bypass_at(now).is_some(), NoticeKind::Bypass),
            (self.pass.is_some() && self.pass != before.pass, NoticeKind::AccessPass),
            (old.name != new.name, NoticeKind::Renamed { name: new.name.as_str().into() }),
            (
                old.profile.mail != new.profile.mail && !old.profile.mail.is_empty(),
                NoticeKind::Mail,
            ),
        ];
        let others = others.into_iter().filter_map(|(is_so, news)| is_so.then_some(news));
        added.chain(removed).chain(others).collect()
    }

    /// The devices that the user has got since, in `state`.
    pub(crate) fn added_since(&self, state: &State) -> Vec<DeviceId> {
        let held = state.user(self.id).into_iter().flat_map(|user| user.devices.iter().copied());
        held.filter(|device| !self.user.devices.contains(device)).collect()
    }

    /// The devices that `other` lacks, with their names.
    fn devices_not_in(&self, other: &Self) -> Vec<(DeviceId, Arc<str>)> {
        let own = self.devices.iter().filter(|(id, _)| !other.user.devices.contains(id));
        own.map(|(id, device)| (*id, device.shown_name())).collect()
    }
}

impl State {
    /// The account of a user as it is now.
    pub(crate) fn account(&self, id: UserId) -> Option<Account> {
        let user = self.user(id)?;
        let devices = self.devices_of(user).map(|(id, device)| (id, device.clone())).collect();
        let pass = self.access_pass(id, self.time).map(|pass| pass.digest);
        Some(Account { id, user: user.clone(), devices, pass })
    }

    /// Tells a person what somebody else has changed since the account was as `before`.
    pub(crate) fn announce_change(&mut self, number: u64, before: &Account, author: NoticeAuthor) {
        let is_wanted =
            self.rules().announces_all_changes && self.settings.notify_changes_by_others() == 1;
        let Some(notice) = self.notice_since(before).filter(|_| is_wanted) else { return };
        // An objection to an earlier notice also removes the methods of all later ones.
        if self.can_deliver(&notice) || self.notices.of_user(before.id).next().is_some() {
            self.add_notice(number, notice.by(author));
        }
    }

    fn notice_since(&self, before: &Account) -> Option<Notice> {
        let mut news = self.account(before.id)?.news_since(before, self.time).into_iter();
        let first = news.next()?;
        Some(before.notice_of_all(self.time, first, news.collect()))
    }

    pub(crate) fn can_deliver(&self, notice: &Notice) -> bool {
        let carries = |medium| !self.carriers(medium).is_empty();
        (!notice.mail.is_empty() && carries(Medium::Mail))
            || (!notice.phones.is_empty() && carries(Medium::Text))
    }
}
