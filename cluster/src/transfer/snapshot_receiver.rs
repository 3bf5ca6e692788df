//! Takes a snapshot from the leader, and keeps what has arrived if the transfer breaks off.
//!
//! The leader sends [`Step`]s in one call, and this node answers each. The snapshot is put together
//! from chunks with the names that this leader has listed, so it is that leader's snapshot byte for
//! byte, even if an earlier leader sent some chunks.

use std::sync::Arc;

use futures::{Stream, StreamExt};
use openraft::async_runtime::watch::WatchReceiver;
use serde::{Deserialize, Serialize};
use tonic::Status;
use watchword_proto::Frame;

use super::Frames;
use super::chunk::{self, ChunkId};
use super::progress::{Attempt, DataKind};
use super::spool::Spool;
use crate::Cluster;
use crate::blocking::off_thread;
use crate::log::snapshot::SnapshotData;
use crate::peer::client::{frame, open};
use crate::peer::wire::SnapshotResponse;
use crate::raft_types::{NodeId, Snapshot, SnapshotMeta, Vote};

/// Longest snapshot that is taken in, in bytes.
pub(super) const BYTES_MAX: u64 = 8 * 1024 * 1024 * 1024;

/// The leader's messages, in their order.
#[derive(Serialize, Deserialize)]
pub(crate) enum Step {
    /// The answer is whether this node needs the snapshot. If not, `Install` comes next.
    Offer(Offer),
    /// The names of the next chunks. The answer says of each whether this node lacks it.
    Manifest(Vec<ChunkId>),
    /// One of those that it lacks, in the frame's field `chunk`. The answer is empty.
    Chunk,
    /// The answer is Raft's, when the snapshot is installed.
    Install,
}

/// The description of a snapshot.
#[derive(Serialize, Deserialize)]
pub(crate) struct Offer {
    /// The leader's vote.
    pub(crate) vote: Vote,
    /// The entries that it covers.
    pub(crate) meta: SnapshotMeta,
    /// Its length.
    pub(crate) bytes: u64,
    /// The number of its chunks.
    pub(crate) chunks: u64,
}

/// Answers the `steps` of `leader`.
pub(crate) fn receive(
    cluster: Cluster,
    leader: NodeId,
    steps: Frames,
) -> impl Stream<Item = Result<Frame, Status>> + Send + 'static {
    let reception = Reception {
        cluster,
        leader,
        steps,
        offer: None,
        manifest: Vec::new(),
        left: 0,
        attempt: None,
    };
    futures::stream::try_unfold(reception, Reception::next)
}

/// One attempt of a leader.
struct Reception {
    cluster: Cluster,
    leader: NodeId,
    steps: Frames,
    offer: Option<Offer>,
    manifest: Vec<ChunkId>,
    /// Bytes that are still to come.
    left: u64,
    /// There from when the manifest is complete.
    attempt: Option<Attempt>,
}

impl Reception {
    async fn next(mut self) -> Result<Option<(Frame, Self)>, Status> {
        let Some(step) = self.steps.next().await.transpose()? else { return Ok(None) };
        let answer = match open::<Step>(&step)? {
            Step::Offer(offer) => frame(&self.consider(offer)?)?,
            Step::Manifest(ids) => frame(&self.list(ids).await?)?,
            Step::Chunk => self.keep(step).await?,
            Step::Install => self.install().await?,
        };
        Ok(Some((answer, self)))
    }

    /// Returns whether this node needs the snapshot.
    fn consider(&mut self, offer: Offer) -> Result<bool, Status> {
        if offer.bytes > BYTES_MAX || offer.chunks > offer.bytes / chunk::BYTES_MIN as u64 + 1 {
            return Err(Status::invalid_argument("the snapshot is too large"));
        }
        // Raft would refuse it too, but only after the whole transfer.
        let vote = self.cluster.inner.raft.metrics().borrow_watched().vote;
        if vote > offer.vote {
            return Err(Status::failed_precondition("this node has seen a later term"));
        }
        let is_needed = !self.has_applied(&offer.meta);
        (self.left, self.offer) = (offer.bytes, Some(offer));
        Ok(is_needed)
    }

    /// Whether the state has all that a snapshot covers. It has if the leader has missed the answer
    /// to an earlier attempt.
    fn has_applied(&self, meta: &SnapshotMeta) -> bool {
        let applied = self.cluster.inner.raft.metrics().borrow_watched().last_applied;
        applied >= meta.last_log_id
    }

    /// Adds `ids` to the manifest. Returns which of these chunks this node lacks.
    async fn list(&mut self, ids: Vec<ChunkId>) -> Result<Vec<bool>, Status> {
        let offer = self.offer.as_ref().ok_or_else(out_of_order)?;
        let (total, count) = (offer.bytes, offer.chunks);
        self.manifest.extend(&ids);
        if self.manifest.len() as u64 > count {
            return Err(longer_than_announced());
        }
        let lengths = spooled(&self.cluster, move |spool| spool.lengths(&ids)).await?;
        self.left = self.left.saturating_sub(lengths.iter().flatten().sum::<usize>() as u64);
        if self.manifest.len() as u64 == count {
            let manifest = self.manifest.clone();
            spooled(&self.cluster, move |spool| spool.retain(&manifest)).await?;
            self.attempt = Some(begin(&self.cluster, self.leader, self.left, total));
        }
        Ok(lengths.iter().map(Option::is_none).collect())
    }

