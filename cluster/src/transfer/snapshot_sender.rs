//! Sends a peer the chunks of the snapshot that it lacks.
//!
//! This is one attempt. If it fails, openraft makes another with the snapshot that is current then.
//! Only the receiver remembers what has arrived, so any leader can continue.

use bytes::Bytes;
use futures::StreamExt;
use futures::channel::mpsc;
use tonic::Status;
use watchword_proto::Frame;

use super::chunk::{self, ChunkId};
use super::pipe::Pipe;
use super::progress::{Attempt, DataKind, Transfers};
use super::snapshot_receiver::{Offer, Step};
use crate::blocking::off_thread;
use crate::peer::client::{PeerHandle, frame, open};
use crate::peer::wire::SnapshotResponse;
use crate::raft_types::{NodeId, Snapshot, Vote};

/// Names of chunks in one message.
const IDS_AT_ONCE: usize = 256;

/// One attempt to send a snapshot.
pub(crate) struct SnapshotSender {
    /// This node, and the peer.
    pub(crate) ends: (NodeId, NodeId),
    /// The vote under which this node leads.
    pub(crate) vote: Vote,
    /// The snapshot.
    pub(crate) snapshot: Snapshot,
    /// Where the progress is shown.
    pub(crate) transfers: Transfers,
}

impl SnapshotSender {
    /// Sends the snapshot, and waits until the peer has installed it.
    pub(crate) async fn send(self, mut peer: PeerHandle) -> Result<SnapshotResponse, Status> {
        let (outgoing, steps) = mpsc::unbounded();
        // The call comes first, so that a peer that is down costs no read of the snapshot.
        let answers = peer.offer_snapshot(steps).await?;
        let mut pipe = Pipe::new(outgoing, answers.into_inner().boxed());
        let bytes = self.read().await?;
        let total = bytes.len() as u64;
        let chunks = off_thread(move || chunk::split(&bytes)).await?;
        let (meta, count) = (self.snapshot.meta.clone(), chunks.len() as u64);
        let offer = Step::Offer(Offer { vote: self.vote, meta, bytes: total, chunks: count });
        let is_needed = open::<bool>(&pipe.ask(frame(&offer)?).await?)?;
        let lacking = if is_needed { lacking(&mut pipe, chunks).await? } else { Vec::new() };
        let left = lacking.iter().map(|chunk| chunk.len() as u64).sum();
        let attempt = self.transfers.begin(DataKind::Snapshot, self.ends, left, Some(total));
        let installed = async {
            self.pour(&mut pipe, &lacking, &attempt).await?;
            open(&pipe.close(frame(&Step::Install)?).await?)
        };
        let installed = installed.await;
        conclude(attempt, installed)
    }

    /// Sends `pieces` until all have arrived.
    async fn pour(
        &self,
        pipe: &mut Pipe,
        pieces: &[Bytes],
        attempt: &Attempt,
    ) -> Result<(), Status> {
        let step = frame(&Step::Chunk)?;
        let mut unanswered = pieces.iter();
        let mut arrived = |answers: Vec<Frame>| {
            for piece in unanswered.by_ref().take(answers.len()) {
                attempt.advance(piece.len() as u64);
                self.snapshot.snapshot.hold_for(self.ends.1);
            }
        };
        for piece in pieces {
            // The log behind it may be gone. The next attempt uses what the two have in common.
            if self.snapshot.snapshot.is_superseded() {
                return Err(Status::aborted("a newer snapshot exists"));
            }
            let frame = Frame { chunk: piece.clone(), ..step.clone() };
            arrived(pipe.send(frame).await?);
        }
        arrived(pipe.drain().await?);
        Ok(())
    }

    async fn read(&self) -> Result<Bytes, Status> {
        self.snapshot.snapshot.hold_for(self.ends.1);
        Ok(self.snapshot.snapshot.read().await?)
    }
}

/// Tells the peer the names of all chunks. Returns the chunks that it does not have.
async fn lacking(pipe: &mut Pipe, chunks: Vec<(ChunkId, Bytes)>) -> Result<Vec<Bytes>, Status> {
    let mut answers = Vec::new();
    for some in chunks.chunks(IDS_AT_ONCE) {
        let step = Step::Manifest(some.iter().map(|(id, _)| *id).collect());
        answers.extend(pipe.send(frame(&step)?).await?);
    }
    answers.extend(pipe.drain().await?);
    let mut lacks = Vec::with_capacity(chunks.len());
    for answer in &answers {
        lacks.extend(open::<Vec<bool>>(answer)?);
    }
    Ok(chunks
        .into_iter()
        .zip(lacks)
        .filter_map(|((_, chunk), lacks)| lacks.then_some(chunk))
        .collect())
}

/// Ends `attempt` as its `result` says.
pub(super) fn conclude<T>(attempt: Attempt, result: Result<T, Status>) -> Result<T, Status> {
    match &result {
        Ok(_) => attempt.finish(),
        Err(error) => attempt.fail(error),
    }
    result
}
