//! A witness leads when no full node can, only to pass on its log.
//!
//! One site and the witness may have committed an entry that the other site lacks. If the first
//! site is lost then, the witness must refuse every candidate. So it stands itself, and Raft brings
//! the others its log or its snapshot. As soon as a full voter has all of it, the witness hands
//! over. It writes nothing meanwhile but the blank entry with which each leader begins.

use std::collections::BTreeSet;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::type_config::TypeConfigExt;
use openraft::{Instant as _, RaftMetrics, ServerState};
use watchword_core::mutant::Mutant;

use super::kind::NodeKind;
use crate::Cluster;
use crate::peer::client;
use crate::peer::wire::{TransferRequest, TransferResponse};
use crate::raft_types::{Instant, LogId, NodeId, TypeConfig};
use crate::status::Role;

/// Longest pause between two looks.
const PERIOD: Duration = Duration::from_millis(250);

type Metrics = RaftMetrics<TypeConfig>;

/// The candidates that this witness has refused because they lack entries.
#[derive(Default)]
pub(crate) struct RefusedCandidates(Mutex<Refusals>);

#[derive(Default)]
struct Refusals {
    /// The first refusal that has led to no campaign of the witness yet.
    first: Option<Instant>,
    candidates: BTreeSet<NodeId>,
}

impl Cluster {
    /// Notes that this witness has refused `candidate` because of its log.
    pub(crate) fn note_refused(&self, candidate: NodeId) {
        let mut refusals = self.refusals();
        if refusals.first.is_none() {
            *refusals = Refusals { first: Some(TypeConfig::now()), ..Refusals::default() };
        }
        refusals.candidates.insert(candidate);
    }

    /// Whether this witness, which hears no leader, stands for election now. `is_last_resort`: the
    /// others have had time for several elections.
    pub(crate) fn witness_stands(&self, is_last_resort: bool) -> bool {
        if Mutant::WitnessNeverLeads.is_active() || Mutant::WitnessVotesBlindly.is_active() {
            return false;
        }
        // Another full voter may have the whole log. It gets the time for its turn and its campaign.
        let turn = self.timeouts().for_any(self.timeouts().election(None).election_min, 2);
        let is_needed = self.refusals().first.take_if(|first| first.elapsed() >= turn).is_some();
        is_needed || (is_last_resort && self.has_unaware_voter())
    }

    /// Whether a voter lacks the very entry that gave it its vote. Then it never stands.
    fn has_unaware_voter(&self) -> bool {
        let status = self.status();
        let votes = |id: NodeId| status.voters.iter().any(|voter| voter.id == id);
        status.peers.iter().any(|peer| peer.is_up() && peer.role == Role::Learner && votes(peer.id))
    }

    /// The refusals. They do not count any more once a leader has sent a message.
    fn refusals(&self) -> MutexGuard<'_, Refusals> {
        let led_at = self.inner.contact.last().map(|message| message.at);
        let mut refusals = self.inner.refused.0.lock().unwrap_or_else(PoisonError::into_inner);
        if refusals.first < led_at {
            refusals.first = None;
        }
        refusals
    }
}

/// Runs on a witness, in place of `member::raft_membership`, for as long as the replica runs.
pub(crate) async fn keep(cluster: Cluster) {
    let (raft, network) = (&cluster.inner.raft, &cluster.inner.network);
    let mut changes = raft.watch_vote_progress();
    let (mut term, mut tried) = (None, BTreeSet::new());
    loop {
        if network.is_fenced() || network.forgotten().is_some() {
            if let Err(error) = raft.shutdown().await {
                tracing::warn!(%error, "cannot shut Raft down");
            }
            return;
        }
        let Some(store) = &cluster.inner.sealed_store else { return };
        // Both fail when openraft has stopped. A restart may have come before a snapshot's purge.
        if raft.is_initialized().await.is_err() || store.purge(raft).await.is_err() {
            return;
        }
        let metrics = raft.metrics().borrow_watched().clone();
        if metrics.state == ServerState::Leader {
            if term.replace(metrics.current_term) != Some(metrics.current_term) {
                tracing::info!(
                    term = metrics.current_term,
                    "the witness leads until a full node has its log"
                );
                tried.clear();
            }
            if !Mutant::WitnessKeepsLead.is_active() {
                hand_over(&cluster, &mut tried).await;
                continue;
            }
        }
        drop(TypeConfig::timeout(PERIOD, changes.changed()).await);
    }
}

/// Waits a moment for a voter that has the whole log, and asks it to take over.
async fn hand_over(cluster: &Cluster, tried: &mut BTreeSet<NodeId>) {
    let raft = &cluster.inner.raft;
    let wait = raft.wait(Some(PERIOD));
    let is_over = |metrics: &Metrics| metrics.state != ServerState::Leader;
    let found = wait.metrics(|it| is_over(it) || !heirs(cluster, it).is_empty(), "an heir");
    let Ok(metrics) = found.await else { return };
    // A candidate has shown that it is fit to lead. If the heir is not the best leader, it knows
    // that from the state, and hands over in turn.
    let candidates = cluster.refusals().candidates.clone();
    let rank = |(id, _): &(NodeId, LogId)| (!tried.contains(id), candidates.contains(id));
    let Some((heir, last)) = heirs(cluster, &metrics).into_iter().max_by_key(rank) else { return };
    if !tried.insert(heir) {
        *tried = BTreeSet::from([heir]);
    }
    let timeout = cluster.timeouts().for_any(cluster.timeouts().quorum_silence(), 2);
    let asked = TypeConfig::timeout(timeout, ask_to_stand(cluster, &metrics, heir, last)).await;
    let wait = raft.wait(Some(if matches!(asked, Ok(Some(()))) { timeout } else { PERIOD }));
    match wait.metrics(is_over, "another leader").await {
        Ok(_) => tracing::info!(heir, "the witness has handed the leadership over"),
        Err(_) => tracing::debug!(heir, "a full node did not take over from the witness"),
    }
}

/// The full voters that have the whole log on their disks, each with its last entry.
fn heirs(cluster: &Cluster, metrics: &Metrics) -> Vec<(NodeId, LogId)> {
    let kinds = cluster.inner.network.kinds();
    let voters = metrics.membership_config.membership().voter_ids();
    let full = voters.filter(|id| kinds.of(*id) == Some(NodeKind::Full));
    full.filter_map(|id| Some((id, (*metrics.replication.as_ref()?.get(&id)?)?)))
        .filter(|(_, matched)| Some(matched.index) == metrics.last_log_index)
        .collect()
}

/// Asks `heir`, whose log ends with `last`, to stand for election. `None` if it does not.
async fn ask_to_stand(
    cluster: &Cluster,
    metrics: &Metrics,
    heir: NodeId,
    last: LogId,
) -> Option<()> {
    let address = &metrics.membership_config.membership().get_node(&heir)?.addr;
    let mut peer = cluster.inner.network.peer(heir, address)?;
    let request = TransferRequest { vote: metrics.vote, successor: heir, last_log_id: Some(last) };
    let request = client::frame(&request).ok()?;
    let answer = peer.transfer_leader(request).await.ok()?;
    client::open::<TransferResponse>(answer.get_ref()).ok()?.ok()
}
