//! The one thread that writes the store, and group commit.
//!
//! The thread makes one group of all requests that wait when it looks. It writes the group's blocks
//! of the log, commits them once, and then tells every waiter. Between the groups it removes old
//! blocks, writes the snapshots that the database keeps, and rewrites the database, in small steps, so that
//! a login never waits for more than one step. A failed write or sync is final: nobody knows what reached the
//! device, and a second sync could succeed although the kernel has dropped the data. The thread
//! then refuses everything.
//!
//! In a simulation, a task does the same on a drive in memory, and each step takes simulated time.

use std::collections::VecDeque;
use std::hint;
use std::io;
use std::iter::Cycle;
use std::slice::Iter;
use std::sync::Arc;
use std::thread;

use futures::executor::block_on;
use openraft::storage::IOFlushed;
use openraft::type_config::TypeConfigExt;
use tokio::sync::mpsc;
use tokio::sync::mpsc::error::TryRecvError;

use crate::log::catch_panic::catch_panic;
use crate::log::medium::{
    Medium, RecoveredStore, ResultSender, StoreRequest, WriteProgress, answer,
};
use crate::log::write_hook::WriteStep;
use crate::raft_types::{LogId, TypeConfig};
use crate::storage::{Reader, Rewrite, RewriteProgress, Storage};

/// Records removed in one step.
const REMOVED_PER_STEP: usize = 64;
/// How many requests the groups of a simulation take, in turn. A real thread takes the requests
/// that have arrived when it looks: some of a burst, or all of it. In a simulation a burst takes no
/// time, so this list replaces that chance.
const TAKEN_IN_TURN: [usize; 4] = [1, 8, 2, 64];

/// How often the thread looks for another request before it sleeps, and how many of these times
/// without letting other threads run. It does so after a group of several requests: then the next
/// one comes soon, and waking up costs more.
const LOOKS: u32 = 10;
const LOOKS_AT_ONCE: u32 = 7;

/// Hands the store to a thread of its own. The thread ends after [`StoreRequest::Close`], or when the
/// last handle is gone.
pub(crate) fn start(storage: Storage, recovered: &RecoveredStore) -> io::Result<Medium> {
    let (mut worker, medium) = CommitWorker::new(&storage, recovered, &[usize::MAX]);
    worker.looks = LOOKS;
    thread::Builder::new().name("watchword-store".into()).spawn(move || worker.run(storage))?;
    Ok(medium)
}

/// Hands the store to a task, in a simulation.
pub(crate) fn start_simulated(storage: Storage, recovered: &RecoveredStore) -> Medium {
    let (mut worker, medium) = CommitWorker::new(&storage, recovered, &TAKEN_IN_TURN);
    drop(TypeConfig::spawn(async move {
        let mut storage = storage;
        let worked = worker.work(&mut storage).await;
        worker.end(storage, worked.map_err(|error| error.to_string())).await;
    }));
    medium
}

/// Work that can wait between groups.
enum BulkWork {
    Request(StoreRequest),
    RemoveBlocks,
    RemoveChunks { before: u64 },
    Rewrite { rewrite: Box<Rewrite>, done: ResultSender<()> },
}

/// A caller that waits until a group is durable.
enum Waiter {
    Append(IOFlushed<TypeConfig>),
    Other(ResultSender<()>),
}

impl Waiter {
    fn tell(self, result: io::Result<()>) {
        match self {
            Self::Append(done) => done.io_completed(result),
            Self::Other(done) => answer(done, result),
        }
    }
}

struct CommitWorker {
    waiting: mpsc::UnboundedReceiver<StoreRequest>,
    progress: Arc<WriteProgress>,
    reader: Reader,
    urgent: VecDeque<StoreRequest>,
    bulk: VecDeque<BulkWork>,
    /// The callers that wait for the current group. They are here so that a panic does not lose
    /// them.
    waiters: Vec<Waiter>,
    closing: Option<ResultSender<()>>,
    /// How many requests the next groups take in at most.
    taken: Cycle<Iter<'static, usize>>,
    /// How often it looks for a request before it sleeps, when requests come close together.
    looks: u32,
    /// Whether requests come close together now.
    is_busy: bool,
}

