//! Snapshots on the medium: pieces under a generation of their own, then one small record.
//!
//! A snapshot becomes the current one when its record is durable. That record is written after all
//! pieces. So after a crash at any point, the earlier snapshot is still the current one. The pieces
//! of others are removed afterwards. The pieces are in a file, or in the database if an earlier
//! release may have to read them.
//!
//! A peer that gets a snapshot next needs the log behind it. A new snapshot would remove that log,
//! so none is taken meanwhile; see [`SnapshotHold`].

use std::io;
use std::sync::{Arc, Mutex as StdMutex, PoisonError};

use bytes::Bytes;
use tokio::sync::{Mutex, RwLock};
use watchword_core::State;
use watchword_core::format::Format;

use crate::blocking::off_thread;
use crate::log::medium::{Medium, SnapshotRecord, StoreRequest};
use crate::raft_types::{NodeId, Snapshot, SnapshotMeta};
use crate::storage::{CHUNK_BYTES, SnapshotWriter};
use crate::transfer::snapshot_hold::SnapshotHold;

/// Pieces written in one step. A login may have to wait for one step.
pub(crate) const CHUNKS_PER_REQUEST: usize = 64;

/// The content of a snapshot, as openraft hands it from one part of this crate to another.
#[derive(Clone)]
pub(crate) enum SnapshotData {
    /// It is kept in a slot, and is read when it is needed.
    Stored(SnapshotSlot, SnapshotRecord),
    /// It came from the leader.
    Received(Arc<[u8]>),
}

impl SnapshotData {
    /// The encoded state.
    pub(crate) async fn read(&self) -> io::Result<Bytes> {
        match self {
            Self::Stored(snapshot_slot, record) => {
                snapshot_slot.read(record).await.map(Bytes::from)
            }
            Self::Received(bytes) => Ok(Bytes::from_owner(bytes.clone())),
        }
    }

    /// Its slot and its record, if it is stored.
    pub(crate) fn stored(&self) -> io::Result<(&SnapshotSlot, &SnapshotRecord)> {
        match self {
            Self::Stored(snapshot_slot, record) => Ok((snapshot_slot, record)),
            Self::Received(_) => Err(io::Error::other("the snapshot is not in the store")),
        }
    }

    /// Notes that `peer` is getting it, so that the next snapshot waits.
    pub(crate) fn hold_for(&self, peer: NodeId) {
        match self {
            Self::Stored(snapshot_slot, _) => snapshot_slot.hold.renew(peer),
            Self::Received(_) => {}
        }
    }

    /// Whether another snapshot has taken its place.
    pub(crate) fn is_superseded(&self) -> bool {
        match self {
            Self::Stored(snapshot_slot, record) => {
                let current = snapshot_slot.current.lock().unwrap_or_else(PoisonError::into_inner);
                current.as_ref().is_some_and(|current| current.generation != record.generation)
            }
            Self::Received(_) => false,
        }
    }
}

/// The place for this node's snapshot.
#[derive(Clone)]
pub(crate) struct SnapshotSlot {
    medium: Medium,
    current: Arc<StdMutex<Option<SnapshotRecord>>>,
    /// The last generation that was begun. Locked while a snapshot is written, so that there is one
    /// at a time.
    generation: Arc<Mutex<u64>>,
    /// Locked for reading while a snapshot is read, and for writing while another one becomes
    /// current, so that the pieces stay during a read.
    reading: Arc<RwLock<()>>,
    hold: SnapshotHold,
}

impl SnapshotSlot {
    /// The slot on `medium`, with the snapshot `current`.
    pub(crate) fn new(medium: Medium, current: Option<SnapshotRecord>) -> Self {
        let generation = current.as_ref().map_or(0, |record| record.generation);
        Self {
            medium,
            current: Arc::new(StdMutex::new(current)),
            generation: Arc::new(Mutex::new(generation)),
            reading: Arc::default(),
            hold: SnapshotHold::default(),
        }
    }

    /// The peers for which the next snapshot waits.
    pub(crate) fn hold(&self) -> &SnapshotHold {
        &self.hold
    }

    /// The medium that it is on.
    pub(crate) fn medium(&self) -> &Medium {
        &self.medium
    }

    /// The current snapshot.
    pub(crate) fn current(&self) -> Option<Snapshot> {
        self.record().map(|record| self.stored(record))
    }

