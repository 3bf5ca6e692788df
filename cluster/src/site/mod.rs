//! What follows from where the nodes stand: who votes, who leads, and which losses are survived.
//!
//! The rules are pure functions of [`NodeFacts`]. `member/raft_membership.rs` acts on them. They
//! decide only how available and how fast the cluster is: no guarantee depends on them.

pub(crate) mod distance;
pub(crate) mod leader;
pub(crate) mod settling;
pub(crate) mod survival;
pub(crate) mod voters;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use watchword_core::State;
use watchword_core::node::{Node, VotePolicy};

use crate::raft_types::NodeId;
use crate::status::Status;
use crate::{Cluster, Member};

/// Nodes that are lost together.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Place {
    /// A site that an administrator has named.
    Site(Arc<str>),
    /// All full nodes without a site. Nothing says that they stand apart.
    Unnamed,
    /// A witness without a site. To stand apart is its purpose.
    Witness(NodeId),
}

/// What the rules need to know about a node.
#[derive(Clone, Debug)]
pub(crate) struct NodeFacts {
    pub(crate) id: NodeId,
    pub(crate) place: Place,
    /// Whether its site is the preferred one.
    pub(crate) is_preferred: bool,
    pub(crate) is_witness: bool,
    /// Whether other nodes cannot connect to it.
    pub(crate) is_outbound_only: bool,
    pub(crate) priority: u8,
    /// `Never` also for a node that was removed and has not left yet.
    pub(crate) vote: VotePolicy,
    /// Whether it votes now.
    pub(crate) is_voter: bool,
    pub(crate) is_leader: bool,
    pub(crate) is_up: bool,
    /// Whether its disk or processor is much slower than that of another node that could lead.
    pub(crate) is_slow: bool,
    /// Its round trip to the leader.
    pub(crate) leader_distance: Option<Duration>,
    /// The time in which it reaches a majority of the voters.
    pub(crate) majority_distance: Option<Duration>,
}

impl Cluster {
    /// The facts about all nodes that belong to the cluster or are still members, by id.
    pub(crate) fn node_facts(&self, state: &State, status: &Status) -> Vec<NodeFacts> {
        let ids = |members: &[Member]| members.iter().map(|member| member.id).collect();
        let (voters, learners): (BTreeSet<_>, BTreeSet<_>) =
            (ids(&status.voters), ids(&status.learners));
        let preferred = state.preferred_site();
        let mut speeds = self.speeds();
        speeds.retain(|id, _| voters.contains(id) && !status.witnesses.contains(id));
        let is_slow = |id: NodeId| {
            speeds
                .get(&id)
                .is_some_and(|own| speeds.values().any(|other| own.is_much_slower_than(*other)))
        };
        let facts = |(id, node): (NodeId, &Node)| {
            let distances = self.distances_of(id, status);
            NodeFacts {
                id,
                place: match &node.site {
                    Some(site) => Place::Site(site.clone()),
                    None if node.is_witness => Place::Witness(id),
                    None => Place::Unnamed,
                },
                is_preferred: preferred.is_some() && node.site.as_ref() == preferred,
                is_witness: node.is_witness,
                is_outbound_only: status.is_outbound_only(id),
                priority: node.priority,
                vote: if node.removed.is_none() { node.vote } else { VotePolicy::Never },
                is_voter: voters.contains(&id),
                is_leader: status.leader == Some(id),
                is_up: status.up.contains(&id),
                is_slow: is_slow(id),
                leader_distance: distances.leader,
                majority_distance: distances.majority,
            }
        };
        let counts = |(id, node): &(NodeId, &Node)| {
            node.removed.is_none() || voters.contains(id) || learners.contains(id)
        };
        state.nodes().iter().filter(counts).map(facts).collect()
    }
}

/// Nodes as tests write them down, with the ids 1, 2 and so on.
///
/// Each word begins with a site: `P` is the preferred one, and `_` is none. Then: `*` votes, `L`
/// leads, `!` is down, `s` is slow, `w` is a witness, `o` connects outwards only, `+` always votes, `-` never
/// votes, `^` has a high priority. `@20` at the end puts the node 20 ms from the leader.
#[cfg(test)]
pub(crate) fn nodes(words: &str) -> Vec<NodeFacts> {
    let node = |(id, word): (NodeId, &str)| {
        let (word, ms) = word.split_once('@').unwrap_or((word, "0"));
        let (site, marks) = word.split_at(1);
        let has = |mark: char| marks.contains(mark);
        NodeFacts {
            id,
            place: match site {
                "_" if has('w') => Place::Witness(id),
                "_" => Place::Unnamed,
                site => Place::Site(site.into()),
            },
            is_preferred: site == "P",
            is_witness: has('w'),
            is_outbound_only: has('o'),
            priority: if has('^') { 200 } else { 100 },
            vote: match (has('+'), has('-')) {
                (true, _) => VotePolicy::Always,
                (_, true) => VotePolicy::Never,
                _ => VotePolicy::Automatic,
            },
            is_voter: has('*') || has('L'),
            is_leader: has('L'),
            is_up: !has('!'),
            is_slow: has('s'),
            leader_distance: Some(Duration::from_millis(ms.parse().expect("milliseconds"))),
            majority_distance: None,
        }
    };
    (1..).zip(words.split_whitespace()).map(node).collect()
}
