//! Sends a snapshot piece by piece from the disk. A full node seals each piece; a witness sends
//! what it has. This is one attempt.

use std::ops::Range;

use futures::StreamExt;
use futures::channel::mpsc;
use tonic::Status;
use watchword_core::sealed::KeyId;
use watchword_proto::Frame;

use super::{Description, Step, length};
use crate::log::snapshot::CHUNKS_PER_REQUEST;
use crate::peer::client::{Network, PeerHandle, frame, open};
use crate::peer::wire::SnapshotResponse;
use crate::raft_types::{NodeId, Snapshot, Vote};
use crate::transfer::pipe::Pipe;
use crate::transfer::progress::{Attempt, DataKind};
use crate::transfer::snapshot_sender::conclude;
use crate::witness::boundary::Place;
use crate::witness::kind::NodeKind;

/// One attempt to send a sealed snapshot.
pub(crate) struct Sender<'a> {
    /// This node's connections.
    pub(crate) network: &'a Network,
    /// This node, and the peer.
    pub(crate) ends: (NodeId, NodeId),
    /// The vote under which this node leads.
    pub(crate) vote: Vote,
    /// The snapshot.
    pub(crate) snapshot: Snapshot,
}

impl Sender<'_> {
    /// Sends the snapshot, and waits until the peer has installed it.
    pub(crate) async fn send(self, mut peer: PeerHandle) -> Result<SnapshotResponse, Status> {
        let (outgoing, steps) = mpsc::unbounded();
        let mut pipe = Pipe::new(outgoing, peer.sealed_snapshot(steps).await?.into_inner().boxed());
        let pieces = self.snapshot.snapshot.stored()?.1.chunks;
        let first = self.read(0..1).await?;
        let key = first.first().and_then(|piece| KeyId::split(piece)).map(|(key, _)| key.0);
        let key = key.ok_or_else(|| {
            Status::failed_precondition("the encrypted snapshot has no data encryption key ID")
        })?;
        let description = Description { meta: self.snapshot.meta.clone(), pieces, key };
        let offer = frame(&Step::Offer(self.vote, description))?;
        let next = open::<u32>(&pipe.ask(offer).await?)?.min(pieces);
        let (left, total) = (length(pieces - next), Some(length(pieces)));
        let attempt = self.network.transfers().begin(DataKind::Snapshot, self.ends, left, total);
        let installed = async {
            self.pour(&mut pipe, next..pieces, &attempt).await?;
            let answer = pipe.close(frame(&Step::Install)?).await?;
            let answer = open::<SnapshotResponse>(&answer)?;
            self.network.check_term(self.ends.1, answer.vote).map(|()| answer)
        };
        let installed = installed.await;
        conclude(attempt, installed)
    }

    /// Sends the pieces with these `numbers`, until all have arrived.
    async fn pour(
        &self,
        pipe: &mut Pipe,
        numbers: Range<u32>,
        attempt: &Attempt,
    ) -> Result<(), Status> {
        let arrived = |answers: Vec<Frame>| {
            attempt.advance(length(1) * answers.len() as u64);
            self.snapshot.snapshot.hold_for(self.ends.1);
        };
        let (step, end) = (frame(&Step::Piece)?, numbers.end);
        for first in numbers.step_by(CHUNKS_PER_REQUEST) {
            if self.snapshot.snapshot.is_superseded() {
                return Err(Status::aborted("a newer snapshot exists"));
            }
            let some = first..end.min(first.saturating_add(CHUNKS_PER_REQUEST as u32));
            for piece in self.read(some).await? {
                arrived(pipe.send(Frame { chunk: piece.into(), ..step.clone() }).await?);
            }
        }
        arrived(pipe.drain().await?);
        Ok(())
    }

    /// Returns the pieces with these `numbers`, sealed.
    async fn read(&self, numbers: Range<u32>) -> Result<Vec<Vec<u8>>, Status> {
        let (slot, record) = self.snapshot.snapshot.stored()?;
        let stored = slot.medium().read_chunks(record.generation, numbers.clone()).await?;
        if self.network.own_kind() == NodeKind::Witness {
            return Ok(stored);
        }
        let seal = |(number, piece): (u32, Vec<u8>)| {
            let place = Place::Piece { snapshot: &record.meta, pieces: record.chunks, number };
            self.network.boundary().seal(self.ends.1, place, &piece)
        };
        numbers.zip(stored).map(seal).collect()
    }
}
