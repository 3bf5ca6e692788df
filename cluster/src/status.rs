//! The status of a node: its knowledge of the cluster and of itself.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::metrics::RaftServerMetrics;
use openraft::{RaftMetrics, ServerState};
use serde::{Deserialize, Serialize};

use crate::Cluster;
use crate::member::health_poll::PeerHealth;
use crate::member::leader_quorum;
use crate::raft_types::{Membership, NodeId, TypeConfig};
use crate::readiness::{NotReady, NotReadyCause};
use crate::transfer::progress::DataTransfer;

/// The role of a node in the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Role {
    /// It proposes.
    Leader,
    /// It campaigns.
    Candidate,
    /// It follows a leader and votes.
    Follower,
    /// It follows a leader and does not vote.
    Learner,
    /// It has stopped, by request or because its store failed.
    Stopped,
}

/// One member of the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Member {
    /// Its id.
    pub id: NodeId,
    /// The address for its peers.
    pub address: String,
}

/// The status of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Status {
    /// This node.
    pub node_id: NodeId,
    /// Its role.
    pub role: Role,
    /// The current term.
    pub term: u64,
    /// The leader, as far as this node knows.
    pub leader: Option<NodeId>,
    /// Index of the last entry of its log.
    pub last_log: Option<u64>,
    /// Index of the last entry that it knows to be committed.
    pub committed: Option<u64>,
    /// Index of the last entry in its state.
    pub applied: Option<u64>,
    /// Index of the last entry in its snapshot.
    pub snapshot: Option<u64>,
    /// Index of the last entry that its log has forgotten.
    pub purged: Option<u64>,
    /// The voters.
    pub voters: Vec<Member>,
    /// Sets of voters. A decision needs a majority of each: of two sets in the middle of a change,
    /// of one otherwise.
    pub configurations: Vec<BTreeSet<NodeId>>,
    /// The members that follow without a vote.
    pub learners: Vec<Member>,
    /// The witnesses among the voters and the learners, this node included.
    pub witnesses: BTreeSet<NodeId>,
    /// Members that answer and can be counted on, this node included.
    pub up: BTreeSet<NodeId>,
    /// Whether there was a recent message from the leader. If this node leads: whether a quorum has
    /// answered recently.
    pub in_contact: bool,
    /// Whether it was taken out of service.
    pub drained: bool,
    /// The reports of the other members.
    pub peers: Vec<PeerHealth>,
    /// Milliseconds by which this node's clock is ahead of the voters' median, once that is known.
    pub clock_error_ms: Option<i64>,
    /// Index of the latest checkpoint at which all voters that answer hold the same state.
    pub equal_at: Option<u64>,
    /// Index of the first checkpoint at which some member's state differed from this node's.
    pub differs_at: Option<u64>,
    /// Why nothing may be decided by this node's clock or on its state.
    pub unfit: Option<String>,
    /// Why this node must not examine anything yet.
    pub lagging: Option<String>,
    /// The transfers of data to and from this node that are under way.
    pub transfers: Vec<DataTransfer>,
    /// A member that answers this node but does not reach it, and the reason.
    pub unreached: Option<(NodeId, String)>,
    /// Whether some voter reaches it only over connections that it makes itself.
    pub outbound_only: bool,
    /// Why this node has stopped: its store failed.
    pub fault: Option<String>,
    /// Why this node can commit nothing, as far as it knows.
    pub not_ready: Option<NotReady>,
}

impl Status {
    /// Returns the reason why this node can commit nothing, as far as it knows.
    pub fn unready(&self) -> Option<String> {
        self.not_ready.as_ref().map(|not_ready| not_ready.reason.clone())
    }

    /// Returns the reason why this node cannot lead. It may lead although it does not reach the
    /// present leader. But a learner must reach the leader before it gets a vote.
    pub(crate) fn cannot_lead(&self) -> Option<String> {
        let cause = self.not_ready.as_ref().map(|not_ready| not_ready.cause);
        if self.role == Role::Learner
            || cause.is_some_and(|cause| cause != NotReadyCause::LeaderUnreachable)
        {
            return self.unready();
        }
        let has_quorum = self.configurations.iter().all(|voters| spare(voters, &self.up).is_some());
        (!has_quorum).then(|| "too few voters are reachable".to_owned())
    }

    /// Whether `node` is known to be reached only over connections that it makes itself. `node` may
    /// be this node.
    pub fn is_outbound_only(&self, node: NodeId) -> bool {
        if node == self.node_id {
            return self.outbound_only;
        }
        self.peers.iter().any(|peer| peer.id == node && peer.outbound_only)
    }

