//! What people are told about changes of their accounts.
//!
//! Somebody who has taken over a session, or has deceived a help desk, may change the methods. So the
//! person hears of it by mail and by text, at the addresses that were known before the change, and can
//! object by a link. The [outbox](crate::outbox) sends each notice.

use std::sync::Arc;

use crate::factor::Factor;
use crate::format::Rules;
use crate::id::{AccessId, DeviceId, UserId};
use crate::limits::{NOTICE_MS, NOTICES_MAX, USER_NOTICES_MAX};
use crate::login::browser::Browser;
use crate::outbox::QUEUE_MS;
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
    /// What else was changed at the same time.
    pub more: Arc<[NoticeKind]>,
    /// The mail address before the change. May be empty.
    pub mail: Arc<str>,
    /// The phones that were texted or called before the change.
    pub phones: Arc<[Arc<str>]>,
    /// Whether it was sent.
    pub is_sent: bool,
    /// Who has made the change, if that is known.
    pub author: Option<NoticeAuthor>,
    /// The methods that are gone. The news has only their names.
    pub removed: Arc<[RemovedMethod]>,
}

/// Who has made a change, as far as its person needs to know.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NoticeAuthor {
    /// Somebody who has signed in as the person.
    Person {
        /// The browser of that session.
        browser: Browser,
        /// The address that the change came from. May be empty.
        address: Arc<str>,
    },
    /// Somebody who has the code of an invitation.
    Invited,
    /// An administrator, or a program with a key.
    Administrator,
    /// The person's source.
    Source,
    /// Somebody who holds the phone with the app.
    App,
    /// An administrator, with a bulk action or an import.
    Job,
}

/// A method that a change has removed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RemovedMethod {
    /// Its name, as in [`NoticeKind::Removed`].
    pub label: Arc<str>,
    /// What it was.
    pub factor: Factor,
    /// When it had been added.
    pub created: Timestamp,
}

/// What was changed about an account.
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
    /// There is no PIN any more.
    PinRemoved,
    /// There is another password, or none.
    Password,
    /// Notices and invitations go to another mail address, or to none.
    Mail,
    /// The user has another name.
    Renamed {
        /// The new name.
        name: Arc<str>,
    },
    /// A help desk has issued a temporary access pass.
    AccessPass,
    /// Somebody who got past the first factor has guessed passcodes.
    Guessing,
    /// That has used up the guess budget.
    GuessBudgetSpent,
}

impl NoticeKind {
    /// Whether it warns of guesses. Such a notice has no author, and nothing was changed.
    pub fn is_about_guesses(&self) -> bool {
        matches!(self, Self::Guessing | Self::GuessBudgetSpent)
    }
}

impl Notice {
    /// Everything that was changed.
    pub fn all_news(&self) -> impl Iterator<Item = &NoticeKind> {
        std::iter::once(&self.news).chain(self.more.iter())
    }

    /// The same notice, with its author.
    pub(crate) fn by(self, author: NoticeAuthor) -> Self {
        Self { author: Some(author), ..self }
    }

    /// The methods that were added.
    pub(crate) fn added(&self) -> impl Iterator<Item = DeviceId> {
        self.all_news().filter_map(|news| match news {
            NoticeKind::Added { device, .. } => Some(*device),
            _ => None,
        })
    }
}

/// The notices of the last days, by number. That is the log index of the change, unless earlier
/// entries have made more notices than there were entries.
#[derive(Clone, Default)]
pub struct Notices {
    by_number: OrdMap<u64, Arc<Notice>>,
    by_user: OrdMap<(UserId, u64), ()>,
    unsent: OrdMap<u64, ()>,
    /// The lowest number that no notice has had.
    pub(crate) next: u64,
}

impl Notices {
    /// The notice with this number.
    pub fn get(&self, number: u64) -> Option<&Arc<Notice>> {
        self.by_number.get(&number)
    }

    /// Changes whenever there is a new one.
    pub fn next_number(&self) -> u64 {
        self.next
    }

    /// Whether the notice with this number has yet to be sent.
    pub fn is_unsent(&self, number: u64) -> bool {
        self.unsent.contains_key(&number)
    }

    /// Those that nobody has sent yet, the oldest first.
    pub fn unsent(&self) -> impl Iterator<Item = (u64, &Arc<Notice>)> {
        self.unsent.iter().filter_map(|(&number, ())| Some((number, self.get(number)?)))
    }

    /// The numbers of the notices of `user`, the oldest first.
    pub(crate) fn of_user(&self, user: UserId) -> impl Iterator<Item = u64> {
        let all = self.by_user.range((user, 0)..);
        all.take_while(move |((whose, _), ())| *whose == user).map(|(&(_, number), ())| number)
    }

    /// Forgets the notices whose links have expired at `now`, unless they still wait in the outbox.
    pub(crate) fn forget_expired(&mut self, now: Timestamp, rules: Rules) {
        let unsent_ms = if rules.has_outbox { QUEUE_MS } else { NOTICE_MS };
        while let Some(&(first, ref oldest)) = self.by_number.get_min()
            && now.ms_since(oldest.time) >= if oldest.is_sent { NOTICE_MS } else { unsent_ms }
        {
            self.remove(first);
        }
    }

    /// Records that a notice was sent.
    pub(crate) fn mark_sent(&mut self, number: u64) {
        self.unsent.remove(&number);
        if let Some(notice) = self.by_number.get_mut(&number) {
            Arc::make_mut(notice).is_sent = true;
        }
    }

