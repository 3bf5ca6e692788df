//! Moves leadership to another voter, or leaves it where it is.
//!
//! A leader that has begun openraft's own hand-over proposes nothing more, even if the other node
//! does not take over. So this leader only asks the successor to stand for election, as that protocol
//! does, and stays leader until the successor is elected. Meanwhile proposals wait, but only for a moment.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::type_config::TypeConfigExt;
use openraft::{ChangeMembers, RaftMetrics};

use crate::Cluster;
use crate::member::health_poll;
use crate::member::leader_quorum;
use crate::peer::client;
use crate::peer::wire::{TransferRequest, TransferResponse};
use crate::raft_types::{NodeId, TypeConfig};
use crate::site::{NodeFacts, leader};
use crate::status::{Role, is_sole_voter};
use crate::timeouts::{SYNC_MAX, VOTE_SYNCS};
use watchword_base::compiled_here;

/// How long a hand-over waits for a voter that would lead, and the pause between two looks.
const HEIR_TIMEOUT: Duration = Duration::from_secs(3);
const HEIR_PAUSE: Duration = Duration::from_millis(50);

/// Leadership could not be handed over. This node goes on leading, if it did.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TransferError {
    /// Only the leader can.
    #[error("this node is not the leader; the leader is {}", .0.map_or_else(|| "unknown".to_owned(), |id| format!("node {id}")))]
    NotLeader(Option<NodeId>),
    /// No other voter would lead.
    #[error("no other voter is ready to become leader")]
    NoSuccessor,
    /// The other node has no vote.
    #[error("node {0} is not a voter")]
    NotVoter(NodeId),
    /// The other node can read nothing.
    #[error("node {0} is a witness and cannot be the leader; choose a full node")]
    Witness(NodeId),
    /// The other node would not lead.
    #[error("node {0} is not ready to become leader; check its status")]
    NotReady(NodeId),
    /// The other node does not write to its disk in time.
    #[error("node {0} timed out writing to disk; this node remains the leader")]
    Hangs(NodeId),
    /// It did not take over in time.
    #[error("leadership transfer to node {0} timed out; this node remains the leader")]
    NotTaken(NodeId),
    /// This node has stopped.
    #[error("replication has stopped: {0}")]
    Stopped(String),
}

/// Holds proposals back here while another node is asked to take over. Clones share it.
#[derive(Clone, Default)]
pub(crate) struct ProposalGate(Arc<AtomicBool>);

/// Holds proposals back until it is dropped.
struct ProposalGateGuard<'a>(&'a ProposalGate);

impl ProposalGate {
    /// Whether nothing may be proposed here now.
    pub(crate) fn is_on(&self) -> bool {
        self.0.load(Ordering::Acquire)
    }

    fn begin(&self) -> ProposalGateGuard<'_> {
        self.0.store(true, Ordering::Release);
        ProposalGateGuard(self)
    }
}

impl Drop for ProposalGateGuard<'_> {
    fn drop(&mut self) {
        self.0.0.store(false, Ordering::Release);
    }
}

