//! The medium of the log and the snapshots, as [`crate::log::raft_log`] and [`crate::log::snapshot`] use it.
//!
//! Changes go through one queue, see [`crate::log::group_commit`]. They are answered in its order, as soon as
//! they would survive a crash. Data that is written can be read at any time.

use std::collections::BTreeMap;
use std::io;
use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use openraft::storage::IOFlushed;
use openraft::type_config::TypeConfigExt;
use serde::{Deserialize, Serialize};
use tokio::sync::{SetOnce, mpsc, oneshot};
use watchword_core::mutant::Mutant;
use watchword_core::sealed::KeyId;

use crate::blocking::off_thread;
use crate::log::memory_disk::LogObserver;
use crate::log::sidecar::Marks;
use crate::raft_types::{
    LogId, NodeId, RaftEntry, SnapshotMeta, StoredMembership, TypeConfig, Vote,
};
use crate::storage::{Reader, Rewrite, SnapshotWriter};

/// The sender for a result. The caller may not wait any more.
pub(crate) type ResultSender<T> = oneshot::Sender<io::Result<T>>;

/// Something to do, in order.
pub(crate) enum StoreRequest {
    /// Adds consecutive entries at the end of the log.
    Append {
        /// The entries.
        entries: Vec<RaftEntry>,
        /// Told when they are durable.
        done: IOFlushed<TypeConfig>,
    },
    /// Replaces the vote.
    Vote {
        /// The vote.
        vote: Vote,
        /// Told when it is durable.
        done: ResultSender<()>,
    },
    /// Replaces the promises that the members have made to this node.
    Remember {
        /// The promises, by the ids of the members.
        promises: BTreeMap<NodeId, Marks>,
        /// Told when it is durable.
        done: ResultSender<()>,
    },
    /// Removes all entries after one.
    Truncate {
        /// The last that stays; `None` removes all.
        after: Option<LogId>,
        /// Told when it is durable.
        done: ResultSender<()>,
    },
    /// Forgets all entries up to and including one.
    Purge {
        /// The last to forget. The log may end before it.
        upto: LogId,
        /// Told when it is durable.
        done: ResultSender<()>,
    },
    /// Writes pieces of a snapshot that is not the current one yet.
    PutChunks {
        /// Generation of the snapshot.
        generation: u64,
        /// Number of the first piece.
        first: u32,
        /// The pieces.
        chunks: Vec<Vec<u8>>,
        /// Told when they are durable.
        done: ResultSender<()>,
    },
    /// Makes a snapshot the current one after all its pieces are written, and removes the others.
    PutSnapshot {
        /// The snapshot.
        record: SnapshotRecord,
        /// Told when it is durable.
        done: ResultSender<()>,
    },
    /// Moves what is still needed into a new database.
    Rewrite {
        /// That database.
        rewrite: Box<Rewrite>,
        /// Told when it has taken the old one's place. After an error the store may still work.
        done: ResultSender<()>,
    },
    /// Finishes what was asked before and closes the store.
    Close {
        /// Told when it is closed.
        done: ResultSender<()>,
    },
}

impl StoreRequest {
    /// Refuses the request.
    pub(crate) fn refuse(self, reason: &str) {
        let error = || io::Error::other(reason.to_owned());
        match self {
            Self::Append { done, .. } => done.io_completed(Err(error())),
            Self::Vote { done, .. }
            | Self::Remember { done, .. }
            | Self::Truncate { done, .. }
            | Self::Purge { done, .. }
            | Self::PutChunks { done, .. }
            | Self::PutSnapshot { done, .. }
            | Self::Rewrite { done, .. }
            | Self::Close { done } => answer(done, Err(error())),
        }
    }
}

/// Sends `result`. Nobody may be waiting for it any more. That is no failure: the work was done.
pub(crate) fn answer<T>(to: ResultSender<T>, result: io::Result<T>) {
    drop(to.send(result));
}

/// The current snapshot.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SnapshotRecord {
    /// Counts the snapshots that were ever begun on this node.
    pub(crate) generation: u64,
    /// The entries that it covers.
    pub(crate) meta: SnapshotMeta,
    /// Length of the encoded state.
    pub(crate) bytes: u64,
    /// Number of its pieces.
    pub(crate) chunks: u32,
    /// CRC-32 of the whole encoded state.
    pub(crate) crc: u32,
}

