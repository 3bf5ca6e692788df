//! The record of events about users: blocks, bypasses and new apps. Their logins are in
//! [`crate::login::attempt`].
//!
//! A lockout is no event. Otherwise somebody who guesses passwords could push all other events out
//! of the record.

use std::sync::Arc;

use crate::id::UserId;
use crate::limits::EVENTS_MAX;
use crate::persistent_map::OrdMap;
use crate::state::State;
use crate::time::Timestamp;
use crate::time_correction::Shift;
use crate::user::name::UserName;

/// [`UserEvent::by`] for things that only the user can do.
pub const BY_USER: &str = "the user";

/// [`UserEvent::by`] for an administrator who tests a login as the user.
pub const BY_TEST: &str = "a test by an administrator";

/// Something that was done about a user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UserEvent {
    /// The time.
    pub time: Timestamp,
    /// The user.
    pub user: UserId,
    /// The user's name at that time.
    pub username: UserName,
    /// The administrator who did it, [`BY_USER`] or [`BY_TEST`].
    pub by: Arc<str>,
    /// The event.
    pub kind: UserEventKind,
}

/// An event about a user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum UserEventKind {
    /// Every login is refused.
    Blocked {
        /// Until when; `None` for ever.
        until: Option<Timestamp>,
        /// The reason.
        reason: Arc<str>,
    },
    /// Blocks and locks are lifted.
    Unblocked {
        /// The reason, which may be empty.
        reason: Arc<str>,
    },
    /// One login needs no second factor.
    Bypassed {
        /// Until when.
        until: Timestamp,
        /// The reason.
        reason: Arc<str>,
    },
    /// An administrator took the bypass back.
    BypassWithdrawn,
    /// The user logged in with the bypass.
    BypassUsed,
    /// An administrator made a code that enrols an app.
    AppInvited,
    /// An app was enrolled by a code.
    AppEnrolled {
        /// The name of the phone.
        label: Arc<str>,
    },
}

/// The latest events.
#[derive(Clone, Default)]
pub struct Events {
    by_number: OrdMap<u64, Arc<UserEvent>>,
    /// Number of the next event. Numbers only give the order.
    next: u64,
}

impl Events {
    /// All that are kept, the oldest first.
    pub fn iter(&self) -> impl Iterator<Item = &UserEvent> {
        self.by_number.iter().map(|(_, event)| event.as_ref())
    }

    fn record(&mut self, event: UserEvent) {
        self.by_number.insert(self.next, Arc::new(event));
        self.next += 1;
        if self.by_number.len() > EVENTS_MAX
            && let Some(&(first, _)) = self.by_number.get_min()
        {
            self.by_number.remove(&first);
        }
    }

    /// Forgets the events about `user`.
    pub(crate) fn forget(&mut self, user: UserId) {
        let of_others = self.iter().filter(|event| event.user != user).cloned().collect();
        *self = Self::from_records(of_others);
    }

    /// Forgets the events before `time`.
    pub(crate) fn forget_before(&mut self, time: Timestamp) {
        while let Some(&(first, ref event)) = self.by_number.get_min()
            && event.time < time
        {
            self.by_number.remove(&first);
        }
    }

    pub(crate) fn correct_time(&mut self, shift: Shift) {
        let moved =
            |event: &UserEvent| UserEvent { time: shift.moment(event.time), ..event.clone() };
        *self = Self::from_records(self.iter().map(moved).collect());
    }

    pub(crate) fn from_records(records: Vec<UserEvent>) -> Self {
        let mut events = Self::default();
        records.into_iter().for_each(|event| events.record(event));
        events
    }
}

impl State {
    /// Returns the record of events about users.
    pub fn events(&self) -> &Events {
        &self.events
    }

    /// Records that `by` has done something about `user`.
    pub(crate) fn record_event(
        &mut self,
        time: Timestamp,
        user: UserId,
        by: &Arc<str>,
        kind: UserEventKind,
    ) {
        let Some(username) = self.user(user).map(|user| user.name.clone()) else { return };
        self.events.record(UserEvent { time, user, username, by: by.clone(), kind });
    }
}
