//! Asks the members for their reports.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::type_config::TypeConfigExt;
use watchword_base::compiled_here;
use watchword_proto::Frame;

use super::report::{HealthReport, ReportExtension};
use crate::Cluster;
use crate::member::{rollback_guard, split_brain};
use crate::peer::client;
use crate::raft_types::{Membership, NodeId, TypeConfig};
use crate::time::clock_sync::{RecordedTime, in_ms};
use crate::time::correction::TimeConfirmation;

/// Pause between two rounds, and the shorter one until a quorum has answered.
const PERIOD: Duration = Duration::from_secs(1);
const FIRST_PERIOD: Duration = Duration::from_millis(100);
/// How long a round waits for a member, besides two round trips.
const TIMEOUT: Duration = Duration::from_secs(1);
/// How long a later answer still counts as a round trip, so that the next rounds wait longer.
const LATE: Duration = Duration::from_secs(10);

/// Asks and concludes for as long as the replica runs.
pub(crate) async fn keep(cluster: Cluster) {
    split_brain::settle(&cluster).await;
    let (mut is_known, mut confirmation) = (false, TimeConfirmation::default());
    loop {
        let metrics = cluster.inner.raft.metrics().borrow_watched().clone();
        if metrics.running_state.is_err() {
            return;
        }
        let membership = metrics.membership_config.membership();
        let (survey, begun) = (&cluster.inner.survey, TypeConfig::now());
        ask_all(&cluster, membership).await;
        let me = cluster.inner.node_id;
        let (mine, other_voters): (Vec<_>, Vec<_>) =
            membership.voter_ids().partition(|&id| id == me);
        survey.note_missing(begun, &other_voters, !mine.is_empty());
        // Only after all were asked: one of them may know that this node was removed.
        let recorded = cluster.look(RecordedTime::of);
        is_known |= survey.conclude(&other_voters, !mine.is_empty(), recorded);
        survey.has_heard_quorum.fetch_or(is_known, Ordering::Release);
        cluster.inner.network.promises().write(&cluster.inner.medium, membership);
        confirmation.look(&cluster).await;
        TypeConfig::sleep(if is_known { PERIOD } else { FIRST_PERIOD }).await;
    }
}

/// Asks every member, and this node's own address too, because another process may answer there.
pub(crate) async fn ask_all(cluster: &Cluster, membership: &Membership) {
    let members: BTreeMap<_, _> =
        membership.nodes().map(|(&id, node)| (id, node.addr.clone())).collect();
    cluster.inner.network.note_addresses(&members);
    cluster.timeouts().round_trips().retain(|id| members.contains_key(&id));
    let asked: FuturesUnordered<_> =
        members.into_iter().map(|(id, address)| ask(cluster, id, address)).collect();
    asked.collect::<Vec<()>>().await;
}

/// Asks `id` whether it would lead. Its earlier answers do not count.
pub(crate) async fn would_lead(cluster: &Cluster, id: NodeId, membership: &Membership) -> bool {
    let Some(node) = membership.get_node(&id) else { return false };
    let before = TypeConfig::now();
    ask(cluster, id, node.addr.clone()).await;
    cluster.inner.survey.stands_since(id, before)
}

/// Asks one member. If it does not answer, nothing is noted.
async fn ask(cluster: &Cluster, id: NodeId, address: String) {
    let survey = &cluster.inner.survey;
    let asked = survey.time.elapsed_ms();
    let Some(answer) = timed_survey(cluster, id, &address).await else { return };
    let answered = survey.time.elapsed_ms();
    let answer = match answer {
        Ok(answer) => answer,
        Err(status) if id != cluster.inner.node_id => {
            return cluster.inner.network.note(id, &status);
        }
        Err(_) => return,
    };
    if id != cluster.inner.node_id
        && !cluster.keeps(id, rollback_guard::reminded(answer.metadata()))
    {
        return;
    }
    let Ok(report) = client::open::<HealthReport>(answer.get_ref()) else { return };
    if id == cluster.inner.node_id {
        if report.instance != cluster.inner.instance {
            survey.note_duplicate(&address);
        }
        return;
    }
    // As if the member had looked at its clock half way between question and answer.
    let distance = in_ms(report.clock).saturating_sub(i64::midpoint(asked, answered));
    survey.note(id, distance, report, ReportExtension::read(answer.into_inner()));
}

/// Returns the answer of one member if it comes in time, and measures the round trip even if it
/// does not. A late report itself is useless: nobody knows when the member looked at its clock.
async fn timed_survey(
    cluster: &Cluster,
    id: NodeId,
    address: &str,
) -> Option<Result<tonic::Response<Frame>, tonic::Status>> {
    let mut peer = cluster.inner.network.peer(id, address)?;
    let request = client::frame(&()).ok()?;
    let round_trips = cluster.timeouts().round_trips().clone();
    let is_other = id != cluster.inner.node_id;
    let call = TypeConfig::spawn(async move {
        let asked = TypeConfig::now();
        let answer = TypeConfig::timeout(LATE, peer.survey(request)).await.ok()?;
        if answer.is_ok() && is_other {
            round_trips.note(id, asked);
        }
        Some(answer)
    });
    TypeConfig::timeout(cluster.timeouts().for_node(id, TIMEOUT, 2), call).await.ok()?.ok()?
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
