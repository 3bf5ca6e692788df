//! The log as openraft sees it: a medium, and the recent entries in memory.
//!
//! Replication and apply read entries that were just appended. So the newest entries stay in
//! memory, up to a number of bytes, and older ones are read back from the medium. An entry leaves
//! memory only after the medium has written it.
//!
//! Nobody waits for the mark of how far the log is committed. It goes to the disk with the next
//! group, or after a second (`member::divergence`). A sole voter does not need it, because everything in its log is
//! committed. Any other node applies the entries up to the mark again, and learns the rest from the
//! leader.
//!
//! openraft handles no message while it waits for a call here. So a call waits for the disk only if Raft's
//! safety needs that: for a vote that another node will count, and for a truncation.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt::Debug;
use std::io;
use std::ops::{Bound, RangeBounds};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use watchword_core::mutant::Mutant;
use watchword_core::sealed::KeyId;

use futures::{Stream, stream};
use openraft::entry::RaftEntry as _;
use openraft::storage::{IOFlushed, RaftLogStorage};
use openraft::type_config::TypeConfigExt;
use openraft::{LogState, OptionalSend, RaftLogReader};
use tokio::sync::oneshot;

use crate::log::backlog;
use crate::log::medium::{Medium, RecoveredStore, StoreRequest};
use crate::raft_types::{LogId, NodeId, RaftEntry, TypeConfig, Vote};

/// Encoded length of the entries that stay in memory.
const CACHE_BYTES_MAX: usize = 8 * 1024 * 1024;
/// The same on a witness. It has little memory, and seldom reads an entry again.
const WITNESS_CACHE_BYTES_MAX: usize = 1024 * 1024;
/// Memory for an entry besides its content.
const ENTRY_OVERHEAD: usize = 256;
/// Encoded length of the entries that go to a peer at once.
const PAYLOAD_BYTES_MAX: usize = 1024 * 1024;

/// A handle to the log; clones share it.
#[derive(Clone)]
pub(crate) struct LogStore {
    medium: Medium,
    recent: Arc<Mutex<LogCache>>,
    node_id: NodeId,
}

/// The data that needs no access to the medium.
struct LogCache {
    vote: Option<Vote>,
    /// Says when this node's vote for itself is durable, until somebody has waited for that.
    candidacy: Option<oneshot::Receiver<io::Result<()>>>,
    purged: Option<LogId>,
    last: Option<LogId>,
    /// Index of the oldest entry that the log holds, or will hold.
    start: u64,
    /// The same after a crash now: the medium may not have the last purge yet.
    durable_start: u64,
    /// The newest entries, consecutive up to `last`.
    entries: VecDeque<RaftEntry>,
    bytes: usize,
    bytes_max: usize,
    /// The data keys under which a witness has entries, each with an index behind which it has none.
    sealed_under: BTreeMap<KeyId, u64>,
}

impl LogStore {
    /// The log on `medium`.
    pub(crate) fn new(node_id: NodeId, medium: Medium, recovered: &RecoveredStore) -> Self {
        let start = recovered.purged.map_or(0, |purged| purged.index + 1);
        let recent = LogCache {
            vote: recovered.vote,
            candidacy: None,
            purged: recovered.purged,
            last: recovered.last,
            start,
            durable_start: start,
            entries: VecDeque::new(),
            bytes: 0,
            bytes_max: CACHE_BYTES_MAX,
            sealed_under: recovered.sealed_under.clone(),
        };
        Self { medium, recent: Arc::new(Mutex::new(recent)), node_id }
    }

    /// Keeps no more entries in memory than a witness needs.
    pub(crate) fn limit_for_witness(&self) {
        self.recent().bytes_max = WITNESS_CACHE_BYTES_MAX;
    }

    /// The index of the oldest entry that the log holds, or will hold.
    pub(crate) fn start(&self) -> u64 {
        self.recent().start
    }

    /// The data keys under which the log may have entries.
    pub(crate) fn sealed_under(&self) -> BTreeSet<KeyId> {
        let recent = self.recent();
        let held = recent.sealed_under.iter().filter(|(_, last)| **last >= recent.durable_start);
        held.map(|(key, _)| *key).collect()
    }

    /// Index of the oldest entry that the log would hold after a crash now.
    pub(crate) fn durable_start(&self) -> u64 {
        self.recent().durable_start
    }

