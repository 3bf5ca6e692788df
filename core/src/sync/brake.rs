//! Which leavers may wait, and the time after which leavers are deleted.
//!
//! What a source says about a person counts at once, in any number. Only if many people of a run have
//! [vanished](super::Presence::Vanished), they wait for an approval: without their roles, and a day at most.
//!
//! Below feature level 6, `apply` holds all leavers beyond a limit for each hour, and nodes approve them.

use super::index::FIRST_USER;
use super::{Presence, SourceLink, Standing, SyncSource};
use crate::id::{SourceId, UserId};
use crate::limits::{LEAVER_WINDOW_MS, VANISHED_WAIT_MS};
use crate::mutant::Mutant;
use crate::state::State;
use crate::time::{DAY_MS, Timestamp};
use crate::user::UserEntry;

impl State {
    /// Whether leavers and removed members lose their access at once.
    pub(crate) fn narrows_at_once(&self) -> bool {
        self.rules().narrows_at_once && !Mutant::HoldLeavers.is_active()
    }

    /// Whether a leaver who is reported with `presence` may wait.
    pub(crate) fn may_wait(&self, presence: Presence) -> bool {
        presence == Presence::Vanished || !self.narrows_at_once()
    }

    /// Whether `leavers` of one run who may wait are so many that they do.
    pub(crate) fn holds_leavers(
        &self,
        id: SourceId,
        source: &SyncSource,
        leavers: usize,
        now: Timestamp,
    ) -> bool {
        if self.narrows_at_once() {
            return u32::try_from(leavers).unwrap_or(u32::MAX) > source.leaver_limit
                && !self.has_unsynced_long_gap(id);
        }
        self.brake_holds(id, source, leavers, now)
    }

    /// Whether the roles of a user do not count, because the user has vanished from the directory.
    pub fn has_suspended_roles(&self, id: UserId) -> bool {
        self.narrows_at_once()
            && self.link(id).is_some_and(|link| matches!(link.standing, Standing::Waiting { .. }))
    }

    /// Below feature level 6: the approval that a node must propose, so that no leaver and no removed
    /// member keeps access. Re-created entries and a stricter policy alone still wait for an administrator.
    pub fn overdue_approval(&self, source: SourceId) -> Option<u64> {
        if self.rules().narrows_at_once {
            return None;
        }
        let index = self.link_index(source).next()?;
        let only_restricts = |id| {
            self.group(id)
                .is_some_and(|it| it.grants.is_empty() && self.group_tightens_policy(&it.name))
        };
        let departures = index.departures.iter().filter(|((.., id), ())| !only_restricts(*id));
        let departures = departures.map(|(&(hold, ..), ())| hold);
        let last = index.waiting.iter().map(|(&(hold, _), ())| hold).chain(departures).max()?;
        (last > self.approved_hold(source) && self.recreated_count(source) == 0).then_some(last)
    }

    /// Whether `leavers` further leavers, those who wait and those of the last hour exceed the limit.
    pub(crate) fn brake_holds(
        &self,
        id: SourceId,
        source: &SyncSource,
        leavers: usize,
        now: Timestamp,
    ) -> bool {
        let first = (Timestamp(now.0.saturating_sub(LEAVER_WINDOW_MS)), FIRST_USER);
        let recent = self.link_index(id).flat_map(|it| it.counted.range(first..));
        let earlier = recent.count() + self.waiting_count(id);
        u32::try_from(earlier.saturating_add(leavers)).unwrap_or(u32::MAX) > source.leaver_limit
    }

    /// The leavers of a source who wait for an approval, the earliest first.
    pub fn waiting_leavers(&self, source: SourceId) -> impl Iterator<Item = UserEntry<'_>> {
        let first = (self.approved_hold(source) + 1, FIRST_USER);
        self.link_index(source)
            .flat_map(move |index| index.waiting.range(first..))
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
        self.due_leavers(source, now).chain(self.expired_leavers(source, now)).next().is_some()
            || self.approved_departures(source).next().is_some()
    }

    /// The leavers who are approved, or have waited as long as they may at `now`.
    pub(crate) fn due_leavers(
        &self,
        source: SourceId,
        now: Timestamp,
    ) -> impl Iterator<Item = UserId> {
        let overdue = self.waiting_leavers(source).take_while(move |(_, user)| {
            let standing = user.link.as_ref().map(|link| link.standing);
            let Some(Standing::Waiting { since, .. }) = standing else { return false };
            self.narrows_at_once() && now.ms_since(since) >= VANISHED_WAIT_MS
        });
        self.approved_leavers(source).chain(overdue.map(|(id, _)| id))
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
