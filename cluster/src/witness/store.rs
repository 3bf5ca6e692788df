//! What a witness holds: a sealed snapshot, and the sealed log behind it.

use std::collections::BTreeSet;
use std::io;
use std::sync::{Mutex, MutexGuard, PoisonError};

use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::Fatal;
use watchword_core::sealed::KeyId;
use watchword_proto::Frame;

use crate::Cluster;
use crate::log::medium::SnapshotRecord;
use crate::log::raft_log::LogStore;
use crate::log::snapshot::SnapshotSlot;
use crate::peer::wire::SnapshotResponse;
use crate::raft_types::{Raft, TypeConfig, Vote};

/// What a witness says that it holds.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Holdings {
    /// Index of the last entry in its snapshot; zero if it has none.
    pub(crate) snapshot: u64,
    /// The data keys under which it has something.
    pub(crate) keys: BTreeSet<KeyId>,
}

impl Holdings {
    /// Takes them out of a report.
    pub(crate) fn read(report: &Frame) -> Self {
        let keys = report.sealed_under.iter().map(|key| KeyId(key.to_be_bytes()));
        Self { snapshot: report.sealed_snapshot, keys: keys.collect() }
    }

    /// Puts them into a report.
    pub(crate) fn write(self, report: Frame) -> Frame {
        let sealed_under = self.keys.iter().map(|key| u32::from_be_bytes(key.0)).collect();
        Frame { sealed_snapshot: self.snapshot, sealed_under, ..report }
    }

    /// Whether something needs another data key than `current`.
    pub(crate) fn need_other_than(&self, current: Option<KeyId>) -> bool {
        self.keys.iter().any(|key| Some(*key) != current)
    }
}

/// The store of a witness.
pub(crate) struct SealedStore {
    log: LogStore,
    slot: SnapshotSlot,
    /// The key of the snapshot. While another one takes its place, that one's key too.
    snapshot_keys: Mutex<BTreeSet<KeyId>>,
}

impl SealedStore {
    /// Opens the store that consists of `log` and `slot`.
    pub(crate) async fn open(log: LogStore, slot: SnapshotSlot) -> io::Result<Self> {
        let mut keys = BTreeSet::new();
        if let Some(record) = slot.record() {
            let first = slot.medium().read_chunks(record.generation, 0..1).await?;
            keys.extend(first.iter().filter_map(|piece| Some(KeyId::split(piece)?.0)));
        }
        Ok(Self { log, slot, snapshot_keys: Mutex::new(keys) })
    }

    /// The place of its snapshot.
    pub(crate) fn slot(&self) -> &SnapshotSlot {
        &self.slot
    }

    /// What it holds now.
    pub(crate) fn holdings(&self) -> Holdings {
        let covered = self.slot.record().and_then(|record| record.meta.last_log_id);
        let mut keys = self.log.sealed_under();
        keys.extend(self.snapshot_keys().iter());
        Holdings { snapshot: covered.map_or(0, |id| id.index), keys }
    }

    /// Puts a snapshot in force that the leader with `vote` has sent. Its pieces are written, and
    /// sealed under `key`. This must run to its end, and only once at a time.
    pub(crate) async fn install(
        &self,
        cluster: &Cluster,
        vote: Vote,
        (record, key): (SnapshotRecord, KeyId),
    ) -> io::Result<SnapshotResponse> {
        let (raft, covered) = (&cluster.inner.raft, record.meta.last_log_id);
        let before = self.snapshot_keys().clone();
        self.snapshot_keys().insert(key);
        let answer = raft.install_full_snapshot(vote, self.slot.stored(record.clone())).await;
        let answer = SnapshotResponse::from(answer.map_err(io::Error::other)?);
        if answer.vote > vote {
            *self.snapshot_keys() = before;
            return Ok(answer);
        }
        // Raft ignores a snapshot of entries that it knows to be committed: any other node would
        // build that snapshot itself.
        if self.slot.record().as_ref() != Some(&record) {
            let wait = raft.wait(None);
            let reached = wait.metrics(|metrics| metrics.last_applied >= covered, "the snapshot");
            reached.await.map_err(io::Error::other)?;
            self.slot.make_current(record).await?;
        }
        *self.snapshot_keys() = BTreeSet::from([key]);
        self.purge(raft).await.map_err(io::Error::other)?;
        Ok(answer)
    }

    /// Has Raft forget the entries that the snapshot covers, if it has not yet.
    pub(crate) async fn purge(&self, raft: &Raft) -> Result<(), Fatal<TypeConfig>> {
        let Some(covered) = self.slot.record().and_then(|record| record.meta.last_log_id) else {
            return Ok(());
        };
        let (known, purged) = {
            let metrics = raft.metrics();
            let metrics = metrics.borrow_watched();
            (metrics.snapshot, metrics.purged)
        };
        if known < Some(covered) {
            // This builds nothing: the state machine shows openraft the snapshot that is there.
            raft.trigger().snapshot().await
        } else if purged < Some(covered) {
            raft.trigger().purge_log(covered.index).await
        } else {
            Ok(())
        }
    }

    fn snapshot_keys(&self) -> MutexGuard<'_, BTreeSet<KeyId>> {
        self.snapshot_keys.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
