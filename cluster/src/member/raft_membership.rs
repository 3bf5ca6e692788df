//! Brings Raft's membership in line with the record of nodes.
//!
//! When an administrator admits or removes a node, that is a log entry like any other. Now and then
//! the leader compares the record with the membership and takes one step towards it: an admitted
//! node becomes a learner, the votes go to the nodes that [`crate::site`] chooses, a removed node
//! leaves, and a better node takes over the lead. A leader that dies between two steps leaves nothing
//! half done; the next one goes on.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering;
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::type_config::TypeConfigExt;
use openraft::{BasicNode, ChangeMembers, RaftMetrics};

use watchword_core::State;
use watchword_core::command::Checkpoint;
use watchword_core::node::VotePolicy;

use crate::Cluster;
use crate::member::followers::Followers;
use crate::member::leader_transfer::successors;
use crate::propose::ProposeError;
use crate::raft_types::{Instant, Membership, NodeId, TypeConfig};
use crate::site::NodeFacts;
use crate::site::leader::LeaderPlacement;
use crate::site::settling::Settling;
use crate::site::voters::{self, Tenure};
use crate::status::spare;
use crate::time::stopwatch::Stopwatch;

/// Pause between two looks.
const PERIOD: Duration = Duration::from_millis(250);

/// One step.
#[derive(Debug, PartialEq, Eq)]
enum MembershipStep {
    /// A leader was lost between the two entries of a change: the second is still to be written.
    Finish,
    /// The node may follow now.
    AddLearner(NodeId, String),
    /// These nodes vote from now on. All votes move at once, if need be by joint consensus, so that
    /// no set of voters lies between the two in which one site has a majority.
    SetVoters(BTreeSet<NodeId>),
    /// The learner does not belong to the cluster any more.
    RemoveLearner(NodeId),
    /// The peers of the node reach it at another address now.
    Readdress(NodeId, String),
    /// Another node should lead.
    HandOver(NodeId),
}

/// How fast the membership follows the record.
#[derive(Clone, Copy)]
pub(crate) struct MembershipTiming {
    /// How long a learner must have kept up before it votes.
    pub(crate) settle: Duration,
    /// Time between two comparisons of the members' states.
    pub(crate) checkpoint: Duration,
}

/// How long a node is skipped after it did not take over, and after it could not get a vote.
/// Meanwhile the leader tries another node, or does something else.
const HAND_OVER_PAUSE: Duration = Duration::from_secs(10);
const PROMOTION_PAUSE: Duration = Duration::from_secs(1);

/// How long nodes must have been nearer before they get the votes of others. A leader at the edge
/// hands over sooner, and so does not gather the votes around itself.
const NEARER_WAIT: Duration = Duration::from_secs(120);

/// How long to wait until a removed node has left, and the pause between two looks.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(10);
const LEAVE_PAUSE: Duration = Duration::from_millis(50);

