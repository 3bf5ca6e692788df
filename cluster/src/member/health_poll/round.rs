//! Decides whom this node asks for a report, and when.
//!
//! Voters ask each other, and the leader asks the learners that do not rest. The others learn
//! about learners from the leader's roster. So the traffic grows with the number of nodes, not with
//! its square. Only a node that gets no roster asks everybody.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures::future::join_all;
use openraft::Instant as _;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::type_config::TypeConfigExt;
use watchword_base::compiled_here;

use super::question::{Wanted, ask};
use super::rest::CheckIns;
use crate::Cluster;
use crate::member::divergence::CommitMarkWriter;
use crate::member::split_brain;
use crate::raft_types::{Membership, NodeId, TypeConfig};
use crate::site::distance::to_majority;
use crate::status::is_sole_voter;
use crate::time::correction::TimeConfirmation;

/// Pause between two rounds, and the shorter one until a quorum has answered.
const PERIOD: Duration = Duration::from_secs(1);
const FIRST_PERIOD: Duration = Duration::from_millis(100);
/// The pause between two writes that nobody waits for, as a multiple of the time that a write takes. One in
/// each round would keep a slow disk busy for good, and every entry and vote would wait behind it.
const UPKEEP_SYNCS: u32 = 10;

/// Asks and concludes for as long as the replica runs.
pub(crate) async fn keep(cluster: Cluster) {
    split_brain::settle(&cluster).await;
    let mut rounds = Rounds { lacks_roster: true };
    let (mut check_ins, mut confirmation) = (CheckIns::default(), TimeConfirmation::default());
    let mut commit_mark = CommitMarkWriter::default();
    let mut upkept = TypeConfig::now();
    loop {
        let metrics = cluster.inner.raft.metrics().borrow_watched().clone();
        if metrics.running_state.is_err() {
            return;
        }
        let membership = metrics.membership_config.membership();
        note_members(&cluster, membership);
        if !check_ins.look(&cluster, membership).await {
            rounds.next(&cluster, membership, metrics.current_leader).await;
        }
        cluster.timeouts().set_sync(quorum_sync(&cluster, membership));
        if upkept.elapsed() >= cluster.disk_latency().unwrap_or_default() * UPKEEP_SYNCS {
            upkept = TypeConfig::now();
            cluster.inner.network.promises().write(&cluster.inner.medium, membership);
            if !is_sole_voter(membership, cluster.inner.node_id) {
                commit_mark.write(&cluster.inner.medium);
            }
        }
        cluster.inner.network.close_unused();
        confirmation.look(&cluster).await;
        let pause = if cluster.inner.survey.has_heard_quorum() { PERIOD } else { FIRST_PERIOD };
        let pause = check_ins.time_left(&cluster).map_or(pause, |left| left.min(pause));
        drop(TypeConfig::timeout(pause, cluster.inner.contact.needs_check()).await);
    }
}

/// The rounds of a node that does not rest.
struct Rounds {
    /// Whether nobody tells this node about the learners. At first it asks them itself, because one
    /// may have led and may remember a promise of this node.
    lacks_roster: bool,
}

impl Rounds {
    /// Asks the members for which this node is responsible, and concludes from their answers. It
    /// asks its own address too, because another process may answer there.
    async fn next(&mut self, cluster: &Cluster, membership: &Membership, leader: Option<NodeId>) {
        let (survey, network) = (&cluster.inner.survey, &cluster.inner.network);
        let (me, begun) = (cluster.inner.node_id, TypeConfig::now());
        let voters: BTreeSet<_> = membership.voter_ids().collect();
        let (votes, leads) = (voters.contains(&me), leader == Some(me));
        // The time may have been confirmed on any member, and no roster passes that on.
        let doubts_time = survey.time.advice().is_some();
        let watches_all =
            leads || self.lacks_roster || doubts_time || (votes && !survey.has_heard_quorum());
        let (mut watched, mut questions) = (BTreeSet::new(), Vec::new());
        for (&id, node) in membership.nodes() {
            let is_voter = voters.contains(&id);
            let has_moved = network.found().get(id).is_some_and(|found| *found != *node.addr);
            if !(watches_all || is_voter || has_moved || id == me) {
                continue;
            }
            watched.insert(id);
            let has_roster = is_voter && id != me && (!votes || leader == Some(id));
            if is_voter || !network.resting().includes(id) {
                let wanted = if has_roster { Wanted::Roster } else { Wanted::Report };
                questions.push(ask(cluster, id, &node.addr, wanted));
            }
        }
        join_all(questions).await;
        survey.watch(watched);
        self.lacks_roster = !leads && !voters.is_empty() && !survey.has_roster();
        let others: Vec<_> = voters.into_iter().filter(|id| *id != me).collect();
        survey.note_missing(begun, &others, votes);
        // Only after all were asked: one of them may know that this node was removed.
        let is_known = survey.conclude(&others, votes, cluster.inner.view.facts().time);
        survey.has_heard_quorum.fetch_or(is_known, Ordering::Release);
    }
}

/// How long the fastest majority of the voters that answer takes for a write. A single slow disk thus
/// lengthens no timeout, unless the quorum needs it.
fn quorum_sync(cluster: &Cluster, membership: &Membership) -> Duration {
    let speeds = cluster.speeds();
    let answering = membership.voter_ids().filter_map(|id| speeds.get(&id));
    let syncs = answering.map(|speed| speed.sync.unwrap_or_default()).collect();
    // Without a majority there is nothing to wait for.
    to_majority(membership.voter_ids().count(), syncs).unwrap_or_default()
}

/// Tells the network who the members are.
fn note_members(cluster: &Cluster, membership: &Membership) {
    let members: BTreeMap<_, _> =
        membership.nodes().map(|(&id, node)| (id, node.addr.clone())).collect();
    cluster.inner.network.note_addresses(&members);
    cluster.timeouts().round_trips().retain(|id| members.contains_key(&id));
}

/// Asks every member, and this node's own address too.
async fn ask_all(cluster: &Cluster, membership: &Membership) {
    note_members(cluster, membership);
    let mut questions = Vec::new();
    for (&id, node) in membership.nodes() {
        questions.push(ask(cluster, id, &node.addr, Wanted::Report));
    }
    join_all(questions).await;
}

/// Asks the voters. A dead learner must not make the caller wait.
pub(crate) async fn ask_voters(cluster: &Cluster, membership: &Membership) {
    let mut questions = Vec::new();
    for (&id, node) in membership.nodes() {
        if membership.voter_ids().any(|voter| voter == id) {
            questions.push(ask(cluster, id, &node.addr, Wanted::Report));
        }
    }
    join_all(questions).await;
}

/// Asks `id` whether it would lead. Its earlier answers do not count.
pub(crate) async fn would_lead(cluster: &Cluster, id: NodeId, membership: &Membership) -> bool {
    let Some(node) = membership.get_node(&id) else { return false };
    let before = TypeConfig::now();
    ask(cluster, id, &node.addr, Wanted::Report).await;
    cluster.inner.survey.stands_since(id, before)
}

impl Cluster {
    /// Asks every member how it is. `status` alone shows their last answers, and a member may have
    /// been restarted since.
    #[compiled_here]
    pub async fn ask_members(&self) {
        let metrics = self.inner.raft.metrics().borrow_watched().clone();
        ask_all(self, metrics.membership_config.membership()).await;
    }
}
