//! Follows a node until it has caught up. openraft sends the log without telling anybody, so this
//! looks at its figures once a second.

use std::time::Duration;

use openraft::RaftMetrics;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::type_config::TypeConfigExt;

use super::progress::{Attempt, DataKind, DataTransfer};
use super::snapshot_hold::SnapshotHold;
use super::snapshot_receiver::spooled;
use super::spool::Spool;
use crate::Cluster;
use crate::raft_types::{NodeId, TypeConfig};

/// Pause between two looks.
const PERIOD: Duration = Duration::from_secs(1);

type Metrics = RaftMetrics<TypeConfig>;

/// Looks for as long as the replica runs.
pub(crate) async fn keep(cluster: Cluster, hold: SnapshotHold) {
    let mut before = cluster.inner.raft.metrics().borrow_watched().clone();
    let mut log = LogProgress::default();
    while before.running_state.is_ok() {
        TypeConfig::sleep(PERIOD).await;
        let now = cluster.inner.raft.metrics().borrow_watched().clone();
        follow_peers(&cluster, &hold, &before, &now);
        log.look(&cluster, now.current_leader);
        drop_unneeded_snapshot(&cluster).await;
        if cluster.missing_history() == 0 {
            cluster.inner.network.transfers().forget(DataKind::Archive, cluster.inner.node_id);
        }
        before = now;
    }
}

/// On the leader: holds the next snapshot until the peers that got the last one have the log too.
fn follow_peers(cluster: &Cluster, hold: &SnapshotHold, before: &Metrics, now: &Metrics) {
    let matched =
        |metrics: &Metrics, peer: NodeId| metrics.replication.as_ref()?.get(&peer).copied();
    let transfers = cluster.inner.network.transfers().list(cluster.inner.node_id);
    let is_receiving = |peer: NodeId| {
        transfers.iter().any(|it| it.kind == DataKind::Snapshot && it.to == peer && it.is_moving())
    };
    for peer in hold.peers() {
        match matched(now, peer) {
            // This node leads no more, or the peer has left.
            None => hold.release(peer),
            // A witness gets snapshots although it has the whole log.
            Some(_) if is_receiving(peer) => {}
            Some(has) if has >= before.local_committed.max(now.snapshot) => hold.release(peer),
            has if has > matched(before, peer) => hold.renew(peer),
            Some(_) => {}
        }
    }
}

/// Forgets a snapshot that this node has begun to get, if it has caught up without it.
async fn drop_unneeded_snapshot(cluster: &Cluster) {
    let (transfers, me) = (cluster.inner.network.transfers(), cluster.inner.node_id);
    let is_left_over = match incoming_snapshot(cluster) {
        Some(snapshot) => !snapshot.is_moving(),
        None => cluster.inner.spool.is_used(),
    };
    if is_left_over && cluster.status().is_ready() {
        transfers.forget(DataKind::Snapshot, me);
        if let Err(error) = spooled(cluster, Spool::clear).await {
            tracing::warn!(%error, "cannot drop an unfinished snapshot");
        }
    }
}

fn incoming_snapshot(cluster: &Cluster) -> Option<DataTransfer> {
    let me = cluster.inner.node_id;
    let mut transfers = cluster.inner.network.transfers().list(me).into_iter();
    transfers.find(|one| one.kind == DataKind::Snapshot && one.to == me)
}

/// The progress of this node through a log that it is far behind.
#[derive(Default)]
struct LogProgress {
    /// The last entry that was applied at the last look, if the node was behind then.
    applied: Option<u64>,
    attempt: Option<Attempt>,
}

impl LogProgress {
    fn look(&mut self, cluster: &Cluster, leader: Option<NodeId>) {
        let (transfers, me) = (cluster.inner.network.transfers(), cluster.inner.node_id);
        let applied = cluster.inner.view.applied();
        let Some(behind) = cluster.inner.contact.lag(applied) else {
            if let Some(attempt) = std::mem::take(self).attempt {
                attempt.finish();
            }
            return;
        };
        if incoming_snapshot(cluster).is_some_and(|snapshot| snapshot.is_moving()) {
            transfers.forget(DataKind::Log, me);
            *self = Self::default();
            return;
        }
        let more = self.applied.replace(applied).map_or(0, |before| applied.saturating_sub(before));
        match (&self.attempt, leader) {
            _ if more == 0 => {}
            (Some(attempt), _) => {
                attempt.advance(more);
                attempt.extend_to(behind);
            }
            (None, Some(leader)) => {
                self.attempt = Some(transfers.begin(DataKind::Log, (leader, me), behind, None));
            }
            (None, None) => {}
        }
    }
}
