//! How unlikely it is that a working gateway has sent nothing.
//!
//! Each measure is a number of *missed* sign-ins. A gateway that works is quiet for so long with a chance below
//! e to the power of minus that number. Habits alone never count, because they know of no holiday.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use watchword_core::mutant::Mutant;
use watchword_core::time::{DAY_MS, HOUR_MS, MINUTE_MS, Timestamp};

use super::report::{QUARTER_MS, QUARTERS, minute_of, start_of};
use super::{ClusterTraffic, KnownGateway, MinuteCounts};

/// From here on, `diagnose` names a gateway.
pub(super) const SUSPICIOUS: f64 = 5.0;
/// From here on, habits page somebody. Ten thousand gateways are tested all day.
const CERTAIN: f64 = 16.0;
/// From here on, its recent pace does, if requests are dropped meanwhile. Only busy gateways get so far.
const CERTAIN_WITH_DROPS: f64 = 12.0;
/// No shorter silence is one.
pub(super) const SILENCE_MS_MIN: u64 = 2 * MINUTE_MS;
/// In how many of the recent minutes a gateway must have been in use for its pace to page somebody.
const STEADY_MINUTES_MIN: usize = 8;
/// The share of their usual activity from which the other gateways show a working day.
const WORKING_DAY_SHARE: f64 = 0.6;
/// The share of its usual activity that a gateway must have had for its stop to be sudden.
const SUDDEN_SHARE: f64 = 0.75;

/// How sure a finding is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Certainty {
    None,
    Likely,
    Certain,
}

/// The measures for one gateway.
#[derive(Default)]
pub(super) struct Silence {
    /// When it began, as far as the nodes can tell.
    pub(super) since: Timestamp,
    /// By its habits, if the others are at work or it has stopped suddenly.
    by_habits: f64,
    /// By its share of the last minutes, in its first week. Closing time looks like that, so it pages nobody.
    by_share: f64,
    /// By its own last minutes. Every evening looks like that, so it needs other evidence.
    by_pace: f64,
    /// Whether it was busy for longer than a job or a load test is, and is not known to close now.
    was_steady: bool,
}

/// What all gateways have done, to tell a failure from a holiday.
pub(super) struct Background<'a> {
    traffic: &'a ClusterTraffic,
    /// The sum of [`office_activity`], by the start of each recent quarter of an hour.
    quarters: Vec<(Timestamp, Activity)>,
    /// The activity in each recent minute.
    minutes: BTreeMap<u32, f64>,
}

#[derive(Clone, Copy, Default)]
struct Activity {
    usual: f64,
    seen: f64,
}

impl Silence {
    pub(super) fn certainty(&self) -> Certainty {
        if self.by_habits >= CERTAIN {
            Certainty::Certain
        } else if self.by_share >= SUSPICIOUS {
            Certainty::Likely
        } else {
            Certainty::None
        }
    }

    /// Whether the gateway has broken off steady traffic, for longer than chance explains.
    pub(super) fn is_interruption(&self) -> bool {
        self.was_steady && self.by_pace >= CERTAIN_WITH_DROPS
    }

    /// The highest measure.
    pub(super) fn missed(&self) -> f64 {
        self.by_habits.max(self.by_share).max(self.by_pace)
    }
}

impl<'a> Background<'a> {
    pub(super) fn new(known: &[KnownGateway], traffic: &'a ClusterTraffic) -> Self {
        let latest = start_of(QUARTER_MS, traffic.now);
        let starts = (0..QUARTERS as u64).rev().map(|age| latest.minus_ms(age * QUARTER_MS));
        let mut quarters: Vec<_> = starts.map(|start| (start, Activity::default())).collect();
        let mut minutes = BTreeMap::new();
        for gateway in known {
            for counts in traffic.minutes(gateway.gateway) {
                *minutes.entry(counts.minute).or_default() += f64::from(counts.activity());
            }
            if gateway.habits.is_empty() {
                continue;
            }
            for (start, sum) in &mut quarters {
                let own = office_activity(gateway, traffic, *start);
                sum.usual += own.usual;
                sum.seen += own.seen;
            }
        }
        Self { traffic, quarters, minutes }
    }

