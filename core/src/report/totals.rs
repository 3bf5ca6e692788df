//! Daily figures that outlive the logs, and when each user and method was last used.
//!
//! A sign-in does not touch them. The leader reads the sign-in log behind it, and proposes the sums in
//! batches. The same code fills them from the logs that exist at an upgrade.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use smol_str::SmolStr;

use super::coverage::Coverage;
use crate::history::retention::Log;
use crate::id::{ClientId, DeviceId, UserId};
use crate::persistent_map::OrdMap;
use crate::state::State;
use crate::time::{DAY_MS, Timestamp};
use crate::time_correction::Shift;

/// A date in the cluster's time zone, as days since 1970.
pub type Day = u32;

/// In place of the days since a user's previous sign-in: there was none.
pub const FIRST_SIGN_IN: u32 = u32::MAX;

/// All totals.
#[derive(Clone, Default)]
pub struct Totals {
    /// The number of the first record that is not counted.
    pub(crate) counted: u64,
    /// The records until this time are counted.
    pub(crate) counted_until: Timestamp,
    /// The times whose sign-ins are unknown, from and until.
    pub(crate) gaps: Arc<Vec<(Timestamp, Timestamp)>>,
    /// A short number for each series, because each day repeats it.
    pub(crate) series: OrdMap<Series, u32>,
    /// The latest name of each application, for when it is deleted.
    pub(crate) applications: OrdMap<ClientId, Arc<str>>,
    /// Sign-ins by day and series.
    pub(crate) counts: OrdMap<(Day, u32), u32>,
    /// Users who signed in, by day and by the days since they last did. A user counts for a period on the
    /// one day whose previous sign-in lies before it. So any period has its distinct users, without a name.
    pub(crate) returns: OrdMap<(Day, u32), u32>,
    /// The coverage, from each day on which it changed.
    pub(crate) coverage: OrdMap<Day, Arc<Coverage>>,
    pub(crate) last_sign_ins: OrdMap<UserId, Timestamp>,
    pub(crate) last_uses: OrdMap<DeviceId, Timestamp>,
    /// The reports about the days before this one were emailed.
    pub(crate) mailed_until: Day,
}

/// Sign-ins that are counted together.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Series {
    /// Their application.
    pub client: ClientId,
    /// Their reason code, which names the method or why they were denied.
    pub code: SmolStr,
}

/// What some consecutive records add.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TotalsBatch {
    /// The number of the first record that it leaves to the next batch.
    pub next: u64,
    /// The time up to which all is counted then.
    pub until: Timestamp,
    /// A time before it whose records were gone: from and until.
    pub gap: Option<(Timestamp, Timestamp)>,
    /// Sign-ins by day and series. One that has continued is taken off again, so a sum may be negative.
    pub counts: Vec<(Day, Series, i32)>,
    /// Users by day, and by the days since their previous sign-in.
    pub returns: Vec<(Day, u32, u32)>,
    /// The latest sign-ins of users.
    pub sign_ins: Vec<(UserId, Timestamp)>,
    /// The latest uses of methods.
    pub uses: Vec<(DeviceId, Timestamp)>,
}

impl Totals {
    /// Empty totals that begin with the record `first`.
    pub fn beginning_at(first: u64) -> Self {
        Self { counted: first, ..Self::default() }
    }

    /// The number of the first record that is not counted.
    pub fn counted(&self) -> u64 {
        self.counted
    }

    /// The time up to which all is counted. Zero: nothing is yet.
    pub fn counted_until(&self) -> Timestamp {
        self.counted_until
    }

    /// The times whose sign-ins are unknown. The first is that before the totals began.
    pub fn gaps(&self) -> impl Iterator<Item = Range<Timestamp>> {
        self.gaps.iter().map(|(from, until)| *from..*until)
    }

    /// The sign-ins of `days`, by day and series.
    pub fn counts(&self, days: Range<Day>) -> impl Iterator<Item = (Day, &Series, u32)> {
        let series: BTreeMap<_, _> = self.series.iter().map(|(it, number)| (*number, it)).collect();
        let counts = of_days(&self.counts, days);
        counts.filter_map(move |(day, number, count)| Some((day, *series.get(&number)?, count)))
    }

    /// How many different users signed in during `days`.
    pub fn distinct_users(&self, days: Range<Day>) -> u64 {
        let first = days.start;
        let new = of_days(&self.returns, days).filter(|(day, pause, _)| *pause > day - first);
        new.map(|(.., count)| u64::from(count)).sum()
    }

    /// The coverage at the end of `day`. `None`: that is before the totals began.
    pub fn coverage_on(&self, day: Day) -> Option<&Coverage> {
        self.coverage.iter().take_while(|(from, _)| **from <= day).last().map(|(_, it)| &**it)
    }

    /// The last name that the totals have seen of an application.
    pub fn application_name(&self, id: ClientId) -> Option<&Arc<str>> {
        self.applications.get(&id)
    }

