//! How far a node is from the leader, and from a majority of the voters.
//!
//! Each node can measure only its own round trips, so it tells the others these two figures.

use std::collections::BTreeSet;
use std::time::Duration;

use watchword_proto::Frame;

use crate::Cluster;
use crate::raft_types::NodeId;
use crate::status::Status;

/// The distances of one node, as round trips over idle links.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Distances {
    /// To the leader.
    pub leader: Option<Duration>,
    /// To its nearest majority of the voters that are up: what a commit would take if it led. Only
    /// voters know it.
    pub majority: Option<Duration>,
}

impl Distances {
    /// Takes the distances out of a member's answer.
    pub(crate) fn read(answer: &Frame) -> Self {
        let read = |ms: Option<u32>| ms.map(|ms| Duration::from_millis(ms.into()));
        Self {
            leader: read(answer.leader_distance_ms),
            majority: read(answer.majority_distance_ms),
        }
    }

    /// Puts the distances into this node's answer.
    pub(crate) fn write(self, answer: Frame) -> Frame {
        let ms = |distance: Option<Duration>| u32::try_from(distance?.as_millis()).ok();
        Frame {
            leader_distance_ms: ms(self.leader),
            majority_distance_ms: ms(self.majority),
            ..answer
        }
    }
}

impl Cluster {
    /// The distances of this node.
    pub(crate) fn own_distances(&self, status: &Status) -> Distances {
        let of_voters = |voters: &BTreeSet<NodeId>| {
            let up = voters.iter().filter_map(|id| self.distance_to(*id, status));
            to_majority(voters.len(), up.collect()).filter(|_| voters.contains(&status.node_id))
        };
        Distances {
            leader: status.leader.and_then(|leader| self.distance_to(leader, status)),
            majority: status.configurations.last().and_then(of_voters),
        }
    }

    /// The distances of any member, as far as this node knows them.
    pub(super) fn distances_of(&self, id: NodeId, status: &Status) -> Distances {
        if id == status.node_id {
            return self.own_distances(status);
        }
        let peer = status.peers.iter().find(|peer| peer.id == id && peer.is_up());
        let told = peer.map(|peer| peer.distances).unwrap_or_default();
        // The member may still be speaking of the leader before.
        match status.leader == Some(status.node_id) {
            true => Distances { leader: self.distance_to(id, status), ..told },
            false => told,
        }
    }

    fn distance_to(&self, id: NodeId, status: &Status) -> Option<Duration> {
        if id == status.node_id {
            return Some(Duration::ZERO);
        }
        self.timeouts().round_trips().distance(id).filter(|_| status.up.contains(&id))
    }
}

/// The time until more than half of `voters` have answered, if those that answer take `distances`.
pub(crate) fn to_majority(voters: usize, mut distances: Vec<Duration>) -> Option<Duration> {
    distances.sort_unstable();
    distances.get(voters / 2).copied()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_majority_is_as_far_as_its_last_voter() {
        let ms = |voters, distances: &[u64]| {
            let distances = distances.iter().copied().map(Duration::from_millis).collect();
            to_majority(voters, distances).map(|distance| distance.as_millis())
        };
        assert_eq!(ms(1, &[0]), Some(0));
        assert_eq!(ms(3, &[80, 0, 20]), Some(20));
        assert_eq!(ms(3, &[80, 0]), Some(80), "the near one is down");
        assert_eq!(ms(4, &[0, 1, 30, 31]), Some(30));
        assert_eq!(ms(5, &[0, 1]), None);
    }
}
