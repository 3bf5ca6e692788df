//! Sums up the records that follow some totals. Everything here blocks.

use std::collections::BTreeMap;
use std::ops::{ControlFlow, Range};
use std::sync::Arc;

use smol_str::SmolStr;
use watchword_admin_kit::history::statistics::recent_attempts::RecentAttempts;
use watchword_api::ReasonCode;
use watchword_cluster::{Cluster, HistoryError, HistoryKey, Order};
use watchword_core::access::role::UserScope;
use watchword_core::format::LoginPreview;
use watchword_core::history::record::Record;
use watchword_core::history::retention::Log;
use watchword_core::history::visibility::Visibility;
use watchword_core::id::{ClientId, DeviceId, UserId};
use watchword_core::login::attempt::{Asker, Attempt, Verdict};
use watchword_core::report::totals::{Day, FIRST_SIGN_IN, Series, Totals, TotalsBatch};
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_delivery::calendar;

use super::period::day_start;

/// The rows of one batch, which must fit into a log entry.
const ROWS_MAX: usize = 1_500;
/// The records of one batch.
const RECORDS_MAX: u64 = 100_000;
/// A later sign-in or use of the same day is written only after this time, so that the writes are bounded
/// by the number of users, and not by their sign-ins.
const PRECISION_MS: u64 = 60 * 60 * 1000;

/// Makes batches.
pub(super) struct Tally<'a> {
    cluster: &'a Cluster,
    state: &'a State,
    visibility: Visibility,
    zone: Arc<str>,
    scopes: &'a [UserScope],
}

/// What a sign-in counts for.
type Counter = (Day, ClientId, ReasonCode);

/// A batch while it is made.
#[derive(Default)]
struct Sums {
    counts: BTreeMap<Counter, i32>,
    returns: BTreeMap<(Day, u32), u32>,
    sign_ins: BTreeMap<UserId, Timestamp>,
    uses: BTreeMap<DeviceId, Timestamp>,
    attempts: RecentAttempts<Counter>,
    /// Attempts of earlier batches that have continued, each with its user and the record that says so.
    continued: Vec<(u64, Option<UserId>, u64)>,
    latest: Timestamp,
    /// The day that was looked up last. Nearly all records have the same.
    day: Option<(Day, Range<Timestamp>)>,
}

impl<'a> Tally<'a> {
    pub(super) fn new(cluster: &'a Cluster, state: &'a State) -> Self {
        let visibility = Visibility::of(state).with_any_time();
        Self { cluster, state, visibility, zone: state.settings().user_time_zone(), scopes: &[] }
    }

    /// Counts only the users whom all of `scopes` cover.
    pub(super) fn within(self, scopes: &'a [UserScope]) -> Self {
        Self { scopes, ..self }
    }

    /// Adds the records before `end` to `totals`, but no more than about `records_max`.
    pub(super) fn catch_up(
        &self,
        totals: &mut Totals,
        end: u64,
        records_max: u64,
    ) -> Result<(), HistoryError> {
        let last =
            totals.counted().max(self.state.history().first_whole()).saturating_add(records_max);
        loop {
            totals.add(&self.next_batch(totals, end)?, self.state);
            if totals.counted() >= end.min(last) {
                return Ok(());
            }
        }
    }

    /// The batch that follows `totals`, of records before `end`.
    pub(super) fn next_batch(
        &self,
        totals: &Totals,
        end: u64,
    ) -> Result<TotalsBatch, HistoryError> {
        let history = self.state.history();
        let first = totals.counted().max(history.first_whole()).min(end);
        let has_gap = totals.counted() < first || totals.counted_until() == Timestamp(0);
        let gap = has_gap.then(|| (totals.counted_until(), self.state.stored_since(Log::SignIns)));
        let mut next = end.min(first.saturating_add(RECORDS_MAX));
        let mut sums = Sums::default();
        let see = |number, record| {
            if sums.rows() >= ROWS_MAX {
                next = number;
                return ControlFlow::Break(());
            }
            self.see(&mut sums, totals, number, &record);
            ControlFlow::Continue(())
        };
        let records = first..end.min(first.saturating_add(RECORDS_MAX));
        self.cluster.visit_visible_history(
            &self.visibility,
            records,
            Order::OldestFirst,
            None,
            |_| true,
            see,
        )?;
        for (attempt, user, record) in std::mem::take(&mut sums.continued) {
            let counter =
                self.find(attempt, user, record)?.and_then(|it| self.counter(&mut sums, &it));
            sums.add(counter, -1);
        }
        let until = if next == history.next() { self.state.time() } else { sums.latest };
        let until = until.max(totals.counted_until()).max(gap.map_or(Timestamp(0), |(_, end)| end));
        Ok(TotalsBatch { next, until, gap, ..sums.into_batch() })
    }

