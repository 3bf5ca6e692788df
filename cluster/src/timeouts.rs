//! How long this node waits for other nodes.
//!
//! Every such timeout has two parts: a fixed one for the work, and a number of measured round
//! trips for the way. So the same configuration serves a rack and three continents. Those that wait for
//! writes add a number of measured syncs. Code that waits for another node must get its timeout here.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use watchword_base::clock;

use crate::Cluster;
use crate::options::Timing;
use crate::peer::round_trip::RoundTrips;
use crate::raft_types::NodeId;

/// The round trip that is assumed where none was measured: a little more than over a satellite.
pub(crate) const UNMEASURED: Duration = Duration::from_millis(700);
/// How long connecting may take, besides two round trips. It is short, because after a partition a
/// new attempt gets through sooner than one whose packets TCP repeats ever more seldom.
pub(crate) const CONNECT: Duration = Duration::from_secs(1);
/// How long a byte takes on the slowest link, of 2 Mbit/s, if it has half of the link.
const BYTE: Duration = Duration::from_micros(8);
/// Round trips from a leader's silence to the answer of the next leader: two for the election, one
/// until it has a quorum, two for a forwarded request, and three to spare.
const FAILOVER_TRIPS: u32 = 8;
/// Syncs until a vote, or a leader's first entry, is durable: two for the write before it, and two for its own.
pub(crate) const VOTE_SYNCS: u32 = 4;
/// The longest sync that the timeouts follow. A disk that takes longer hangs.
pub(crate) const SYNC_MAX: Duration = Duration::from_secs(5);

/// Derives time-outs from the round trips. Clones share the measurements.
#[derive(Clone)]
pub(crate) struct Timeouts {
    /// The configured timing. The timing in use is never shorter.
    floor: Timing,
    round_trips: RoundTrips,
    sync_ms: Arc<AtomicU64>,
}

impl Timeouts {
    /// Makes the time-outs of a node that has measured nothing yet.
    pub(crate) fn new(floor: Timing) -> Self {
        Self { floor, round_trips: RoundTrips::default(), sync_ms: Arc::default() }
    }

    /// The measurements.
    pub(crate) fn round_trips(&self) -> &RoundTrips {
        &self.round_trips
    }

    /// How long a quorum takes to make one write durable.
    pub(crate) fn sync(&self) -> Duration {
        Duration::from_millis(self.sync_ms.load(Ordering::Relaxed))
    }

    /// Notes what the health poll has found for [`sync`](Self::sync).
    pub(crate) fn set_sync(&self, sync: Duration) {
        self.sync_ms.store(clock::in_ms(sync.min(SYNC_MAX)), Ordering::Relaxed);
    }

    /// Time for `work`, and for `trips` round trips to `node`.
    pub(crate) fn for_node(&self, node: NodeId, work: Duration, trips: u32) -> Duration {
        work + self.round_trips.to(node).unwrap_or_default() * trips
    }

    /// Time for `work`, and for `trips` round trips to any member.
    pub(crate) fn for_any(&self, work: Duration, trips: u32) -> Duration {
        work + self.round_trips.longest() * trips
    }

    /// Time for `work`, and for `trips` round trips on a way that this node has not measured: to a
    /// new address, or between two other nodes.
    pub(crate) fn for_unmeasured(&self, work: Duration, trips: u32) -> Duration {
        work + self.round_trips.longest().max(UNMEASURED) * trips
    }

    /// Time for making a connection on a way that this node has not measured.
    pub(crate) fn to_connect(&self) -> Duration {
        self.for_unmeasured(CONNECT, 2)
    }

    /// Time for `work` that needs the leader, even if a new one must be elected first.
    pub(crate) fn for_failover(&self, work: Duration) -> Duration {
        let syncs = self.sync() * VOTE_SYNCS * 2;
        self.for_any(work.max(self.quorum_silence() * 2) + syncs, FAILOVER_TRIPS)
    }

    /// The timing of heartbeats, and of the election that follows if `leader` falls silent.
    pub(crate) fn election(&self, leader: Option<NodeId>) -> Timing {
        let round_trip = leader.and_then(|leader| self.round_trips.to(leader));
        self.floor.stretched(round_trip.unwrap_or_else(|| self.round_trips.longest()))
    }

    /// The silence after which `leader` counts as gone.
    pub(crate) fn leader_silence(&self, leader: NodeId) -> Duration {
        self.election(Some(leader)).election_max * 2
    }

    /// The silence after which a leader counts its quorum as lost.
    pub(crate) fn quorum_silence(&self) -> Duration {
        self.election(None).election_max * 2
    }
}

/// The time for sending `bytes` over the slowest link. A round trip does not show it, because its
/// messages are short.
pub(crate) fn transmission(bytes: usize) -> Duration {
    BYTE.saturating_mul(u32::try_from(bytes).unwrap_or(u32::MAX))
}

impl Cluster {
    /// A time-out for something that needs other nodes: `work`, and `trips` measured round trips to
    /// the farthest member.
    pub fn timeout(&self, work: Duration, trips: u32) -> Duration {
        self.timeouts().for_any(work, trips)
    }

    /// How long a proposal takes for distance and disks alone: two round trips, and at both the leader and
    /// a follower the write that is under way and its own. Whatever it takes beyond that, it spends in queues.
    pub fn unloaded_commit_time(&self) -> Duration {
        let timeouts = self.timeouts();
        timeouts.round_trips().longest_distance() * 2 + timeouts.sync() * 4
    }

    /// The source of this node's time-outs.
    pub(crate) fn timeouts(&self) -> &Timeouts {
        self.inner.network.timeouts()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn ms(ms: u64) -> Duration {
        Duration::from_millis(ms)
    }

    #[tokio::test(start_paused = true)]
    async fn time_outs_follow_the_round_trips() {
        let timeouts = Timeouts::new(Timing::default());
        assert_eq!(timeouts.election(Some(2)), Timing::default());
        assert_eq!(timeouts.for_failover(ms(3_000)), ms(3_000));
        assert_eq!(timeouts.for_unmeasured(ms(1_000), 2), ms(2_400));
        timeouts.round_trips().measure(2, 20).await;
        timeouts.round_trips().measure(3, 600).await;
        assert_eq!(timeouts.for_node(2, ms(1_000), 2), ms(1_040));
        assert_eq!(timeouts.for_any(ms(1_000), 2), ms(2_200));
        assert_eq!(timeouts.leader_silence(2), ms(1_200), "a far member delays no other");
        assert_eq!(timeouts.leader_silence(3), ms(2_400));
        assert_eq!(timeouts.quorum_silence(), ms(2_400));
    }

    #[tokio::test(start_paused = true)]
    async fn the_configured_timing_is_a_lower_bound() {
        let wan = Timing { heartbeat: ms(300), election_min: ms(1_200), election_max: ms(2_400) };
        let timeouts = Timeouts::new(wan);
        timeouts.round_trips().measure(2, 600).await;
        timeouts.round_trips().measure(3, 1_500).await;
        assert_eq!(timeouts.election(Some(2)), wan);
        let far = Timing { election_min: ms(1_500), election_max: ms(3_000), ..wan };
        assert_eq!(timeouts.election(Some(3)), far);
        assert!(timeouts.for_failover(ms(3_000)) > far.election_max * 2);
    }
}
