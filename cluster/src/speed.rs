//! How fast a node's disk and processor are. Members tell each other in the health poll.
//!
//! All full nodes apply the same entries, so the share of time that this takes compares their processors.
//! It is wall time, and thus includes what a hypervisor or a quota withholds.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use openraft::type_config::TypeConfigExt;
use watchword_proto::Frame;

use crate::Cluster;
use crate::raft_types::{Instant, NodeId, TypeConfig};

/// A disk is much slower than another if a write takes at least this long, and this many times as long.
const DISK_SLOW: Duration = Duration::from_millis(500);
const DISK_FACTOR: u32 = 4;
/// The same for the share of time in `apply`. Below this share, a node has time to spare.
const APPLY_SLOW_PERMILLE: u32 = 100;
const APPLY_FACTOR: f64 = 2.5;
/// Shorter writes matter to no timeout.
const SYNC_NEGLIGIBLE_MS: u32 = 32;
/// The share is that of one to two such periods.
const PERIOD: Duration = Duration::from_secs(2);

/// The speed of one node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Speed {
    /// How long a write to its log takes. `None`: it has hardly written lately, or its release does not say.
    pub(crate) sync: Option<Duration>,
    /// The share of time that it has lately spent in `apply`, in thousandths. `None`: it is a witness, or its
    /// release does not say.
    pub(crate) apply_permille: Option<u32>,
}

impl Speed {
    /// Takes it out of a member's report.
    pub(crate) fn read(report: &Frame) -> Self {
        Self {
            sync: report.sync_ms.map(|ms| Duration::from_millis(ms.into())),
            apply_permille: report.apply_permille,
        }
    }

    /// Puts it into this node's report.
    pub(crate) fn write(self, report: Frame) -> Frame {
        let sync_ms = self.sync.map(|sync| u32::try_from(sync.as_millis()).unwrap_or(u32::MAX));
        Frame { sync_ms, apply_permille: self.apply_permille, ..report }
    }

    /// What a roster passes on of `report`. That is coarse, because each change goes to all learners.
    pub(crate) fn relayed(report: Frame) -> Frame {
        let slow_ms = report.sync_ms.filter(|ms| *ms >= SYNC_NEGLIGIBLE_MS);
        let sync_ms = slow_ms.map(|ms| ms.checked_next_power_of_two().unwrap_or(ms));
        Frame { sync_ms, apply_permille: None, ..report }
    }

    /// Whether `other` would be a much faster leader.
    pub(crate) fn is_much_slower_than(self, other: Self) -> bool {
        let by_disk = (self.sync.zip(other.sync))
            .is_some_and(|(own, other)| own >= DISK_SLOW && own >= other * DISK_FACTOR);
        let by_processor =
            self.apply_permille.zip(other.apply_permille).is_some_and(|(own, other)| {
                own >= APPLY_SLOW_PERMILLE && f64::from(own) >= f64::from(other) * APPLY_FACTOR
            });
        by_disk || by_processor
    }
}

/// Measures the share of time that this node spends in `apply`.
pub(crate) struct ApplyMeter(Mutex<Periods>);

struct Periods {
    previous: Period,
    current: Period,
}

#[derive(Clone, Copy)]
struct Period {
    begun: Instant,
    busy: Duration,
}

impl Default for ApplyMeter {
    fn default() -> Self {
        let current = Period { begun: TypeConfig::now(), busy: Duration::ZERO };
        Self(Mutex::new(Periods { previous: current, current }))
    }
}

impl ApplyMeter {
    /// Notes that applying some entries has just taken this long.
    pub(crate) fn note(&self, took: Duration) {
        self.periods(TypeConfig::now()).current.busy += took;
    }

    fn permille(&self) -> u32 {
        let now = TypeConfig::now();
        let Periods { previous, current } = *self.periods(now);
        let span = (now - previous.begun).max(PERIOD);
        let share = (previous.busy + current.busy).div_duration_f64(span).min(1.0);
        (share * 1000.0) as u32
    }

    fn periods(&self, now: Instant) -> MutexGuard<'_, Periods> {
        let mut periods = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if now >= periods.current.begun + PERIOD {
            periods.previous = periods.current;
            periods.current = Period { begun: now, busy: Duration::ZERO };
        }
        periods
    }
}

impl Cluster {
    /// The speeds of this node, and of the other members that have answered recently.
    pub(crate) fn speeds(&self) -> BTreeMap<NodeId, Speed> {
        let mut speeds = self.inner.survey.speeds();
        speeds.insert(self.inner.node_id, self.own_speed());
        speeds
    }

    /// The speed of this node.
    pub(crate) fn own_speed(&self) -> Speed {
        let applies = !self.runs_as_witness();
        Speed {
            sync: self.disk_latency(),
            apply_permille: applies.then(|| self.inner.view.meter().permille()),
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;

    fn speed(sync_ms: u64, apply_permille: u32) -> Speed {
        Speed { sync: Some(Duration::from_millis(sync_ms)), apply_permille: Some(apply_permille) }
    }

    #[test]
    fn only_a_large_difference_that_matters_makes_a_node_slow() {
        assert!(speed(2_000, 0).is_much_slower_than(speed(5, 0)));
        assert!(speed(1, 250).is_much_slower_than(speed(1, 60)));
        assert!(!speed(2_000, 0).is_much_slower_than(speed(1_000, 0)), "both disks are slow");
        assert!(!speed(1, 250).is_much_slower_than(speed(1, 150)), "both are busy");
        assert!(!speed(40, 30).is_much_slower_than(speed(1, 3)), "both are fast enough");
        assert!(!speed(2_000, 900).is_much_slower_than(Speed::default()), "an earlier release");
    }

    #[tokio::test(start_paused = true)]
    async fn share_of_apply_follows_the_load() {
        let meter = ApplyMeter::default();
        for (busy_ms, permille) in [(25, 240..=260), (0, 0..=0)] {
            for _ in 0..50 {
                advance(Duration::from_millis(100)).await;
                meter.note(Duration::from_millis(busy_ms));
            }
            assert!(permille.contains(&meter.permille()), "{}", meter.permille());
        }
    }
}
