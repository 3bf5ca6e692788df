//! Brings Raft's membership in line with the record of nodes.
//!
//! When an administrator admits or removes a node, that is a log entry like any other. Now and then
//! the leader compares the record with the membership and takes one step towards it: an admitted
//! node becomes a learner, a learner that has kept up for a while becomes a voter, and a removed
//! node leaves. A leader that dies between two steps leaves nothing half done; the next one goes
//! on.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering;
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::type_config::TypeConfigExt;
use openraft::{BasicNode, ChangeMembers, RaftMetrics};

use watchword_core::State;
use watchword_core::command::Checkpoint;
use watchword_core::mutant::Mutant;

use crate::Cluster;
use crate::member::leader_transfer::successors;
use crate::raft_types::{Instant, NodeId, TypeConfig};

/// Pause between two looks.
const PERIOD: Duration = Duration::from_millis(250);
/// Entries by which a learner that has kept up may be behind.
const LAG_MAX: u64 = 1_000;
/// More voters make every decision slower, and nothing safer.
const VOTERS_MAX: usize = 7;

/// One step.
#[derive(Debug, PartialEq, Eq)]
enum MembershipStep {
    /// A leader was lost between the two entries of a change: the second is still to be written.
    Finish,
    /// The node may follow now.
    AddLearner(NodeId, String),
    /// The node may vote now.
    Promote(NodeId),
    /// The node does not belong to the cluster any more.
    Remove(NodeId),
    /// The peers of the node reach it at another address now.
    Readdress(NodeId, String),
    /// Another node should lead.
    HandOver(NodeId),
    /// The node should leave, but the voters that stay could not decide anything now.
    Wait(NodeId),
}

/// How fast the membership follows the record.
#[derive(Clone, Copy)]
pub(crate) struct MembershipTiming {
    /// How long a learner must have kept up before it votes.
    pub(crate) settle: Duration,
    /// Time between two comparisons of the members' states.
    pub(crate) checkpoint: Duration,
}

/// Pause between two hand-overs to a node that is preferred: the first may not have worked out.
const PREFERENCE_PAUSE: Duration = Duration::from_secs(10);

/// How long a node is skipped after it did not take over, and after it could not get a vote.
/// Meanwhile the leader tries another node, or does something else.
const HAND_OVER_PAUSE: Duration = Duration::from_secs(10);
const PROMOTION_PAUSE: Duration = Duration::from_secs(1);

/// How long to wait until a removed node has left, and the pause between two looks.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(10);
const LEAVE_PAUSE: Duration = Duration::from_millis(50);

/// Takes steps for as long as the replica runs.
pub(crate) async fn keep(cluster: Cluster, pace: MembershipTiming) {
    let mut followers = Followers::new(pace.settle);
    let mut checkpoint = CheckpointSchedule { due: TypeConfig::now() + pace.checkpoint, index: 0 };
    let mut preferred_from = TypeConfig::now();
    let mut waited = None;
    loop {
        TypeConfig::sleep(PERIOD).await;
        let metrics = cluster.inner.raft.metrics().borrow_watched().clone();
        if metrics.running_state.is_err() {
            return;
        }
        if cluster.inner.network.is_fenced() || cluster.inner.network.forgotten().is_some() {
            end(&cluster).await;
            return;
        }
        if metrics.current_leader != Some(cluster.inner.node_id) {
            followers = Followers::new(pace.settle);
            continue;
        }
        followers.note_progress(&metrics);
        let mut step = next_step(&cluster, &metrics, &followers);
        // One of the others may have died a moment ago. Then this change could never be finished,
        // and nothing else decided.
        if let Some(MembershipStep::Remove(id)) = step
            && !cluster.without(id).await.can_leave
        {
            step = Some(MembershipStep::Wait(id));
        }
        if let Some(MembershipStep::Wait(id)) = step {
            if waited.replace(id) != Some(id) {
                tracing::warn!(
                    node = id,
                    "a removed node stays a voter for now because the quorum needs it"
                );
            }
        } else if let Some(step) = step {
            followers.take(&cluster, step).await;
        } else if preferred_from <= TypeConfig::now()
            && let Some(successor) = preferred(&cluster, &metrics, &followers)
        {
            preferred_from = TypeConfig::now() + PREFERENCE_PAUSE;
            followers.take(&cluster, MembershipStep::HandOver(successor)).await;
        }
        // Not while this node must decide nothing: the proposal would wait, and the hand-over
        // behind it.
        if checkpoint.due <= TypeConfig::now() && cluster.unfit().is_none() {
            checkpoint.due = TypeConfig::now() + pace.checkpoint;
            checkpoint.take(&cluster).await;
        }
        cluster.set_time_back().await;
    }
}

