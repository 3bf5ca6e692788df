//! Takes a sealed snapshot from the leader. A witness writes the pieces into its store as they
//! come. A full node opens each one, so Raft sees nothing of a snapshot that is not genuine.
//!
//! What has arrived outlasts the call, but not the process.

use std::io;
use std::sync::Arc;

use futures::{Stream, StreamExt};
use openraft::async_runtime::watch::WatchReceiver;
use openraft::type_config::TypeConfigExt;
use tokio::sync::Mutex;
use tonic::Status;
use watchword_core::sealed::KeyId;
use watchword_proto::Frame;

use super::{Description, Step, length};
use crate::Cluster;
use crate::log::medium::{SnapshotRecord, StoreRequest};
use crate::log::snapshot::CHUNKS_PER_REQUEST;
use crate::peer::client::{frame, open};
use crate::raft_types::{NodeId, SnapshotMeta, TypeConfig, Vote};
use crate::storage::CHUNK_BYTES;
use crate::transfer::Frames;
use crate::transfer::progress::Attempt;
use crate::transfer::snapshot_receiver::{BYTES_MAX, begin, install, out_of_order};
use crate::witness::store::SealedStore;

/// The sealed snapshot that is arriving, if there is one. Clones share it.
#[derive(Clone, Default)]
pub(crate) struct Arriving(Arc<Mutex<Option<Arrival>>>);

struct Arrival {
    description: Description,
    /// Shared with the one call that may continue. An earlier one may not have noticed its end.
    ticket: Arc<()>,
    /// The number of the next piece.
    next: u32,
    /// On a full node: the pieces so far, opened.
    opened: Vec<u8>,
    /// On a witness: the last pieces, which are not in the store yet; and the length and checksum
    /// of all.
    unwritten: Vec<Vec<u8>>,
    bytes: u64,
    crc: crc32fast::Hasher,
}

/// Answers the `steps` of `leader`.
pub(crate) fn receive(
    cluster: Cluster,
    leader: NodeId,
    steps: Frames,
) -> impl Stream<Item = Result<Frame, Status>> + Send + 'static {
    let reception =
        Reception { cluster, leader, steps, ticket: Arc::default(), offer: None, attempt: None };
    futures::stream::try_unfold(reception, Reception::next)
}

/// Frees the memory of a snapshot that this full node has begun to get, if it has caught up
/// without it.
pub(crate) fn drop_unneeded(cluster: &Cluster) {
    if let Ok(mut arrival) = cluster.inner.arriving.0.try_lock() {
        arrival.take_if(|arrival| !is_needed(cluster, &arrival.description.meta));
    }
}

/// Whether this node has a use for a snapshot. A witness has, even if it has all of the entries.
fn is_needed(cluster: &Cluster, meta: &SnapshotMeta) -> bool {
    let has = match &cluster.inner.sealed_store {
        Some(store) => store.slot().record().and_then(|record| record.meta.last_log_id),
        None => cluster.inner.raft.metrics().borrow_watched().last_applied,
    };
    has < meta.last_log_id
}

/// One attempt of a leader.
struct Reception {
    cluster: Cluster,
    leader: NodeId,
    steps: Frames,
    ticket: Arc<()>,
    offer: Option<(Vote, SnapshotMeta)>,
    attempt: Option<Attempt>,
}

impl Reception {
    async fn next(mut self) -> Result<Option<(Frame, Self)>, Status> {
        let Some(step) = self.steps.next().await.transpose()? else { return Ok(None) };
        let answer = match open::<Step>(&step)? {
            Step::Offer(vote, description) => frame(&self.consider(vote, description).await?)?,
            Step::Piece => self.keep(step.chunk.to_vec()).await?,
            Step::Install => self.install().await?,
        };
        Ok(Some((answer, self)))
    }

    /// Returns the number of the first piece that this node lacks.
    async fn consider(&mut self, vote: Vote, description: Description) -> Result<u32, Status> {
        let (inner, pieces) = (&self.cluster.inner, description.pieces);
        inner.network.check_term(self.leader, vote)?;
        inner.network.boundary().check_leader(self.leader, vote)?;
        // Only its pieces prove that a description is genuine, so there must be one.
        let is_led = description.meta.last_log_id.is_some_and(|id| id.leader_id <= vote.leader_id);
        if !is_led || !(1..=BYTES_MAX).contains(&length(pieces)) {
            return Err(Status::invalid_argument("invalid snapshot metadata"));
        }
        // Raft would refuse it too, but only after the whole transfer.
        if inner.raft.metrics().borrow_watched().vote > vote {
            return Err(Status::failed_precondition("this node has seen a later term"));
        }
        let mut arriving = inner.arriving.0.lock().await;
        self.offer = Some((vote, description.meta.clone()));
        if !is_needed(&self.cluster, &description.meta) {
            return Ok(pieces);
        }
        arriving.take_if(|arrival| arrival.description != description);
        let arrival = arriving.get_or_insert_with(|| Arrival::new(description));
        arrival.ticket = self.ticket.clone();
        let left = length(pieces - arrival.next);
        self.attempt = Some(begin(&self.cluster, self.leader, left, length(pieces)));
        Ok(arrival.next)
    }

