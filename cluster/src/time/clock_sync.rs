//! Whether this node knows the time.
//!
//! A node compares all wall clocks with its own steady clock. So its knowledge of the others'
//! clocks stays right when its own wall clock jumps, and it notices the jump at once. If a machine
//! is suspended, both of its clocks stop; the node notices that in the first round afterwards.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use arc_swap::ArcSwapOption;
use openraft::Instant as _;
use openraft::type_config::TypeConfigExt;
use watchword_core::State;
use watchword_core::mutant::Mutant;
use watchword_core::time::Timestamp;

use crate::options::Clock;
use crate::raft_types::{Instant, TypeConfig};
use crate::time::clock_sanity::{TrustedTime, advice};

/// By how many milliseconds two measurements of the same time may differ.
const SAME_TIME_MS: u64 = 500;

/// Uses this node's clock as long as the clocks of a majority confirm it, and the time that was
/// known before.
pub(crate) struct ClockSync {
    clock: Clock,
    since: Instant,
    /// The time that a quorum has told it last. Nothing before the first time.
    told: ArcSwapOption<AgreedTime>,
    /// Whether a quorum has told it times on which no majority agrees.
    is_disputed: AtomicBool,
    trusted: TrustedTime,
    /// The time that was last confirmed, as a distance from the steady clock in milliseconds.
    confirmed_ms: ArcSwapOption<i64>,
}

/// The facts from the state with which clocks are compared.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RecordedTime {
    /// Greatest error of a clock, in milliseconds.
    pub(crate) limit_ms: i64,
    /// The time stamp of the latest entry, if there is one.
    pub(crate) latest: Option<Timestamp>,
    /// Whether the state's time can be put back if it lies ahead. If not, there is nothing to ask
    /// an administrator.
    pub(crate) can_go_back: bool,
}

impl RecordedTime {
    /// Reads them from `state`.
    pub(crate) fn of(state: &State) -> Self {
        let limit_ms = state.settings().clock_error_seconds_max() * 1000;
        Self {
            limit_ms: i64::try_from(limit_ms).unwrap_or(i64::MAX),
            latest: Some(state.time()).filter(|time| time.0 != 0),
            can_go_back: state.can_correct_time(),
        }
    }
}

/// The time as a majority has told it.
#[derive(Clone, Copy)]
struct AgreedTime {
    /// How far the voters' median is from this node's steady clock, in milliseconds.
    distance_ms: i64,
    /// Greatest error of a clock, in milliseconds.
    limit_ms: i64,
    /// How much later it is than the latest entry, if this node doubts it for that reason.
    leap_ms: Option<i64>,
}

impl ClockSync {
    /// Makes one that does not know the time yet.
    pub(crate) fn new(clock: Clock) -> Self {
        Self {
            clock,
            since: TypeConfig::now(),
            told: ArcSwapOption::empty(),
            is_disputed: AtomicBool::new(false),
            trusted: TrustedTime::default(),
            confirmed_ms: ArcSwapOption::empty(),
        }
    }

    /// Returns the time of this node's clock.
    pub(crate) fn shown(&self) -> Timestamp {
        (self.clock)()
    }

    /// The time, if this node may decide something by it.
    ///
    /// # Errors
    /// Why it must not.
    pub(crate) fn time(&self) -> Result<Timestamp, String> {
        if Mutant::TrustAnyClock.is_active() {
            return Ok(self.shown());
        }
        let (now, told) = self.compared()?;
        told.leap_ms.map_or(Ok(now), |leap_ms| Err(advice(leap_ms)))
    }

    /// Returns the time of this node's clock, if a majority agrees with it, and the time that the
    /// majority has told.
    fn compared(&self) -> Result<(Timestamp, AgreedTime), String> {
        let now = self.shown();
        let Some(told) = self.told() else {
            return Err(match self.is_disputed.load(Ordering::Relaxed) {
                true => {
                    "the node clocks are out of sync; check them with `watchword clock` and \
                     correct them"
                }
                false => "waiting for a quorum to confirm the time",
            }
            .to_owned());
        };
        let error_ms = self.distance(now).saturating_sub(told.distance_ms);
        if error_ms.saturating_abs() > told.limit_ms {
            let seconds = error_ms.unsigned_abs().div_ceil(1000);
            let direction = if error_ms > 0 { "ahead of" } else { "behind" };
            return Err(format!(
                "the node's clock is {seconds} s {direction} the other nodes; correct it"
            ));
        }
        Ok((now, told))
    }

    /// The time of this node's clock, unless the log shows that it is wrong.
    pub(crate) fn unconfirmed(&self, recorded: RecordedTime) -> Result<Timestamp, String> {
        let now = self.shown();
        let behind_ms =
            recorded.latest.map_or(0, |latest| in_ms(latest).saturating_sub(in_ms(now)));
        if behind_ms > recorded.limit_ms {
            let now = watchword_base::clock::rfc3339(now);
            return Err(format!("the node's clock shows {now}, which is in the past; correct it"));
        }
        Ok(now)
    }

    /// Whether a majority has told this node the time.
    pub(crate) fn has_agreed_time(&self) -> bool {
        self.told().is_some()
    }

    /// Returns the advice for an administrator, if this node refuses a time that has jumped.
    pub(crate) fn advice(&self) -> Option<String> {
        self.told()?.leap_ms.map(advice)
    }

