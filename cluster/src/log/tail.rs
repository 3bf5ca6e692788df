//! Lets the backup follow the entries that this node has applied.
//!
//! The log is its queue, so no sign-in waits for it. If it falls behind a purge, it has lost entries.

use std::io;
use std::time::Duration;

use openraft::RaftLogReader as _;
use openraft::type_config::TypeConfigExt;
use watchword_base::compiled_here;
use watchword_core::State;
use watchword_core::history::Digest;
use watchword_core::mutant::Mutant;

use crate::Cluster;
use crate::log::payload::Payload;
use crate::raft_types::{RaftEntry, TypeConfig};

/// Pause between two looks at the store's progress.
const WRITTEN_LOOK: Duration = Duration::from_millis(5);

/// The end of this node's log.
#[derive(Clone)]
pub struct LogTail(Cluster);

/// Consecutive entries.
pub struct TailEntries(Vec<RaftEntry>);

impl TailEntries {
    /// Their commands, encoded. An entry without one is empty.
    pub fn commands(&self) -> impl ExactSizeIterator<Item = &[u8]> {
        self.0.iter().map(|entry| match &entry.payload {
            _ if Mutant::SkipEntry.is_active() && entry.log_id.index.is_multiple_of(64) => &[],
            Payload::Normal(command) => command.bytes(),
            Payload::Blank | Payload::Membership(_) | Payload::Sealed(_) => &[],
        })
    }
}

impl LogTail {
    /// That of `cluster`.
    pub fn of(cluster: &Cluster) -> Self {
        Self(cluster.clone())
    }

    /// Like [`Cluster::look`], with the index of exactly the last entry in the state. `None` if the state has
    /// entries that may not be committed.
    pub fn look<T>(&self, look: impl FnOnce(u64, &State) -> T) -> Option<T> {
        self.0.inner.view.look_committed(look)
    }

    /// Whether the log has the entry `index`, or will have it.
    pub fn has(&self, index: u64) -> bool {
        index >= self.0.inner.log.start()
    }

    /// The applied entries from `first` to `last`, or about a megabyte of them. They are durable here, so the
    /// backup never has more than the store.
    ///
    /// # Errors
    /// When they were purged, or the store has failed.
    #[compiled_here]
    pub async fn read(&self, first: u64, last: u64) -> io::Result<TailEntries> {
        self.wait_until_durable(last).await?;
        let entries = self.0.inner.log.clone().limited_get_log_entries(first, last + 1).await?;
        if entries.first().map(|entry| entry.log_id.index) != Some(first) {
            return Err(io::Error::other(format!("entry {first} was purged from the log")));
        }
        Ok(TailEntries(entries))
    }

    /// Waits until the store has the entry `index`. A follower may apply an entry before it has written it.
    ///
    /// # Errors
    /// When the store has failed.
    #[compiled_here]
    pub async fn wait_until_durable(&self, index: u64) -> io::Result<()> {
        let progress = self.0.inner.medium.progress();
        while progress.written() <= index {
            if let Some(fault) = progress.fault() {
                return Err(io::Error::other(fault.to_owned()));
            }
            TypeConfig::sleep(WRITTEN_LOOK).await;
        }
        Ok(())
    }

    /// Makes snapshots wait a moment until the backup has their entries. `None`: there is no backup.
    pub fn note_saved(&self, index: Option<u64>) {
        self.0.inner.view.note_saved(index);
    }

    /// Whether this node once had the entry `index`, with a history of so many `records` and this `digest`,
    /// and has lost it. Only an old copy of its data explains that.
    #[compiled_here]
    pub async fn has_lost(&self, index: u64, records: u64, digest: Digest) -> bool {
        if index >= self.0.inner.medium.progress().written() {
            return true;
        }
        // After a start, a follower has yet to learn which of its entries are committed.
        if index > self.0.inner.view.applied() {
            return false;
        }
        self.0.shares_history(records, digest).await == Some(false)
    }

    /// Ends this node's process with `reason`.
    pub fn fail(&self, reason: String) {
        self.0.inner.medium.progress().set_fault(reason);
    }

    /// Stops this node for good if a restore has continued the cluster in a later `epoch`.
    pub fn note_epoch(&self, epoch: u64) {
        self.0.inner.network.note_epoch(epoch);
    }
}