    /// When the user last signed in.
    pub fn last_sign_in(&self, user: UserId) -> Option<Timestamp> {
        self.last_sign_ins.get(&user).copied()
    }

    /// When the method was last accepted.
    pub fn last_use(&self, device: DeviceId) -> Option<Timestamp> {
        self.last_uses.get(&device).copied()
    }

    /// The reports about the days before this one were emailed.
    pub fn mailed_until(&self) -> Day {
        self.mailed_until
    }

    /// Adds the batch that follows. `state` says who was erased and which methods exist, and names the applications.
    pub fn add(&mut self, batch: &TotalsBatch, state: &State) {
        self.counted = batch.next;
        self.counted_until = batch.until;
        batch.gap.into_iter().for_each(|(from, until)| self.note_gap(from..until));
        for (day, series, count) in &batch.counts {
            let number = self.number_of(series);
            add_to(&mut self.counts, (*day, number), *count);
            if let Some(client) = state.client(series.client) {
                self.applications.insert(series.client, client.name.clone());
            }
        }
        for &(day, pause, count) in &batch.returns {
            add_to(&mut self.returns, (day, pause), count.cast_signed());
        }
        for &(user, time) in
            batch.sign_ins.iter().filter(|(id, _)| !state.history.erased.contains_key(id))
        {
            self.last_sign_ins.insert(user, time);
        }
        for &(device, time) in
            batch.uses.iter().filter(|(id, _)| state.stored_device(*id).is_some())
        {
            self.last_uses.insert(device, time);
        }
    }

    pub(crate) fn note_gap(&mut self, time: Range<Timestamp>) {
        if !time.is_empty() {
            Arc::make_mut(&mut self.gaps).push((time.start, time.end));
        }
    }

    /// Moves what was counted while the clocks ran ahead to the day of `now`.
    pub(crate) fn correct_time(&mut self, shift: Shift, now: Timestamp) {
        let today = Day::try_from(now.0 / DAY_MS).unwrap_or(Day::MAX);
        // In the east it may be tomorrow already.
        let future = today.saturating_add(2)..Day::MAX;
        for (day, number, count) in of_days(&self.counts.clone(), future.clone()) {
            self.counts.remove(&(day, number));
            add_to(&mut self.counts, (today, number), count.cast_signed());
        }
        for (day, pause, count) in of_days(&self.returns.clone(), future.clone()) {
            self.returns.remove(&(day, pause));
            let pause =
                if pause == FIRST_SIGN_IN { pause } else { pause.saturating_sub(day - today) };
            add_to(&mut self.returns, (today, pause), count.cast_signed());
        }
        let known = self.coverage.iter().filter(|(day, _)| !future.contains(day));
        self.coverage = known.map(|(day, coverage)| (*day, coverage.clone())).collect();
        self.last_sign_ins =
            self.last_sign_ins.iter().map(|(id, at)| (*id, now.min(*at))).collect();
        self.last_uses = self.last_uses.iter().map(|(id, at)| (*id, now.min(*at))).collect();
        self.counted_until = shift.moment(self.counted_until);
        self.mailed_until = self.mailed_until.min(today);
        if shift.corrects_all_times {
            for &(from, until) in std::mem::take(&mut self.gaps).iter() {
                self.note_gap(shift.moment(from)..shift.moment(until));
            }
        }
    }

    fn number_of(&mut self, series: &Series) -> u32 {
        self.series.get(series).copied().unwrap_or_else(|| {
            let number = u32::try_from(self.series.len()).unwrap_or(u32::MAX);
            self.series.insert(series.clone(), number);
            number
        })
    }
}

impl State {
    /// The totals, as far as the leader has counted.
    pub fn totals(&self) -> &Totals {
        &self.totals
    }

    /// From this time on, the totals and the sign-in log together know each user's last sign-in.
    pub fn last_sign_ins_known_since(&self) -> Timestamp {
        let by_log = self.complete_since(Log::SignIns);
        let follows_log = self.totals.counted >= self.history.first_whole();
        let by_totals = self.totals.gaps().last().filter(|_| follows_log).map(|gap| gap.end);
        by_totals.map_or(by_log, |time| time.min(by_log))
    }
}

fn of_days(
    table: &OrdMap<(Day, u32), u32>,
    days: Range<Day>,
) -> impl Iterator<Item = (Day, u32, u32)> + use<'_> {
    let rows = table.range((days.start, 0)..);
    rows.take_while(move |((day, _), _)| *day < days.end)
        .map(|(&(day, key), &count)| (day, key, count))
}

fn add_to(table: &mut OrdMap<(Day, u32), u32>, key: (Day, u32), count: i32) {
    match table.get(&key).copied().unwrap_or(0).saturating_add_signed(count) {
        0 => _ = table.remove(&key),
        sum => _ = table.insert(key, sum),
    }
}
