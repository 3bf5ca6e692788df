//! Tells whether the cluster can do without a node, before somebody stops or removes it.
//!
//! A node that stops keeps its vote, so the others must be more than half of all voters. A node
//! that is removed takes its vote with it, so the others must be more than half of themselves. What
//! the members have reported may be seconds old, and one of them may have died since. So this
//! module asks them again.

use std::collections::BTreeSet;
use std::time::Duration;

use openraft::type_config::TypeConfigExt;
use watchword_base::compiled_here;

use crate::Cluster;
use crate::raft_types::{Instant, NodeId, TypeConfig};
use crate::status::{Status, spare};

/// How often the members are asked, and the pause between two rounds. A member that is busy may
/// miss a question, and after an election nobody is ready for a moment.
const ROUNDS: usize = 3;
const PAUSE: Duration = Duration::from_millis(100);

/// What the cluster could do without one of its nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct QuorumCheck {
    /// Whether the others could decide something if the node stopped.
    pub can_stop: bool,
    /// Whether the others could decide something if the node left the cluster for ever.
    pub can_leave: bool,
    /// Whether the node itself is ready for clients.
    pub serves: bool,
    /// Whether another node is ready for clients.
    pub others_serve: bool,
}

impl QuorumCheck {
    fn is_harmless(self) -> bool {
        self.can_stop && self.can_leave && self.others_serve
    }
}

impl Cluster {
    /// Asks all members how they are, and returns what they could do without `node`.
    #[compiled_here]
    pub async fn without(&self, node: NodeId) -> QuorumCheck {
        let begun = TypeConfig::now();
        let (mut rounds, mut serves) = (1, false);
        loop {
            self.ask_members().await;
            let mut found = self.quorum_check_since(node, begun);
            serves |= found.serves;
            found.serves = serves;
            if found.is_harmless() || rounds == ROUNDS {
                return found;
            }
            rounds += 1;
            TypeConfig::sleep(PAUSE).await;
        }
    }

    /// The same, by the answers that have come at `since` or later.
    fn quorum_check_since(&self, node: NodeId, since: Instant) -> QuorumCheck {
        let status = self.status();
        let mut others = self.answering_since(&status, since);
        others.remove(&node);
        QuorumCheck {
            can_stop: can_stop(&status.configurations, &others, node),
            can_leave: can_leave(&status.configurations, &others, node),
            serves: status.serves(node),
            others_serve: others.iter().any(|id| status.serves(*id)),
        }
    }

    /// Asks all members how they are, and returns whether a majority of `voters` has answered.
    pub(crate) async fn answers_as_quorum(&self, voters: &BTreeSet<NodeId>) -> bool {
        let begun = TypeConfig::now();
        self.ask_members().await;
        spare(voters, &self.answering_since(&self.status(), begun)).is_some()
    }

    /// This node, and the members that are up and have answered at `since` or later.
    fn answering_since(&self, status: &Status, since: Instant) -> BTreeSet<NodeId> {
        let answers =
            |id: &NodeId| *id == status.node_id || self.inner.survey.hears_since(*id, since);
        status.up.iter().copied().filter(answers).collect()
    }
}

/// Whether the `others` that answer are a quorum while `node` keeps its vote. Nobody misses a node
/// without a vote.
fn can_stop(configurations: &[BTreeSet<NodeId>], others: &BTreeSet<NodeId>, node: NodeId) -> bool {
    let can_miss =
        |voters: &BTreeSet<_>| !voters.contains(&node) || spare(voters, others).is_some();
    configurations.iter().all(can_miss)
}

/// Whether the `others` that answer are a quorum when `node` has no vote any more. The only voter
/// can never leave.
fn can_leave(configurations: &[BTreeSet<NodeId>], others: &BTreeSet<NodeId>, node: NodeId) -> bool {
    let can_miss = |voters: &BTreeSet<NodeId>| {
        let mut stay = voters.clone();
        !stay.remove(&node) || spare(&stay, others).is_some()
    };
    configurations.iter().all(can_miss)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether node 1 can stop, and whether it can leave, if these voters exist and these others
    /// answer.
    fn found(voters: &[NodeId], others: &[NodeId]) -> (bool, bool) {
        let configurations = [voters.iter().copied().collect()];
        let others = others.iter().copied().collect();
        (can_stop(&configurations, &others, 1), can_leave(&configurations, &others, 1))
    }

    #[test]
    fn a_node_that_stops_still_counts_and_one_that_leaves_does_not() {
        assert_eq!(found(&[1], &[]), (false, false));
        assert_eq!(found(&[1, 2], &[2]), (false, true));
        assert_eq!(found(&[1, 2, 3], &[2, 3]), (true, true));
        assert_eq!(found(&[1, 2, 3], &[2]), (false, false));
        assert_eq!(found(&[1, 2, 3, 4], &[2, 3, 4]), (true, true));
        assert_eq!(found(&[1, 2, 3, 4], &[2, 3]), (false, true));
        assert_eq!(found(&[1, 2, 3, 4, 5], &[2, 3, 4]), (true, true));
        assert_eq!(found(&[1, 2, 3, 4, 5], &[2, 3]), (false, false));
    }

    #[test]
    fn nobody_misses_a_node_without_a_vote() {
        assert_eq!(found(&[2, 3], &[2]), (true, true));
        assert_eq!(found(&[2, 3], &[]), (true, true));
    }

    #[test]
    fn in_the_middle_of_a_change_both_sides_need_a_quorum() {
        let others = BTreeSet::from([2, 3]);
        let sides = [BTreeSet::from([1, 2, 3]), BTreeSet::from([1, 2])];
        assert!(!can_stop(&sides, &others, 1) && can_leave(&sides, &others, 1));
    }
}
