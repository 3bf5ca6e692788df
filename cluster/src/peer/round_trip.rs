//! The round trips from this node to the other members, as the health poll measures them.
//!
//! A measurement includes what waits in the link's queues and the time that the member takes to
//! answer, because every other call has to wait for these, too.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use openraft::Instant as _;
use openraft::type_config::TypeConfigExt;
use watchword_core::mutant::Mutant;

use crate::raft_types::{Instant, NodeId, TypeConfig};

/// The longest round trip that the timing follows. A later answer comes from a member that has
/// stalled.
pub(crate) const ROUND_TRIP_MAX: Duration = Duration::from_secs(2);
/// The round trip is the median of this many measurements. So it follows a link that has changed
/// within seconds, but not a single stall.
const SAMPLES: usize = 5;
/// The distance is the shortest of this many. Load only ever lengthens a measurement, and a busy
/// leader must not seem to be a far one.
const DISTANCE_SAMPLES: usize = 20;
const JITTER: Duration = Duration::from_millis(1);

/// The round trips by member. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct RoundTrips(Arc<Mutex<BTreeMap<NodeId, Samples>>>);

/// The latest measurements for one member.
#[derive(Default)]
struct Samples {
    latest: VecDeque<Duration>,
    median: Option<Duration>,
    distance: Option<Duration>,
    /// What others have measured. It counts until there is a median.
    estimate: Option<Duration>,
    /// Since when a question has been waiting for its answer.
    open_since: Option<Instant>,
    /// When the last one ended.
    answered: Option<Instant>,
    /// When the last connection was made.
    connected: Option<Instant>,
}

impl Samples {
    fn round_trip(&self) -> Option<Duration> {
        self.median.or(self.estimate)
    }
}

/// A question that waits for its answer, until this is dropped.
pub(crate) struct OpenQuestion(RoundTrips, NodeId);

impl Drop for OpenQuestion {
    fn drop(&mut self) {
        if let Some(samples) = self.0.all().get_mut(&self.1) {
            samples.open_since = None;
        }
    }
}

impl RoundTrips {
    /// Notes that `node` is being asked something that it answers at once.
    pub(crate) fn open_question(&self, node: NodeId) -> OpenQuestion {
        self.all().entry(node).or_default().open_since.get_or_insert_with(TypeConfig::now);
        OpenQuestion(self.clone(), node)
    }

    /// Since when `node` has owed such an answer.
    pub(crate) fn open_since(&self, node: NodeId) -> Option<Instant> {
        self.all().get(&node)?.open_since
    }

    /// Notes the probable round trip to a member that this node does not ask.
    pub(crate) fn estimate(&self, node: NodeId, round_trip: Duration) {
        self.all().entry(node).or_default().estimate = Some(round_trip.min(ROUND_TRIP_MAX));
    }

    /// Notes that a connection to `node` has just been made. A question that has waited for it
    /// leaves only now.
    pub(crate) fn note_connected(&self, node: NodeId) {
        self.all().entry(node).or_default().connected = Some(TypeConfig::now());
    }

    /// Notes that `node` has just answered a question that was asked at `asked`.
    pub(crate) fn note(&self, node: NodeId, asked: Instant) {
        let mut all = self.all();
        let samples = all.entry(node).or_default();
        // After a stall a member answers all waiting questions at once. That is one measurement.
        if Some(asked) < samples.answered || Mutant::FixedTiming.is_active() {
            return;
        }
        samples.answered = Some(TypeConfig::now());
        if samples.latest.len() == DISTANCE_SAMPLES {
            samples.latest.pop_front();
        }
        let sent = samples.connected.map_or(asked, |connected| connected.max(asked));
        samples.latest.push_back(sent.elapsed().min(ROUND_TRIP_MAX));
        let mut sorted = Vec::from_iter(samples.latest.iter().rev().take(SAMPLES).copied());
        sorted.sort_unstable();
        // Of two the shorter one: a stall can only lengthen a measurement.
        samples.median = sorted.get((sorted.len() - 1) / 2).copied();
        // Members tell each other about a new distance, so jitter must not make one.
        let shortest = samples.latest.iter().min().copied().unwrap_or_default();
        let is_same = |known: &Duration| known.abs_diff(shortest) <= *known / 10 + JITTER;
        samples.distance = Some(samples.distance.filter(is_same).unwrap_or(shortest));
    }

