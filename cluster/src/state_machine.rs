//! Applies committed entries to the state, lets other code look at it, and takes and installs
//! snapshots.
//!
//! There is one state, which is changed in place. Nothing changes while other code looks at it, so
//! a look should take microseconds. Code that needs longer takes a copy. The copy costs nothing at
//! first, but makes later changes copy the paths that they touch. A proposer gets its answer after
//! the lock was released, so it finds its own change.
//!
//! The state of a witness stays empty. It only notes how far the log is committed, and the members.

use std::cell::Cell;
use std::io;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError, RwLock};
use std::time::Duration;

use futures::{Stream, TryStreamExt};
use openraft::entry::{RaftEntry as _, RaftPayload as _};
use openraft::storage::{EntryResponder, RaftStateMachine};
use openraft::type_config::TypeConfigExt;
use openraft::{Instant as _, OptionalSend, RaftSnapshotBuilder};
use tokio::sync::watch;
use watchword_archive::Archive;
use watchword_core::command::Checkpoint;
use watchword_core::data_key::DataKeys;
use watchword_core::format::FEATURE_LEVEL;
use watchword_core::mutant::Mutant;
use watchword_core::node::Nodes;
use watchword_core::{Applied, State};

use crate::blocking::off_thread;
use crate::history;
use crate::log::backlog;
use crate::log::payload::Payload;
use crate::log::snapshot::{SnapshotData, SnapshotSlot};
use crate::member::health_poll::Checkpoints;
use crate::options::SimulatedProcessor;
use crate::raft_types::{LogId, RaftEntry, Snapshot, SnapshotMeta, StoredMembership, TypeConfig};
use crate::runtime::Runtimes;
use crate::speed::ApplyMeter;
use crate::time::clock_sync::RecordedTime;
use crate::witness::kind::NodeKind;

/// Entries applied while readers wait: some hundreds of microseconds.
const CHUNK: usize = 256;
const UNCONFIRMED: u64 = u64::MAX;
/// How long a snapshot waits for the backup. One that takes longer is stalled.
const BACKUP_WAIT: Duration = Duration::from_secs(2);

/// The state, and the index of the last entry in it.
#[derive(Default)]
pub(crate) struct AppliedState {
    state: RwLock<State>,
    facts: Mutex<ClusterFacts>,
    meter: ApplyMeter,
    applied: watch::Sender<u64>,
    /// The same index, for code that reads it on every login without a lock.
    index: AtomicU64,
    /// The index of the state's last entry. It changes only under the state's lock. [`UNCONFIRMED`] once
    /// the state has entries that may not be committed.
    exact_index: AtomicU64,
    /// The last entry that the backup has, if there is a backup.
    saved: watch::Sender<Option<u64>>,
}

/// A copy of what Raft's [runtime](crate::runtime) needs of the state. It is as new as any look.
#[derive(Clone)]
pub(crate) struct ClusterFacts {
    pub(crate) nodes: Nodes,
    pub(crate) data_keys: DataKeys,
    pub(crate) time: RecordedTime,
}

impl ClusterFacts {
    fn of(state: &State) -> Self {
        Self {
            nodes: state.nodes().clone(),
            data_keys: *state.data_keys(),
            time: RecordedTime::of(state),
        }
    }
}

impl Default for ClusterFacts {
    fn default() -> Self {
        Self::of(&State::default())
    }
}

thread_local! {
    /// The state that this thread is looking at, or null.
    static LOOKED_AT: Cell<*const AppliedState> = const { Cell::new(std::ptr::null()) };
}

/// Panics at a look inside a look. That deadlocks only if an entry arrives between the two, which a
/// test would rarely see.
struct NestingCheck(*const AppliedState);

impl NestingCheck {
    fn begin(state: &AppliedState) -> Self {
        let outer = LOOKED_AT.replace(state);
        assert!(!std::ptr::eq(outer, state), "a look inside a look can deadlock the node");
        Self(outer)
    }
}