impl CommitWorker {
    fn new(
        storage: &Storage,
        recovered: &RecoveredStore,
        taken: &'static [usize],
    ) -> (Self, Medium) {
        let (requests, waiting) = mpsc::unbounded_channel();
        let progress = Arc::new(WriteProgress::new(recovered.last, recovered.committed));
        let reader = storage.reader();
        let medium = Medium::new(requests, reader.clone(), progress.clone());
        // Work that an earlier run has not finished.
        let mut bulk = VecDeque::from([BulkWork::RemoveBlocks]);
        if let Some(snapshot) = &recovered.snapshot {
            bulk.push_back(BulkWork::RemoveChunks { before: snapshot.generation });
        }
        let worker = Self {
            waiting,
            progress,
            reader,
            urgent: VecDeque::new(),
            bulk,
            waiters: Vec::new(),
            closing: None,
            taken: taken.iter().cycle(),
            looks: 0,
            is_busy: false,
        };
        (worker, medium)
    }

    /// The main function of the thread.
    fn run(mut self, mut storage: Storage) {
        let worked = match catch_panic(|| block_on(self.work(&mut storage))) {
            Ok(worked) => worked.map_err(|error| error.to_string()),
            Err(panic) => Err(format!("the database panicked: {panic}")),
        };
        block_on(self.end(storage, worked));
    }

    /// Closes the store. If it has failed, refuses all later requests.
    async fn end(mut self, storage: Storage, worked: Result<(), String>) {
        if let Err(failure) = &worked {
            self.progress.set_fault(failure.clone());
        }
        // Closes the database, then releases the lock.
        self.reader.close();
        if let Err(panic) = catch_panic(|| drop(storage)) {
            tracing::error!(panic, "the database could not be closed");
        }
        match worked {
            Ok(()) => {
                if let Some(done) = self.closing.take() {
                    answer(done, Ok(()));
                }
            }
            Err(failure) => self.refuse_all(&failure).await,
        }
    }

    /// Works until told to close. An error is final.
    async fn work(&mut self, storage: &mut Storage) -> io::Result<()> {
        while self.gather().await {
            self.commit_group(storage).await?;
            self.step(storage).await?;
        }
        storage.note_elected(self.progress.elected())?;
        storage.note_committed(self.progress.committed());
        storage.commit().await
    }

    /// Takes the requests that wait, or waits for one if there is nothing to do. Returns false when
    /// it is time to close.
    async fn gather(&mut self) -> bool {
        if self.urgent.is_empty() && self.bulk.is_empty() {
            if self.closing.is_some() {
                return false;
            }
            match self.next().await {
                Some(request) => self.sort(request),
                None => return false,
            }
        }
        let taken = self.taken.next().copied().unwrap_or(usize::MAX);
        while self.urgent.len() < taken
            && let Ok(request) = self.waiting.try_recv()
        {
            self.sort(request);
        }
        true
    }

    /// The next request; `None` when nobody can send one any more.
    async fn next(&mut self) -> Option<StoreRequest> {
        for look in 0..if self.is_busy { self.looks } else { 0 } {
            match self.waiting.try_recv() {
                Ok(request) => return Some(request),
                Err(TryRecvError::Disconnected) => return None,
                Err(TryRecvError::Empty) if look < LOOKS_AT_ONCE => {
                    (0..1 << look).for_each(|_| hint::spin_loop());
                }
                Err(TryRecvError::Empty) => thread::yield_now(),
            }
        }
        self.waiting.recv().await
    }

    fn sort(&mut self, request: StoreRequest) {
        match request {
            StoreRequest::Append { .. }
            | StoreRequest::Vote { .. }
            | StoreRequest::Remember { .. }
            | StoreRequest::Truncate { .. }
            | StoreRequest::Purge { .. } => self.urgent.push_back(request),
            StoreRequest::PutChunks { .. }
            | StoreRequest::PutSnapshot { .. }
            | StoreRequest::Rewrite { .. } => {
                self.bulk.push_back(BulkWork::Request(request));
            }
            StoreRequest::Close { done } => {
                // Removal goes on after the next start.
                self.bulk.retain(|bulk| matches!(bulk, BulkWork::Request(_)));
                self.closing = Some(done);
            }
        }
    }

    /// Writes what is urgent as one group, up to a truncation, which stands alone.
    async fn commit_group(&mut self, storage: &mut Storage) -> io::Result<()> {
        let result = match self.urgent.pop_front() {
            None => return Ok(()),
            Some(StoreRequest::Truncate { after, done }) => {
                self.waiters.push(Waiter::Other(done));
                storage.truncate(after).await
            }
            Some(first) => {
                self.urgent.push_front(first);
                self.write_group(storage).await
            }
        };
        self.finish(storage.last(), result)
    }

