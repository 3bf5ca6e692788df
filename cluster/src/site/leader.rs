//! Who should lead.
//!
//! Any voter may win an election. The winner then hands over to a better one: first by priority,
//! then by the preferred site, and else to where a majority is clearly nearer. A node that others
//! cannot connect to comes after those, and one with a much slower disk or processor is the last choice.

use std::cmp::Reverse;
use std::time::Duration;

use openraft::Instant as _;
use openraft::type_config::TypeConfigExt;
use watchword_core::node::VotePolicy;

use super::NodeFacts;
use super::settling::Settling;
use crate::raft_types::{Instant, NodeId, TypeConfig};

/// Distances that differ by less than this, and by a quarter, are not worth a hand-over.
const MARGIN: Duration = Duration::from_millis(10);
/// How long a hand-over doubles the waits for the next one, and the shortest and the longest of
/// those waits.
const MEMORY: Duration = Duration::from_secs(30 * 60);
const WAIT_AGAIN_MIN: Duration = Duration::from_secs(1);
const WAIT_MAX: Duration = Duration::from_secs(10 * 60);

/// Why another node should lead.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Reason {
    Faster,
    Reachable,
    Priority,
    PreferredSite,
    Nearer,
}

impl Reason {
    /// How long the reason must hold.
    fn wait(self) -> Duration {
        match self {
            Self::Priority => Duration::ZERO,
            Self::Faster | Self::Reachable | Self::PreferredSite => Duration::from_secs(5),
            Self::Nearer => Duration::from_secs(30),
        }
    }
}

/// Decides when this node gives the lead to a better one. It lasts across terms.
#[derive(Default)]
pub(crate) struct LeaderPlacement {
    reason: Settling<Reason>,
    /// When this node has recently given the lead away. If it keeps getting it back, the better
    /// node's link is flapping, and each loss of the leader would make all logins wait.
    moves: Vec<Instant>,
}

impl LeaderPlacement {
    /// The node that should take over from `me` now. `ready` are those that could, the best first.
    pub(crate) fn due(&mut self, me: &NodeFacts, ready: &[&NodeFacts]) -> Option<NodeId> {
        let better = ready.iter().find_map(|other| Some((other.id, reason(me, other)?)));
        let Some((successor, reason)) = better else {
            self.reset();
            return None;
        };
        self.moves.retain(|at| at.elapsed() < MEMORY);
        let longer = |wait: Duration, _| (wait * 2).clamp(WAIT_AGAIN_MIN, WAIT_MAX);
        let wait = self.moves.iter().fold(reason.wait(), longer);
        if self.reason.note(reason) < wait {
            return None;
        }
        tracing::info!(successor, ?reason, "transferring leadership to a better node");
        self.reset();
        self.moves.push(TypeConfig::now());
        Some(successor)
    }

    /// Notes that this node does not lead, or that no other is better.
    pub(crate) fn reset(&mut self) {
        self.reason.reset();
    }
}

/// Whether `node` may lead at all.
pub(crate) fn may_lead(node: &NodeFacts) -> bool {
    node.is_voter && !node.is_witness && node.vote != VotePolicy::Never
}

/// How good a leader `node` would be: more is better.
pub(crate) fn merit(node: &NodeFacts) -> impl Ord + use<> {
    let distance = node.majority_distance.unwrap_or(Duration::MAX).as_millis() / MARGIN.as_millis();
    (rank(node), Reverse(distance))
}

/// What counts before distance, in this order.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    keeps_up: bool,
    is_reachable: bool,
    priority: u8,
    is_preferred: bool,
}

fn rank(node: &NodeFacts) -> Rank {
    Rank {
        keeps_up: !node.is_slow,
        is_reachable: !node.is_outbound_only,
        priority: node.priority,
        is_preferred: node.is_preferred,
    }
}