impl Drop for NestingCheck {
    fn drop(&mut self) {
        LOOKED_AT.set(self.0);
    }
}

impl AppliedState {
    /// Looks at the state. Nothing is applied meanwhile.
    pub(crate) fn look<T>(&self, look: impl FnOnce(&State) -> T) -> T {
        let _check = cfg!(debug_assertions).then(|| NestingCheck::begin(self));
        // The lock is poisoned if `apply` has panicked. That ends the replica, so nothing is
        // decided any more.
        look(&self.state.read().unwrap_or_else(PoisonError::into_inner))
    }

    /// The same with the index of its last entry. `None` if that may not be committed.
    pub(crate) fn look_committed<T>(&self, look: impl FnOnce(u64, &State) -> T) -> Option<T> {
        self.look(|state| match self.exact_index.load(Ordering::Relaxed) {
            UNCONFIRMED => None,
            index => Some(look(index, state)),
        })
    }

    /// Notes how far the backup has come.
    pub(crate) fn note_saved(&self, index: Option<u64>) {
        self.saved.send_replace(index);
    }

    /// Changes the state. Nobody looks meanwhile.
    fn change<T>(&self, change: impl FnOnce(&mut State) -> T) -> T {
        let mut state = self.state.write().unwrap_or_else(PoisonError::into_inner);
        let result = change(&mut state);
        *self.facts.lock().unwrap_or_else(PoisonError::into_inner) = ClusterFacts::of(&state);
        result
    }

    /// The facts about the cluster. This does not wait for an entry that is being applied.
    pub(crate) fn facts(&self) -> ClusterFacts {
        self.facts.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// The time that applying takes.
    pub(crate) fn meter(&self) -> &ApplyMeter {
        &self.meter
    }

    /// Index of the last entry that a look at the state shows for certain.
    pub(crate) fn applied(&self) -> u64 {
        self.index.load(Ordering::Acquire)
    }

    /// Returns the same index, for code that waits for a change.
    pub(crate) fn changes(&self) -> watch::Receiver<u64> {
        self.applied.subscribe()
    }

    /// Applies entries that may not be committed, on a node that was left behind. Its state machine
    /// must have ended.
    pub(crate) fn apply_unconfirmed(
        &self,
        archive: &Archive,
        entries: &[RaftEntry],
    ) -> io::Result<()> {
        let records = self.change(|state| {
            self.exact_index.store(UNCONFIRMED, Ordering::Relaxed);
            for entry in entries {
                if let Payload::Normal(logged) = &entry.payload {
                    state.apply(entry.log_id().index, logged.entry());
                }
            }
            state.take_records()
        });
        self.announce(entries.last().map(|last| last.log_id()));
        history::store(archive, records)
    }

    /// Publishes the index of the last entry in the state.
    fn announce(&self, applied: Option<LogId>) {
        let index = applied.map_or(0, |applied| applied.index);
        self.index.store(index, Ordering::Release);
        self.applied.send_replace(index);
    }
}

/// Applies entries to the state.
#[derive(Clone)]
pub(crate) struct StateMachine {
    view: Arc<AppliedState>,
    applied: Option<LogId>,
    membership: StoredMembership,
    snapshot_slot: SnapshotSlot,
    archive: Archive,
    checkpoints: Arc<Checkpoints>,
    /// Entries for which a snapshot waits while peers are being sent the last one.
    timeout: u64,
    alive: watch::Sender<()>,
    kind: NodeKind,
    runtimes: Runtimes,
    processor: Option<SimulatedProcessor>,
}

impl StateMachine {
    /// An empty state. A snapshot of it waits for `timeout` entries while peers are being sent the
    /// last one.
    pub(crate) fn new(
        snapshot_slot: SnapshotSlot,
        archive: Archive,
        checkpoints: Arc<Checkpoints>,
        timeout: u64,
    ) -> Self {
        Self {
            view: Arc::default(),
            applied: None,
            membership: StoredMembership::default(),
            snapshot_slot,
            archive,
            checkpoints,
            timeout,
            alive: watch::Sender::new(()),
            kind: NodeKind::Full,
            runtimes: Runtimes::default(),
            processor: None,
        }
    }

