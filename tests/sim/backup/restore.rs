//! Does what `watchword restore --lost-nodes` does, for a host whose disk is in memory.

use std::rc::Rc;

use watchword_admin::saved_logs::{RecordSpool, SavedLogs};
use watchword_backup::ReplayLimit;
use watchword_base::clock;
use watchword_cluster::{Member, create_in_memory_from, note_lost_nodes};
use watchword_core::gap::{Gap, GapCause};
use watchword_core::node::NodeId;
use watchword_core::restore::{Restoration, restored_node_id};
use watchword_core::time::Timestamp;
use watchword_keys::{Keyring, RecoveryKey};

use super::{BackupFolder, unlock};
use crate::cluster_setup::ClusterSetup;
use crate::environment::host::Host;

/// More entries than a run has.
const INDEX_LEAP: u64 = 10_000_000;

/// What a restore has found.
#[derive(Debug)]
pub struct RestoreReport {
    /// The index of the last entry that was replayed.
    pub index: u64,
    /// The highest one in any journal.
    pub highest_index: u64,
    /// The gap that was closed.
    pub gap: Gap,
    /// Why some saved logs cannot be used.
    pub log_problems: Vec<String>,
}

impl ClusterSetup {
    /// Makes the empty `host` a new node of the cluster in `folders`, which has `stopped_at` that time.
    ///
    /// # Errors
    /// When the folders lead to no state, or the disk is not empty.
    pub async fn restore_from_folders(
        &self,
        host: &Host,
        folders: &[BackupFolder],
        key: &RecoveryKey,
        stopped_at: Option<Timestamp>,
    ) -> anyhow::Result<RestoreReport> {
        let backups = unlock(folders, key)?;
        let mut spool = RecordSpool::in_directory(&self.dir)?;
        let mut replayed = backups.replay(ReplayLimit::End, &mut |records| spool.add(records))?;
        let mut logs = SavedLogs::of_replay(&backups.inventory, &mut replayed, spool)?;
        let log_report = logs.verify();
        logs.state.keep_history_from(log_report.first);

        let highest = backups.highest();
        let nodes = logs.state.nodes().clone();
        let node = restored_node_id(nodes.iter().map(|(id, _)| id).fold(highest.node, NodeId::max));
        let data_keys = Keyring::export_from(&replayed.data_keys, logs.state.data_keys())?;
        let identity = self.identity(node, &data_keys)?;
        let gap = Gap {
            cause: GapCause::Restore,
            last_known: replayed.complete_until,
            stopped_at,
            noticed: clock::now(),
            doubts: replayed.doubts.iter().map(|doubt| doubt.as_str().into()).collect(),
            source: "the backup folders".into(),
        };
        let restoration = Restoration {
            gap: gap.clone(),
            restored_to: clock::rfc3339(gap.last_known).into(),
            node,
            address: host.address().into(),
            public_key: identity.key.public_key().into(),
            authority: None,
            epoch_seen: highest.epoch,
        };
        let index = highest.index.max(replayed.index) + INDEX_LEAP;
        logs.state = std::mem::take(&mut logs.state).restored(index, &restoration);
        logs.add_new_records()?;

        let lost = nodes.full().map(|(id, node)| Member { id, address: node.address.to_string() });
        let elsewhere = lost.filter(|member| member.address != host.address());
        note_lost_nodes(&identity.dir, gap.noticed, elsewhere.collect())?;
        let state = logs.state.clone();
        let keyring = identity.keyring()?;
        let mut segments = logs.into_segments(&keyring)?;
        let disk = host.disk.borrow().clone();
        create_in_memory_from(&disk, node, host.address(), index, &state, &mut segments).await?;
        host.identity.replace(Some(Rc::new(identity)));
        let log_problems = log_report.problems.iter().map(ToString::to_string).collect();
        Ok(RestoreReport { index: replayed.index, highest_index: highest.index, gap, log_problems })
    }
}