/// Ends the replication, because the cluster went on without this node, or cannot rely on what it
/// holds. This node must neither lead nor follow others that do not know that yet.
async fn end(cluster: &Cluster) {
    if let Err(error) = cluster.inner.raft.shutdown().await {
        tracing::warn!(%error, "cannot shut Raft down");
    }
}

/// Age of the latest entry after which another is written, although nothing has changed. A node
/// that starts compares its clock with the latest entry.
const ENTRY_AGE_MS_MAX: u64 = 60 * 60 * 1000;

/// The time of the next comparison of the members' states, and the index of the last one.
struct CheckpointSchedule {
    due: Instant,
    index: u64,
}

impl CheckpointSchedule {
    /// Makes all members take the digest of their state at the same entry, if anything has changed,
    /// the latest entry is old, or a login waits for its result.
    async fn take(&mut self, cluster: &Cluster) {
        let age_ms = cluster.time().map_or(0, |now| now.ms_since(cluster.look(State::time)));
        let is_abandoned = |now| cluster.look(|state| state.abandoned_step(now).is_some());
        let is_due = age_ms >= ENTRY_AGE_MS_MAX || cluster.time().is_ok_and(is_abandoned);
        if cluster.inner.view.applied() <= self.index && !is_due {
            return;
        }
        match cluster.propose_indexed(Checkpoint.into()).await {
            Ok(proposed) => self.index = proposed.index,
            Err(error) => {
                tracing::warn!(%error, "cannot start a comparison of the members' states")
            }
        }
    }
}

/// The facts that a leader remembers about its followers.
struct Followers {
    /// How long a follower must have kept up.
    settle: Duration,
    /// Since when each follower has kept up.
    kept_up: BTreeMap<NodeId, Instant>,
    /// Nodes whose step has failed, and until when they are skipped.
    backed_off: BTreeMap<NodeId, Instant>,
}

impl Followers {
    fn new(settle: Duration) -> Self {
        Self { settle, kept_up: BTreeMap::new(), backed_off: BTreeMap::new() }
    }

    fn note_progress(&mut self, metrics: &RaftMetrics<TypeConfig>) {
        let now = TypeConfig::now();
        self.backed_off.retain(|_, until| *until > now);
        let Some(replication) = &metrics.replication else { return self.kept_up.clear() };
        let behind = metrics.last_log_index.unwrap_or(0).saturating_sub(LAG_MAX);
        for (&id, matched) in replication {
            if matched.as_ref().is_some_and(|matched| matched.index >= behind) {
                self.kept_up.entry(id).or_insert(now);
            } else {
                self.kept_up.remove(&id);
            }
        }
    }

    /// Whether `id` has kept up for long enough, and is not skipped.
    fn is_ready(&self, id: NodeId) -> bool {
        let has_kept_up = |since: &Instant| *since + self.settle <= TypeConfig::now();
        !self.is_backed_off(id)
            && (self.kept_up.get(&id).is_some_and(has_kept_up) || Mutant::PromoteAtOnce.is_active())
    }

    fn is_backed_off(&self, id: NodeId) -> bool {
        self.backed_off.contains_key(&id)
    }

    /// Takes a step. If it fails, its node is skipped for a while: it must not keep others
    /// waiting.
    async fn take(&mut self, cluster: &Cluster, step: MembershipStep) {
        let with = match step {
            MembershipStep::HandOver(id) => Some((id, HAND_OVER_PAUSE)),
            MembershipStep::Promote(id) => Some((id, PROMOTION_PAUSE)),
            _ => None,
        };
        tracing::info!(?step, "membership");
        if let Err(error) = take(cluster, step).await {
            tracing::warn!(error, "the membership could not be changed; trying again");
            let until = |pause| TypeConfig::now() + pause;
            self.backed_off.extend(with.map(|(id, pause)| (id, until(pause))));
        }
    }
}

