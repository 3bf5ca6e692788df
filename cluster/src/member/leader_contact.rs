//! The last contact with the leader, and the leader's commit index then.
//!
//! openraft still names a silent leader until another one is elected. But a node that is cut off
//! must know that, because the cluster decides nothing that it proposes. And a node that was away
//! must know how far it is behind, because on an old state it would refuse users that it does not
//! know yet.
//!
//! A resting learner gets few messages. Its leader counts as silent only from the moment at which
//! something was due: a heartbeat, the answer to a check-in, or anything for a waiting request.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use openraft::Instant as _;
use openraft::type_config::TypeConfigExt;
use tokio::sync::Notify;

use crate::peer::heartbeat::HEARTBEAT_GAP_MAX;
use crate::raft_types::{Instant, NodeId, TypeConfig};
use crate::timeouts::Timeouts;

/// Entries by which a node may be behind and still examine requests: less than a second under the
/// highest load.
pub(crate) const LAG_MAX: u64 = 10_000;

/// Pause between two checks whether a leader is still there.
const LOOK: Duration = Duration::from_millis(50);

/// A message of a leader to this node.
#[derive(Clone, Copy)]
pub(crate) struct LeaderMessage {
    /// Its sender.
    pub(crate) leader: NodeId,
    /// When it came.
    pub(crate) at: Instant,
    has_quorum: bool,
}

/// What a learner expects of the leader under which it rests.
#[derive(Clone, Copy)]
struct Rest {
    leader: NodeId,
    /// The last message or answer of that leader.
    heard_at: Instant,
    /// Since when this node has been waiting for one.
    awaited_since: Option<Instant>,
    /// Whether a request is waiting for it too.
    is_urgent: bool,
    /// Until when a check-in may be stuck behind this node's own proposals.
    busy_until: Instant,
}

/// What this node has last heard from a leader.
pub(crate) struct LeaderContact {
    last: Mutex<Option<LeaderMessage>>,
    rest: Mutex<Option<Rest>>,
    /// Notified when a resting learner must not wait for its next check-in.
    check: Notify,
    timeouts: Timeouts,
    /// Entries that the leader has committed.
    committed: AtomicU64,
    /// The value of `committed` at the first message after a silence.
    first_committed: AtomicU64,
}

impl LeaderContact {
    /// Makes a contact without any message yet.
    pub(crate) fn new(timeouts: Timeouts) -> Self {
        Self {
            last: Mutex::default(),
            rest: Mutex::default(),
            check: Notify::new(),
            timeouts,
            committed: AtomicU64::new(0),
            first_committed: AtomicU64::new(0),
        }
    }

    /// Notes a message of a leader that has committed this many entries.
    pub(crate) fn note(&self, leader: NodeId, committed: u64, has_quorum: bool) {
        if !self.hears(leader) {
            self.first_committed.fetch_max(committed, Ordering::Relaxed);
        }
        self.committed.fetch_max(committed, Ordering::Relaxed);
        let message = LeaderMessage { leader, at: TypeConfig::now(), has_quorum };
        *self.last.lock().unwrap_or_else(PoisonError::into_inner) = Some(message);
        self.note_answer(leader);
        if self.rest().is_some_and(|rest| rest.leader != leader) {
            self.check.notify_one();
        }
    }

    /// Notes that this node leads. It gets no message of its own, and must not go on waiting for its
    /// predecessor, which has no quorum any more.
    pub(crate) fn note_leading(&self) {
        if let Some(last) = self.last.lock().unwrap_or_else(PoisonError::into_inner).as_mut() {
            last.has_quorum = false;
        }
    }

