//! A disk in memory, for simulations.
//!
//! sled cannot run under simulated time. So a simulation's replica writes the same records, in the
//! same steps and with the same checks at the next start, to a [`Drive`] that loses at a crash what
//! was not synced.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use openraft::entry::RaftEntry as _;
use watchword_core::format::codec;

use crate::history;
use crate::log::group_commit;
use crate::log::medium::{Medium, RecoveredStore, StoreRequest};
use crate::log::payload::Payload;
use crate::log::write_hook::WriteHook;
use crate::open::failed;
use crate::raft_types::{NodeId, RaftEntry};
use crate::storage::{self, Drive, OpenError, Reader};

/// A disk in memory. Clones share it.
#[derive(Clone)]
pub struct MemoryDisk {
    drive: Drive,
    /// The files of the archive.
    archive: watchword_archive::Memory,
    witness: LogObserver,
    sync_ms: Arc<AtomicU64>,
    hangs: Arc<AtomicBool>,
}

/// One entry of a log, for code that compares logs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InspectedEntry {
    /// Its index.
    pub index: u64,
    /// The leader that made it, by its term and its id. Two may be elected in one term, one after
    /// the other; they are ordered by both.
    pub leader: (u64, NodeId),
    /// Its content, encoded.
    pub content: Vec<u8>,
    /// Whether the content is sealed, as in the log of a witness.
    pub is_sealed: bool,
    /// Whether it is a command that is not sealed.
    pub is_command: bool,
}

impl MemoryDisk {
    /// An empty disk on which a group of writes takes `sync_delay` of the runtime's time.
    pub fn new(sync_delay: Duration) -> Self {
        let disk = Self {
            drive: Drive::default(),
            archive: watchword_archive::Memory::default(),
            witness: LogObserver::default(),
            sync_ms: Arc::default(),
            hangs: Arc::default(),
        };
        disk.set_sync_delay(sync_delay);
        disk
    }

    /// Makes a group of writes take `sync_delay` from now on, in whole milliseconds.
    pub fn set_sync_delay(&self, sync_delay: Duration) {
        let ms = u64::try_from(sync_delay.as_millis()).unwrap_or(u64::MAX);
        self.sync_ms.store(ms, Ordering::Relaxed);
    }

    /// The disk after a power cut now. Of the writes that were not synced, the first `survivors`
    /// have reached it. Any further use of the old disk fails.
    #[must_use]
    pub fn crash(&self, survivors: usize) -> Self {
        let drive = self.drive.crash(survivors);
        let archive = self.archive.crash(survivors);
        Self {
            drive,
            archive,
            ..Self::new(Duration::from_millis(self.sync_ms.load(Ordering::Relaxed)))
        }
    }

    /// Stops the disk, as if its controller hung, or lets it go on. While it is stopped, nothing is
    /// synced.
    pub fn hang(&self, hangs: bool) {
        self.hangs.store(hangs, Ordering::Relaxed);
    }

    /// Writes that are not synced.
    pub fn pending(&self) -> usize {
        self.drive.pending()
    }

    /// The entries of the log from the first that has changed since the last call, as a reader sees
    /// them. `None` if none has changed. For checks that replicas keep their rules.
    pub fn take_changed(&self) -> Option<Vec<InspectedEntry>> {
        let mut witnessed = self.witness.witnessed();
        let from = witnessed.changed_from.take()?;
        let inspected = |entry: &RaftEntry| InspectedEntry {
            index: entry.index(),
            leader: {
                let id = entry.log_id().leader_id;
                (id.term, id.node_id)
            },
            is_sealed: matches!(entry.payload, Payload::Sealed(_)),
            is_command: matches!(entry.payload, Payload::Normal(_)),
            content: match &entry.payload {
                Payload::Normal(logged) => logged.bytes().to_vec(),
                other => codec::encode(other).unwrap_or_default(),
            },
        };
        Some(witnessed.log.range(from..).map(|(_, entry)| inspected(entry)).collect())
    }