    /// The same, but applies entries on the main runtime, and at the pace of a simulated `processor`.
    pub(crate) fn running_on(
        self,
        runtimes: Runtimes,
        processor: Option<SimulatedProcessor>,
    ) -> Self {
        Self { runtimes, processor, ..self }
    }

    /// The same for a node of this kind.
    pub(crate) fn of_kind(self, kind: NodeKind) -> Self {
        Self { kind, ..self }
    }

    /// Stores all further records in `archive`.
    pub(crate) fn set_archive(&mut self, archive: Archive) {
        self.archive = archive;
    }

    /// Returns a channel that is closed when this is dropped. Nothing is applied after that.
    pub(crate) fn alive(&self) -> watch::Receiver<()> {
        self.alive.subscribe()
    }

    /// Returns the view through which other code reads the state.
    pub(crate) fn view(&self) -> Arc<AppliedState> {
        self.view.clone()
    }

    /// The last entry that was applied.
    pub(crate) fn applied(&self) -> Option<LogId> {
        self.applied
    }

    /// Loads the current snapshot, if there is one.
    pub(crate) async fn restore(&mut self) -> io::Result<()> {
        match self.snapshot_slot.current() {
            Some(snapshot) if self.kind == NodeKind::Witness => {
                self.skip_to(&snapshot.meta);
                Ok(())
            }
            Some(snapshot) => self.install(&snapshot.meta, snapshot.snapshot).await,
            None => Ok(()),
        }
    }

    /// Applies entries that nobody waits for.
    ///
    /// # Errors
    /// As [`StateMachine::apply_one`].
    pub(crate) fn replay(&mut self, entries: &[RaftEntry]) -> io::Result<()> {
        let view = self.view.clone();
        let told = view.change(|state| {
            entries.iter().try_for_each(|entry| self.apply_one(state, entry).map(drop))?;
            io::Result::Ok(state.take_records())
        })?;
        history::store(&self.archive, told)?;
        view.announce(self.applied);
        Ok(())
    }

    /// Applies committed entries.
    async fn apply_all(&mut self, entries: Vec<EntryResponder<TypeConfig>>) -> io::Result<()> {
        let generation = self.key_generation();
        let mut entries = entries.into_iter().peekable();
        while entries.peek().is_some() {
            let mut chunk: Vec<_> = entries.by_ref().take(CHUNK).collect();
            while !chunk.is_empty() {
                let piece = backlog::take_piece(&mut chunk, self.snapshot_slot.medium()).await?;
                self.simulate_work(piece.len()).await;
                self.apply_chunk(piece)?;
            }
        }
        if self.key_generation() != generation {
            // An empty group writes the commit mark. So no restart brings the earlier key back;
            // `witness::keys` relies on that.
            self.snapshot_slot.medium().append(Vec::new()).await?;
        }
        Ok(())
    }

    /// Lets the time pass in which a simulated processor applies so many `entries`.
    async fn simulate_work(&self, entries: usize) {
        let Some(per_entry) = &self.processor else { return };
        let took = per_entry().saturating_mul(u32::try_from(entries).unwrap_or(u32::MAX));
        if !took.is_zero() {
            TypeConfig::sleep(took).await;
            self.view.meter.note(took);
        }
    }

    /// Applies entries while nobody looks, and answers their proposers.
    fn apply_chunk(&mut self, chunk: Vec<EntryResponder<TypeConfig>>) -> io::Result<()> {
        let view = self.view.clone();
        let (answers, told) = view.change(|state| {
            // Not earlier: the wait for readers says nothing about the processor.
            let begun = TypeConfig::now();
            let mut answers = Vec::with_capacity(chunk.len());
            for (entry, responder) in chunk {
                let applied = self.apply_one(state, &entry)?;
                if is_checkpoint(&entry) {
                    self.checkpoints.take(entry.log_id().index, state.clone());
                }
                answers.extend(responder.map(|responder| (responder, applied)));
            }
            view.meter.note(begun.elapsed());
            io::Result::Ok((answers, state.take_records()))
        })?;
        history::store(&self.archive, told)?;
        view.announce(self.applied);
        for (responder, applied) in answers {
            responder.send(applied);
        }
        Ok(())
    }