    /// The last message of any leader.
    pub(crate) fn last(&self) -> Option<LeaderMessage> {
        *self.last.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether this node has recently got a message from `leader`. A leader without a quorum counts
    /// as silent, because it can decide nothing.
    pub(crate) fn hears(&self, leader: NodeId) -> bool {
        self.last().is_some_and(|last| {
            let is_recent =
                TypeConfig::now() < self.due(last) + self.timeouts.leader_silence(leader);
            last.leader == leader && last.has_quorum && is_recent
        })
    }

    /// Waits until `leader` is silent, or there is a message from another leader. Then a question
    /// that can be repeated had better go to the next leader.
    pub(crate) async fn lost(&self, leader: NodeId) {
        let begun = TypeConfig::now();
        while self.hears(leader) {
            self.wait_for(leader, begun);
            TypeConfig::sleep(LOOK).await;
        }
    }

    /// Waits until `leader` sends another message, or is [`lost`](Self::lost). Only then is it
    /// clear whether a call has failed because of its connection, or because the leader has died.
    pub(crate) async fn heard_again_or_lost(&self, leader: NodeId) {
        let since = TypeConfig::now();
        while self.hears(leader)
            && self.last().is_some_and(|last| last.at <= since)
            && self.wait_for(leader, since).is_none_or(|rest| rest.heard_at <= since)
        {
            TypeConfig::sleep(LOOK).await;
        }
    }

    /// Waits until `leader` has sent nothing for so long that no answer will come. Unlike
    /// [`lost`](Self::lost), this leaves a leader that has handed over the time for its last
    /// answers.
    pub(crate) async fn gone(&self, leader: NodeId) {
        let begun = TypeConfig::now();
        let mut heard_at = begun;
        loop {
            if let Some(last) = self.last().filter(|last| last.leader == leader) {
                let rest = self.wait_for(leader, begun);
                let awaited = rest.map(|rest| begun.max(rest.heard_at).max(rest.busy_until));
                heard_at = awaited.map_or(last.at, |awaited| awaited.min(self.due(last)));
            }
            if TypeConfig::now() >= heard_at + self.timeouts.leader_silence(leader) {
                return;
            }
            TypeConfig::sleep(LOOK).await;
        }
    }

    /// Returns how many entries a node that has applied `applied` entries is behind. `None` if it
    /// may examine requests anyway.
    pub(crate) fn lag(&self, applied: u64) -> Option<u64> {
        let behind = self.committed.load(Ordering::Relaxed).saturating_sub(applied);
        let caught_up = applied >= self.first_committed.load(Ordering::Relaxed);
        (!caught_up || behind > LAG_MAX).then_some(behind)
    }
}

/// The part of a resting learner.
impl LeaderContact {
    /// Notes that this node rests under `leader`, and asks it now.
    pub(crate) fn check_in(&self, leader: NodeId) {
        let (mut rest, now) = (self.rest(), TypeConfig::now());
        let awaited_since = Some(now);
        *rest = Some(match rest.filter(|rest| rest.leader == leader) {
            Some(rest) => Rest { awaited_since: rest.awaited_since.or(awaited_since), ..rest },
            None => {
                Rest { leader, heard_at: now, awaited_since, is_urgent: false, busy_until: now }
            }
        });
    }

    /// Notes that `leader` has answered, and still leads a quorum.
    pub(crate) fn note_answer(&self, leader: NodeId) {
        if let Some(rest) = self.rest().as_mut().filter(|rest| rest.leader == leader) {
            (rest.heard_at, rest.awaited_since, rest.is_urgent) = (TypeConfig::now(), None, false);
        }
    }

    /// Notes that this node begins to send something which may fill a slow link for `time`.
    pub(crate) fn note_upload(&self, time: Duration) {
        if let Some(rest) = self.rest().as_mut() {
            rest.busy_until = rest.busy_until.max(TypeConfig::now() + time);
        }
    }

    /// Notes that this node expects all heartbeats again.
    pub(crate) fn end_rest(&self) {
        *self.rest() = None;
    }

    /// Whether this node rests under `leader`.
    pub(crate) fn rests_under(&self, leader: NodeId) -> bool {
        self.rest().is_some_and(|rest| rest.leader == leader)
    }

    /// For how long this node has rested without a message or an answer of its leader.
    pub(crate) fn quiet_for(&self) -> Duration {
        self.rest().map_or(Duration::ZERO, |rest| rest.heard_at.elapsed())
    }

    /// Whether a request has waited so long that this node must check in.
    pub(crate) fn is_urgent(&self) -> bool {
        self.rest().is_some_and(|rest| rest.is_urgent)
    }

    /// Waits until that is so, or another leader has sent a message.
    pub(crate) async fn needs_check(&self) {
        self.check.notified().await;
    }

    /// Waits until a request has waited for `leader` so long that it is probably dead.
    pub(crate) async fn overdue(&self, leader: NodeId) {
        loop {
            let rest = *self.rest();
            let since = rest.filter(|rest| rest.is_urgent).and_then(|rest| rest.awaited_since);
            if since.is_some_and(|since| since.elapsed() >= self.usual_wait(leader) * 3) {
                return;
            }
            TypeConfig::sleep(LOOK).await;
        }
    }

    /// Notes that a request has been waiting for `leader` since `begun`. Returns the rest under that
    /// leader, if there is one.
    fn wait_for(&self, leader: NodeId, begun: Instant) -> Option<Rest> {
        let mut rest = self.rest();
        let rest = rest.as_mut().filter(|rest| rest.leader == leader)?;
        let since = begun.max(rest.heard_at);
        let is_long = since.elapsed() >= self.usual_wait(leader);
        if is_long && !rest.is_urgent {
            rest.awaited_since = Some(rest.awaited_since.map_or(since, |it| it.min(since)));
            rest.is_urgent = true;
            self.check.notify_one();
        }
        Some(*rest)
    }

