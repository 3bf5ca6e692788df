//! Forgets what has outlived its retention, wherever the state has a copy of it.
//!
//! Checkpoints do this, so it also happens while nobody logs in. Backups are copies of the state,
//! and each node removes from its archive the segments that the state has forgotten.
//!
//! The wall clock alone only hides a record. Deletion also needs the *measured time*, which the leaders
//! advance by their monotonic clocks, so a wrong date deletes nothing. A shorter retention waits for
//! [`RETENTION_HOLD_MS`] by both clocks.

use super::record::Record;
use super::{History, Segment};
use crate::limits::{MEASURED_TIME_STEP_MS, MEASURED_TIME_STEP_MS_MAX, RETENTION_HOLD_MS};
use crate::persistent_map::OrdMap;
use crate::settings::Value;
use crate::state::State;
use crate::time::{DAY_MS, Timestamp};
use crate::time_correction::Shift;

/// One of the two logs in the history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Log {
    /// The sign-in log.
    SignIns,
    /// The audit log.
    Audit,
}

/// How long the logs are kept.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Retention {
    /// The sign-in log, in days.
    pub sign_in_days: u64,
    /// The audit log, in days. Never less than the sign-in log.
    pub audit_days: u64,
}

/// A retention that still holds although the settings were shortened.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RetentionHold {
    /// The retention before.
    pub former: Retention,
    /// When the settings take effect.
    pub until: Timestamp,
    /// The same by the measured time.
    pub(crate) measured_until: Timestamp,
}

impl Log {
    /// The log that `record` belongs to.
    pub fn of(record: &Record) -> Self {
        if matches!(record, Record::Event(_)) { Self::Audit } else { Self::SignIns }
    }
}

impl Retention {
    /// How long `log` is kept, in days.
    pub fn days(self, log: Log) -> u64 {
        match log {
            Log::SignIns => self.sign_in_days,
            Log::Audit => self.audit_days,
        }
    }

    /// Whether it keeps either log for less time than `other`.
    pub fn is_shorter_than(self, other: Self) -> bool {
        self.sign_in_days < other.sign_in_days || self.audit_days < other.audit_days
    }

    fn at_least(self, other: Self) -> Self {
        Self {
            sign_in_days: self.sign_in_days.max(other.sign_in_days),
            audit_days: self.audit_days.max(other.audit_days),
        }
    }

    fn ms(self, log: Log) -> u64 {
        self.days(log).saturating_mul(DAY_MS)
    }
}

impl State {
    /// The retention that the settings ask for.
    pub fn configured_retention(&self) -> Retention {
        let sign_in_days = self.settings.history_days();
        let own_days = if self.rules().protects_logs { self.settings.audit_days() } else { 0 };
        Retention { sign_in_days, audit_days: own_days.max(sign_in_days) }
    }

    /// The retention that is in effect.
    pub fn retention(&self) -> Retention {
        self.retention_with(self.retention_hold())
    }

    /// The longer retention that stays in effect for now, if the settings were shortened.
    pub fn retention_hold(&self) -> Option<RetentionHold> {
        self.history.hold.filter(|hold| self.time < hold.until)
    }

    fn retention_with(&self, hold: Option<RetentionHold>) -> Retention {
        let configured = self.configured_retention();
        hold.map_or(configured, |hold| configured.at_least(hold.former))
    }

    /// The time of the oldest sign-in that is kept.
    pub fn history_since(&self) -> Timestamp {
        self.shown_since(Log::SignIns)
    }

    /// Nobody is shown a record of `log` from before this time, even if it is still in a file.
    pub fn shown_since(&self, log: Log) -> Timestamp {
        if !self.rules().keeps_history {
            return Timestamp(0);
        }
        let kept_ms = self.retention().ms(log);
        let by_clock = self.time.minus_ms(kept_ms);
        if !self.rules().protects_logs {
            return by_clock;
        }
        // Otherwise somebody could turn the clocks back, and leave records that look expired.
        let pairs = self.history.segments_of(log).zip(self.history.segments_of(log).skip(1));
        let backdated = pairs.filter(|((_, earlier), (_, later))| {
            later.since < earlier.since && !self.history.has_outlived(later, kept_ms)
        });
        backdated.map(|(_, (_, later))| later.since).fold(by_clock, Timestamp::min)
    }

    /// From this time on, `log` lacks no record.
    pub fn complete_since(&self, log: Log) -> Timestamp {
        self.stored_since(log).max(self.shown_since(log))
    }

    /// The same, counting the records that are too old to be shown but not yet deleted.
    pub fn stored_since(&self, log: Log) -> Timestamp {
        let oldest = self.history.segments_of(log).map(|(_, segment)| segment.since).min();
        oldest.unwrap_or(self.time)
    }

    /// What `log` has from before this time has expired by both clocks, and may be deleted.
    pub(crate) fn expired_before(&self, log: Log) -> Timestamp {
        if !self.rules().protects_logs {
            return self.shown_since(log);
        }
        let kept_ms = self.retention_with(self.history.hold).ms(log);
        let by_clock = self.time.minus_ms(kept_ms);
        let segments = self.history.segments_of(log).map(|(_, segment)| segment);
        let recent = segments.filter(|segment| !self.history.has_outlived(segment, kept_ms));
        recent.map(|segment| segment.since).fold(by_clock, Timestamp::min)
    }

    /// Starts or ends the hold, after the settings have changed from the retention `before`.
    pub(crate) fn follow_retention(&mut self, before: Retention) {
        if !self.rules().protects_logs {
            return;
        }
        let configured = self.configured_retention();
        let history = &mut self.history;
        if configured.is_shorter_than(before) {
            let measured = history.measured.plus_ms(MEASURED_TIME_STEP_MS);
            history.hold = Some(RetentionHold {
                former: history.hold.map_or(before, |hold| before.at_least(hold.former)),
                until: self.time.plus_ms(RETENTION_HOLD_MS),
                measured_until: measured.plus_ms(RETENTION_HOLD_MS),
            });
        }
        history.hold.take_if(|hold| !configured.is_shorter_than(hold.former));
    }