    /// Applies one entry.
    ///
    /// # Errors
    /// When the cluster has moved on to a feature level that this release does not understand. From
    /// there on, this release could only guess.
    fn apply_one(&mut self, state: &mut State, entry: &RaftEntry) -> io::Result<Applied> {
        let id = entry.log_id();
        let applied = match &entry.payload {
            Payload::Blank => Applied::Nothing,
            Payload::Normal(logged) if Mutant::TimeAtApply.is_active() => {
                let now = std::time::UNIX_EPOCH.elapsed().unwrap_or_default().as_millis();
                let time = watchword_core::time::Timestamp(now as u64);
                let command = logged.entry().command.clone();
                state.apply(id.index, &watchword_core::Entry { time, command })
            }
            Payload::Normal(logged) => state.apply(id.index, logged.entry()),
            Payload::Sealed(_) if self.kind == NodeKind::Full => {
                return Err(io::Error::other("this log belongs to a witness, not a full node"));
            }
            Payload::Membership(_) | Payload::Sealed(_) => Applied::Nothing,
        };
        if let Some(membership) = entry.payload.get_membership() {
            self.membership = StoredMembership::new(Some(id), membership);
        }
        check_feature_level(state)?;
        self.applied = Some(id);
        self.view.exact_index.store(id.index, Ordering::Relaxed);
        Ok(applied)
    }

    /// Replaces the state by a snapshot.
    async fn install(&mut self, meta: &SnapshotMeta, data: SnapshotData) -> io::Result<()> {
        let bytes = data.read().await?;
        let encoded = bytes.clone();
        let decoded = off_thread(move || State::decode(&encoded)).await?;
        // A snapshot becomes the current one only if it can be decoded.
        let state = decoded.map_err(io::Error::other)?;
        check_feature_level(&state)?;
        sync(&self.archive).await?;
        self.snapshot_slot.keep(meta, &data, bytes).await?;
        // The old state is dropped after the lock is released, because dropping it takes long.
        let old = self.view.change(|current| {
            let index = meta.last_log_id.map_or(0, |last| last.index);
            self.view.exact_index.store(index, Ordering::Relaxed);
            std::mem::replace(current, state)
        });
        self.skip_to(meta);
        drop(old);
        Ok(())
    }

    /// Continues behind a snapshot.
    fn skip_to(&mut self, meta: &SnapshotMeta) {
        self.applied = meta.last_log_id;
        self.membership = meta.last_membership.clone();
        self.view.announce(self.applied);
    }

    fn key_generation(&self) -> u64 {
        self.view.facts().data_keys.generation
    }
}

/// Makes the archive durable. The log may forget what a snapshot covers.
async fn sync(archive: &Archive) -> io::Result<()> {
    let archive = archive.clone();
    off_thread(move || archive.sync()).await?.map_err(io::Error::other)
}

fn is_checkpoint(entry: &RaftEntry) -> bool {
    matches!(&entry.payload, Payload::Normal(logged) if logged.entry().command == Checkpoint.into())
}

fn check_feature_level(state: &State) -> io::Result<()> {
    let level = state.feature_level();
    if level <= FEATURE_LEVEL {
        return Ok(());
    }
    Err(io::Error::other(format!(
        "the cluster is at feature level {level}; this release supports up to level \
         {FEATURE_LEVEL}"
    )))
}

impl RaftStateMachine<TypeConfig> for StateMachine {
    type SnapshotData = SnapshotData;
    type SnapshotBuilder = SnapshotBuilder;

    async fn applied_state(&mut self) -> Result<(Option<LogId>, StoredMembership), io::Error> {
        Ok((self.applied, self.membership.clone()))
    }