    /// The votes that have become durable since the last call, as term and candidate, in order. For
    /// checks of elections.
    pub fn take_votes(&self) -> Vec<(u64, NodeId)> {
        let votes = storage::take_votes(&self.drive);
        votes.iter().map(|vote| (vote.leader_id.term, vote.leader_id.node_id)).collect()
    }

    /// Index of the last entry that was purged, and of the last entry.
    pub fn bounds(&self) -> (u64, u64) {
        let witnessed = self.witness.witnessed();
        let last = witnessed.log.keys().next_back().copied().unwrap_or(0);
        (witnessed.purged, last.max(witnessed.purged))
    }

    /// All bytes of the store, for a search.
    pub fn contents(&self) -> Vec<u8> {
        self.drive.contents()
    }

    /// Whether no node has ever used it.
    pub(crate) fn is_empty(&self) -> bool {
        self.drive.is_empty()
    }

    /// Makes a store that holds `first` as its only entry, or none.
    pub(crate) fn create(&self, node_id: NodeId, first: Option<&RaftEntry>) -> io::Result<()> {
        storage::create_on(&self.drive, node_id, first)
    }

    /// Opens the archive.
    pub(crate) fn archive(&self) -> io::Result<watchword_archive::Archive> {
        let files = watchword_archive::Files::Memory(self.archive.clone());
        history::open(files).map_err(io::Error::other)
    }

    /// Opens the store, and hands it to a task.
    pub(crate) fn open(&self, node_id: NodeId) -> Result<(Medium, RecoveredStore), OpenError> {
        let probe = WriteHook::Time { group_ms: self.sync_ms.clone(), hangs: self.hangs.clone() };
        let (storage, recovered) = storage::open_on(&self.drive, node_id, probe)?;
        self.witness.begin(&storage.reader(), &recovered)?;
        let medium = group_commit::start_simulated(storage, &recovered);
        Ok((medium.watched_by(self.witness.clone()), recovered))
    }
}

/// Sees each change of the log at the same time as its replica. Clones share what they have seen.
#[derive(Clone, Default)]
pub(crate) struct LogObserver(Arc<Mutex<ObservedLog>>);

#[derive(Default)]
struct ObservedLog {
    log: BTreeMap<u64, RaftEntry>,
    purged: u64,
    /// Lowest index of the log that has changed since somebody asked.
    changed_from: Option<u64>,
}

impl LogObserver {
    /// Starts with the content of the disk.
    fn begin(&self, reader: &Reader, recovered: &RecoveredStore) -> Result<(), OpenError> {
        let mut log = BTreeMap::new();
        let mut next = recovered.purged.map_or(0, |purged| purged.index + 1);
        while Some(next) <= recovered.last.map(|last| last.index) {
            let entries = reader.entries(next, u64::MAX).map_err(failed(Path::new("memory")))?;
            // The log has no gap, because opening has checked that. So `entries` is not empty.
            next += entries.len().max(1) as u64;
            log.extend(entries.into_iter().map(|entry| (entry.index(), entry)));
        }
        let purged = recovered.purged.map_or(0, |purged| purged.index);
        *self.witnessed() = ObservedLog { log, purged, changed_from: Some(0) };
        Ok(())
    }

    /// Notes what a request changes.
    pub(crate) fn note(&self, request: &StoreRequest) {
        let mut witnessed = self.witnessed();
        let changed_from = match request {
            StoreRequest::Append { entries, .. } => {
                let entry = |entry: &RaftEntry| (entry.index(), entry.clone());
                witnessed.log.extend(entries.iter().map(entry));
                entries.first().map(RaftEntry::index)
            }
            StoreRequest::Truncate { after, .. } => {
                let from = after.map_or(0, |after| after.index + 1);
                witnessed.log.split_off(&from);
                Some(from)
            }
            StoreRequest::Purge { upto, .. } => {
                witnessed.log = witnessed.log.split_off(&(upto.index + 1));
                witnessed.purged = upto.index;
                None
            }
            _ => None,
        };
        let before = witnessed.changed_from;
        witnessed.changed_from = before.into_iter().chain(changed_from).min();
    }

    fn witnessed(&self) -> MutexGuard<'_, ObservedLog> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
