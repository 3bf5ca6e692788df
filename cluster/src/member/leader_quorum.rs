//! Whether a leader still has a quorum, so that it can tell its followers.
//!
//! A Raft leader goes on leading when most of the others are silent. The few followers that still
//! hear it would take requests that nobody can decide. So the leader says in each message whether
//! it has a quorum, and without one it takes no proposals.
//!
//! Those followers also refuse every candidate, although the others may need their votes. So a
//! leader that cannot reach a quorum stops sending them heartbeats.

use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use openraft::Instant as _;
use openraft::RaftMetrics;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::type_config::TypeConfigExt;
use openraft::type_config::alias::WatchReceiverOf;

use crate::raft_types::{Instant, Membership, NodeId, TypeConfig};
use crate::status::is_sole_voter;
use crate::timeouts::Timeouts;

/// The facts that this node knows about its followers while it leads.
pub(crate) struct Quorum {
    metrics: WatchReceiverOf<TypeConfig, RaftMetrics<TypeConfig>>,
    timeouts: Timeouts,
    /// The term in which it was last found leading, and since when.
    elected: Mutex<Option<(u64, Instant)>>,
}

impl Quorum {
    /// Makes the quorum for the replica with these metrics.
    pub(crate) fn new(
        metrics: WatchReceiverOf<TypeConfig, RaftMetrics<TypeConfig>>,
        timeouts: Timeouts,
    ) -> Self {
        Self { metrics, timeouts, elected: Mutex::default() }
    }

    /// Shows openraft's metrics.
    pub(crate) fn look<T>(&self, look: impl FnOnce(&RaftMetrics<TypeConfig>) -> T) -> T {
        look(&self.metrics.borrow_watched())
    }

    /// Whether the followers may count on this leader: a quorum has answered recently, or has only
    /// just elected it.
    pub(crate) fn stands(&self) -> bool {
        let metrics = self.metrics.borrow_watched();
        let mut elected = self.elected.lock().unwrap_or_else(PoisonError::into_inner);
        let since = match *elected {
            Some((term, since)) if term == metrics.current_term => since,
            _ => TypeConfig::now(),
        };
        *elected = Some((metrics.current_term, since));
        let timeout = self.timeouts.quorum_silence();
        is_heard(&metrics, timeout) || since.elapsed() < timeout
    }

    /// Whether heartbeats could bring this leader its quorum back. A voter counts if it has recently
    /// acknowledged a message, or if it `answers` other calls.
    pub(crate) fn is_in_reach(&self, answers: impl Fn(NodeId) -> bool) -> bool {
        let (me, members, acked) =
            self.look(|it| (it.id, it.membership_config.clone(), it.heartbeat.clone()));
        let (acked, timeout) = (acked.unwrap_or_default(), self.timeouts.quorum_silence());
        let has_acked =
            |id: NodeId| acked.get(&id).copied().flatten().is_some_and(|at| at.elapsed() < timeout);
        is_quorum(members.membership(), |id| id == me || has_acked(id) || answers(id))
    }
}

/// Whether the voters that `count` are a majority: of both sets, while the voters change.
pub(crate) fn is_quorum(membership: &Membership, count: impl Fn(NodeId) -> bool) -> bool {
    let mut sets = membership.get_joint_config().iter();
    sets.all(|voters| voters.iter().filter(|voter| count(**voter)).count() * 2 > voters.len())
}

/// Whether a quorum has recently answered the leader. A sole voter is its own quorum.
pub(crate) fn is_heard(metrics: &RaftMetrics<TypeConfig>, timeout: Duration) -> bool {
    is_sole_voter(metrics.membership_config.membership(), metrics.id)
        || metrics.last_quorum_acked.is_some_and(|acked| acked.elapsed() < timeout)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::sync::Arc;

    use super::*;
    use crate::raft_types::StoredMembership;

    #[test]
    fn a_quorum_is_a_majority_of_the_old_and_of_the_new_voters() {
        let sets = vec![BTreeSet::from([1, 2, 3]), BTreeSet::from([1, 4, 5, 6])];
        let membership = Membership::new_with_defaults(sets, [9]);
        let is_enough = |nodes: &[NodeId]| is_quorum(&membership, |node| nodes.contains(&node));
        assert!(is_enough(&[1, 2, 4, 5]));
        assert!(!is_enough(&[1, 2, 3, 4, 9]), "half of the new voters, and a learner");
        assert!(!is_enough(&[1, 4, 5, 6]), "one of the old voters");
    }

    #[test]
    fn a_leader_that_votes_alone_needs_nobody() {
        let heard = |voters: &[NodeId]| {
            let membership =
                Membership::new_with_defaults(vec![voters.iter().copied().collect()], [9]);
            let mut metrics = RaftMetrics::new_initial(1);
            metrics.membership_config = Arc::new(StoredMembership::new(None, membership));
            is_heard(&metrics, Duration::from_secs(1))
        };
        assert!(heard(&[1]), "its learners can count on it");
        assert!(!heard(&[1, 2]));
    }
}
