//! The last contact with the leader, and the leader's commit index then.
//!
//! openraft still names a silent leader until another one is elected. But a node that is cut off
//! must know that, because the cluster decides nothing that it proposes. And a node that was away
//! must know how far it is behind, because on an old state it would refuse users that it does not
//! know yet.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use openraft::Instant as _;
use openraft::type_config::TypeConfigExt;

use crate::raft_types::{Instant, NodeId, TypeConfig};

/// Entries by which a node may be behind and still examine requests: less than a second under the
/// highest load.
const LAG_MAX: u64 = 10_000;

/// Pause between two checks whether a leader is still there.
const LOOK: Duration = Duration::from_millis(50);

/// Stands for no message at all.
const NEVER: u64 = 0;

/// The last message of a leader to this node.
pub(crate) struct LeaderContact {
    since: Instant,
    from: AtomicU64,
    /// Milliseconds after `since`.
    at: AtomicU64,
    /// Silence after which a leader counts as gone.
    timeout: Duration,
    /// Entries that the leader has committed.
    committed: AtomicU64,
    /// The value of `committed` at the first message after a silence.
    first_committed: AtomicU64,
}

impl LeaderContact {
    /// Makes a contact without any message yet.
    pub(crate) fn new(timeout: Duration) -> Self {
        Self {
            since: TypeConfig::now(),
            from: AtomicU64::new(0),
            at: AtomicU64::new(NEVER),
            timeout,
            committed: AtomicU64::new(0),
            first_committed: AtomicU64::new(0),
        }
    }

    /// Notes a message of a leader that has committed this many entries. A leader without a quorum
    /// counts as silent, because it can decide nothing.
    pub(crate) fn note(&self, leader: NodeId, committed: u64, has_quorum: bool) {
        if !self.hears(leader) {
            self.first_committed.fetch_max(committed, Ordering::Relaxed);
        }
        self.committed.fetch_max(committed, Ordering::Relaxed);
        self.from.store(leader, Ordering::Relaxed);
        self.at.store(if has_quorum { self.now() } else { NEVER }, Ordering::Relaxed);
    }

    /// Whether this node has recently got a message from `leader`.
    pub(crate) fn hears(&self, leader: NodeId) -> bool {
        self.silence(leader) < self.timeout
    }

    /// Waits until `leader` is silent, or there is a message from another leader. Then `leader`
    /// gives no more answers.
    pub(crate) async fn lost(&self, leader: NodeId) {
        while self.hears(leader) {
            TypeConfig::sleep(LOOK).await;
        }
    }

    /// Returns how long `leader` has been silent. Without any message from a new leader, this is
    /// the longest possible time.
    fn silence(&self, leader: NodeId) -> Duration {
        let heard = self.from.load(Ordering::Relaxed) == leader;
        let at = if heard { self.at.load(Ordering::Relaxed) } else { NEVER };
        match at {
            NEVER => Duration::MAX,
            at => Duration::from_millis(self.now().saturating_sub(at)),
        }
    }

    /// Returns how many entries a node that has applied `applied` entries is behind. `None` if it
    /// may examine requests anyway.
    pub(crate) fn lag(&self, applied: u64) -> Option<u64> {
        let behind = self.committed.load(Ordering::Relaxed).saturating_sub(applied);
        let caught_up = applied >= self.first_committed.load(Ordering::Relaxed);
        (!caught_up || behind > LAG_MAX).then_some(behind)
    }

    /// Returns the milliseconds after `since`, but never [`NEVER`].
    fn now(&self) -> u64 {
        let elapsed = TypeConfig::now().saturating_duration_since(self.since);
        u64::try_from(elapsed.as_millis()).unwrap_or(u64::MAX).max(1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_node_that_was_away_catches_up_first() {
        let contact = LeaderContact::new(Duration::from_secs(1));
        assert_eq!((contact.silence(2), contact.lag(0)), (Duration::MAX, None));
        contact.note(2, 500, true);
        assert!(contact.silence(2) < Duration::from_secs(1));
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
        let contact = LeaderContact::new(second);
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
}