    async fn apply<S>(&mut self, entries: S) -> Result<(), io::Error>
    where
        S: Stream<Item = Result<EntryResponder<TypeConfig>, io::Error>> + Unpin + OptionalSend,
    {
        // openraft has them all in memory, or placeholders for them.
        let entries = entries.try_collect().await?;
        if !self.runtimes.are_separate() {
            return self.apply_all(entries).await;
        }
        let mut moved = self.clone();
        let applying = async move { moved.apply_all(entries).await.map(|()| moved) };
        *self = self.runtimes.on_main(applying).await??;
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> SnapshotBuilder {
        SnapshotBuilder {
            state: self.view.look(State::clone),
            meta: SnapshotMeta {
                last_log_id: self.applied,
                last_membership: self.membership.clone(),
            },
            snapshot_slot: self.snapshot_slot.clone(),
            archive: self.archive.clone(),
            view: self.view.clone(),
            kind: self.kind,
            latest: self.applied.map_or(0, |applied| applied.index).saturating_add(self.timeout),
        }
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta,
        snapshot: SnapshotData,
    ) -> Result<(), io::Error> {
        if self.kind == NodeKind::Full {
            let mut moved = self.clone();
            let meta = meta.clone();
            let installing = async move { moved.install(&meta, snapshot).await.map(|()| moved) };
            *self = self.runtimes.on_main(installing).await??;
            return Ok(());
        }
        let (_, record) = snapshot.stored()?;
        self.snapshot_slot.make_current(record.clone()).await?;
        self.skip_to(meta);
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot>, io::Error> {
        Ok(self.snapshot_slot.current())
    }
}

/// A copy of the state, to be written while the state itself goes on changing.
pub(crate) struct SnapshotBuilder {
    state: State,
    meta: SnapshotMeta,
    snapshot_slot: SnapshotSlot,
    archive: Archive,
    view: Arc<AppliedState>,
    kind: NodeKind,
    /// After this entry, the node writes its snapshot even if it still sends the last one to peers.
    latest: u64,
}

impl SnapshotBuilder {
    /// Waits until no peer catches up by the last snapshot: a new one removes the log that such a
    /// peer needs next. The log grows meanwhile, but only so far.
    async fn wait_for_peers(&self) {
        let mut changes = self.view.changes();
        tokio::select! {
            biased;
            () = self.snapshot_slot.hold().released() => {}
            _ = changes.wait_for(|applied| *applied >= self.latest) => {}
        }
    }

    /// At its peak, a cluster fills the end of the log that a purge leaves between two writes of the backup.
    async fn wait_for_backup(&self) {
        let covered = self.meta.last_log_id.map_or(0, |last| last.index);
        let mut saved = self.view.saved.subscribe();
        let has_all = saved.wait_for(|saved| saved.is_none_or(|saved| saved >= covered));
        drop(TypeConfig::timeout(BACKUP_WAIT, async { drop(has_all.await) }).await);
    }
}

impl RaftSnapshotBuilder<TypeConfig> for SnapshotBuilder {
    type SnapshotData = SnapshotData;

    async fn build_snapshot(&mut self) -> Result<Snapshot, io::Error> {
        // A witness builds none. This is how openraft learns of one that it has received.
        if self.kind == NodeKind::Witness {
            let received = self.snapshot_slot.current();
            return received.ok_or_else(|| io::Error::other("the witness has no snapshot"));
        }
        self.wait_for_peers().await;
        self.wait_for_backup().await;
        sync(&self.archive).await?;
        // The copy is taken, so that the thread that encodes it also frees it.
        self.snapshot_slot.put_state(self.meta.clone(), std::mem::take(&mut self.state)).await
    }
}

#[cfg(all(test, debug_assertions))]
mod tests {
    use super::*;

    #[test]
    #[should_panic(expected = "a look inside a look")]
    fn a_look_inside_a_look_is_noticed_without_a_writer() {
        let state = AppliedState::default();
        state.look(|_| state.look(|_| ()));
    }
}
