//! The leader brings each witness its snapshots, also if that witness has the whole log.
//!
//! A witness cannot build a snapshot, so its log would grow for ever. And what it holds stays under
//! the data key of that time, until a snapshot replaces it.

use std::time::Duration;

use openraft::ServerState;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::type_config::TypeConfigExt;
use tonic::Status;

use super::store::Holdings;
use crate::Cluster;
use crate::log::snapshot::SnapshotSlot;
use crate::raft_types::{Instant, NodeId, TypeConfig, Vote};
use crate::transfer::sealed;

/// Pause between two looks.
const PERIOD: Duration = Duration::from_millis(500);

/// Runs on a full node, whose snapshot is in `slot`, for as long as the replica runs.
pub(crate) async fn keep(cluster: Cluster, slot: SnapshotSlot) {
    let raft = &cluster.inner.raft;
    // A report from before the last transfer does not show its result.
    let mut since = TypeConfig::now();
    while raft.metrics().borrow_watched().running_state.is_ok() {
        TypeConfig::sleep(PERIOD).await;
        sealed::receiver::drop_unneeded(&cluster);
        let (vote, witnesses) = led_witnesses(&cluster, since);
        for (witness, address, holdings) in witnesses {
            let wait = raft.wait(None);
            let refreshed = tokio::select! {
                biased;
                sent = refresh(&cluster, &slot, vote, (witness, &address), &holdings) => sent,
                _ = wait.metrics(|metrics| metrics.vote != vote, "another leader") => break,
            };
            match refreshed {
                Ok(false) => continue,
                Ok(true) => {}
                // The transfer has logged its interruption, or the connector that it has failed.
                Err(error) => {
                    tracing::debug!(witness, %error, "cannot send a witness the snapshot")
                }
            }
            since = TypeConfig::now();
        }
    }
}

/// This node's vote. If it leads: the witnesses that have reported at `since` or later, except
/// those to which Raft sends the snapshot anyway.
fn led_witnesses(cluster: &Cluster, since: Instant) -> (Vote, Vec<(NodeId, String, Holdings)>) {
    let metrics = cluster.inner.raft.metrics().borrow_watched().clone();
    // Until it has applied an entry of its own, a leader may not know the current data key.
    let is_current = metrics.last_applied.is_some_and(|id| id.leader_id == metrics.vote.leader_id);
    if metrics.state != ServerState::Leader || !is_current {
        return (metrics.vote, Vec::new());
    }
    let members = metrics.membership_config.membership().nodes();
    let witnesses = members.filter_map(|(&id, node)| {
        let matched = *metrics.replication.as_ref()?.get(&id)?;
        let follows = cluster.inner.network.kinds().is_witness(id) && matched >= metrics.purged;
        let holdings = cluster.inner.survey.holdings_since(id, since).filter(|_| follows)?;
        Some((id, node.addr.clone(), holdings))
    });
    (metrics.vote, witnesses.collect())
}

/// Sends `witness` a snapshot if it needs one. Returns whether it did.
async fn refresh(
    cluster: &Cluster,
    slot: &SnapshotSlot,
    vote: Vote,
    (witness, address): (NodeId, &str),
    holdings: &Holdings,
) -> Result<bool, Status> {
    if holdings.need_other_than(cluster.look(|state| state.data_keys().current)) {
        cluster.snapshot().await.map_err(|error| Status::unavailable(error.to_string()))?;
    }
    let Some(snapshot) = slot.current() else { return Ok(false) };
    if snapshot.meta.last_log_id.is_none_or(|id| id.index <= holdings.snapshot) {
        return Ok(false);
    }
    let network = &cluster.inner.network;
    let Some(peer) = network.bulk(witness, address) else { return Ok(false) };
    let sender =
        sealed::sender::Sender { network, ends: (cluster.inner.node_id, witness), vote, snapshot };
    sender.send(peer).await.map(|_| true)
}
