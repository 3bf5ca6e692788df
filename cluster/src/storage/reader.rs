//! Reads the store at the same time as the writing thread, so that no read waits for a sync.

use std::io;
use std::ops::Range;
use std::sync::{Arc, PoisonError, RwLock};

use super::records::Records;
use crate::log::catch_panic::catch_panic;
use crate::log::medium::SnapshotRecord;
use crate::raft_types::RaftEntry;

/// Reads the store while it is open. Clones share it.
#[derive(Clone)]
pub(crate) struct Reader(Arc<RwLock<Option<Records>>>);

impl Reader {
    pub(super) fn new(records: Records) -> Self {
        Self(Arc::new(RwLock::new(Some(records))))
    }

    /// Returns log entries from `from` up to `to`, but at most as many as one read may return.
    /// Blocks.
    pub(crate) fn entries(&self, from: u64, to: u64) -> io::Result<Vec<RaftEntry>> {
        self.read(|records| records.entries(from, to))
    }

    /// Returns a complete snapshot, after a check. Blocks.
    pub(crate) fn snapshot(&self, snapshot: &SnapshotRecord) -> io::Result<Vec<u8>> {
        self.read(|records| records.read_snapshot(snapshot))
    }

    /// Returns some pieces of a snapshot, after a check of each. Blocks.
    pub(crate) fn chunks(&self, generation: u64, numbers: Range<u32>) -> io::Result<Vec<Vec<u8>>> {
        self.read(|records| numbers.map(|number| records.read_chunk(generation, number)).collect())
    }

    /// Waits until all reads have ended, and allows no new ones, because the store will be closed.
    pub(crate) fn close(&self) {
        drop(self.0.write().unwrap_or_else(PoisonError::into_inner).take());
    }

    fn read<T>(&self, read: impl FnOnce(&Records) -> io::Result<T>) -> io::Result<T> {
        let records = self.0.read().unwrap_or_else(PoisonError::into_inner);
        let records = records.as_ref().ok_or_else(|| io::Error::other("the store is closed"))?;
        catch_panic(|| read(records)).unwrap_or_else(|panic| Err(io::Error::other(panic)))
    }
}