    async fn keep(&mut self, piece: Vec<u8>) -> Result<Frame, Status> {
        let inner = &self.cluster.inner;
        let mut arriving = inner.arriving.0.lock().await;
        let arrival = arriving.as_mut().filter(|it| Arc::ptr_eq(&it.ticket, &self.ticket));
        let arrival =
            arrival.filter(|it| it.next < it.description.pieces).ok_or_else(out_of_order)?;
        let key = KeyId::split(&piece).map(|(key, _)| key.0);
        if key != Some(arrival.description.key) || piece.len() > 2 * CHUNK_BYTES {
            return Err(Status::aborted("a chunk does not belong to the snapshot"));
        }
        match &inner.sealed_store {
            Some(store) => {
                if arrival.unwritten.len() >= CHUNKS_PER_REQUEST {
                    arrival.write(store).await?;
                }
                arrival.bytes += piece.len() as u64;
                arrival.crc.update(&piece);
                arrival.unwritten.push(piece);
            }
            None => {
                let place = arrival.description.place(arrival.next);
                let opened = inner.network.boundary().open(self.leader, place, &piece)?;
                arrival.opened.extend(opened);
            }
        }
        arrival.next += 1;
        if let Some(attempt) = &self.attempt {
            attempt.advance(length(1));
        }
        Ok(Frame::default())
    }

    async fn install(&mut self) -> Result<Frame, Status> {
        let (vote, meta) = self.offer.take().ok_or_else(out_of_order)?;
        let (cluster, ticket) = (self.cluster.clone(), self.ticket.clone());
        // In a task of its own: even if the call ends, no other snapshot may overwrite the pieces
        // before this one is in force.
        let installed = TypeConfig::spawn(async move {
            let mut arriving = cluster.inner.arriving.0.lock().await;
            if !is_needed(&cluster, &meta) {
                // Raft does not look into a snapshot that the node has no use for.
                return install(&cluster, vote, meta, Vec::new()).await;
            }
            let arrival = arriving.take_if(|it| {
                Arc::ptr_eq(&it.ticket, &ticket)
                    && it.next == it.description.pieces
                    && it.description.meta == meta
            });
            let mut arrival = arrival.ok_or_else(out_of_order)?;
            let Some(store) = &cluster.inner.sealed_store else {
                return install(&cluster, vote, meta, arrival.opened).await;
            };
            cluster.check_snapshot(vote, meta.last_log_id).await?;
            arrival.write(store).await?;
            let Arrival { description: Description { pieces, key, .. }, bytes, crc, .. } = arrival;
            let (generation, crc) = (next_generation(store), crc.finalize());
            let record = SnapshotRecord { generation, meta, bytes, chunks: pieces, crc };
            store.install(&cluster, vote, (record, KeyId(key))).await.map_err(Status::from)
        });
        let answer = installed.await.map_err(io::Error::other)??;
        if let Some(attempt) = self.attempt.take() {
            attempt.finish();
        }
        frame(&answer)
    }
}

impl Arrival {
    fn new(description: Description) -> Self {
        Self {
            description,
            ticket: Arc::default(),
            next: 0,
            opened: Vec::new(),
            unwritten: Vec::new(),
            bytes: 0,
            crc: crc32fast::Hasher::new(),
        }
    }

    /// Writes the pieces that wait. If the call ends meanwhile, the next one writes them again.
    async fn write(&mut self, store: &SealedStore) -> io::Result<()> {
        let (generation, chunks) = (next_generation(store), self.unwritten.clone());
        let first = self.next - chunks.len() as u32;
        let medium = store.slot().medium();
        medium.call(|done| StoreRequest::PutChunks { generation, first, chunks, done }).await?;
        self.unwritten.clear();
        Ok(())
    }
}

/// The generation of the snapshot that is arriving. It overwrites one that has never arrived fully.
fn next_generation(store: &SealedStore) -> u64 {
    store.slot().record().map_or(0, |current| current.generation) + 1
}