/// Takes steps for as long as the replica runs.
pub(crate) async fn keep(cluster: Cluster, pace: MembershipTiming) {
    let mut planner = Planner::new(pace.settle, LeaderPlacement::default());
    let mut checkpoint = CheckpointSchedule { due: TypeConfig::now() + pace.checkpoint, index: 0 };
    let mut stopwatch = Stopwatch::new();
    loop {
        TypeConfig::sleep(PERIOD).await;
        let metrics = cluster.inner.raft.metrics().borrow_watched().clone();
        if metrics.running_state.is_err() {
            return;
        }
        if cluster.is_left_behind() || cluster.inner.network.forgotten().is_some() {
            end(&cluster).await;
            return;
        }
        stopwatch.follow(&cluster);
        if metrics.current_leader != Some(cluster.inner.node_id) {
            planner = Planner::new(pace.settle, planner.placement);
            continue;
        }
        if let Some(step) = planner.next_step(&cluster, &metrics) {
            tracing::info!(?step, "membership");
            if let Err(error) = planner.take(&cluster, step).await {
                tracing::warn!(error, "the membership could not be changed; trying again");
            }
        }
        // Not while this node must decide nothing: the proposal would wait, and the hand-over
        // behind it.
        if checkpoint.due <= TypeConfig::now() && cluster.unfit().is_none() {
            checkpoint.due = TypeConfig::now() + pace.checkpoint;
            stopwatch.report(&cluster).await;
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
/// How long the leader waits for a checkpoint's entry.
const CHECKPOINT_WAIT: Duration = Duration::from_secs(5);

/// The time of the next comparison of the members' states, and the index of the last one.
struct CheckpointSchedule {
    due: Instant,
    index: u64,
}

impl CheckpointSchedule {
    /// Makes all members take the digest of their state at the same entry, if anything has changed,
    /// the latest entry is old, a login waits for its result, or an exemption has expired.
    async fn take(&mut self, cluster: &Cluster) {
        let age_ms = cluster.time().map_or(0, |now| now.ms_since(cluster.look(State::time)));
        let has_lapsed = |now| {
            cluster.look(|it| it.abandoned_step(now).is_some() || it.has_expired_exemptions(now))
        };
        let is_due = age_ms >= ENTRY_AGE_MS_MAX || cluster.time().is_ok_and(has_lapsed);
        if cluster.inner.view.applied() <= self.index && !is_due {
            return;
        }
        // A leader that is too slow for this must not be kept from handing over.
        let proposed =
            TypeConfig::timeout(CHECKPOINT_WAIT, cluster.propose_indexed(Checkpoint.into()));
        match proposed.await.unwrap_or(Err(ProposeError::OutcomeUnknown)) {
            Ok(proposed) => self.index = proposed.index,
            Err(error) => {
                tracing::warn!(%error, "cannot start a comparison of the members' states")
            }
        }
    }
}

/// Finds and takes the steps of one leader.
struct Planner {
    followers: Followers,
    placement: LeaderPlacement,
    /// The voters that would be nearer than the present ones.
    nearer: Settling<BTreeSet<NodeId>>,
    /// Whether the log says already that a node must keep its vote for now.
    is_waiting: bool,
}

impl Planner {
    fn new(settle: Duration, mut placement: LeaderPlacement) -> Self {
        placement.reset();
        let followers = Followers::new(settle);
        Self { followers, placement, nearer: Settling::default(), is_waiting: false }
    }

    fn next_step(
        &mut self,
        cluster: &Cluster,
        metrics: &RaftMetrics<TypeConfig>,
    ) -> Option<MembershipStep> {
        let (state, status) = (cluster.state(), cluster.status());
        self.followers.note(metrics, &status);
        let membership = metrics.membership_config.membership();
        if membership.get_joint_config().len() > 1 {
            return Some(MembershipStep::Finish);
        }
        let nodes = cluster.node_facts(&state, &status);
        let mut successors = successors(cluster, metrics, &nodes);
        if status.unfit.is_some() {
            // Hand over at once: until then this node judges by a wrong clock.
            let successor = successors.iter().find(|node| !self.followers.is_backed_off(node.id));
            return successor.or(successors.first()).map(|node| MembershipStep::HandOver(node.id));
        }
        successors.retain(|node| self.followers.is_ready(node.id));
        if cluster.inner.drained.load(Ordering::Relaxed)
            && let Some(successor) = successors.first()
        {
            return Some(MembershipStep::HandOver(successor.id));
        }
        if let Some(step) = member_step(&state, membership) {
            return Some(step);
        }
        let me = nodes.iter().find(|node| node.id == status.node_id)?;
        let mut wanted = self.wanted_voters(&state, &nodes)?;
        // A leader does not take its own vote: its successor does.
        if wanted.insert(me.id)
            && let Some(successor) = successors.iter().find(|node| wanted.contains(&node.id))
        {
            return Some(MembershipStep::HandOver(successor.id));
        }
        let voters: BTreeSet<_> = membership.voter_ids().collect();
        let must_wait = !wanted.is_superset(&voters) && spare(&wanted, &status.up).is_none();
        if must_wait && !self.is_waiting {
            let nodes: Vec<_> = voters.difference(&wanted).collect();
            tracing::warn!(?nodes, "these nodes keep their votes for now: the quorum needs them");
        }
        self.is_waiting = must_wait;
        if wanted != voters && !must_wait {
            return Some(MembershipStep::SetVoters(wanted));
        }
        self.placement.due(me, &successors).map(MembershipStep::HandOver)
    }

    /// The nodes that should vote, of the voters and of the learners that are ready.
    fn wanted_voters(&mut self, state: &State, nodes: &[NodeFacts]) -> Option<BTreeSet<NodeId>> {
        let as_candidate = |node: &NodeFacts| NodeFacts {
            is_up: if node.is_voter { node.is_up } else { self.followers.is_ready(node.id) },
            ..node.clone()
        };
        let candidates: Vec<_> = nodes.iter().map(as_candidate).collect();
        let timeout = Duration::from_secs(state.settings().dead_voter_seconds());
        let may_return = |node: &NodeFacts| {
            let is_dead = !timeout.is_zero() && self.followers.down_for(node.id) >= timeout;
            node.is_voter && node.vote != VotePolicy::Never && !node.is_up && !is_dead
        };
        // The nodes of a lost site count as dead one after the other. No vote is taken until all do.
        // Nor while the data is outdated, because a leader of its release would give the vote back.
        if nodes.iter().any(may_return) || state.is_outdated() {
            self.nearer.reset();
            return voters::choose(&candidates, Tenure::Fixed);
        }
        let firm = voters::choose(&candidates, Tenure::Firm)?;
        let nearer = voters::choose(&candidates, Tenure::Loose)?;
        Some(if self.nearer.note(nearer.clone()) >= NEARER_WAIT { nearer } else { firm })
    }

    async fn take(&mut self, cluster: &Cluster, step: MembershipStep) -> Result<(), String> {
        let one = |id, address: String| BTreeMap::from([(id, BasicNode::new(address))]);
        match step {
            // Adds nobody, which finishes the change that was begun.
            MembershipStep::Finish => {
                change(cluster, ChangeMembers::AddVoterIds(BTreeSet::new()), true).await
            }
            MembershipStep::AddLearner(id, address) => {
                change(cluster, ChangeMembers::AddNodes(one(id, address)), true).await
            }
            MembershipStep::Readdress(id, address) => {
                change(cluster, ChangeMembers::SetNodes(one(id, address)), true).await
            }
            MembershipStep::SetVoters(wanted) => self.set_voters(cluster, wanted).await,
            MembershipStep::RemoveLearner(id) => {
                change(cluster, ChangeMembers::RemoveNodes(BTreeSet::from([id])), true).await
            }
            MembershipStep::HandOver(successor) => {
                let taken = cluster.transfer(Some(successor)).await;
                if taken.is_err() {
                    self.followers.back_off(successor, HAND_OVER_PAUSE);
                }
                taken.map(drop).map_err(|error| error.to_string())
            }
        }
    }

    /// Gives the votes to `wanted`, if they can decide something at this very moment.
    async fn set_voters(
        &mut self,
        cluster: &Cluster,
        wanted: BTreeSet<NodeId>,
    ) -> Result<(), String> {
        let voters: BTreeSet<_> = cluster.status().voters.iter().map(|voter| voter.id).collect();
        for &id in wanted.difference(&voters) {
            // If half of the voters had a wrong clock, nobody would know the time.
            if !cluster.would_lead(id).await {
                self.followers.back_off(id, PROMOTION_PAUSE);
                return Err(format!("node {id} is not ready to become a voter; check its status"));
            }
        }
        // One of them may have died a moment ago. Then this change could never be finished, and
        // nothing else decided.
        if !wanted.is_superset(&voters) && !cluster.answers_as_quorum(&wanted).await {
            return Err("too few of the remaining voters are responding".to_owned());
        }
        let stays = |state: &State, id: NodeId| !state.nodes().is_removed(id);
        let retain = cluster.look(|state| voters.difference(&wanted).any(|id| stays(state, *id)));
        change(cluster, ChangeMembers::ReplaceAllVoters(wanted), retain).await
    }
}

/// The next step that concerns no vote.
fn member_step(state: &State, membership: &Membership) -> Option<MembershipStep> {
    state.nodes().iter().find_map(|(id, node)| match (node.removed, membership.get_node(&id)) {
        (None, None) => Some(MembershipStep::AddLearner(id, node.address.to_string())),
        (None, Some(known)) if *known.addr != *node.address => {
            Some(MembershipStep::Readdress(id, node.address.to_string()))
        }
        (Some(_), Some(_)) if membership.voter_ids().all(|voter| voter != id) => {
            Some(MembershipStep::RemoveLearner(id))
        }
        _ => None,
    })
}

/// Changes the membership. With `retain`, a node that loses its vote stays as a learner.
async fn change(
    cluster: &Cluster,
    change: ChangeMembers<NodeId, BasicNode>,
    retain: bool,
) -> Result<(), String> {
    let raft = &cluster.inner.raft;
    // openraft would append the change, and not answer until this node has a quorum again.
    let has_quorum = cluster.in_contact(&raft.metrics().borrow_watched());
    if !has_quorum {
        return Err("the other voters are not responding".to_owned());
    }
    raft.change_membership(change, retain).await.map(drop).map_err(|error| error.to_string())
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