    /// The record of the current snapshot.
    pub(crate) fn record(&self) -> Option<SnapshotRecord> {
        self.current.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// The snapshot whose pieces are written as `record` says.
    pub(crate) fn stored(&self, record: SnapshotRecord) -> Snapshot {
        let meta = record.meta.clone();
        Snapshot { meta, snapshot: SnapshotData::Stored(self.clone(), record) }
    }

    /// Makes sure that a snapshot whose content was read is in this slot.
    pub(crate) async fn keep(
        &self,
        meta: &SnapshotMeta,
        data: &SnapshotData,
        bytes: Bytes,
    ) -> io::Result<()> {
        match data {
            SnapshotData::Stored(snapshot_slot, _)
                if Arc::ptr_eq(&snapshot_slot.current, &self.current) =>
            {
                Ok(())
            }
            SnapshotData::Stored(..) | SnapshotData::Received(_) => {
                self.put(meta.clone(), bytes).await.map(drop)
            }
        }
    }

    /// Writes a snapshot and makes it the current one, unless there is a newer one.
    pub(crate) async fn put(&self, meta: SnapshotMeta, bytes: Bytes) -> io::Result<Snapshot> {
        if Format::of_bytes(&bytes).is_ok_and(Format::allows_files) {
            self.replace(meta, Pieces::InFile(Box::new(move |file| file.push(&bytes)))).await
        } else {
            self.replace(meta, Pieces::InDatabase(bytes)).await
        }
    }

    /// The same for a state. If it goes into a file, its bytes are never all in memory.
    pub(crate) async fn put_state(&self, meta: SnapshotMeta, state: State) -> io::Result<Snapshot> {
        if state.format().allows_files() {
            return self
                .replace(meta, Pieces::InFile(Box::new(move |file| encode(&state, file))))
                .await;
        }
        let bytes = off_thread(move || state.encode()).await?.map_err(io::Error::other)?;
        self.put(meta, bytes.into()).await
    }

    async fn replace(&self, meta: SnapshotMeta, pieces: Pieces) -> io::Result<Snapshot> {
        let mut generation = self.generation.lock().await;
        if let Some(current) = self.current()
            && current.meta.last_log_id > meta.last_log_id
        {
            return Ok(current);
        }
        *generation += 1;
        let record = match pieces {
            Pieces::InFile(fill) => {
                self.medium.write_snapshot_file(*generation, meta, fill).await?
            }
            Pieces::InDatabase(bytes) => self.write_to_database(*generation, meta, &bytes).await?,
        };
        let snapshot = self.make_current(record).await?;
        self.medium.remove_snapshot_files(*generation).await?;
        Ok(snapshot)
    }

    async fn write_to_database(
        &self,
        generation: u64,
        meta: SnapshotMeta,
        bytes: &[u8],
    ) -> io::Result<SnapshotRecord> {
        let mut chunks = 0;
        for run in bytes.chunks(CHUNK_BYTES * CHUNKS_PER_REQUEST) {
            let run: Vec<_> = run.chunks(CHUNK_BYTES).map(<[u8]>::to_vec).collect();
            let first = chunks;
            chunks += u32::try_from(run.len()).map_err(io::Error::other)?;
            self.medium
                .call(|done| StoreRequest::PutChunks { generation, first, chunks: run, done })
                .await?;
        }
        let crc = crc32fast::hash(bytes);
        Ok(SnapshotRecord { generation, meta, bytes: bytes.len() as u64, chunks, crc })
    }

    /// Makes a snapshot the current one, after all of its pieces are durable.
    pub(crate) async fn make_current(&self, record: SnapshotRecord) -> io::Result<Snapshot> {
        let nobody_reads = self.reading.write().await;
        self.medium.call(|done| StoreRequest::PutSnapshot { record: record.clone(), done }).await?;
        drop(nobody_reads);
        *self.current.lock().unwrap_or_else(PoisonError::into_inner) = Some(record.clone());
        Ok(self.stored(record))
    }

    /// Reads a stored snapshot and checks it as a whole.
    async fn read(&self, record: &SnapshotRecord) -> io::Result<Vec<u8>> {
        let _stays = self.reading.read().await;
        self.medium.read_snapshot(record.clone()).await
    }
}

/// Where the pieces of a new snapshot go, and what they are made of.
enum Pieces {
    InFile(Fill),
    InDatabase(Bytes),
}

type Fill = Box<dyn FnOnce(&mut SnapshotWriter) -> io::Result<()> + Send>;

fn encode(state: &State, file: &mut SnapshotWriter) -> io::Result<()> {
    let mut pushed = Ok(());
    let encoded = state.encode_into(&mut |bytes| {
        if pushed.is_ok() {
            pushed = file.push(bytes);
        }
    });
    encoded.map_err(io::Error::other).and(pushed)
}
