//! What a provider has taken from the outbox, and how long more will take.

use std::collections::VecDeque;
use std::sync::Arc;

use super::Priority;
use super::limits::Allowance;
use crate::time::{DAY_MS, Timestamp};
use crate::time_correction::Shift;

/// Providers count a sliding day. Ours slides in steps of this length.
const SLOT_MS: u64 = 10 * 60_000;
/// A pause of this length ends a run of bulk messages.
const RUN_GAP_MS: u64 = 120_000;
/// A shorter run says nothing about the provider's speed.
const RUN_MIN: u32 = 20;
/// The speed that a forecast assumes until it knows better, in microseconds for each message.
const USUAL_INTERVAL_US: u64 = 100_000;
/// A forecast ends here.
const FORECAST_MS_MAX: u64 = 366 * DAY_MS;

/// What one provider has taken.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ProviderUsage {
    /// The counts of the last day, each with the time at which its slot began.
    pub(crate) slots: Arc<[(Timestamp, u32)]>,
    /// When it last accepted a message.
    pub accepted: Timestamp,
    /// Since when it takes nothing, and why.
    pub failure: Option<(Timestamp, Arc<str>)>,
    /// The latest run of bulk messages.
    pub(crate) run: BulkRun,
}

/// Bulk messages without a pause.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct BulkRun {
    pub(crate) first: Timestamp,
    pub(crate) last: Timestamp,
    pub(crate) count: u32,
}

impl ProviderUsage {
    /// How many emails or segments it has taken in the day before `now`.
    pub fn of_day(&self, now: Timestamp) -> u32 {
        self.slots_of_day(now).map(|(_, count)| count).fold(0, u32::saturating_add)
    }

    /// How many more messages of this `priority` it may get at `now`.
    pub fn room(&self, allowance: Allowance, priority: Priority, now: Timestamp) -> u32 {
        allowance.cap(priority).map_or(u32::MAX, |cap| cap.saturating_sub(self.of_day(now)))
    }

    /// When it will have taken so many further `units` of bulk, if it works.
    pub fn forecast(&self, allowance: Allowance, mut units: u64, now: Timestamp) -> Timestamp {
        let interval_us = self.interval_us(allowance, now).max(1);
        let cap = allowance.cap(Priority::Bulk).map_or(u64::MAX, u64::from);
        let slots = self.slots_of_day(now).map(|(start, count)| (start, u64::from(count)));
        let mut slots: VecDeque<_> = slots.collect();
        let mut used: u64 = slots.iter().map(|(_, count)| count).sum();
        let mut time = now;
        while time.ms_since(now) < FORECAST_MS_MAX {
            while let Some((_, count)) = slots.pop_front_if(|(start, _)| is_past(*start, time)) {
                used -= count;
            }
            let sent =
                units.min(cap.saturating_sub(used)).min((SLOT_MS * 1000 / interval_us).max(1));
            if sent == units {
                return time.plus_ms(units * interval_us / 1000);
            }
            units -= sent;
            used += sent;
            slots.push_back((time, sent));
            time = time.plus_ms(SLOT_MS);
        }
        time
    }

    /// The time for each unit: by the pace, unless the present run shows that the provider is slower.
    fn interval_us(&self, allowance: Allowance, now: Timestamp) -> u64 {
        let BulkRun { first, last, count } = self.run;
        let paced = allowance.per_minute.map(|_| allowance.interval_us());
        let is_known = count >= RUN_MIN && (paced.is_none() || now.ms_since(last) < RUN_GAP_MS);
        let measured = is_known.then(|| last.ms_since(first) * 1000 / u64::from(count));
        paced.max(measured).unwrap_or(USUAL_INTERVAL_US)
    }

    pub(super) fn note_accepted(&mut self, units: u32, is_bulk: bool, now: Timestamp) {
        let mut slots: Vec<_> = self.slots_of_day(now).collect();
        match slots.last_mut().filter(|(start, _)| now.ms_since(*start) < SLOT_MS) {
            Some((_, count)) => *count = count.saturating_add(units),
            None => slots.push((now, units)),
        }
        self.slots = slots.into();
        self.accepted = now;
        self.failure = None;
        if !is_bulk {
            return;
        }
        if self.run.count == 0 || now.ms_since(self.run.last) >= RUN_GAP_MS {
            self.run = BulkRun { first: now, ..BulkRun::default() };
        }
        self.run.last = now;
        self.run.count = self.run.count.saturating_add(units);
    }

    pub(super) fn corrected(&self, shift: Shift) -> Self {
        Self {
            slots: self.slots.iter().map(|&(start, count)| (shift.moment(start), count)).collect(),
            accepted: shift.moment(self.accepted),
            failure: self.failure.clone().map(|(since, reason)| (shift.moment(since), reason)),
            run: BulkRun::default(),
        }
    }

    fn slots_of_day(&self, now: Timestamp) -> impl Iterator<Item = (Timestamp, u32)> {
        self.slots.iter().copied().filter(move |(start, _)| !is_past(*start, now))
    }
}

/// Whether all of the slot that began at `start` lies more than a day before `now`.
fn is_past(start: Timestamp, now: Timestamp) -> bool {
    now.ms_since(start) >= DAY_MS + SLOT_MS
}
