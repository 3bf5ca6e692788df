//! How often a leader's heartbeats go out: often to voters, seldom to learners that rest.
//!
//! openraft sends the next heartbeat only when the last one was answered. A follower that is far
//! away, or whose disk stalls, would then hear too little of its leader. So a heartbeat is repeated
//! until it is answered. Raft allows copies of any message.
//!
//! openraft also sends each heartbeat to all members. A learner never stands for election, so it
//! can do with far fewer. The others are dropped, and openraft gets no answer for them: an answer
//! that was made up could count for a fresh read once the learner votes.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures::{Stream, StreamExt, stream};
use openraft::Instant as _;
use openraft::type_config::TypeConfigExt;
use tokio::sync::oneshot;

use crate::raft_types::{Instant, NodeId, TypeConfig};

/// Time between two reports of a resting learner. It gets one heartbeat half way between them, so
/// the connection in each direction stays in use.
pub(crate) const REST: Duration = Duration::from_secs(5);
/// The longest time between two heartbeats to a resting learner.
pub(crate) const HEARTBEAT_GAP_MAX: Duration = Duration::from_millis(5_500);
/// The silence after which the leader treats a learner like a voter again.
const REST_MAX: Duration = Duration::from_secs(6);

/// The learners that rest while this node leads. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct RestingLearners(Arc<Mutex<BTreeMap<NodeId, RestingLearner>>>);

struct RestingLearner {
    term: u64,
    reported: Instant,
    heartbeat_due: Instant,
}

/// What to do with a heartbeat for a member that does not get all of them.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Turn {
    Send,
    Skip,
}

impl RestingLearners {
    /// Notes that `learner` has just reported, and rests in `term`.
    pub(crate) fn renew(&self, learner: NodeId, term: u64) {
        let (mut all, reported) = (self.all(), TypeConfig::now());
        let half_way = reported + REST / 2;
        let heartbeat_due = all.get(&learner).map_or(half_way, |it| it.heartbeat_due.min(half_way));
        all.insert(learner, RestingLearner { term, reported, heartbeat_due });
    }

    /// Notes that `learner` does not rest.
    pub(crate) fn wake(&self, learner: NodeId) {
        self.all().remove(&learner);
    }

    /// Whether `learner` rests.
    pub(crate) fn includes(&self, learner: NodeId) -> bool {
        self.all().get(&learner).is_some_and(|it| it.reported.elapsed() < REST_MAX)
    }

    /// What to do with a heartbeat of `term` now. `None` if `learner` does not rest.
    pub(super) fn turn(&self, learner: NodeId, term: u64) -> Option<Turn> {
        let (mut all, now) = (self.all(), TypeConfig::now());
        let resting = all.get_mut(&learner);
        let resting = resting.filter(|it| it.term == term && it.reported.elapsed() < REST_MAX)?;
        if now < resting.heartbeat_due {
            return Some(Turn::Skip);
        }
        resting.heartbeat_due = now + HEARTBEAT_GAP_MAX;
        Some(Turn::Send)
    }

    fn all(&self) -> MutexGuard<'_, BTreeMap<NodeId, RestingLearner>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Yields `heartbeat` now, and again after each `interval` until the returned sender is dropped.
pub(super) fn repeat<T: Clone + Send + 'static>(
    heartbeat: T,
    interval: Duration,
) -> (impl Stream<Item = T> + Send + Unpin + 'static, oneshot::Sender<()>) {
    let (unanswered, answered) = oneshot::channel();
    let copies = stream::repeat(heartbeat.clone()).then(move |copy| async move {
        TypeConfig::sleep(interval).await;
        copy
    });
    (stream::iter([heartbeat]).chain(copies.take_until(answered)).boxed(), unanswered)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_resting_learner_gets_one_heartbeat_between_two_reports() {
        let resting = RestingLearners::default();
        let mut sent = Vec::new();
        for second in 0..16 {
            if second % 5 == 0 && second < 15 {
                resting.renew(2, 7);
            }
            if resting.turn(2, 7).expect("it rests") == Turn::Send {
                sent.push(second);
            }
            assert_eq!((resting.turn(2, 8), resting.turn(3, 7)), (None, None));
            tokio::time::advance(Duration::from_secs(1)).await;
        }
        assert_eq!(sent, [3, 8, 13]);
        assert_eq!(resting.turn(2, 7), None, "its report is overdue");
    }

    #[tokio::test(start_paused = true)]
    async fn a_heartbeat_is_repeated_until_it_is_answered() {
        for (answered_ms, sent) in [(0, 1), (50, 1), (650, 7)] {
            let (heartbeats, unanswered) = repeat((), Duration::from_millis(100));
            let answer = async move {
                TypeConfig::sleep(Duration::from_millis(answered_ms)).await;
                drop(unanswered);
            };
            assert_eq!(tokio::join!(heartbeats.count(), answer).0, sent, "{answered_ms} ms");
        }
    }
}