/// Why `other` should lead in place of `me`.
fn reason(me: &NodeFacts, other: &NodeFacts) -> Option<Reason> {
    if rank(other) < rank(me) {
        None
    } else if other.is_slow != me.is_slow {
        Some(Reason::Faster)
    } else if other.is_outbound_only != me.is_outbound_only {
        Some(Reason::Reachable)
    } else if other.priority != me.priority {
        Some(Reason::Priority)
    } else if other.is_preferred != me.is_preferred {
        Some(Reason::PreferredSite)
    } else {
        let (own, others) = (me.majority_distance?, other.majority_distance?);
        (others + others / 4 + MARGIN < own).then_some(Reason::Nearer)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::site::nodes;

    /// Two nodes, and their distances to a majority.
    fn pair(words: &str, own_ms: u64, others_ms: u64) -> (NodeFacts, NodeFacts) {
        let all = nodes(words);
        let with = |at: usize, ms| NodeFacts {
            majority_distance: Some(Duration::from_millis(ms)),
            ..all[at].clone()
        };
        (with(0, own_ms), with(1, others_ms))
    }

    /// The seconds after which `me` hands over.
    async fn wait(placement: &mut LeaderPlacement, (me, other): &(NodeFacts, NodeFacts)) -> u64 {
        let mut seconds = 0;
        while placement.due(me, &[other]).is_none() {
            tokio::time::advance(Duration::from_secs(1)).await;
            seconds += 1;
        }
        seconds
    }

    #[test]
    fn priority_comes_before_the_preferred_site_and_that_before_distance() {
        let found = |words, own_ms, others_ms| {
            let (me, other) = pair(words, own_ms, others_ms);
            reason(&me, &other)
        };
        assert_eq!(found("PL B*^", 0, 200), Some(Reason::Priority));
        assert_eq!(found("BL^ P*", 200, 0), None);
        assert_eq!(found("BL P*", 0, 200), Some(Reason::PreferredSite));
        assert_eq!(found("PL B*", 200, 0), None);
        assert_eq!(found("AL B*", 80, 20), Some(Reason::Nearer));
        assert_eq!(found("PL^o B*", 0, 200), Some(Reason::Reachable));
        assert_eq!(found("BL P*^o", 200, 0), None);
        assert_eq!(found("PL^s B*", 0, 200), Some(Reason::Faster));
        assert_eq!(found("BL P*^s", 200, 0), None);
    }

    #[test]
    fn a_small_or_unknown_gain_moves_nothing() {
        for (own_ms, others_ms) in [(9, 0), (30, 20), (330, 270), (20, 80)] {
            let (me, other) = pair("AL B*", own_ms, others_ms);
            assert_eq!(reason(&me, &other), None, "{own_ms} ms against {others_ms} ms");
        }
        let (me, other) = pair("AL B*", 200, 0);
        assert_eq!(reason(&me, &NodeFacts { majority_distance: None, ..other }), None);
    }

    #[tokio::test(start_paused = true)]
    async fn the_lead_moves_only_for_a_reason_that_lasts() {
        let mut placement = LeaderPlacement::default();
        let far = pair("AL B*", 80, 20);
        for _ in 0..10 {
            assert_eq!(placement.due(&far.0, &[&far.1]), None);
            tokio::time::advance(Duration::from_secs(29)).await;
            assert_eq!(placement.due(&far.0, &[]), None);
        }
        assert_eq!(wait(&mut placement, &far).await, 30);
    }

    #[tokio::test(start_paused = true)]
    async fn a_higher_priority_takes_the_lead_at_once_unless_it_keeps_losing_it() {
        let (mut placement, higher) = (LeaderPlacement::default(), pair("AL B*^", 0, 0));
        let mut waits = Vec::new();
        for _ in 0..6 {
            waits.push(wait(&mut placement, &higher).await);
        }
        assert_eq!(waits, [0, 1, 2, 4, 8, 16]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_site_that_keeps_losing_the_lead_waits_longer_each_time() {
        let (mut placement, preferred) = (LeaderPlacement::default(), pair("BL P*", 0, 0));
        let mut waits = Vec::new();
        for _ in 0..8 {
            waits.push(wait(&mut placement, &preferred).await);
        }
        assert_eq!(waits, [5, 10, 20, 40, 80, 160, 320, 600]);
        tokio::time::advance(MEMORY).await;
        assert_eq!(wait(&mut placement, &preferred).await, 5);
    }
}