    /// Measures the silence of `known`, but not before `earliest`.
    pub(super) fn silence(&self, known: &KnownGateway, earliest: Timestamp) -> Silence {
        let traffic = self.traffic;
        let start = earliest.max(known.watched_since(traffic));
        // If a node has restarted since, nobody knows whether this was the last request.
        let last = traffic.last_heard(known.gateway).filter(|heard| *heard >= start);
        let since = last.unwrap_or(start);
        let mut silence = Silence { since, ..Silence::default() };
        if traffic.now.ms_since(since) < SILENCE_MS_MIN {
            return silence;
        }
        if !known.habits.is_empty() && !known.uses_missing_node(traffic) {
            silence.by_habits = self.while_others_work(known, since);
        }
        if Mutant::IgnoreHolidays.is_active() {
            silence.by_habits = lowest_rate(known, &[since]) * minutes_between(since, traffic.now);
        }
        if let Some(last) = last {
            silence.by_habits = silence.by_habits.max(self.after_sudden_stop(known, last));
            silence.by_pace = self.at_recent_pace(known, last);
            silence.was_steady = self.was_steady(known, last);
            if known.is_new(traffic.now) {
                silence.by_share = self.at_recent_share(known, last).min(silence.by_pace);
            }
        }
        silence
    }

    /// Each request of the others could have been one of this gateway, if the habits hold.
    fn while_others_work(&self, known: &KnownGateway, since: Timestamp) -> f64 {
        let now = self.traffic.now;
        let mut missed = 0.0;
        for &(start, all) in self.quarters.iter().rev() {
            let silent = minutes_within(start, since, now);
            let own = office_activity(known, self.traffic, start);
            let usual = all.usual - own.usual;
            let seen = all.seen - own.seen;
            if silent <= 0.0 || usual < 0.01 {
                continue;
            }
            if seen < WORKING_DAY_SHARE * usual {
                // A holiday has busy quarters too, but not in a row. The current one may be too short to tell.
                if start.plus_ms(QUARTER_MS) <= now {
                    break;
                }
                continue;
            }
            // Daylight saving time moves the day by an hour, in either direction.
            let hours = [start.minus_ms(HOUR_MS), start, start.plus_ms(HOUR_MS)];
            let elapsed = minutes_within(start, start, now);
            let expected = lowest_rate(known, &hours) * elapsed;
            missed += seen * (expected / usual).ln_1p() * silent / elapsed;
        }
        missed
    }

    /// It was as busy as usual until `last`, and usually stays so. That needs no other gateway.
    fn after_sudden_stop(&self, known: &KnownGateway, last: Timestamp) -> f64 {
        let Some(own) = self.traffic.gateways.get(&known.gateway) else { return 0.0 };
        let now = self.traffic.now;
        let begin = start_of(QUARTER_MS, last).minus_ms(QUARTER_MS);
        let busy = minutes_between(begin, last);
        let seen = f64::from(own.activity_at(begin)) + f64::from(own.activity_at(last));
        let usual = lowest_rate(known, &[begin, last]) * busy;
        if usual <= 0.0 || seen < SUDDEN_SHARE * usual {
            return 0.0;
        }
        let end = now.min(last.plus_ms(HOUR_MS));
        let expected = self.quarters.iter().map(|&(start, _)| {
            lowest_rate(known, &[start, start.plus_ms(HOUR_MS)]) * minutes_within(start, last, end)
        });
        expected.sum::<f64>().min(seen * (minutes_between(last, end) / busy).ln_1p())
    }

    fn at_recent_pace(&self, known: &KnownGateway, last: Timestamp) -> f64 {
        let minutes = self.traffic.minutes(known.gateway);
        let Some(first) = minutes.iter().find(|it| it.heard > 0) else { return 0.0 };
        let busy = minutes_between(Timestamp(u64::from(first.minute) * MINUTE_MS), last).max(1.0);
        activity_of(minutes) * (minutes_between(last, self.traffic.now) / busy).ln_1p()
    }