/// The content of a medium when it is opened.
#[derive(Clone, Debug, Default)]
pub(crate) struct RecoveredStore {
    /// The vote, if one was ever given.
    pub(crate) vote: Option<Vote>,
    /// The last entry that was purged.
    pub(crate) purged: Option<LogId>,
    /// The last entry known to be committed, at least.
    pub(crate) committed: Option<LogId>,
    /// The last entry, or the last purged one.
    pub(crate) last: Option<LogId>,
    /// The last membership in the log.
    pub(crate) membership: Option<StoredMembership>,
    /// The current snapshot.
    pub(crate) snapshot: Option<SnapshotRecord>,
    /// The promises of the members to this node.
    pub(crate) promises: BTreeMap<NodeId, Marks>,
    /// The data keys under which a witness's log has entries, each with the index of the last one.
    pub(crate) sealed_under: BTreeMap<KeyId, u64>,
    /// The mark of the last [rewrite](Medium::rewrite); zero if there was none.
    pub(crate) rewritten: u64,
}

impl RecoveredStore {
    /// The last entry that the snapshot covers.
    pub(crate) fn covered(&self) -> Option<LogId> {
        self.snapshot.as_ref().and_then(|record| record.meta.last_log_id)
    }

    /// The current membership: the last in the log, committed or not, or else that of the snapshot.
    pub(crate) fn effective_membership(&self) -> Option<&StoredMembership> {
        let snapshot = self.snapshot.as_ref().map(|record| &record.meta.last_membership);
        self.membership.as_ref().into_iter().chain(snapshot).max_by_key(|one| *one.log_id())
    }
}

/// How far a log that ends with `last` is marked as committed, when `committed` is known to be.
///
/// A node that catches up hears that entries are committed before it has written them. What it
/// marks as committed must be there after a crash.
pub(crate) fn up_to_end(committed: Option<LogId>, last: Option<LogId>) -> Option<LogId> {
    let is_within = committed.map(|id| id.index) <= last.map(|id| id.index);
    if is_within || Mutant::MarkUnwritten.is_active() { committed } else { last }
}

/// The reports of a medium's writer, and the data that it writes with the next group.
#[derive(Default)]
pub(crate) struct WriteProgress {
    /// Index after the last entry that can be read back from the medium.
    written: AtomicU64,
    /// Written along with the next group; see [`crate::log::raft_log`] on why that is enough.
    committed: Mutex<Option<LogId>>,
    /// The latest vote that a quorum has confirmed. It is written along with the next group, too.
    elected: Mutex<Option<Vote>>,
    /// Why the medium accepts nothing any more.
    fault: SetOnce<String>,
    pub(crate) latency: crate::disk_latency::DiskLatency,
}

impl WriteProgress {
    pub(crate) fn new(last: Option<LogId>, committed: Option<LogId>) -> Self {
        let progress = Self::default();
        progress.set_written(last);
        progress.set_committed(committed);
        progress
    }

    pub(crate) fn written(&self) -> u64 {
        self.written.load(Ordering::Acquire)
    }

    pub(crate) fn set_written(&self, last: Option<LogId>) {
        self.written.store(last.map_or(0, |last| last.index + 1), Ordering::Release);
    }