    async fn write_group(&mut self, storage: &mut Storage) -> io::Result<()> {
        while let Some(request) = self.urgent.pop_front() {
            match request {
                StoreRequest::Append { entries, done } => {
                    self.waiters.push(Waiter::Append(done));
                    entries.iter().try_for_each(|entry| storage.append(entry))?;
                }
                StoreRequest::Vote { vote, done } => {
                    self.waiters.push(Waiter::Other(done));
                    storage.put_vote(vote)?;
                }
                StoreRequest::Remember { promises, done } => {
                    self.waiters.push(Waiter::Other(done));
                    storage.put_promises(&promises)?;
                }
                StoreRequest::Purge { upto, done } => {
                    self.waiters.push(Waiter::Other(done));
                    storage.put_purged(upto)?;
                    self.bulk.push_back(BulkWork::RemoveBlocks);
                }
                other => {
                    self.urgent.push_front(other);
                    break;
                }
            }
        }
        storage.reached(WriteStep::Gathered).await?;
        // Not before a truncation: it moves the sidecar first, which must never be ahead of the store.
        storage.note_elected(self.progress.elected())?;
        storage.note_committed(self.progress.committed());
        self.progress.latency.measure(storage.commit()).await
    }

    /// Tells everybody who waits for the current group.
    fn finish(&mut self, last: Option<LogId>, result: io::Result<()>) -> io::Result<()> {
        match &result {
            Ok(()) => self.progress.set_written(last),
            // Set this before the waiters are told, so that they find the reason.
            Err(error) => self.progress.set_fault(error.to_string()),
        }
        self.is_busy = self.waiters.len() > 1;
        for waiter in self.waiters.drain(..) {
            let result = match &result {
                Ok(()) => Ok(()),
                Err(error) => Err(io::Error::new(error.kind(), error.to_string())),
            };
            waiter.tell(result);
        }
        result
    }

    /// Does one step of the work that can wait.
    async fn step(&mut self, storage: &mut Storage) -> io::Result<()> {
        let more = match self.bulk.pop_front() {
            None => return Ok(()),
            Some(BulkWork::Request(request)) => return self.serve(storage, request).await,
            Some(BulkWork::RemoveBlocks) => {
                storage.remove_blocks(REMOVED_PER_STEP)?.then_some(BulkWork::RemoveBlocks)
            }
            Some(BulkWork::RemoveChunks { before }) => storage
                .remove_chunks(before, REMOVED_PER_STEP)?
                .then_some(BulkWork::RemoveChunks { before }),
            Some(BulkWork::Rewrite { mut rewrite, done }) => match rewrite.step(storage).await? {
                RewriteProgress::Copying => Some(BulkWork::Rewrite { rewrite, done }),
                RewriteProgress::Ended(result) => {
                    self.reader.follow(storage);
                    drop(rewrite);
                    answer(done, result);
                    None
                }
            },
        };
        self.bulk.extend(more);
        Ok(())
    }

    async fn serve(&mut self, storage: &mut Storage, request: StoreRequest) -> io::Result<()> {
        match request {
            StoreRequest::PutChunks { generation, first, chunks, done } => {
                self.waiters.push(Waiter::Other(done));
                let put = (first..)
                    .zip(&chunks)
                    .try_for_each(|(number, chunk)| storage.put_chunk(generation, number, chunk));
                let result = match put {
                    Ok(()) => storage.commit().await,
                    failed => failed,
                };
                self.finish(storage.last(), result)
            }
            StoreRequest::PutSnapshot { record, done } => {
                self.waiters.push(Waiter::Other(done));
                let result = match storage.put_snapshot(&record) {
                    Ok(()) => storage.commit().await,
                    failed => failed,
                };
                self.bulk.push_back(BulkWork::RemoveChunks { before: record.generation });
                self.finish(storage.last(), result)
            }
            StoreRequest::Rewrite { mut rewrite, done } => {
                rewrite.begin(storage).await?;
                self.bulk.push_back(BulkWork::Rewrite { rewrite, done });
                Ok(())
            }
            // `sort` has put these elsewhere.
            StoreRequest::Append { .. }
            | StoreRequest::Vote { .. }
            | StoreRequest::Remember { .. }
            | StoreRequest::Truncate { .. }
            | StoreRequest::Purge { .. }
            | StoreRequest::Close { .. } => Ok(()),
        }
    }

    /// Refuses all later requests, until nobody can send one any more.
    async fn refuse_all(&mut self, failure: &str) {
        if let Some(done) = self.closing.take() {
            StoreRequest::Close { done }.refuse(failure);
        }
        for waiter in self.waiters.drain(..) {
            waiter.tell(Err(io::Error::other(failure.to_owned())));
        }
        for request in self.urgent.drain(..) {
            request.refuse(failure);
        }
        for bulk in self.bulk.drain(..) {
            if let BulkWork::Request(request) = bulk {
                request.refuse(failure);
            }
        }
        while let Some(request) = self.waiting.recv().await {
            request.refuse(failure);
        }
    }
}