    /// Members that do not answer, or cannot be counted on.
    pub fn down(&self) -> BTreeSet<NodeId> {
        let members = self.voters.iter().chain(&self.learners).map(|member| member.id);
        members.filter(|id| !self.up.contains(id)).collect()
    }

    /// How many of the voters that are up may fail before nothing can be committed any more.
    pub fn failure_tolerance(&self) -> usize {
        failure_tolerance(&self.configurations, &self.up)
    }

    /// Whether this node can have decisions committed, as far as it knows: its store works and it
    /// is in contact with the leader, or as the leader with a quorum.
    pub fn is_ready(&self) -> bool {
        self.not_ready.is_none()
    }

    /// Whether the member `id` does its job, as far as this node knows: a witness answers, and a full node
    /// is ready for clients.
    pub fn is_healthy(&self, id: NodeId) -> bool {
        self.serves(id) || (self.witnesses.contains(&id) && self.up.contains(&id))
    }

    /// Whether the member `id` is ready for clients, as far as this node knows. A member of the
    /// first release does not say it, and counts as ready while it answers.
    pub fn serves(&self, id: NodeId) -> bool {
        if self.witnesses.contains(&id) {
            return false;
        }
        if id == self.node_id {
            return self.is_ready();
        }
        let peer = self.peers.iter().find(|peer| peer.id == id);
        peer.is_some_and(|peer| {
            peer.is_up() && peer.not_ready.as_ref().is_none_or(String::is_empty)
        })
    }
}

impl Cluster {
    /// Returns the status of this node.
    pub fn status(&self) -> Status {
        let metrics: RaftMetrics<TypeConfig> = self.inner.raft.metrics().borrow_watched().clone();
        let membership = metrics.membership_config.membership();
        let member = |id: NodeId| Member {
            id,
            address: membership.get_node(&id).map(|node| node.addr.clone()).unwrap_or_default(),
        };
        let fault = self.fault().map(str::to_owned);
        let stopped = fault.is_some() || metrics.running_state.is_err();
        let peers = self.inner.survey.peers();
        let me = (!stopped).then_some(self.inner.node_id);
        let up = peers.iter().filter(|peer| peer.is_up()).map(|peer| peer.id).chain(me).collect();
        let status = Status {
            node_id: self.inner.node_id,
            role: if stopped { Role::Stopped } else { role(metrics.state) },
            term: metrics.current_term,
            leader: metrics.current_leader,
            last_log: metrics.last_log_index,
            committed: metrics.local_committed.map(|id| id.index),
            applied: metrics.last_applied.map(|id| id.index),
            snapshot: metrics.snapshot.map(|id| id.index),
            purged: metrics.purged.map(|id| id.index),
            voters: membership.voter_ids().map(member).collect(),
            learners: membership.non_write_voter_ids().map(member).collect(),
            witnesses: membership
                .nodes()
                .map(|(id, _)| *id)
                .filter(|id| self.is_witness(*id))
                .collect(),
            configurations: membership.get_joint_config().clone(),
            in_contact: self.in_contact(&metrics),
            drained: self.inner.drained.load(Ordering::Relaxed),
            up,
            peers,
            clock_error_ms: self.inner.survey.time.error_ms(),
            equal_at: self.inner.survey.equal_at(),
            differs_at: self.inner.survey.differs_at(),
            unfit: self.unfit(),
            lagging: self.lagging(),
            transfers: self.inner.network.transfers().list(self.inner.node_id),
            unreached: self.inner.survey.unreached(),
            outbound_only: self.inner.holders.exist(),
            fault,
            not_ready: None,
        };
        Status { not_ready: self.not_ready(&status), ..status }
    }

    /// Whether there is a leader that can have something decided.
    pub(crate) fn in_contact(&self, metrics: &RaftMetrics<TypeConfig>) -> bool {
        let me = self.inner.node_id;
        match metrics.current_leader {
            None => false,
            Some(leader) if leader != me => self.inner.contact.hears(leader),
            Some(_) => leader_quorum::is_heard(metrics, self.timeouts().quorum_silence()),
        }
    }

    /// Whether this node knows that it was removed.
    pub fn is_removed(&self) -> bool {
        self.inner.network.is_removed()
    }

    /// Returns the address at which `node` was not reached at the last attempt, and the reason.
    /// `None` if it was reached.
    pub fn connection_error(&self, node: NodeId) -> Option<String> {
        let own = self.inner.network.connection_error(node);
        own.or_else(|| self.inner.survey.relayed_connection_error(node))
    }

