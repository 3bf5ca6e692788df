//! Removes what was erased from this node's store, which would otherwise keep it until the room is reused.
//!
//! A full node takes a snapshot, purges the log through the erasure, and [rewrites](crate::storage::Rewrite) the
//! store. A witness cannot see erasures, so it rewrites its store behind the snapshots that the leader sends.
//! The store notes how far it is, so a restart only delays the work.

use std::io;
use std::path::PathBuf;
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::type_config::TypeConfigExt;
use watchword_core::State;

use crate::blocking::off_thread;
use crate::log::raft_log::LogStore;
use crate::raft_types::TypeConfig;
use crate::{Cluster, history_folder};

/// A rewrite waits for so many checkpoints. Then one serves many erasures, and also covers the entries that were
/// under way during the first.
const DELAY_CHECKPOINTS: u32 = 5;
const DELAY_MAX: Duration = Duration::from_secs(3_600);
/// Pause between two looks. Followers and the backup also get this long to read the entries that will be purged.
const LOOK: Duration = Duration::from_secs(2);
/// How long a purge may wait for entries that are being sent to a peer.
const PURGE_TIMEOUT: Duration = Duration::from_secs(600);

/// The task.
pub(crate) struct StoreErasure {
    pub(crate) cluster: Cluster,
    pub(crate) log: LogStore,
    /// `None` in a simulation.
    pub(crate) data_dir: Option<PathBuf>,
    /// The mark of the store's last rewrite.
    pub(crate) rewritten: u64,
}

impl StoreErasure {
    /// Works as long as the replica runs. `checkpoint` is the time between two checkpoints.
    pub(crate) async fn keep(mut self, checkpoint: Duration) {
        let delay = checkpoint.saturating_mul(DELAY_CHECKPOINTS).min(DELAY_MAX);
        // This start may have set files aside.
        self.erase_set_aside_archives().await;
        while self.pause(LOOK).await {
            let mark = self.mark();
            if mark <= self.rewritten || !self.pause(delay).await {
                continue;
            }
            self.erase_set_aside_archives().await;
            match self.rewrite(mark).await {
                Ok(()) => self.rewritten = mark,
                Err(error) if self.is_running() => {
                    tracing::warn!(%error, "cannot remove erased data from the store; will retry");
                }
                Err(_) => return,
            }
        }
    }

    /// A number that rises whenever the store may have something that is erased.
    fn mark(&self) -> u64 {
        match &self.cluster.inner.sealed_store {
            Some(store) => store.holdings().snapshot,
            None => self.cluster.look(State::erasure_count),
        }
    }

    async fn rewrite(&self, mark: u64) -> io::Result<()> {
        // A witness purges by itself.
        let through = if self.cluster.runs_as_witness() { mark } else { self.purge().await? };
        let deadline = TypeConfig::now() + PURGE_TIMEOUT;
        while self.log.durable_start() <= through {
            if TypeConfig::now() >= deadline || !self.pause(LOOK).await {
                return Err(io::Error::other(format!("entry {through} is still in the log")));
            }
        }
        self.cluster.inner.medium.rewrite(mark).await?;
        tracing::info!(through, "rewrote the store without its purged entries");
        Ok(())
    }

    /// Has Raft forget all entries that are applied now, and returns the index of the last one.
    async fn purge(&self) -> io::Result<u64> {
        let through = self.cluster.inner.view.applied();
        TypeConfig::sleep(LOOK).await;
        if self.cluster.snapshot().await.map_err(io::Error::other)? < through {
            return Err(io::Error::other(format!("the snapshot ends before entry {through}")));
        }
        self.cluster.inner.raft.trigger().purge_log(through).await.map_err(io::Error::other)?;
        Ok(through)
    }

    async fn erase_set_aside_archives(&self) {
        let Some(data_dir) = self.data_dir.clone() else { return };
        let history = self.cluster.look(|state| state.history().clone());
        if history.erased().next().is_none() {
            return;
        }
        let erased = off_thread(move || history_folder::erase_in_set_aside(&data_dir, &history));
        if let Err(error) = erased.await.flatten() {
            tracing::warn!(%error, "cannot erase users from an archive that was set aside; delete it");
        }
    }

    /// Waits for `duration`. Returns false as soon as the replica has stopped.
    async fn pause(&self, duration: Duration) -> bool {
        let end = TypeConfig::now() + duration;
        while self.is_running() && TypeConfig::now() < end {
            TypeConfig::sleep(LOOK.min(duration)).await;
        }
        self.is_running()
    }

    fn is_running(&self) -> bool {
        self.cluster.inner.raft.metrics().borrow_watched().running_state.is_ok()
    }
}