    async fn keep(&mut self, Frame { chunk, .. }: Frame) -> Result<Frame, Status> {
        let attempt = self.attempt.as_ref().ok_or_else(out_of_order)?;
        let length = chunk.len() as u64;
        self.left = self.left.checked_sub(length).ok_or_else(longer_than_announced)?;
        spooled(&self.cluster, move |spool| spool.put(&chunk)).await?;
        attempt.advance(length);
        Ok(Frame::default())
    }

    async fn install(&mut self) -> Result<Frame, Status> {
        let Offer { vote, meta, bytes: total, .. } = self.offer.take().ok_or_else(out_of_order)?;
        // Raft does not look into a snapshot that the node has no use for.
        let mut bytes = Vec::new();
        if !self.has_applied(&meta) {
            let manifest = std::mem::take(&mut self.manifest);
            let whole = spooled(&self.cluster, move |spool| spool.assemble(&manifest)).await?;
            let whole = whole.filter(|whole| whole.len() as u64 == total);
            bytes = whole.ok_or_else(|| Status::aborted("snapshot chunks are missing"))?;
        }
        let answer = install(&self.cluster, vote, meta, bytes).await?;
        // If Raft has refused this leader, the chunks serve the next one.
        if answer.vote <= vote {
            spooled(&self.cluster, Spool::clear).await?;
            if let Some(attempt) = self.attempt.take() {
                attempt.finish();
            }
        }
        frame(&answer)
    }
}

/// Shows that a snapshot is arriving.
pub(super) fn begin(cluster: &Cluster, leader: NodeId, left: u64, total: u64) -> Attempt {
    let (transfers, me) = (cluster.inner.network.transfers(), cluster.inner.node_id);
    transfers.begin(DataKind::Snapshot, (leader, me), left, Some(total))
}

/// Hands a whole snapshot to Raft.
pub(super) async fn install(
    cluster: &Cluster,
    vote: Vote,
    meta: SnapshotMeta,
    bytes: Vec<u8>,
) -> Result<SnapshotResponse, Status> {
    cluster.check_snapshot(vote, meta.last_log_id).await?;
    let snapshot = Snapshot { meta, snapshot: SnapshotData::Received(Arc::from(bytes)) };
    let installed = cluster.inner.raft.install_full_snapshot(vote, snapshot).await;
    installed.map(Into::into).map_err(|stopped| Status::unavailable(stopped.to_string()))
}

/// Works on this node's spool.
pub(super) async fn spooled<T: Send + 'static>(
    cluster: &Cluster,
    work: impl FnOnce(&Spool) -> T + Send + 'static,
) -> std::io::Result<T> {
    let cluster = cluster.clone();
    off_thread(move || work(&cluster.inner.spool)).await
}

pub(super) fn out_of_order() -> Status {
    Status::invalid_argument("snapshot transfer messages arrived out of order")
}

fn longer_than_announced() -> Status {
    Status::invalid_argument("the snapshot is larger than its declared size")
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use proptest::prelude::*;
    use watchword_core::time::Timestamp;

    use super::*;
    use crate::log::block::log_id;
    use crate::raft_types::StoredMembership;
    use crate::{MemoryDisk, Options};

    /// A step that may come at any time. No offer has the length of the chunks that follow it.
    fn step() -> impl Strategy<Value = Frame> {
        let encoded = |step: Step| frame(&step).expect("encodes");
        let content = |byte: u8| vec![byte; 1_000];
        let offer =
            (prop_oneof![Just(12_345), Just(u64::MAX)], prop_oneof![0..4_u64, Just(u64::MAX)]);
        prop_oneof![
            3 => offer.prop_map(move |(bytes, chunks)| {
                let last_membership = StoredMembership::default();
                let meta = SnapshotMeta { last_log_id: Some(log_id(1, 1, 9)), last_membership };
                encoded(Step::Offer(Offer { vote: Vote::new_committed(1, 1), meta, bytes, chunks }))
            }),
            3 => prop::collection::vec(0..3_u8, 0..3).prop_map(move |bytes| {
                let ids = bytes.into_iter().map(|byte| ChunkId::of(&content(byte)));
                encoded(Step::Manifest(ids.collect()))
            }),
            3 => (0..3_u8).prop_map(move |byte| Frame { chunk: content(byte).into(), ..encoded(Step::Chunk) }),
            1 => Just(encoded(Step::Install)),
            1 => any::<Vec<u8>>().prop_map(|data| Frame { data: data.into(), ..Frame::default() }),
        ]
    }

    async fn take(calls: Vec<Vec<Frame>>) {
        let dir = tempfile::tempdir().expect("a directory");
        let options = Options::new(dir.path(), 2, Arc::new(|| Timestamp(1_800_000_000_000)));
        let disk = MemoryDisk::new(Duration::ZERO);
        let cluster = Cluster::open_in_memory(options, &disk).await.expect("opened");
        for steps in calls {
            let steps = futures::stream::iter(steps).map(Ok).boxed();
            let answers: Vec<_> = receive(cluster.clone(), 1, steps).collect().await;
            assert!(answers.iter().rev().skip(1).all(Result::is_ok), "an error ends the call");
        }
        let status = cluster.status();
        assert_eq!((status.snapshot, status.role), (None, crate::Role::Learner));
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(16))]

        #[test]
        fn steps_that_make_no_snapshot_install_none_and_do_no_harm(
            calls in prop::collection::vec(prop::collection::vec(step(), 0..8), 100),
        ) {
            let mut runtime = tokio::runtime::Builder::new_current_thread();
            runtime.enable_time().start_paused(true).build().expect("a runtime").block_on(take(calls));
        }
    }
}