    /// The address of `node`, by the latest membership that this node knows.
    pub(crate) fn address_of(&self, node: NodeId) -> Option<String> {
        let metrics = self.inner.raft.server_metrics();
        let known = metrics.borrow_watched().membership_config.clone();
        known.membership().get_node(&node).map(|node| node.addr.clone())
    }

    /// Whether `node` votes or follows, by the latest membership that this node knows.
    pub(crate) fn is_member(&self, node: NodeId) -> bool {
        self.address_of(node).is_some()
    }

    /// Waits until this replica has stopped by itself, and says why: its store has failed or is too
    /// old, or it cannot go on. A node that was removed from its cluster keeps running, to say so.
    pub async fn failed(&self) -> String {
        // The vote changes with the leader, the metrics with each entry of the log.
        let mut votes = self.inner.raft.watch_vote_progress();
        let ended = async { while votes.changed().await.is_ok() {} };
        tokio::select! {
            biased;
            fault = self.inner.medium.progress().failed() => return fault.to_owned(),
            () = ended => {}
        }
        if self.inner.stopping.load(Ordering::Relaxed) || self.inner.network.is_removed() {
            return std::future::pending().await;
        }
        let state = self.inner.raft.metrics().borrow_watched().running_state.clone();
        let reason = state
            .err()
            .map_or_else(|| "the node has stopped".to_owned(), |fatal| fatal.to_string());
        self.fault().map_or(reason, str::to_owned)
    }

    /// Why this node may do nothing any more: its store failed or is too old, or it was removed.
    pub(crate) fn fault(&self) -> Option<&str> {
        let network = &self.inner.network;
        let removed = || network.removal();
        self.inner.medium.progress().fault().or_else(|| network.forgotten()).or_else(removed)
    }
}

/// The leader as openraft names it, and where its peers reach it.
pub(crate) fn leader(metrics: &RaftServerMetrics<TypeConfig>) -> Option<(NodeId, String)> {
    let leader = metrics.current_leader?;
    let address = metrics.membership_config.membership().get_node(&leader);
    Some((leader, address.map(|node| node.addr.clone()).unwrap_or_default()))
}

fn role(state: ServerState) -> Role {
    match state {
        ServerState::Leader => Role::Leader,
        ServerState::Candidate => Role::Candidate,
        ServerState::Follower => Role::Follower,
        ServerState::Learner => Role::Learner,
        ServerState::Shutdown => Role::Stopped,
    }
}

fn failure_tolerance(configurations: &[BTreeSet<NodeId>], up: &BTreeSet<NodeId>) -> usize {
    let tolerance = |voters| spare(voters, up).unwrap_or(0);
    configurations.iter().map(tolerance).min().unwrap_or(0)
}

/// How many of `voters` may fail before those that are up are no majority any more; `None` if they
/// are none now.
pub(crate) fn spare(voters: &BTreeSet<NodeId>, up: &BTreeSet<NodeId>) -> Option<usize> {
    voters.intersection(up).count().checked_sub(voters.len() / 2 + 1)
}

/// True when this node is the only one that votes, so that nobody else can hold a different log.
pub(crate) fn is_sole_voter(membership: &Membership, node_id: NodeId) -> bool {
    membership.get_joint_config().iter().all(|voters| voters.iter().eq([&node_id]))
        && !membership.get_joint_config().is_empty()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_sides_of_a_membership_change_count() {
        let membership = |voters: &[&[NodeId]]| -> Membership {
            let configs = voters.iter().map(|ids| ids.iter().copied().collect()).collect();
            Membership::new_with_defaults(configs, [])
        };
        let tolerance = |voters: &[&[NodeId]], up: &[NodeId]| {
            let up = up.iter().copied().collect();
            failure_tolerance(membership(voters).get_joint_config(), &up)
        };
        assert_eq!(tolerance(&[&[1]], &[1]), 0);
        assert_eq!(tolerance(&[&[1, 2, 3]], &[1, 2, 3]), 1);
        assert_eq!(tolerance(&[&[1, 2, 3]], &[1, 2, 4]), 0, "one more is one too many");
        assert_eq!(tolerance(&[&[1, 2, 3]], &[1]), 0);
        assert_eq!(tolerance(&[&[1, 2, 3, 4, 5]], &[1, 2, 3, 4]), 1);
        assert_eq!(tolerance(&[&[1, 2, 3, 4, 5], &[1, 2]], &[1, 2, 3, 4, 5]), 0);
        assert!(is_sole_voter(&membership(&[&[1]]), 1));
        assert!(!is_sole_voter(&membership(&[&[1]]), 2));
        assert!(!is_sole_voter(&membership(&[&[1, 2], &[1]]), 1));
        assert!(!is_sole_voter(&membership(&[]), 1));
    }
}