    /// Milliseconds by which this node's clock is ahead of the voters' median, once that is known.
    pub(crate) fn error_ms(&self) -> Option<i64> {
        Some(self.distance(self.shown()).saturating_sub(self.told()?.distance_ms))
    }

    /// Returns the greatest error of a clock, in milliseconds.
    pub(crate) fn limit_ms(&self) -> i64 {
        self.told().map_or(i64::MAX, |told| told.limit_ms)
    }

    /// How far a clock that shows `time` now is from this node's steady one.
    pub(crate) fn distance(&self, time: Timestamp) -> i64 {
        in_ms(time).saturating_sub(self.elapsed_ms())
    }

    pub(crate) fn elapsed_ms(&self) -> i64 {
        i64::try_from(self.since.elapsed().as_millis()).unwrap_or(i64::MAX)
    }

    /// How long this node runs.
    pub(crate) fn age(&self) -> std::time::Duration {
        self.since.elapsed()
    }

    /// Takes the time from a majority, and compares it with what the state says.
    pub(crate) fn tell(&self, distance_ms: i64, recorded: RecordedTime) {
        let RecordedTime { limit_ms, latest, can_go_back } = recorded;
        let since_latest = |latest| {
            let since = distance_ms.saturating_sub(self.distance(latest));
            if can_go_back { since } else { since.max(0) }
        };
        let leap_ms = self.trusted.check_plausible(distance_ms, latest.map(since_latest));
        self.store(AgreedTime { distance_ms, limit_ms, leap_ms });
    }

    /// Takes the time that the leader has from a majority, but only if it is what a majority has
    /// told this node before. Returns whether it is.
    pub(crate) fn follow(&self, distance_ms: i64, recorded: RecordedTime) -> bool {
        let is_same = |told: AgreedTime| told.distance_ms.abs_diff(distance_ms) <= SAME_TIME_MS;
        let follows = self.told().is_some_and(is_same);
        if follows {
            self.tell(distance_ms, recorded);
        }
        follows
    }

    /// Notes that the clocks of a quorum disagree. The time that a majority has told before still
    /// counts.
    pub(crate) fn note_dispute(&self) {
        self.is_disputed.store(true, Ordering::Relaxed);
    }

    /// Accepts the time that a majority has told, because something else has confirmed it.
    ///
    /// # Errors
    /// When nobody has told it the time, or its own clock shows another.
    pub(crate) fn trust(&self) -> Result<(), String> {
        let (_, told) = self.compared()?;
        self.trusted.adopt(told.distance_ms);
        self.confirmed_ms.store(Some(Arc::new(told.distance_ms)));
        self.store(AgreedTime { leap_ms: None, ..told });
        Ok(())
    }

    /// Whether this node's clock still shows a time that was confirmed. A time that merely fits
    /// this node's latest entry does not count: its log may be old or empty.
    pub(crate) fn is_confirmed(&self) -> bool {
        let own_ms = self.distance(self.shown());
        let confirmed_ms = self.confirmed_ms.load().as_deref().copied();
        confirmed_ms.is_some_and(|confirmed_ms| is_within(own_ms, confirmed_ms, self.limit_ms()))
    }

    /// Accepts a time that this node doubts, if it is the confirmed time of a member whose clock is
    /// at `distance_ms`. Returns whether that has ended the doubt.
    pub(crate) fn adopt_confirmation(&self, distance_ms: i64) -> bool {
        let doubted = self.told().filter(|told| told.leap_ms.is_some());
        doubted.is_some_and(|told| is_within(told.distance_ms, distance_ms, told.limit_ms))
            && self.trust().is_ok()
    }

    fn told(&self) -> Option<AgreedTime> {
        self.told.load().as_deref().copied()
    }

    fn store(&self, told: AgreedTime) {
        self.told.store(Some(Arc::new(told)));
    }
}

fn is_within(one_ms: i64, other_ms: i64, limit_ms: i64) -> bool {
    one_ms.saturating_sub(other_ms).saturating_abs() <= limit_ms
}

/// Whole milliseconds since 1970.
pub(crate) fn in_ms(time: Timestamp) -> i64 {
    i64::try_from(time.0).unwrap_or(i64::MAX)
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::AtomicU64;

    use super::*;
    use crate::time::clock_sanity::LEAP_MS;

    #[tokio::test(start_paused = true)]
    async fn a_confirmation_counts_only_for_the_time_that_was_confirmed() {
        let now = Arc::new(AtomicU64::new(LEAP_MS));
        let shown = now.clone();
        let sync = ClockSync::new(Arc::new(move || Timestamp(shown.load(Ordering::Relaxed))));
        let latest = Some(Timestamp(LEAP_MS));
        let recorded = RecordedTime { limit_ms: 10_000, latest, can_go_back: true };
        let set_clocks_to = |day: u64| {
            now.store(day * LEAP_MS, Ordering::Relaxed);
            let distance_ms = sync.distance(sync.shown());
            sync.tell(distance_ms, recorded);
            distance_ms
        };
        let first = set_clocks_to(1);
        assert!(sync.time().is_ok() && !sync.is_confirmed(), "it only fits the log");

        let second = set_clocks_to(4);
        assert!(!sync.adopt_confirmation(first) && sync.time().is_err());
        assert!(sync.adopt_confirmation(second) && sync.time().is_ok() && sync.is_confirmed());

        set_clocks_to(40);
        assert!(sync.time().is_err() && !sync.is_confirmed(), "the clocks have leapt again");
    }
}
