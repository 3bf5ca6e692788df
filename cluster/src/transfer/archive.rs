//! Brings a node the records of the history that it lacks, from any member that has them.
//!
//! The archive itself says what is missing, so each attempt begins where the last one ended, also
//! with another member or after a restart.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use futures::channel::mpsc;
use futures::{Stream, StreamExt};
use openraft::Instant as _;
use openraft::type_config::TypeConfigExt;
use tonic::{Code, Status};
use watchword_proto::Frame;

use super::pipe::{self, Pipe, STALL_TIMEOUT};
use super::progress::{Attempt, DataKind};
use super::{Frames, chunk};
use crate::Cluster;
use crate::history::{HistoryChunk, HistoryRequest};
use crate::peer::client::{PeerHandle, frame, open};
use crate::raft_types::{NodeId, TypeConfig};

/// Bytes that are read from an archive, or handed on to be stored, at once.
const BATCH_BYTES: usize = 512 * 1024;
/// How long records must be missing before other members are asked for them.
const OWN_RECORDS_DELAY: Duration = Duration::from_millis(100);

/// The call by which this node gets records. It stays open from one batch to the next, because its
/// sender has measured the link.
pub(crate) struct Fetch {
    node: NodeId,
    source: Source,
    /// The records that are still to come.
    wanted: Range<u64>,
    /// There from the first record on.
    attempt: Option<Attempt>,
}

impl Cluster {
    /// Gets the next records, which begin at `from`, from any other member but those in `except`.
    /// Returns that member too. `None` if none of them sends any.
    pub(crate) async fn ask_for_history(
        &self,
        from: u64,
        except: &BTreeSet<NodeId>,
    ) -> Option<(NodeId, HistoryChunk)> {
        let open = self.inner.fetch.lock().await.take();
        if let Some(fetch) = open.filter(|it| it.wanted.start == from && !except.contains(&it.node))
            && let Some(batch) = self.next_batch(fetch).await
        {
            return Some(batch);
        }
        // The state shows the records of an entry a moment before this node has stored them itself.
        TypeConfig::sleep(OWN_RECORDS_DELAY).await;
        let end = self.missing().filter(|missing| missing.contains(&from))?.end;
        let me = self.inner.node_id;
        let mut others: Vec<(NodeId, String)> = self.look(|state| {
            let others = state.nodes().full().filter(|(id, _)| *id != me && !except.contains(id));
            others.map(|(id, node)| (id, node.address.to_string())).collect()
        });
        // The leader has the most to do.
        let leader = self.status().leader;
        others.sort_by_key(|(id, _)| Some(*id) == leader);
        for (node, address) in others {
            let Some(peer) = self.inner.network.bulk(node, &address) else { continue };
            let Some(source) = Source::open(peer, from..end).await else { continue };
            let fetch = Fetch { node, source, wanted: from..end, attempt: None };
            if let Some(batch) = self.next_batch(fetch).await {
                return Some(batch);
            }
        }
        None
    }

    /// Reads a batch, or what comes before the call ends. Keeps the call if it goes on.
    async fn next_batch(&self, fetch: Fetch) -> Option<(NodeId, HistoryChunk)> {
        let Fetch { node, mut source, mut wanted, mut attempt } = fetch;
        let (transfers, ends) = (self.inner.network.transfers(), (node, self.inner.node_id));
        let (mut batch, mut bytes) = (HistoryChunk::new(), 0);
        while !wanted.is_empty() {
            if bytes >= BATCH_BYTES {
                *self.inner.fetch.lock().await = Some(Fetch { node, source, wanted, attempt });
                return Some((node, batch));
            }
            let records = match source.next(wanted.start).await {
                Ok(records) if records.is_empty() => break,
                Ok(records) => records,
                Err(error) => {
                    if let Some(attempt) = attempt.take() {
                        attempt.fail(&error);
                    }
                    break;
                }
            };
            let left = wanted.end - wanted.start;
            let begin = || transfers.begin(DataKind::Archive, ends, left, None);
            attempt.get_or_insert_with(begin).advance(records.len() as u64);
            wanted.start += records.len() as u64;
            bytes += records.iter().map(|(_, record)| record.len()).sum::<usize>();
            batch.extend(records);
        }
        if let Some(attempt) = attempt.filter(|_| wanted.is_empty()) {
            attempt.finish();
        }
        (!batch.is_empty()).then_some((node, batch))
    }
}