    /// Begins the measured time. A cluster that `has_logs` already keeps its one retention for both.
    pub(crate) fn begin_protecting_logs(&mut self, has_logs: bool) {
        let now = self.time;
        let dated = |(first, segment): (u64, Segment)| {
            (first, Segment { measured_until: segment.since.plus_ms(DAY_MS).min(now), ..segment })
        };
        self.history.segments = self.history.segments().map(dated).collect();
        self.history.measured = now;
        if has_logs {
            self.settings.values.insert("audit.days".into(), Value::Integer(0));
        }
    }

    /// Forgets the sign-ins and changes that have expired.
    pub(crate) fn forget_expired(&mut self) {
        if !self.rules().expires_all_copies {
            return;
        }
        let now = self.time;
        let measured = self.history.measured;
        self.history.hold.take_if(|hold| hold.until <= now && hold.measured_until <= measured);
        let sign_ins_before = self.expired_before(Log::SignIns);
        if self.rules().protects_logs
            && let Some(last) = self.history.last_expired(Log::SignIns, sign_ins_before, now)
        {
            let following = self.history.segments().map(|(first, _)| first).find(|it| *it > last);
            self.history.sign_ins_from = following.unwrap_or(self.history.next);
        }
        let audit_before = self.expired_before(Log::Audit);
        self.privileges.forget_before(audit_before);
        if let Some(last) = self.history.last_expired(Log::Audit, audit_before, now) {
            self.history.forget_through(last);
            self.forget_old_undone_imports();
        }
        self.forget_expired_copies();
    }

    /// This state as a backup holds it. A journal continues only the exact state.
    #[must_use]
    pub fn into_saved(self) -> Self {
        if self.rules().backs_up_continuously { self } else { self.for_backup() }
    }

    /// This state without what has expired or was erased. The replicas themselves must keep some of
    /// that while nodes of release 06e0438 may be among them.
    #[must_use]
    pub fn for_backup(mut self) -> Self {
        self.forget_expired_copies();
        // They concern the old cluster's nodes, and may name an erased user.
        self.incidents = OrdMap::default();
        self.audit_notices = OrdMap::default();
        self.transactions.staged = None;
        let erased: Vec<_> = self.history.erased().collect();
        erased.into_iter().for_each(|(person, _)| self.forget_addresses_of(person));
        self
    }

    fn forget_expired_copies(&mut self) {
        let since = self.expired_before(Log::SignIns);
        self.attempts.anonymise_before(since);
        self.events.forget_before(since);
        // These drop their old entries only when a new one comes, which may be never.
        self.notices.forget_expired(self.time, self.rules());
        self.receipts.forget_expired(self.time);
        self.recent_logins.forget_old(since);
        self.browsers.forget_expired(self.time);
        self.burst_answers.forget_old(self.time);
        self.accesses.forget_old(since);
        self.held_replies.forget_old(since);
    }
}

impl History {
    /// Advances the measured time to `time`, as far as one step may go.
    pub(crate) fn advance_measured(&mut self, time: Timestamp) {
        let latest = self.measured.plus_ms(MEASURED_TIME_STEP_MS_MAX);
        self.measured = time.clamp(self.measured, latest);
    }

    /// The records keep their dates. Only the hold must not last until a time that a wrong clock has set.
    pub(crate) fn correct_time(&mut self, shift: Shift) {
        if let Some(hold) = &mut self.hold {
            let since = hold.until.minus_ms(RETENTION_HOLD_MS);
            hold.until = shift.end(since, hold.until);
        }
    }

    /// The segments that have records of `log`.
    fn segments_of(&self, log: Log) -> impl Iterator<Item = (u64, Segment)> {
        let from = match log {
            Log::SignIns => self.sign_ins_from,
            Log::Audit => 0,
        };
        let segments = self.segments.range(from..);
        segments.map(|(first, segment)| (*first, *segment))
    }

    /// Whether all records of `segment` are older than `ms` by the measured time.
    fn has_outlived(&self, segment: &Segment, ms: u64) -> bool {
        self.measured.ms_since(segment.measured_until) >= ms
    }

    /// The last segment of `log` from the days before that of `since`. No segment outlasts its day.
    fn last_expired(&self, log: Log, since: Timestamp, now: Timestamp) -> Option<u64> {
        let kept = Timestamp(since.0 - since.0 % DAY_MS)..=now;
        // A segment that a wrong clock has dated into the future goes with the next one.
        let before = self.segments_of(log).take_while(|(_, it)| !kept.contains(&it.since));
        before.filter(|(_, segment)| segment.since <= now).last().map(|(first, _)| first)
    }

    /// Forgets each segment whose successor has begun before `since`, as release 06e0438 does.
    pub(super) fn forget_ended_before(&mut self, since: Timestamp) {
        let pairs = self.segments().zip(self.segments().skip(1));
        let ended = pairs.take_while(|(_, (_, next))| next.since < since).last();
        if let Some(((last, _), _)) = ended {
            self.forget_through(last);
        }
    }

    /// Forgets the segment that begins with record `last`, and all before it.
    fn forget_through(&mut self, last: u64) {
        while let Some(&first) = self.segments.get_min().map(|(first, _)| first)
            && first <= last
        {
            self.segments.remove(&first);
        }
        // Nothing is left to erase of the others.
        let first = self.first();
        self.erased = self.erased().filter(|(_, until)| *until > first).collect();
    }
}