    /// The time within which a request usually brings a message of `leader`.
    fn usual_wait(&self, leader: NodeId) -> Duration {
        self.timeouts.for_node(leader, self.timeouts.election(Some(leader)).heartbeat, 1)
    }

    /// The moment from which the sender of the `last` message is silent. It may lie ahead.
    fn due(&self, last: LeaderMessage) -> Instant {
        let Some(rest) = self.rest().filter(|rest| rest.leader == last.leader) else {
            return last.at;
        };
        let heartbeat = last.at + HEARTBEAT_GAP_MAX;
        rest.awaited_since.map_or(heartbeat, |since| heartbeat.min(since.max(rest.busy_until)))
    }

    fn rest(&self) -> MutexGuard<'_, Option<Rest>> {
        self.rest.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::options::Timing;

    fn contact() -> LeaderContact {
        LeaderContact::new(Timeouts::new(Timing::default()))
    }

    #[tokio::test(start_paused = true)]
    async fn a_node_that_was_away_catches_up_first() {
        let contact = contact();
        assert_eq!((contact.hears(2), contact.lag(0)), (false, None));
        contact.note(2, 500, true);
        assert!(contact.hears(2));
        assert_eq!((contact.lag(499), contact.lag(500)), (Some(1), None));
        // While it gets messages from the leader, it may be a little behind.
        contact.note(2, 1_000, true);
        assert_eq!((contact.lag(500), contact.lag(600)), (None, None));
        contact.note(2, 20_000, true);
        assert_eq!((contact.lag(9_999), contact.lag(10_000)), (Some(10_001), None));
        contact.note(2, 20_000, false);
        assert!(!contact.hears(2), "a leader without a quorum decides nothing");
    }

    #[tokio::test(start_paused = true)]
    async fn nobody_waits_longer_for_a_leader_than_it_is_heard_of() {
        let second = Duration::from_secs(1);
        let contact = contact();
        let waited = async |contact: &LeaderContact, leader| {
            let begun = TypeConfig::now();
            contact.lost(leader).await;
            begun.elapsed()
        };
        contact.note(2, 500, true);
        assert_eq!(waited(&contact, 3).await, Duration::ZERO);
        let silent = waited(&contact, 2).await;
        assert!((second..second * 2).contains(&silent), "{silent:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn a_resting_learner_gives_its_leader_up_as_soon_as_a_voter_if_a_request_waits() {
        let contact = contact();
        contact.note(2, 500, true);
        contact.check_in(2);
        contact.note_answer(2);
        TypeConfig::sleep(Duration::from_secs(2)).await;
        assert!(contact.hears(2) && !contact.is_urgent(), "nothing is due yet");
        let begun = TypeConfig::now();
        contact.lost(2).await;
        assert_eq!(begun.elapsed(), Duration::from_millis(1_200));
        assert!(contact.is_urgent());
    }

    #[tokio::test(start_paused = true)]
    async fn a_node_that_is_elected_stops_waiting_for_its_predecessor() {
        let contact = contact();
        contact.note(2, 500, true);
        let begun = TypeConfig::now();
        let elected = async {
            TypeConfig::sleep(Duration::from_millis(900)).await;
            contact.note_leading();
        };
        tokio::join!(contact.heard_again_or_lost(2), contact.lost(2), elected);
        assert!(begun.elapsed() <= Duration::from_millis(900) + LOOK, "{:?}", begun.elapsed());
    }

    #[tokio::test(start_paused = true)]
    async fn after_a_failed_call_a_leader_counts_only_if_it_is_heard_again() {
        let contact = contact();
        contact.note(2, 500, true);
        let begun = TypeConfig::now();
        let heartbeat = async {
            TypeConfig::sleep(LOOK * 3).await;
            contact.note(2, 500, true);
        };
        tokio::join!(contact.heard_again_or_lost(2), heartbeat);
        assert!((LOOK * 3..LOOK * 5).contains(&begun.elapsed()), "{:?}", begun.elapsed());
        assert!(contact.hears(2));

        contact.heard_again_or_lost(2).await;
        assert!(!contact.hears(2));
    }

    #[tokio::test(start_paused = true)]
    async fn a_leader_that_has_handed_over_gets_time_for_its_last_answers() {
        let contact = contact();
        contact.note(2, 500, true);
        contact.note(3, 500, true);
        let begun = TypeConfig::now();
        contact.gone(2).await;
        assert_eq!(begun.elapsed().as_secs(), 1);
    }
}