    /// Takes a notice to which its person has objected, and all later ones of the same person.
    pub(crate) fn take_from(&mut self, number: u64, user: UserId) -> Vec<Arc<Notice>> {
        let later: Vec<_> = self.of_user(user).filter(|later| *later >= number).collect();
        later.into_iter().filter_map(|number| self.remove(number)).collect()
    }

    pub(crate) fn correct_time(&mut self, shift: Shift) {
        let moved = |(&number, notice): (&u64, &Arc<Notice>)| {
            let removed = notice.removed.iter().cloned();
            let removed =
                removed.map(|it| RemovedMethod { created: shift.moment(it.created), ..it });
            let (time, removed) = (shift.moment(notice.time), removed.collect());
            (number, Arc::new(Notice { time, removed, ..Notice::clone(notice) }))
        };
        *self = Self {
            next: self.next,
            ..Self::from_records(self.by_number.iter().map(moved).collect())
        };
    }

    /// Forgets the notices of `user`.
    pub(crate) fn forget(&mut self, user: UserId) {
        drop(self.take_from(0, user));
    }

    pub(crate) fn records(&self) -> &OrdMap<u64, Arc<Notice>> {
        &self.by_number
    }

    pub(crate) fn from_records(records: Vec<(u64, Arc<Notice>)>) -> Self {
        let mut notices = Self::default();
        records.into_iter().for_each(|(number, notice)| notices.insert(number, notice));
        notices
    }

    fn insert(&mut self, number: u64, notice: Arc<Notice>) {
        self.remove(number);
        self.by_user.insert((notice.user, number), ());
        if !notice.is_sent {
            self.unsent.insert(number, ());
        }
        self.by_number.insert(number, notice);
    }

    fn remove(&mut self, number: u64) -> Option<Arc<Notice>> {
        let notice = self.by_number.remove(&number)?;
        self.by_user.remove(&(notice.user, number));
        self.unsent.remove(&number);
        Some(notice)
    }
}

impl Device {
    /// What a notice calls it. Administrators often give a device no label.
    pub fn shown_name(&self) -> Arc<str> {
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

    /// What the link in a notice is bound to: its cluster, its person and its change. The number alone
    /// would not do: after a restore or `recover`, another change may have the same log index.
    pub fn link_binding(&self, number: u64) -> Option<Vec<u8>> {
        let notice = self.notices.get(number)?;
        let (number, time) = (number.to_be_bytes(), notice.time.0.to_be_bytes());
        Some([&self.nodes.cluster().0[..], &notice.user.0, &number, &time].concat())
    }

    /// The notice with this number, if its person can still object at `now`.
    pub fn disputable_notice(&self, number: u64, now: Timestamp) -> Option<&Arc<Notice>> {
        self.notices.get(number).filter(|notice| now.ms_since(notice.time) < NOTICE_MS)
    }

    /// The methods that `user` loses by objecting to a notice: those that this change or a later one
    /// has added.
    pub fn disputed_methods(&self, number: u64, user: UserId) -> Vec<DeviceId> {
        let later = self.notices.of_user(user).filter(|later| *later >= number);
        let notices = later.filter_map(|number| self.notices.get(number));
        let added: Vec<_> = notices.flat_map(|notice| notice.added()).collect();
        let held = self.user(user).into_iter().flat_map(|user| user.devices.iter().copied());
        held.filter(|device| added.contains(device)).collect()
    }

    /// Whether an objection blocks `user`. Nobody could unblock the last owner.
    pub fn dispute_blocks(&self, user: UserId) -> bool {
        match self.rules().keeps_owner {
            true => !self.is_last_owner(user),
            false => self.check_owner_stays(user).is_ok(),
        }
    }

    /// Somebody who acts in this session, from the address `from`. Empty: that of the sign-in.
    pub(crate) fn author_in(&self, session: AccessId, from: &str) -> NoticeAuthor {
        let session = self.accesses.get(session);
        let address = match (from, session) {
            ("", Some(session)) => session.label.clone(),
            _ => from.into(),
        };
        NoticeAuthor::Person { browser: session.map(|it| it.browser).unwrap_or_default(), address }
    }

    /// Keeps a notice for a week, and forgets older ones.
    pub(crate) fn add_notice(&mut self, index: u64, mut notice: Notice) {
        if !self.rules().describes_notices {
            (notice.author, notice.more, notice.removed) = Default::default();
        }
        let number = index.max(self.notices.next);
        if self.rules().numbers_notices {
            // A trial on a copy of the state has the highest index.
            self.notices.next = number.saturating_add(1);
        }
        let displaced = match self.rules().limits_notices_by_user {
            true => self.displaced_notice(notice.user),
            false if self.notices.by_number.len() < NOTICES_MAX => None,
            false => self.notices.by_number.get_min().map(|(oldest, _)| *oldest),
        };
        if let Some(displaced) = displaced {
            self.notices.remove(displaced);
        }
        self.notices.forget_expired(notice.time, self.rules());
        self.notices.insert(number, Arc::new(notice));
    }

    /// The notice that makes room if `user` has too many: the latest whose objection would remove no
    /// method. So a thief cannot end the first links by further changes, or hide a method.
    fn displaced_notice(&self, user: UserId) -> Option<u64> {
        let theirs: Vec<_> = self.notices.of_user(user).collect();
        if theirs.len() < USER_NOTICES_MAX {
            return None;
        }
        // A token from stock may have been added again and again. Its latest notice is enough.
        let mut unseen = self.user(user)?.devices.to_vec();
        theirs.into_iter().rev().find(|&number| {
            let before = unseen.len();
            for device in self.notices.get(number).into_iter().flat_map(|notice| notice.added()) {
                unseen.retain(|held| *held != device);
            }
            unseen.len() == before
        })
    }
}