    /// Forgets the nodes that are no members any more.
    pub(crate) fn retain(&self, is_member: impl Fn(NodeId) -> bool) {
        self.all().retain(|node, _| is_member(*node));
    }

    /// The round trip to `node`. `None` if it has never answered, and there is no estimate.
    pub(crate) fn to(&self, node: NodeId) -> Option<Duration> {
        self.all().get(&node)?.round_trip()
    }

    /// The round trip to `node` when neither it nor the link is busy.
    pub(crate) fn distance(&self, node: NodeId) -> Option<Duration> {
        self.all().get(&node)?.distance
    }

    /// The round trip to the farthest member. Zero if none has answered.
    pub(crate) fn longest(&self) -> Duration {
        self.all().values().filter_map(Samples::round_trip).max().unwrap_or_default()
    }

    /// The [`distance`](Self::distance) of the farthest member. Zero if none has answered.
    pub(crate) fn longest_distance(&self) -> Duration {
        self.all().values().filter_map(|samples| samples.distance).max().unwrap_or_default()
    }

    fn all(&self) -> MutexGuard<'_, BTreeMap<NodeId, Samples>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
impl RoundTrips {
    /// Lets `ms` milliseconds pass on a paused clock, and notes them as a round trip to `node`.
    pub(crate) async fn measure(&self, node: NodeId, ms: u64) {
        let asked = TypeConfig::now();
        tokio::time::advance(Duration::from_millis(ms)).await;
        self.note(node, asked);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_round_trip_follows_the_link_and_not_a_single_answer() {
        let round_trips = RoundTrips::default();
        assert_eq!((round_trips.to(2), round_trips.longest()), (None, Duration::ZERO));
        let mut found = Vec::new();
        for ms in [60, 20, 20, 20, 20, 9_000, 20, 600, 600, 600] {
            round_trips.measure(2, ms).await;
            found.push(round_trips.longest().as_millis());
        }
        assert_eq!(found, [60, 20, 20, 20, 20, 20, 20, 20, 600, 600]);
        round_trips.measure(3, 60_000).await;
        assert_eq!(round_trips.longest(), ROUND_TRIP_MAX);
        round_trips.retain(|node| node == 2);
        assert_eq!(round_trips.longest(), Duration::from_millis(600));
    }

    #[tokio::test(start_paused = true)]
    async fn the_distance_follows_the_link_and_neither_load_nor_jitter() {
        let round_trips = RoundTrips::default();
        for ms in [20, 300, 250, 19, 400, 300, 280] {
            round_trips.measure(2, ms).await;
            assert_eq!(round_trips.distance(2), Some(Duration::from_millis(20)));
        }
        for _ in 0..DISTANCE_SAMPLES {
            round_trips.measure(2, 80).await;
        }
        assert_eq!(round_trips.distance(2), Some(Duration::from_millis(80)));
    }

    #[tokio::test(start_paused = true)]
    async fn connecting_is_no_part_of_the_round_trip() {
        let (round_trips, asked) = (RoundTrips::default(), TypeConfig::now());
        tokio::time::advance(Duration::from_millis(1_200)).await;
        round_trips.note_connected(2);
        assert_eq!(round_trips.to(2), None);
        tokio::time::advance(Duration::from_millis(600)).await;
        round_trips.note(2, asked);
        assert_eq!(round_trips.to(2), Some(Duration::from_millis(600)));
    }

    #[tokio::test(start_paused = true)]
    async fn the_answers_after_a_stall_count_once() {
        let round_trips = RoundTrips::default();
        round_trips.measure(2, 20).await;
        let mut questions = Vec::new();
        for _ in 0..SAMPLES {
            questions.push(TypeConfig::now());
            tokio::time::advance(Duration::from_secs(1)).await;
        }
        questions.into_iter().for_each(|asked| round_trips.note(2, asked));
        assert_eq!(round_trips.to(2), Some(Duration::from_millis(20)));
    }
}