    fn recent(&self) -> MutexGuard<'_, LogCache> {
        self.recent.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Writes `vote`, and waits as long as safety needs. On a slow disk, each wait delays a failover.
    async fn write_vote(&self, vote: Vote) -> io::Result<()> {
        let (before, candidacy) = {
            let mut recent = self.recent();
            (recent.vote, recent.candidacy.take())
        };
        if vote.committed && before.is_some_and(|before| before.leader_id == vote.leader_id) {
            // A node must not lead a term that it could forget, and then lead again.
            if let Some(written) = candidacy {
                written.await.map_err(io::Error::other)??;
            }
            // That the candidate has won is no promise: the node rejects the same others either way.
            self.medium.progress().set_elected(vote);
            return Ok(());
        }
        if !vote.committed && vote.leader_id.node_id == self.node_id {
            // Only this node counts its own vote. So the voters can write theirs at the same time.
            let (done, written) = oneshot::channel();
            self.medium.submit(StoreRequest::Vote { vote, done });
            self.recent().candidacy = Some(written);
            return Ok(());
        }
        self.medium.call(|done| StoreRequest::Vote { vote, done }).await
    }

    /// The entries of `from..to`. The rest is left out once `bytes_max` were read from the medium.
    async fn read(&self, mut from: u64, to: u64, bytes_max: usize) -> io::Result<Vec<RaftEntry>> {
        // Under one lock, so that a purge cannot come between the two.
        let (in_memory, hot) = {
            let recent = self.recent();
            from = from.max(recent.start);
            recent.split(from, to)
        };
        let (mut entries, mut bytes) = (Vec::new(), 0);
        while from < in_memory {
            if bytes >= bytes_max {
                return Ok(entries);
            }
            let more = self.medium.read_existing(from, in_memory).await?;
            from += more.len() as u64;
            bytes += more.iter().map(size).sum::<usize>();
            entries.extend(more);
        }
        entries.extend(hot);
        Ok(entries)
    }
}

impl LogCache {
    /// Index of the first entry in memory.
    fn first(&self) -> Option<u64> {
        self.entries.front().map(|entry| entry.index())
    }

    /// Index after the last entry.
    fn end(&self) -> u64 {
        self.last.map_or(0, |last| last.index + 1)
    }

    /// The index at which `from..to` reaches the entries in memory, and those entries.
    fn split(&self, from: u64, to: u64) -> (u64, Vec<RaftEntry>) {
        (self.first().unwrap_or_else(|| self.end()).min(to), self.range(from, to))
    }

    /// The entries of `from..to` that are in memory.
    fn range(&self, from: u64, to: u64) -> Vec<RaftEntry> {
        let Some(first) = self.first() else { return Vec::new() };
        let position = |index: u64| {
            let position = usize::try_from(index.saturating_sub(first)).unwrap_or(usize::MAX);
            position.min(self.entries.len())
        };
        let (start, end) = (position(from), position(to));
        if start >= end { Vec::new() } else { self.entries.range(start..end).cloned().collect() }
    }

    fn push(&mut self, entry: RaftEntry) {
        if self.last.is_none() {
            self.start = entry.index();
        }
        self.last = Some(entry.log_id());
        self.bytes += size(&entry);
        self.sealed_under.extend(entry.payload.sealed_under().map(|key| (key, entry.index())));
        self.entries.push_back(entry);
    }

    /// Drops the oldest entries that do not fit and that the medium has written.
    fn shrink(&mut self, written: u64) {
        while self.bytes > self.bytes_max && self.first().is_some_and(|first| first < written) {
            self.pop_front();
        }
    }

    fn pop_front(&mut self) {
        if let Some(entry) = self.entries.pop_front() {
            self.bytes -= size(&entry);
        }
    }

    fn truncate(&mut self, after: Option<LogId>) {
        while self.entries.back().is_some_and(|last| Some(last.log_id()) > after) {
            if let Some(entry) = self.entries.pop_back() {
                self.bytes -= size(&entry);
            }
        }
        self.last = self.last.min(after.max(self.purged));
        let end = after.map_or(0, |after| after.index);
        self.sealed_under.values_mut().for_each(|last| *last = end.min(*last));
    }

    fn purge(&mut self, upto: LogId) {
        while self.first().is_some_and(|first| first <= upto.index) {
            self.pop_front();
        }
        self.purged = Some(upto);
        self.start = upto.index + 1;
        self.last = self.last.max(Some(upto));
    }
}

fn size(entry: &RaftEntry) -> usize {
    entry.payload.length() + ENTRY_OVERHEAD
}