impl Cluster {
    /// Takes this node out of service, or puts it back. A node out of service is not ready, and
    /// leads only if nobody else does; it goes on following and voting.
    ///
    /// # Errors
    /// When it leads, and no other node takes over. Then it is still out of service, and hands
    /// leadership over as soon as another node can take it.
    #[compiled_here]
    pub async fn drain(&self, drained: bool) -> Result<(), TransferError> {
        self.inner.drained.store(drained, Ordering::Relaxed);
        // A witness that leads hands over by itself.
        if drained
            && !self.runs_as_witness()
            && self.status().role == Role::Leader
            && self.status().voters.len() > 1
        {
            match self.transfer(None).await {
                // Another node was elected meanwhile.
                Ok(_) | Err(TransferError::NotLeader(_)) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    /// Hands leadership to `successor`, or to the best of the voters that would lead, and waits until
    /// that node leads.
    ///
    /// # Errors
    /// When this node does not lead, or no other node takes over. In the second case this node
    /// leads on.
    #[compiled_here]
    pub async fn transfer(&self, successor: Option<NodeId>) -> Result<NodeId, TransferError> {
        // Only one hand-over at a time: each looks for the current leader again.
        let _turn = self.inner.hand_over.lock().await;
        if let Some(successor) = successor {
            return self.hand_over(self.checked_successor(successor).await?).await;
        }
        let mut tried = BTreeSet::new();
        let mut failure = None;
        loop {
            match self.best_successor(&tried).await {
                Ok(successor) => match self.hand_over(successor).await {
                    Err(error @ (TransferError::Hangs(_) | TransferError::NotTaken(_))) => {
                        tried.insert(successor);
                        failure = Some(error);
                    }
                    handed_over => return handed_over,
                },
                Err(TransferError::NoSuccessor) => {
                    return Err(failure.unwrap_or(TransferError::NoSuccessor));
                }
                Err(error) => return Err(error),
            }
        }
    }

    /// Asks `successor` to stand for election, after it has shown that it writes the entries that it
    /// gets.
    async fn hand_over(&self, successor: NodeId) -> Result<NodeId, TransferError> {
        self.check_disk_of(successor).await?;
        let not_taken = TransferError::NotTaken(successor);
        let raft = &self.inner.raft;
        let metrics = self.leading()?;
        let address = metrics.membership_config.membership().get_node(&successor);
        let address = address.map(|node| node.addr.clone()).unwrap_or_default();
        let mut peer = self.inner.network.peer(successor, &address).ok_or(not_taken.clone())?;
        let _halted = self.inner.halt.begin();
        // First, everything under way must be decided: entries that the successor does not have would be
        // lost.
        let timeout = self.hand_over_timeout();
        let wait = raft.wait(Some(timeout));
        let settled = wait.metrics(
            |metrics| metrics.last_log_index == metrics.last_applied.map(|last| last.index),
            "all entries applied",
        );
        let settled = settled.await.map_err(|_| not_taken.clone())?;
        let request =
            TransferRequest { vote: settled.vote, successor, last_log_id: settled.last_applied };
        let request = client::frame(&request).map_err(|_| not_taken.clone())?;
        let asked = TypeConfig::timeout(timeout, peer.transfer_leader(request)).await;
        let answer = asked.ok().and_then(Result::ok);
        let stands =
            answer.and_then(|answer| client::open::<TransferResponse>(answer.get_ref()).ok());
        if !matches!(stands, Some(Ok(()))) {
            return Err(not_taken);
        }
        // Taking over needs a few round trips. A node that has not done it in the time of two
        // elections will not do it.
        // This node learns of it when it has written its own vote.
        let own_write = self.disk_latency().unwrap_or_default().min(SYNC_MAX) * VOTE_SYNCS;
        let wait = raft.wait(Some(timeout + own_write));
        let me = self.inner.node_id;
        let taken = wait.metrics(
            |metrics| metrics.current_leader.is_some_and(|leader| leader != me),
            "another leader",
        );
        taken.await.ok().and_then(|metrics| metrics.current_leader).ok_or(not_taken)
    }

    /// How long each step of a hand-over may take. The longest is the successor's election.
    fn hand_over_timeout(&self) -> Duration {
        let timeouts = self.timeouts();
        timeouts.for_any(timeouts.quorum_silence() + timeouts.sync() * VOTE_SYNCS, 2)
    }

    /// Writes an entry that changes nothing, and waits until `successor` has it on its disk. A node
    /// whose disk hangs still reports that it is well.
    async fn check_disk_of(&self, successor: NodeId) -> Result<(), TransferError> {
        let raft = &self.inner.raft;
        let nobody = ChangeMembers::AddVoterIds(BTreeSet::new());
        let written = raft.change_membership(nobody, true);
        let written = TypeConfig::timeout(self.hand_over_timeout(), written).await;
        let last = match written {
            Ok(Ok(written)) => Some(written.log_id.index),
            // Another change is under way. Its entry serves the same purpose.
            Ok(Err(_)) | Err(_) => self.leading()?.last_log_index,
        };
        let has_it = |metrics: &RaftMetrics<TypeConfig>| {
            let matched =
                metrics.replication.as_ref().and_then(|all| all.get(&successor)?.as_ref());
            matched.map(|matched| matched.index) >= last
        };
        let wait = raft.wait(Some(self.hand_over_timeout()));
        match wait.metrics(has_it, "it has the entry").await {
            Ok(_) => Ok(()),
            Err(_) => Err(self.leading().err().unwrap_or(TransferError::Hangs(successor))),
        }
    }

    /// `successor`, if it is a voter that would lead.
    async fn checked_successor(&self, successor: NodeId) -> Result<NodeId, TransferError> {
        let metrics = self.leading()?;
        let membership = metrics.membership_config.membership();
        if successor == self.inner.node_id || !membership.voter_ids().any(|id| id == successor) {
            return Err(TransferError::NotVoter(successor));
        }
        if self.look(|state| state.nodes().is_witness(successor)) {
            return Err(TransferError::Witness(successor));
        }
        if self.would_lead(successor).await {
            Ok(successor)
        } else {
            Err(TransferError::NotReady(successor))
        }
    }

    /// Whether `id` says now that it would lead.
    pub(crate) async fn would_lead(&self, id: NodeId) -> bool {
        let metrics = self.inner.raft.metrics().borrow_watched().clone();
        health_poll::would_lead(self, id, metrics.membership_config.membership()).await
    }

    /// The best of the other voters, except those in `tried`. A voter that has just got its vote,
    /// or has just come back, gets a moment to say that it would lead. If the others are gone,
    /// there is no such wait.
    async fn best_successor(&self, tried: &BTreeSet<NodeId>) -> Result<NodeId, TransferError> {
        let deadline = TypeConfig::now() + self.timeouts().for_any(HEIR_TIMEOUT, 3);
        loop {
            let metrics = self.leading()?;
            // Their answers of a second ago may be outdated: one of them may have been drained
            // since.
            let asked = TypeConfig::now();
            health_poll::ask_voters(self, metrics.membership_config.membership()).await;
            let nodes = self.node_facts(&self.state(), &self.status());
            let successors = successors(self, &metrics, &nodes);
            let is_next =
                |id: &NodeId| !tried.contains(id) && self.inner.survey.stands_since(*id, asked);
            if let Some(successor) = successors.iter().map(|node| node.id).find(is_next) {
                return Ok(successor);
            }
            let is_alone =
                is_sole_voter(metrics.membership_config.membership(), self.inner.node_id)
                    || !leader_quorum::is_heard(&metrics, self.timeouts().quorum_silence());
            if is_alone || !tried.is_empty() || TypeConfig::now() >= deadline {
                return Err(TransferError::NoSuccessor);
            }
            TypeConfig::sleep(HEIR_PAUSE).await;
        }
    }

    /// openraft's metrics, if this node leads.
    fn leading(&self) -> Result<RaftMetrics<TypeConfig>, TransferError> {
        let metrics = self.inner.raft.metrics().borrow_watched().clone();
        if let Err(fatal) = &metrics.running_state {
            return Err(TransferError::Stopped(self.stop_reason(fatal)));
        }
        if metrics.current_leader == Some(self.inner.node_id) {
            Ok(metrics)
        } else {
            Err(TransferError::NotLeader(metrics.current_leader))
        }
    }
}

/// The other voters that would lead, the best first. Of equal ones, the first has most of the log.
pub(crate) fn successors<'a>(
    cluster: &Cluster,
    metrics: &RaftMetrics<TypeConfig>,
    nodes: &'a [NodeFacts],
) -> Vec<&'a NodeFacts> {
    let matched = |id: NodeId| metrics.replication.as_ref().and_then(|all| all.get(&id).cloned());
    let stands = |id: NodeId| id != cluster.inner.node_id && cluster.inner.survey.stands(id);
    let mut successors: Vec<_> =
        nodes.iter().filter(|node| leader::may_lead(node) && stands(node.id)).collect();
    successors.sort_by_key(|node| Reverse((leader::merit(node), matched(node.id), node.id)));
    successors
}
