//! Reads the store at the same time as the writing thread, so that no read waits for a sync.
//!
//! The files of snapshots do not go through that thread either, so that no login waits for them.

use std::io;
use std::ops::Range;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, RwLock};

use super::Storage;
use super::records::Records;
use super::rewrite::{self, Rewrite};
use super::snapshot_file::{self, SnapshotWriter};
use crate::log::catch_panic::catch_panic;
use crate::log::medium::SnapshotRecord;
use crate::raft_types::{RaftEntry, SnapshotMeta};

/// Reads the store while it is open. Clones share it.
#[derive(Clone)]
pub(crate) struct Reader(Arc<Shared>);

struct Shared {
    /// Locked for reading during each call.
    calls: RwLock<()>,
    /// Each call takes a clone, so that a rewrite waits for none. `None`: the store is closed.
    records: Mutex<Option<Records>>,
}

impl Reader {
    pub(super) fn new(records: Records) -> Self {
        Self(Arc::new(Shared { calls: RwLock::default(), records: Mutex::new(Some(records)) }))
    }

    /// Returns log entries from `from` up to `to`, but at most as many as one read may return.
    /// Blocks.
    pub(crate) fn entries(&self, from: u64, to: u64) -> io::Result<Vec<RaftEntry>> {
        self.read(|records| records.entries(from, to))
    }

    /// Returns a complete snapshot, after a check. Blocks.
    pub(crate) fn snapshot(&self, snapshot: &SnapshotRecord) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::with_capacity(usize::try_from(snapshot.bytes).unwrap_or(0));
        self.read(|records| {
            records.visit_snapshot(snapshot, |chunk| bytes.extend_from_slice(chunk))
        })?;
        Ok(bytes)
    }

    /// Returns some pieces of a snapshot, after a check of each. Blocks.
    pub(crate) fn chunks(&self, generation: u64, numbers: Range<u32>) -> io::Result<Vec<Vec<u8>>> {
        self.read(|records| records.read_chunks(generation, numbers))
    }

    /// Writes what `fill` pushes into the file of a snapshot that is not the current one yet. Blocks.
    pub(crate) fn write_snapshot_file(
        &self,
        generation: u64,
        meta: SnapshotMeta,
        fill: impl FnOnce(&mut SnapshotWriter) -> io::Result<()>,
    ) -> io::Result<SnapshotRecord> {
        self.read(|records| SnapshotWriter::write(records.folder(), generation, meta, fill))
    }

    /// Removes the files of all snapshots but the `current` one. Blocks.
    pub(crate) fn remove_snapshot_files(&self, current: u64) -> io::Result<()> {
        self.read(|records| snapshot_file::remove_others(records.folder(), Some(current)))
    }

    /// Makes the empty database for a rewrite that will note `mark`. Blocks.
    pub(crate) fn prepare_rewrite(&self, mark: u64) -> io::Result<Rewrite> {
        self.read(|records| Rewrite::prepare(records.folder(), mark))
    }

    /// Removes the database that a rewrite has left behind. Blocks.
    pub(crate) fn remove_unused_databases(&self) -> io::Result<()> {
        self.read(|records| rewrite::remove_unused(records.folder()))
    }

    /// Reads the database that `storage` has now, from the next call on.
    pub(crate) fn follow(&self, storage: &Storage) {
        let earlier = self.records().replace(storage.records.clone());
        // Closing a database takes a moment, so the lock is free by then.
        drop(earlier);
    }

    /// Waits until all calls have ended, and allows no new ones, because the store will be closed.
    pub(crate) fn close(&self) {
        let _no_calls = self.0.calls.write().unwrap_or_else(PoisonError::into_inner);
        drop(self.records().take());
    }

    /// Whether [`Reader::close`] was called.
    pub(crate) fn is_closed(&self) -> bool {
        self.records().is_none()
    }

    fn read<T>(&self, read: impl FnOnce(&Records) -> io::Result<T>) -> io::Result<T> {
        let _call = self.0.calls.read().unwrap_or_else(PoisonError::into_inner);
        let records =
            self.records().clone().ok_or_else(|| io::Error::other("the store is closed"))?;
        catch_panic(|| read(&records)).unwrap_or_else(|panic| Err(io::Error::other(panic)))
    }

    fn records(&self) -> MutexGuard<'_, Option<Records>> {
        self.0.records.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