    fn see(&self, sums: &mut Sums, totals: &Totals, number: u64, record: &Record) {
        match record {
            Record::Attempt { number, attempt } => {
                sums.latest = attempt.time.min(self.state.time());
                let counter = self.counter(sums, attempt);
                sums.attempts.push(*number, attempt.time, counter);
                sums.add(counter, 1);
                let Verdict::Accepted(by) = attempt.verdict else { return };
                let time = self.time_of(attempt);
                if let Some(device) = by.device() {
                    let known = sums.uses.get(&device).copied().or(totals.last_use(device));
                    if known.is_none_or(|known| time.ms_since(known) >= PRECISION_MS) {
                        sums.uses.insert(device, time);
                    }
                }
                if let Some(((day, ..), user)) = counter.zip(attempt.user) {
                    self.see_user(sums, totals, user, day, time);
                }
            }
            Record::WentOn { attempt, .. } if sums.attempts.contains(*attempt) => {
                let counted = sums.attempts.take_back(*attempt);
                sums.add(counted.map(|(_, counter)| counter), -1);
            }
            Record::WentOn { attempt, user } => sums.continued.push((*attempt, *user, number)),
            Record::Event(_) | Record::Signed(_) | Record::Explained { .. } => {}
        }
    }

    fn see_user(&self, sums: &mut Sums, totals: &Totals, user: UserId, day: Day, time: Timestamp) {
        let known = sums.sign_ins.get(&user).copied().or(totals.last_sign_in(user));
        // An offline site may hand in a sign-in that is older than the user's last one.
        if known > Some(time) {
            return;
        }
        let is_today =
            |known: Timestamp| sums.day.as_ref().is_some_and(|(_, today)| today.contains(&known));
        let pause = match known {
            None => FIRST_SIGN_IN,
            Some(known) if is_today(known) => 0,
            Some(known) => day.saturating_sub(calendar::day_number(known, &self.zone)),
        };
        if pause > 0 {
            *sums.returns.entry((day, pause)).or_default() += 1;
        }
        if pause > 0 || known.is_some_and(|known| time.ms_since(known) >= PRECISION_MS) {
            sums.sign_ins.insert(user, time);
        }
    }

    /// `None`: the attempt is no sign-in of its own, or its user is out of scope.
    fn counter(&self, sums: &mut Sums, attempt: &Attempt) -> Option<Counter> {
        let Asker::Client(client) = attempt.asker else { return None };
        let user = || attempt.user.and_then(|id| self.state.user(id)).map(Arc::as_ref);
        if attempt.is_superseded() || !self.scopes.iter().all(|scope| scope.covers(user())) {
            return None;
        }
        let time = self.time_of(attempt);
        let known = sums.day.take().filter(|(_, span)| span.contains(&time));
        let (day, _) = sums.day.insert(known.unwrap_or_else(|| {
            let day = calendar::day_number(time, &self.zone);
            (day, day_start(day, &self.zone)..day_start(day + 1, &self.zone))
        }));
        Some((*day, client, attempt.verdict.into()))
    }

    /// A record from a time when the clocks ran ahead counts for now.
    fn time_of(&self, attempt: &Attempt) -> Timestamp {
        attempt.decided().min(self.state.time())
    }

    /// The attempt of `user` with this number, unless another record before `before` has taken it off.
    fn find(
        &self,
        number: u64,
        user: Option<UserId>,
        before: u64,
    ) -> Result<Option<Attempt>, HistoryError> {
        let mut found = None;
        let see = |_, record| match record {
            Record::Attempt { number: other, attempt } => {
                found = (other == number).then_some(attempt);
                ControlFlow::Break(())
            }
            Record::WentOn { attempt, .. } if attempt == number => ControlFlow::Break(()),
            _ => ControlFlow::Continue(()),
        };
        let key = user.map(|user| HistoryKey::id(user.0));
        let is_wanted = |login: &LoginPreview<'_>| login.number <= number;
        self.cluster.visit_visible_history(
            &self.visibility,
            0..before,
            Order::NewestFirst,
            key,
            is_wanted,
            see,
        )?;
        Ok(found)
    }
}

impl Sums {
    fn add(&mut self, counter: Option<Counter>, count: i32) {
        if let Some(counter) = counter {
            *self.counts.entry(counter).or_default() += count;
        }
    }

    fn rows(&self) -> usize {
        self.counts.len()
            + self.returns.len()
            + self.sign_ins.len()
            + self.uses.len()
            + self.continued.len()
    }

    fn into_batch(self) -> TotalsBatch {
        let counts = self.counts.into_iter().filter(|(_, count)| *count != 0);
        let count = |((day, client, code), count): (Counter, i32)| {
            (day, Series { client, code: SmolStr::new_static(code.as_str()) }, count)
        };
        TotalsBatch {
            counts: counts.map(count).collect(),
            returns: self
                .returns
                .into_iter()
                .map(|((day, pause), count)| (day, pause, count))
                .collect(),
            sign_ins: self.sign_ins.into_iter().collect(),
            uses: self.uses.into_iter().collect(),
            ..TotalsBatch::default()
        }
    }
}