fn next_step(
    cluster: &Cluster,
    metrics: &RaftMetrics<TypeConfig>,
    followers: &Followers,
) -> Option<MembershipStep> {
    let state = cluster.state();
    let membership = metrics.membership_config.membership();
    if membership.get_joint_config().len() > 1 {
        return Some(MembershipStep::Finish);
    }
    let voters: BTreeSet<NodeId> = membership.voter_ids().collect();
    let learners: BTreeSet<NodeId> = membership.learner_ids().collect();
    let me = cluster.inner.node_id;
    let successors: Vec<_> = successors(cluster, metrics).into_iter().map(|(_, id)| id).collect();
    if cluster.unfit().is_some() {
        // Hand over at once: until then this node judges by a wrong clock.
        let successor = successors.iter().find(|id| !followers.is_backed_off(**id));
        return successor
            .or(successors.first())
            .map(|successor| MembershipStep::HandOver(*successor));
    }
    let successor = successors.into_iter().find(|id| followers.is_ready(*id));
    if let Some(successor) = successor.filter(|_| cluster.inner.drained.load(Ordering::Relaxed)) {
        return Some(MembershipStep::HandOver(successor));
    }
    let mut waiting = None;
    for (id, node) in state.nodes().iter() {
        let is_voter = voters.contains(&id);
        let is_member = is_voter || learners.contains(&id);
        let step = match node.removed {
            None if !is_member => MembershipStep::AddLearner(id, node.address.to_string()),
            None if node.vote != watchword_core::node::VotePolicy::Never
                && !is_voter
                && voters.len() < VOTERS_MAX
                && followers.is_ready(id) =>
            {
                MembershipStep::Promote(id)
            }
            None => match membership.get_node(&id) {
                Some(known) if *known.addr != *node.address => {
                    MembershipStep::Readdress(id, node.address.to_string())
                }
                _ => continue,
            },
            // A cluster without voters would decide nothing ever again.
            Some(_) if !is_member || voters.iter().eq([&id]) => continue,
            Some(_) if id == me => match successor {
                Some(successor) => MembershipStep::HandOver(successor),
                None => continue,
            },
            Some(_) if is_voter && !cluster.has_quorum_without(id) => {
                waiting = Some(MembershipStep::Wait(id));
                continue;
            }
            Some(_) => MembershipStep::Remove(id),
        };
        return Some(step);
    }
    waiting
}

/// A voter that should lead instead of this node.
fn preferred(
    cluster: &Cluster,
    metrics: &RaftMetrics<TypeConfig>,
    followers: &Followers,
) -> Option<NodeId> {
    let own = cluster.look(|state| Some(state.nodes().get(cluster.inner.node_id)?.priority))?;
    let successors = successors(cluster, metrics).into_iter();
    let is_better = |(priority, id): &(u8, NodeId)| *priority > own && followers.is_ready(*id);
    successors.filter(is_better).map(|(_, id)| id).next()
}

async fn take(cluster: &Cluster, step: MembershipStep) -> Result<(), String> {
    let raft = &cluster.inner.raft;
    let change = |change: ChangeMembers<NodeId, BasicNode>| async move {
        // openraft would append the change, and not answer until this node has a quorum again.
        let has_quorum = cluster.in_contact(&raft.metrics().borrow_watched());
        if !has_quorum {
            return Err("the other voters do not answer".to_owned());
        }
        raft.change_membership(change, false).await.map(drop).map_err(|error| error.to_string())
    };
    match step {
        // Adds nobody, which finishes the change that was begun.
        MembershipStep::Finish => change(ChangeMembers::AddVoterIds(BTreeSet::new())).await,
        MembershipStep::AddLearner(id, address) => {
            let node = BTreeMap::from([(id, BasicNode::new(address))]);
            change(ChangeMembers::AddNodes(node)).await
        }
        MembershipStep::Readdress(id, address) => {
            let node = BTreeMap::from([(id, BasicNode::new(address))]);
            change(ChangeMembers::SetNodes(node)).await
        }
        // If half of the voters had a wrong clock, nobody would know the time.
        MembershipStep::Promote(id)
            if !Mutant::PromoteAtOnce.is_active() && !cluster.would_lead(id).await =>
        {
            Err(format!("node {id} is not ready to vote; `members` shows why"))
        }
        MembershipStep::Promote(id) => {
            change(ChangeMembers::AddVoterIds(BTreeSet::from([id]))).await
        }
        MembershipStep::Remove(id) => {
            let membership = raft.metrics().borrow_watched().membership_config.clone();
            let ids = BTreeSet::from([id]);
            if membership.membership().voter_ids().any(|voter| voter == id) {
                change(ChangeMembers::RemoveVoters(ids)).await
            } else {
                change(ChangeMembers::RemoveNodes(ids)).await
            }
        }
        MembershipStep::Wait(_) => Ok(()),
        MembershipStep::HandOver(successor) => {
            cluster.transfer(Some(successor)).await.map(drop).map_err(|error| error.to_string())
        }
    }
}

impl Cluster {
    /// Waits until the removed `node` has left the membership for ever. Returns whether it has.
    pub async fn wait_until_left(&self, node: NodeId) -> bool {
        let has_left = || {
            let metrics = self.inner.raft.metrics().borrow_watched().clone();
            let known = &metrics.membership_config;
            // A membership that is not committed may give way to the one before, and that may need
            // the node.
            let is_final =
                known.log_id().map(|id| id.index) <= metrics.last_applied.map(|id| id.index);
            let knows_itself = node == self.inner.node_id && self.inner.network.is_removed();
            knows_itself || (is_final && known.membership().get_node(&node).is_none())
        };
        let left = async {
            while !has_left() {
                TypeConfig::sleep(LEAVE_PAUSE).await;
            }
        };
        TypeConfig::timeout(self.timeouts().for_failover(LEAVE_TIMEOUT), left).await.is_ok()
    }
}
