//! When a snapshot is due, unless the operator has named a number of entries.
//!
//! A restart replays the entries since the last snapshot, so they should be few. But a snapshot costs
//! in proportion to the state. So a larger state waits for more entries: snapshots then take about the
//! same share of the processor at any size, and a replay about the same share of a restart.

use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::type_config::TypeConfigExt;

use crate::Cluster;
use crate::log::snapshot::SnapshotSlot;
use crate::raft_types::TypeConfig;

/// Fewer entries are replayed too fast to be worth a snapshot.
const ENTRIES_MIN: u64 = 150_000;
/// For so many bytes of the last snapshot, the next one waits for one entry.
const BYTES_PER_ENTRY: u64 = 256;
/// Pause between two looks. Watching each applied entry would wake this task for each group.
const LOOK: Duration = Duration::from_millis(200);

/// Asks for the snapshots that are due, as long as the replica runs. openraft itself takes one after
/// [`SNAPSHOT_AFTER_ENTRIES`](crate::SNAPSHOT_AFTER_ENTRIES) at the latest.
pub(crate) async fn keep(cluster: Cluster, slot: SnapshotSlot) {
    let raft = &cluster.inner.raft;
    while raft.metrics().borrow_watched().running_state.is_ok() {
        let (covered, bytes) = slot.record().map_or((0, 0), |record| {
            (record.meta.last_log_id.map_or(0, |id| id.index), record.bytes)
        });
        // openraft ignores the request while it takes one.
        if is_due(cluster.inner.view.applied().saturating_sub(covered), bytes)
            && raft.trigger().snapshot().await.is_err()
        {
            return;
        }
        TypeConfig::sleep(LOOK).await;
    }
}

/// Whether so many `entries` behind a snapshot of so many `bytes` are worth another.
fn is_due(entries: u64, bytes: u64) -> bool {
    entries >= ENTRIES_MIN.max(bytes / BYTES_PER_ENTRY)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_larger_state_waits_for_more_entries() {
        assert!(!is_due(149_999, 0) && is_due(150_000, 0));
        assert!(is_due(150_000, 30_000_000));
        assert!(!is_due(300_000, 100_000_000) && is_due(400_000, 100_000_000));
    }
}