/// The first index of `range`, and the one after its last.
fn bounds(range: &impl RangeBounds<u64>) -> (u64, u64) {
    let from = match range.start_bound() {
        Bound::Included(&index) => index,
        Bound::Excluded(&index) => index.saturating_add(1),
        Bound::Unbounded => 0,
    };
    let to = match range.end_bound() {
        Bound::Included(&index) => index.saturating_add(1),
        Bound::Excluded(&index) => index,
        Bound::Unbounded => u64::MAX,
    };
    (from, to)
}

impl RaftLogReader<TypeConfig> for LogStore {
    async fn try_get_log_entries<R: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: R,
    ) -> Result<Vec<RaftEntry>, io::Error> {
        let (from, to) = bounds(&range);
        self.read(from, to, usize::MAX).await
    }

    /// openraft calls this only to apply the entries. Those on the medium are left to [`backlog`].
    async fn entries_stream<R: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: R,
    ) -> impl Stream<Item = Result<RaftEntry, io::Error>> + OptionalSend {
        let (from, to) = bounds(&range);
        let recent = self.recent();
        let from = from.max(recent.start);
        let (in_memory, hot) = recent.split(from, to);
        stream::iter((from..in_memory).map(backlog::placeholder).chain(hot).map(io::Result::Ok))
    }

    async fn read_vote(&mut self) -> Result<Option<Vote>, io::Error> {
        Ok(self.recent().vote)
    }

    async fn limited_get_log_entries(
        &mut self,
        start: u64,
        end: u64,
    ) -> Result<Vec<RaftEntry>, io::Error> {
        // openraft does not purge what it is sending, and would send any entries as those at `start`.
        if start < self.recent().start {
            return Err(io::Error::other(format!("entry {start} was purged from the log")));
        }
        let mut to = end.min(start.saturating_add((PAYLOAD_BYTES_MAX / ENTRY_OVERHEAD) as u64));
        let mut entries = self.read(start, to, PAYLOAD_BYTES_MAX).await?;
        let mut bytes = 0;
        to = entries.len() as u64;
        for (position, entry) in (0..).zip(&entries) {
            bytes += size(entry);
            if bytes > PAYLOAD_BYTES_MAX && position > 0 {
                to = position;
                break;
            }
        }
        entries.truncate(usize::try_from(to).unwrap_or(usize::MAX));
        Ok(entries)
    }
}

impl RaftLogStorage<TypeConfig> for LogStore {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Result<LogState<TypeConfig>, io::Error> {
        let recent = self.recent();
        Ok(LogState { last_purged_log_id: recent.purged, last_log_id: recent.last })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> Result<(), io::Error> {
        let vote = *vote;
        if !Mutant::ForgetVote.is_active() {
            self.write_vote(vote).await?;
        }
        self.recent().vote = Some(vote);
        Ok(())
    }

    async fn save_committed(&mut self, committed: Option<LogId>) -> Result<(), io::Error> {
        self.medium.progress().set_committed(committed);
        Ok(())
    }

    async fn read_committed(&mut self) -> Result<Option<LogId>, io::Error> {
        Ok(self.medium.progress().committed())
    }

    async fn append<I>(&mut self, entries: I, done: IOFlushed<TypeConfig>) -> Result<(), io::Error>
    where
        I: IntoIterator<Item = RaftEntry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let entries: Vec<RaftEntry> = entries.into_iter().collect();
        {
            let mut recent = self.recent();
            entries.iter().cloned().for_each(|entry| recent.push(entry));
            recent.shrink(self.medium.progress().written());
        }
        let done = if Mutant::AnswerBeforeSync.is_active() {
            done.io_completed(Ok(()));
            IOFlushed::noop()
        } else {
            done
        };
        self.medium.submit(StoreRequest::Append { entries, done });
        Ok(())
    }

    async fn truncate_after(&mut self, after: Option<LogId>) -> Result<(), io::Error> {
        self.recent().truncate(after);
        self.medium.call(|done| StoreRequest::Truncate { after, done }).await
    }

    async fn purge(&mut self, upto: LogId) -> Result<(), io::Error> {
        // A snapshot covers these entries, so nothing is lost if a crash brings them back.
        let (done, written) = oneshot::channel();
        self.recent().purge(upto);
        self.medium.submit(StoreRequest::Purge { upto, done });
        let recent = self.recent.clone();
        drop(TypeConfig::spawn(async move {
            // A store that fails reports that by itself.
            if let Ok(Ok(())) = written.await {
                let mut recent = recent.lock().unwrap_or_else(PoisonError::into_inner);
                recent.durable_start = recent.durable_start.max(upto.index + 1);
            }
        }));
        Ok(())
    }
}
