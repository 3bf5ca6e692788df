//! How long the disk takes to make a write to the log durable. Each login waits for such a write.

use std::collections::VecDeque;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use openraft::Instant as _;
use openraft::type_config::TypeConfigExt;

use crate::Cluster;
use crate::raft_types::{Instant, TypeConfig};

/// How many writes count. Their median ignores one outlier, yet follows a change at once.
const WRITES: usize = 3;
/// How long a write counts. An idle node must not go on reporting a fault that may be over.
const RECENT: Duration = Duration::from_secs(10 * 60);
/// A write that has not ended after this time counts by itself.
const STALLED: Duration = Duration::from_secs(5);

/// The durations of the latest writes.
#[derive(Default)]
pub(crate) struct DiskLatency(Mutex<Writes>);

#[derive(Default)]
struct Writes {
    /// The oldest first.
    latest: VecDeque<Write>,
    /// The start of the write that is under way.
    begun: Option<Instant>,
}

struct Write {
    ended: Instant,
    took: Duration,
}

impl DiskLatency {
    /// Runs `write`, and notes how long it takes. Only one write may run at a time.
    pub(crate) async fn measure<T>(&self, write: impl Future<Output = T>) -> T {
        let begun = TypeConfig::now();
        self.writes().begun = Some(begun);
        let result = write.await;
        let mut writes = self.writes();
        writes.begun = None;
        if writes.latest.len() == WRITES {
            writes.latest.pop_front();
        }
        writes.latest.push_back(Write { ended: TypeConfig::now(), took: begun.elapsed() });
        result
    }

    fn current(&self) -> Option<Duration> {
        let writes = self.writes();
        let stalled = writes.begun.map(|begun| begun.elapsed()).filter(|took| *took >= STALLED);
        let recent = writes.latest.iter().filter(|write| write.ended.elapsed() < RECENT);
        let mut durations: Vec<_> = recent.map(|write| write.took).collect();
        durations.sort_unstable_by(|one, other| other.cmp(one));
        // Counted from the longest, so that a single write has no median.
        durations.get(WRITES / 2).copied().max(stalled)
    }

    fn writes(&self) -> MutexGuard<'_, Writes> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Cluster {
    /// How long this node's latest writes to the log took, with their sync. `None` if it has
    /// hardly written anything lately.
    pub fn disk_latency(&self) -> Option<Duration> {
        self.inner.medium.progress().latency.current()
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::{advance, sleep};

    use super::*;

    async fn seconds_after(latency: &DiskLatency, seconds: u64) -> Option<u64> {
        latency.measure(sleep(Duration::from_secs(seconds))).await;
        latency.current().map(|took| took.as_secs())
    }

    #[tokio::test(start_paused = true)]
    async fn two_slow_writes_count_until_the_disk_is_fast_again_or_idle() {
        let latency = DiskLatency::default();
        assert_eq!(seconds_after(&latency, 2).await, None);
        assert_eq!(seconds_after(&latency, 0).await, Some(0), "one is an outlier");
        assert_eq!(seconds_after(&latency, 2).await, Some(2));
        assert_eq!(seconds_after(&latency, 0).await, Some(0));
        assert_eq!(seconds_after(&latency, 2).await, Some(2));
        advance(RECENT).await;
        assert_eq!(latency.current(), None);
    }

    #[tokio::test(start_paused = true)]
    async fn a_write_that_hangs_counts_before_it_ends() {
        let latency = DiskLatency::default();
        let hanging = async {
            advance(STALLED).await;
            latency.current()
        };
        assert_eq!(latency.measure(hanging).await, Some(STALLED));
    }
}
