//! Decides when the proposals that wait become a batch.
//!
//! A batch costs a sync on each node and several messages, however few proposals it has. So a
//! leader writes one batch at a time, and the next one gathers meanwhile. Batches thus grow with
//! the load, and at rest a proposal waits for nothing. Each wait is short, because between distant
//! nodes a batch must not wait for the round trips of the one before.

use std::time::Duration;

use openraft::type_config::TypeConfigExt;
use tokio::sync::{mpsc, watch};

use crate::raft_types::TypeConfig;

/// How long a batch waits at most for the one that this node is writing.
const WRITE_WAIT_MAX: Duration = Duration::from_millis(2);
/// While this many proposals are under way, the next batch gathers for up to [`GATHER_MAX`].
const MANY: usize = 16;
const GATHER_MAX: Duration = Duration::from_millis(20);
/// With this many proposals in two successive batches, the processor limits the rate, not the disk.
const CROWD: usize = 40;
/// How often all other tasks get a turn before a batch is sent, as long as that brings more
/// proposals.
const TURNS_MAX: usize = 8;
/// A sole voter gives no more turns once this many proposals wait. Its batches cost no messages, so
/// it gains more by writing one while the next is examined.
const ENOUGH_ALONE: usize = 64;
/// Proposals in one batch, in number and weight.
pub(super) const BATCH_MAX: usize = 1024;
const BATCH_WEIGHT_MAX: usize = 2 * 1024 * 1024;

/// Forms batches, and counts the proposals that are under way.
#[derive(Default)]
pub(super) struct Batching {
    load: watch::Sender<Load>,
    /// The number of proposals in the last batch.
    last: usize,
}

/// Numbers of proposals under way.
#[derive(Clone, Copy, Default)]
struct Load {
    /// In this node's own log.
    written: usize,
    /// At another node.
    forwarded: usize,
}

/// Counts a batch as under way until it is dropped.
pub(super) struct UnderWay {
    total: watch::Sender<Load>,
    own: Load,
}

impl Batching {
    /// Takes the next batch from `queue`. `size` gives the number of proposals in one item, and
    /// their weight. `None` when nobody can propose any more.
    pub(super) async fn next<T>(
        &mut self,
        queue: &mut mpsc::UnboundedReceiver<T>,
        size: impl Fn(&T) -> (usize, usize),
        votes_alone: impl FnOnce() -> bool,
    ) -> Option<Vec<T>> {
        let first = queue.recv().await?;
        let load = *self.load.borrow();
        if let Some(longest) = load.longest_wait() {
            let mut changes = self.load.subscribe();
            let freed = changes.wait_for(|load| load.longest_wait().is_none());
            drop(TypeConfig::timeout(longest, freed).await);
        }
        // Callers come together, because the answers to one batch let all of them go on at once.
        // To wait for the rest of them saves batches, but leaves the disk idle. That pays if the
        // processor is the limit, or if the batch costs messages and has not gathered yet.
        let is_alone = votes_alone();
        if self.last + queue.len() >= CROWD || (load.written == 0 && !is_alone) {
            let_others_propose(queue, if is_alone { ENOUGH_ALONE } else { usize::MAX }).await;
        }
        let (mut count, mut weight) = size(&first);
        let mut batch = Vec::with_capacity(BATCH_MAX.min(queue.len() + 1));
        batch.push(first);
        while count < BATCH_MAX && weight < BATCH_WEIGHT_MAX {
            let Ok(next) = queue.try_recv() else { break };
            let (more, heavier) = size(&next);
            count += more;
            weight += heavier;
            batch.push(next);
        }
        self.last = count;
        Some(batch)
    }

    /// Notes that this node writes a batch of `count` proposals.
    pub(super) fn writes(&self, count: usize) -> UnderWay {
        self.begin(Load { written: count, forwarded: 0 })
    }

    /// Notes that this node forwards a batch of `count` proposals.
    pub(super) fn forwards(&self, count: usize) -> UnderWay {
        self.begin(Load { written: 0, forwarded: count })
    }

    fn begin(&self, own: Load) -> UnderWay {
        self.load.send_modify(|total| {
            total.written += own.written;
            total.forwarded += own.forwarded;
        });
        UnderWay { total: self.load.clone(), own }
    }
}

impl Drop for UnderWay {
    fn drop(&mut self) {
        let own = self.own;
        self.total.send_modify(|total| {
            total.written -= own.written;
            total.forwarded -= own.forwarded;
        });
    }
}

impl Load {
    /// How long the next batch waits at most. `None` if it need not wait. A few forwarded
    /// proposals delay nothing, because the leader merges what it gets.
    fn longest_wait(self) -> Option<Duration> {
        if self.written + self.forwarded >= MANY {
            return Some(GATHER_MAX);
        }
        (self.written > 0).then_some(WRITE_WAIT_MAX)
    }
}

/// Gives all other tasks a turn, for as long as `queue` grows and does not hold `enough`.
async fn let_others_propose<T>(queue: &mpsc::UnboundedReceiver<T>, enough: usize) {
    for _ in 0..TURNS_MAX {
        let waiting = queue.len();
        tokio::task::yield_now().await;
        if queue.len() == waiting || queue.len() >= enough {
            break;
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::sleep;

    use super::*;

    const MS: Duration = Duration::from_millis(1);

    #[tokio::test]
    async fn only_a_sole_voter_writes_while_proposals_keep_coming() {
        for is_alone in [true, false] {
            let (queue, mut waiting) = mpsc::unbounded_channel();
            let mut batching = Batching::default();
            let callers = async {
                for _ in 0..TURNS_MAX {
                    (0..ENOUGH_ALONE).for_each(|_| queue.send(()).expect("queued"));
                    tokio::task::yield_now().await;
                }
            };
            let next = batching.next(&mut waiting, |_| (1, 1), || is_alone);
            let ((), batch) = tokio::join!(biased; callers, next);
            assert_eq!(batch.expect("a batch").len() < TURNS_MAX * ENOUGH_ALONE, is_alone);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_batch_gathers_until_the_one_before_is_written() {
        let (mut batching, (queue, mut waiting)) = (Batching::default(), mpsc::unbounded_channel());
        let (before, begun) = (batching.writes(1), tokio::time::Instant::now());
        queue.send(1).expect("queued");
        let meanwhile = async {
            sleep(MS).await;
            queue.send(2).expect("queued");
            drop(before);
        };
        let (batch, ()) = tokio::join!(batching.next(&mut waiting, |_| (1, 1), || true), meanwhile);
        assert_eq!((batch, begun.elapsed()), (Some(vec![1, 2]), MS));
    }

    #[tokio::test(start_paused = true)]
    async fn a_batch_does_not_wait_for_the_round_trips_of_the_one_before() {
        for (written, forwarded, wait) in [
            (0, 0, Duration::ZERO),
            (0, MANY - 1, Duration::ZERO),
            (1, 0, WRITE_WAIT_MAX),
            (MANY, 0, GATHER_MAX),
            (0, MANY, GATHER_MAX),
        ] {
            let (mut batching, (queue, mut waiting)) =
                (Batching::default(), mpsc::unbounded_channel());
            let _before = (batching.writes(written), batching.forwards(forwarded));
            let begun = tokio::time::Instant::now();
            queue.send(()).expect("queued");
            let batch = batching.next(&mut waiting, |_| (1, 1), || false).await;
            assert_eq!((batch, begun.elapsed()), (Some(vec![()]), wait), "{written}, {forwarded}");
        }
    }
}