    pub(crate) fn committed(&self) -> Option<LogId> {
        *self.committed.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn set_committed(&self, committed: Option<LogId>) {
        *self.committed.lock().unwrap_or_else(PoisonError::into_inner) = committed;
    }

    pub(crate) fn elected(&self) -> Option<Vote> {
        *self.elected.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn set_elected(&self, vote: Vote) {
        *self.elected.lock().unwrap_or_else(PoisonError::into_inner) = Some(vote);
    }

    pub(crate) fn fault(&self) -> Option<&str> {
        self.fault.get().map(String::as_str)
    }

    /// Waits until the medium accepts nothing any more, and says why.
    pub(crate) async fn failed(&self) -> &str {
        self.fault.wait().await
    }

    /// Only the first fault is kept: later ones are its consequences.
    pub(crate) fn set_fault(&self, fault: String) {
        if self.fault.set(fault).is_ok() {
            tracing::error!(fault = self.fault(), "the store failed; this node stops");
        }
    }
}

/// A handle to the store. Clones share it.
#[derive(Clone)]
pub(crate) struct Medium {
    requests: mpsc::UnboundedSender<StoreRequest>,
    reader: Reader,
    progress: Arc<WriteProgress>,
    /// The observer of the log, in a simulation.
    witness: Option<LogObserver>,
}

impl Medium {
    /// The store that `reader` reads, and whose writer takes `requests`.
    pub(crate) fn new(
        requests: mpsc::UnboundedSender<StoreRequest>,
        reader: Reader,
        progress: Arc<WriteProgress>,
    ) -> Self {
        Self { requests, reader, progress, witness: None }
    }

    /// Lets `witness` watch the log from now on.
    pub(crate) fn watched_by(self, witness: LogObserver) -> Self {
        Self { witness: Some(witness), ..self }
    }

    /// Queues `request`.
    pub(crate) fn submit(&self, request: StoreRequest) {
        if let Some(witness) = &self.witness {
            witness.note(&request);
        }
        if let Err(mpsc::error::SendError(request)) = self.requests.send(request) {
            request.refuse(self.progress.fault().unwrap_or("the store is closed"));
        }
    }

    /// Queues the request that `make` gives and waits for its answer.
    pub(crate) async fn call<T>(
        &self,
        make: impl FnOnce(ResultSender<T>) -> StoreRequest,
    ) -> io::Result<T> {
        let (to, answer) = oneshot::channel();
        self.submit(make(to));
        answer.await.map_err(|_| io::Error::other("the store is closed"))?
    }

    /// Adds consecutive entries at the end of the log and waits until they are durable.
    pub(crate) async fn append(&self, entries: Vec<RaftEntry>) -> io::Result<()> {
        let (to, flushed) = TypeConfig::oneshot();
        self.submit(StoreRequest::Append { entries, done: IOFlushed::signal(to) });
        flushed.await.map_err(io::Error::other)?
    }

    /// Reads written entries: those from `from` up to `to`, or only the first of them. Returns none
    /// if there is none at `from`.
    pub(crate) async fn read(&self, from: u64, to: u64) -> io::Result<Vec<RaftEntry>> {
        let reader = self.reader.clone();
        off_thread(move || reader.entries(from, to)).await?
    }

    /// The same, but fails if there is no entry at `from`.
    pub(crate) async fn read_existing(&self, from: u64, to: u64) -> io::Result<Vec<RaftEntry>> {
        let entries = self.read(from, to).await?;
        if entries.first().map(|entry| entry.log_id.index) != Some(from) {
            return Err(io::Error::other(format!("entry {from} is missing from the log")));
        }
        Ok(entries)
    }

    /// Reads a snapshot and checks it as a whole.
    pub(crate) async fn read_snapshot(&self, record: SnapshotRecord) -> io::Result<Vec<u8>> {
        let reader = self.reader.clone();
        off_thread(move || reader.snapshot(&record)).await?
    }

    /// Reads the pieces of a snapshot that have these `numbers`.
    pub(crate) async fn read_chunks(
        &self,
        generation: u64,
        numbers: Range<u32>,
    ) -> io::Result<Vec<Vec<u8>>> {
        let reader = self.reader.clone();
        off_thread(move || reader.chunks(generation, numbers)).await?
    }

    /// Writes what `fill` pushes into the file of a snapshot that is not the current one yet. A
    /// failure is final, like that of any other write.
    pub(crate) async fn write_snapshot_file(
        &self,
        generation: u64,
        meta: SnapshotMeta,
        fill: impl FnOnce(&mut SnapshotWriter) -> io::Result<()> + Send + 'static,
    ) -> io::Result<SnapshotRecord> {
        let reader = self.reader.clone();
        let written =
            off_thread(move || reader.write_snapshot_file(generation, meta, fill)).await?;
        if let Err(error) = &written
            && !self.reader.is_closed()
        {
            self.progress.set_fault(error.to_string());
        }
        written
    }

    /// Removes the files of all snapshots but the `current` one.
    pub(crate) async fn remove_snapshot_files(&self, current: u64) -> io::Result<()> {
        let reader = self.reader.clone();
        off_thread(move || reader.remove_snapshot_files(current)).await?
    }

    /// Rewrites the store, so that no file has a purged entry or an earlier snapshot, and notes `mark` in it.
    /// Other requests go on meanwhile. Only one may run at a time.
    pub(crate) async fn rewrite(&self, mark: u64) -> io::Result<()> {
        let reader = self.reader.clone();
        let rewritten = match off_thread(move || reader.prepare_rewrite(mark).map(Box::new)).await?
        {
            Ok(rewrite) => self.call(|done| StoreRequest::Rewrite { rewrite, done }).await,
            Err(error) => Err(error),
        };
        let reader = self.reader.clone();
        rewritten.and(off_thread(move || reader.remove_unused_databases()).await?)
    }

    /// Returns the reports of the writer.
    pub(crate) fn progress(&self) -> &WriteProgress {
        &self.progress
    }
}
