//! The brake on leavers, and the time after which they are deleted.
//!
//! Only so many people of a source leave within an hour without an approval. The count is kept in
//! the state, so many small runs and single SCIM requests add up. If a batch would exceed the limit,
//! all of its leavers wait, and so do later ones until somebody approves.

use std::ops::Bound::Included;

use super::index::FIRST_USER;
use super::{SourceLink, SyncSource};
use crate::id::{SourceId, UserId};
use crate::limits::LEAVER_WINDOW_MS;
use crate::state::State;
use crate::time::{DAY_MS, Timestamp};
use crate::user::UserEntry;

impl State {
    /// Whether `leavers` further leavers would have to wait at `now`. `source` may be a draft.
    pub fn brake_holds(
        &self,
        id: SourceId,
        source: &SyncSource,
        leavers: usize,
        now: Timestamp,
    ) -> bool {
        let first = (Timestamp(now.0.saturating_sub(LEAVER_WINDOW_MS)), FIRST_USER);
        let recent = self.link_index(id).flat_map(|it| it.counted.range_from(Included(&first)));
        let earlier = recent.count() + self.waiting_count(id);
        u32::try_from(earlier.saturating_add(leavers)).unwrap_or(u32::MAX) > source.leaver_limit
    }

    /// The leavers of a source who wait for an approval, the earliest first.
    pub fn waiting_leavers(&self, source: SourceId) -> impl Iterator<Item = UserEntry<'_>> {
        let first = (self.approved_hold(source) + 1, FIRST_USER);
        self.link_index(source)
            .flat_map(move |index| index.waiting.range_from(Included(&first)))
            .filter_map(|(&(_, id), ())| self.entry(id))
    }

    /// How many leavers of a source wait for an approval.
    pub fn waiting_count(&self, source: SourceId) -> usize {
        let all: usize = self.link_index(source).map(|index| index.waiting.len()).sum();
        all - self.approved_leavers(source).count()
    }

    /// What an approval names to cover those who wait now, and nobody who begins to wait later.
    pub fn waiting_version(&self, source: SourceId) -> u64 {
        self.source_status(source).map_or(0, |status| status.holds)
    }

    /// How many leavers of a source are disabled.
    pub fn leaver_count(&self, source: SourceId) -> usize {
        self.link_index(source).map(|index| index.left.len()).sum()
    }

    /// From when on the user with this link may be deleted. `None`: never, or it is no leaver.
    pub fn deletion_time(&self, link: &SourceLink) -> Option<Timestamp> {
        let (since, days) = (link.left()?, self.source(link.source)?.delete_after_days?);
        (!self.must_remember_leavers()).then(|| since.plus_ms(u64::from(days) * DAY_MS))
    }

    /// Whether some client lets unknown users pass. A leaver who was forgotten would be one of them.
    pub(super) fn must_remember_leavers(&self) -> bool {
        self.clients().any(|(_, client)| !client.policy.require_user_match)
    }

    /// Whether [`SweepLeavers`](crate::command::SweepLeavers) has anything to do at `now`.
    pub fn needs_sweep(&self, source: SourceId, now: Timestamp) -> bool {
        self.approved_leavers(source).chain(self.expired_leavers(source, now)).next().is_some()
            || self.approved_departures(source).next().is_some()
    }

    /// The leavers who are approved, but not yet disabled.
    pub fn approved_leavers(&self, source: SourceId) -> impl Iterator<Item = UserId> {
        let approved = self.approved_hold(source);
        let waiting = self.link_index(source).flat_map(|index| index.waiting.iter());
        waiting.take_while(move |((hold, _), ())| *hold <= approved).map(|(&(_, id), ())| id)
    }

    /// The leavers whose time is over at `now`. For a directory, a run must have succeeded since then:
    /// while runs fail, or after a restore, nobody knows who has come back.
    pub(crate) fn expired_leavers(
        &self,
        id: SourceId,
        now: Timestamp,
    ) -> impl Iterator<Item = UserId> {
        let known_until = self.sources.records.get(&id).and_then(|record| match &record.source {
            source if source.is_paused => None,
            source if source.directory().is_none() => Some(now),
            _ => record.status.succeeded,
        });
        let is_over = move |user: &UserId| {
            let due = self.link(*user).and_then(|link| self.deletion_time(link));
            due.zip(known_until).is_some_and(|(due, known_until)| due <= known_until)
        };
        let left = self.link_index(id).flat_map(|index| index.left.iter());
        let expired = left.map(|(&(_, user), ())| user).take_while(is_over);
        expired.filter(|&user| {
            self.deletion_hold(user).is_none() && self.check_owner_stays(user).is_ok()
        })
    }

    pub(super) fn approved_hold(&self, source: SourceId) -> u64 {
        self.source_status(source).map_or(0, |status| status.approved)
    }
}
