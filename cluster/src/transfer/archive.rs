//! Brings a node the records of the history that it lacks, from any member that has them.
//!
//! The archive itself says what is missing, so each attempt begins where the last one ended, also
//! with another member or after a restart.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use futures::channel::mpsc;
use futures::{Stream, StreamExt};
use openraft::type_config::TypeConfigExt;
use serde::{Deserialize, Serialize};
use tonic::Status;
use watchword_proto::Frame;

use super::pipe::{self, Pipe, STALL_TIMEOUT};
use super::progress::{Attempt, DataKind};
use super::{Frames, chunk};
use crate::Cluster;
use crate::history::HistoryChunk;
use crate::peer::client::{PeerHandle, frame, open};
use crate::raft_types::{NodeId, TypeConfig};

/// Bytes that are read from an archive, or handed on to be stored, at once.
const BATCH_BYTES: usize = 512 * 1024;
/// How long records must be missing before other members are asked for them.
const OWN_RECORDS_DELAY: Duration = Duration::from_millis(100);

/// What a member says about the records from some number on.
#[derive(Serialize, Deserialize)]
pub(crate) enum Sent {
    /// The next ones. None if it sends no more.
    Records(HistoryChunk),
    /// Its own archive has a gap there, which ends before this number.
    Gap(u64),
}

impl Sent {
    const NOTHING: Self = Self::Records(Vec::new());
}

/// What the other members say about the records from some number on.
pub(crate) enum HistoryAnswer {
    /// This member has sent the next ones.
    Records(NodeId, HistoryChunk),
    /// Each member that could be asked lacks them too, up to this number.
    NobodyHas(u64),
    /// Nobody has sent any, but somebody may have them.
    Later,
}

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
    pub(crate) async fn ask_for_history(
        &self,
        from: u64,
        except: &BTreeSet<NodeId>,
    ) -> HistoryAnswer {
        let open = self.inner.fetch.lock().await.take();
        if let Some(fetch) = open.filter(|it| it.wanted.start == from && !except.contains(&it.node))
            && let (node, Sent::Records(batch)) = (fetch.node, self.next_batch(fetch).await)
            && !batch.is_empty()
        {
            return HistoryAnswer::Records(node, batch);
        }
        // The state shows the records of an entry a moment before this node has stored them itself.
        TypeConfig::sleep(OWN_RECORDS_DELAY).await;
        let Some(end) = end_of_gap(from, &self.missing(from..u64::MAX)) else {
            return HistoryAnswer::Later;
        };
        let mut others: Vec<(NodeId, String)> = self.look(|state| {
            let others = state.nodes().full().filter(|(id, _)| *id != self.inner.node_id);
            others.map(|(id, node)| (id, node.address.to_string())).collect()
        });
        // A node that is alone gives up nothing: somebody may still put its files back.
        let mut nobody_has = (!others.is_empty()).then_some(end);
        others.retain(|(id, _)| !except.contains(id));
        // The leader has the most to do.
        let leader = self.status().leader;
        others.sort_by_key(|(id, _)| Some(*id) == leader);
        for (node, address) in others {
            match self.first_batch(node, &address, from..end).await {
                Sent::Records(batch) if batch.is_empty() => nobody_has = None,
                Sent::Records(batch) => return HistoryAnswer::Records(node, batch),
                Sent::Gap(end) => nobody_has = nobody_has.map(|until| until.min(end)),
            }
        }
        nobody_has
            .filter(|until| *until > from)
            .map_or(HistoryAnswer::Later, HistoryAnswer::NobodyHas)
    }

    /// Calls a member, and reads a batch.
    async fn first_batch(&self, node: NodeId, address: &str, wanted: Range<u64>) -> Sent {
        let Some(peer) = self.inner.network.bulk(node, address) else { return Sent::NOTHING };
        let Some(source) = Source::open(peer, wanted.clone()).await else { return Sent::NOTHING };
        self.next_batch(Fetch { node, source, wanted, attempt: None }).await
    }

    /// Reads a batch, or what comes before the call ends. Keeps the call if it goes on.
    async fn next_batch(&self, fetch: Fetch) -> Sent {
        let Fetch { node, mut source, mut wanted, mut attempt } = fetch;
        let (transfers, ends) = (self.inner.network.transfers(), (node, self.inner.node_id));
        let (mut batch, mut bytes) = (HistoryChunk::new(), 0);
        while !wanted.is_empty() {
            if bytes >= BATCH_BYTES {
                *self.inner.fetch.lock().await = Some(Fetch { node, source, wanted, attempt });
                return Sent::Records(batch);
            }
            let records = match source.next().await {
                Ok(Sent::Records(records)) if !records.is_empty() => records,
                Ok(sent) if batch.is_empty() => return sent,
                Ok(_) => break,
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
        Sent::Records(batch)
    }
}

/// The end of the first of `gaps`, if it begins at `from`.
fn end_of_gap(from: u64, gaps: &[Range<u64>]) -> Option<u64> {
    gaps.first().filter(|gap| gap.start == from).map(|gap| gap.end)
}

/// A member from which records come. It sends at the pace of the link, and needs an answer to each
/// message for that.
struct Source {
    frames: Frames,
    answers: mpsc::UnboundedSender<Frame>,
}

impl Source {
    async fn open(mut peer: PeerHandle, wanted: Range<u64>) -> Option<Self> {
        let (answers, outgoing) = mpsc::unbounded();
        answers.unbounded_send(frame(&wanted).ok()?).ok()?;
        let opened = TypeConfig::timeout(STALL_TIMEOUT, peer.stream_history(outgoing)).await;
        Some(Self { frames: opened.ok()?.ok()?.into_inner().boxed(), answers })
    }

    async fn next(&mut self) -> Result<Sent, Status> {
        let Some(frame) = pipe::next(&mut self.frames).await? else { return Ok(Sent::NOTHING) };
        // If the call has ended, the next message says why.
        drop(self.answers.unbounded_send(Frame::default()));
        open(&frame)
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
            // Records behind the end of the archive are no gap: the log may still bring them.
            let archive = &cluster.inner.archive;
            let gaps = archive.missing(wanted.start..archive.end());
            if let Some(end) = end_of_gap(wanted.start, &gaps) {
                pipe.send(frame(&Sent::Gap(end))?).await?;
            }
            break;
        }
        wanted.start += batch.len() as u64;
        let (mut message, mut bytes) = (HistoryChunk::new(), 0);
        let mut records = batch.into_iter();
        while let Some(record) = records.next() {
            bytes += record.1.len();
            message.push(record);
            if bytes >= chunk::BYTES_AVERAGE || records.as_slice().is_empty() {
                pipe.send(frame(&Sent::Records(std::mem::take(&mut message)))?).await?;
                bytes = 0;
            }
        }
    }
    pipe.drain().await.map(drop)
}