/// A member from which records come.
enum Source {
    /// It sends at the pace of the link, and needs an answer to each message for that.
    Paced(Frames, mpsc::UnboundedSender<Frame>),
    /// It runs 06e0438, and sends half a megabyte for each request.
    Released(Box<PeerHandle>),
}

impl Source {
    async fn open(mut peer: PeerHandle, wanted: Range<u64>) -> Option<Self> {
        let (answers, outgoing) = mpsc::unbounded();
        answers.unbounded_send(frame(&wanted).ok()?).ok()?;
        let opened = TypeConfig::timeout(STALL_TIMEOUT, peer.stream_history(outgoing)).await;
        match opened.ok()? {
            Ok(frames) => Some(Self::Paced(frames.into_inner().boxed(), answers)),
            Err(status) if status.code() == Code::Unimplemented => {
                Some(Self::Released(Box::new(peer)))
            }
            Err(_) => None,
        }
    }

    /// The next records, which begin at `from`. None if the member has no more.
    async fn next(&mut self, from: u64) -> Result<HistoryChunk, Status> {
        match self {
            Self::Paced(frames, answers) => {
                let Some(frame) = pipe::next(frames).await? else { return Ok(Vec::new()) };
                // If the call has ended, the next message says why.
                drop(answers.unbounded_send(Frame::default()));
                open(&frame)
            }
            Self::Released(peer) => {
                let (asked, request) = (TypeConfig::now(), frame(&HistoryRequest { from })?);
                let answer = TypeConfig::timeout(STALL_TIMEOUT, peer.history(request)).await;
                let answer = answer.map_err(|_| Status::deadline_exceeded("no answer"))??;
                // The link is left to others for as long as this piece has filled it.
                TypeConfig::sleep(asked.elapsed()).await;
                open(answer.get_ref())
            }
        }
    }
}

/// Sends the records that the first of the peer's `frames` names, as far as this node has them.
pub(crate) fn serve(
    cluster: Cluster,
    frames: Frames,
) -> impl Stream<Item = Result<Frame, Status>> + Send + 'static {
    let (outgoing, records) = mpsc::unbounded();
    drop(TypeConfig::spawn(async move {
        // The peer reports the interruption, and asks again.
        if let Err(error) = send(cluster, frames, outgoing).await {
            tracing::debug!(error = error.message(), "stopped sending the archive to a peer");
        }
    }));
    records.map(Ok)
}

async fn send(
    cluster: Cluster,
    mut frames: Frames,
    outgoing: mpsc::UnboundedSender<Frame>,
) -> Result<(), Status> {
    let Some(first) = pipe::next(&mut frames).await? else { return Ok(()) };
    let mut wanted = open::<Range<u64>>(&first)?;
    let mut pipe = Pipe::new(outgoing, frames);
    while !wanted.is_empty() {
        let mut batch = cluster.history_from(wanted.start, BATCH_BYTES).await?;
        batch.truncate(usize::try_from(wanted.end - wanted.start).unwrap_or(usize::MAX));
        if batch.is_empty() {
            break;
        }
        wanted.start += batch.len() as u64;
        let (mut message, mut bytes) = (HistoryChunk::new(), 0);
        let mut records = batch.into_iter();
        while let Some(record) = records.next() {
            bytes += record.1.len();
            message.push(record);
            if bytes >= chunk::BYTES_AVERAGE || records.as_slice().is_empty() {
                pipe.send(frame(&std::mem::take(&mut message))?).await?;
                bytes = 0;
            }
        }
    }
    pipe.drain().await.map(drop)
}

/// Answers a peer of 06e0438, which asks for one piece after the other, on the connection that
/// also carries its logins. So the piece is small.
pub(crate) async fn serve_piece(cluster: &Cluster, request: &Frame) -> Result<Frame, Status> {
    let HistoryRequest { from } = open(request)?;
    frame(&cluster.history_from(from, BATCH_BYTES / 8).await?)
}