    /// It has carried a good part of the traffic for some minutes, and the rest continues.
    fn at_recent_share(&self, known: &KnownGateway, last: Timestamp) -> f64 {
        let minutes = self.traffic.minutes(known.gateway);
        let active: Vec<_> = minutes.iter().filter(|it| it.heard > 0).collect();
        let [first, _, _, ..] = active.as_slice() else { return 0.0 };
        let own = activity_of(minutes);
        let others = self.activity_in(first.minute..=minute_of(last)) - own;
        if others > 4.0 * own {
            return 0.0;
        }
        let later = self.activity_in(minute_of(last).saturating_add(1)..=u32::MAX);
        own * (later / (others.max(0.0) + own / 2.0)).ln_1p()
    }

    /// Whether `known` was in use for half an hour before `last`, or all the time that it was watched. A gateway
    /// that has closed at this hour on an earlier day does not count.
    fn was_steady(&self, known: &KnownGateway, last: Timestamp) -> bool {
        let Some(own) = self.traffic.gateways.get(&known.gateway) else { return false };
        let begin = known.since.max(known.watched_since(self.traffic));
        let mut earlier = [1, 2].into_iter().map(|age| last.minus_ms(age * QUARTER_MS));
        let has_closed = |days: u64| {
            let time = self.traffic.now.minus_ms(days * DAY_MS);
            known.habits.at(time) == 0 && known.habits.at(time.minus_ms(HOUR_MS)) > 0
        };
        // In its first week, today's hour is not learnt yet.
        let first_day = u64::from(known.is_new(self.traffic.now));
        own.minutes.iter().filter(|it| it.heard > 0).count() >= STEADY_MINUTES_MIN
            && !(first_day..7).any(has_closed)
            && earlier.all(|time| time < begin || own.activity_at(time) > 0)
    }

    fn activity_in(&self, minutes: RangeInclusive<u32>) -> f64 {
        let within = self.minutes.iter().filter(|(minute, _)| minutes.contains(*minute));
        within.map(|(_, activity)| activity).sum()
    }
}

/// How many requests an hour `known` sends at least, around the time at which it fell silent.
pub(super) fn usual_requests(known: &KnownGateway, traffic: &ClusterTraffic) -> u32 {
    let minutes = traffic.minutes(known.gateway);
    let heard = minutes.iter().fold(0_u32, |sum, it| sum.saturating_add(it.heard));
    let span = minutes.first().zip(minutes.last()).map_or(1, |(a, b)| b.minute - a.minute + 1);
    let recent = heard.saturating_mul(60) / span;
    match known.habits.at(traffic.now) {
        0 => recent,
        usual => usual.into(),
    }
}

/// The activity of `known` in the quarter of an hour from `start`, if it shows that people are at work. A probe
/// or a factory that is as busy on Sundays does not.
fn office_activity(known: &KnownGateway, traffic: &ClusterTraffic, start: Timestamp) -> Activity {
    let level = known.habits.at(start);
    if level == 0
        || known.fault.is_some()
        || known.is_new(start)
        || known.habits.on_quietest_day(start) > level / 3
    {
        return Activity::default();
    }
    let usual = f64::from(level) / 60.0 * minutes_within(start, start, traffic.now);
    let seen = traffic.gateways.get(&known.gateway).map_or(0, |it| it.activity_at(start));
    Activity { usual, seen: usual.min(seen.into()) }
}

/// The usual activity a minute, in the quietest of these hours.
fn lowest_rate(known: &KnownGateway, hours: &[Timestamp]) -> f64 {
    f64::from(hours.iter().map(|&hour| known.habits.at(hour)).min().unwrap_or(0)) / 60.0
}

fn activity_of(minutes: &[MinuteCounts]) -> f64 {
    minutes.iter().map(|it| f64::from(it.activity())).sum()
}

/// How much of the quarter of an hour from `start` lies between `from` and `to`.
fn minutes_within(start: Timestamp, from: Timestamp, to: Timestamp) -> f64 {
    minutes_between(start.max(from), start.plus_ms(QUARTER_MS).min(to))
}

fn minutes_between(from: Timestamp, to: Timestamp) -> f64 {
    f64::from(u32::try_from(to.ms_since(from)).unwrap_or(u32::MAX)) / 60_000.0
}
