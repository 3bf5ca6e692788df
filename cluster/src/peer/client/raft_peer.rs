//! The calls that openraft makes to a peer: entries, heartbeats, votes and snapshots.

use std::io;
use std::sync::{Arc, OnceLock, PoisonError};
use std::time::Duration;

use futures::{FutureExt, Stream, StreamExt};
use openraft::base::{BoxFuture, BoxStream};
use openraft::errors::{
    NetworkError, RPCError, ReplicationClosed, StreamingError, Timeout, Unreachable,
};
use openraft::network::{Backoff, RPCOption, RPCTypes, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, SnapshotResponse, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::type_config::TypeConfigExt;
use openraft::{BasicNode, OptionalSend};
use serde::Serialize;
use tonic::{Code, Request, Status};
use watchword_proto::Frame;

use super::connector::pause;
use super::{Lane, Network, PeerHandle, frame, open};
use crate::log::snapshot::SnapshotData;
use crate::member::leader_quorum::Quorum;
use crate::peer::heartbeat::{self, Turn};
use crate::peer::wire::{self, AppendRequest, AppendResponse};
use crate::raft_types::{NodeId, Snapshot, TypeConfig, Vote};
use crate::transfer::snapshot_sender::SnapshotSender;
use crate::transfer::{entries, sealed, then_failure};
use crate::witness::kind::NodeKind;

/// A voter answers when its vote is on its disk. A late vote still counts, and asking again would take longer.
const VOTE_TIMEOUT: Duration = Duration::from_secs(40);

impl Network {
    /// The message that brings `request` to `target`. With entries, this fails until there has been
    /// a connection: only the certificate of `target` says whether they must be sealed.
    fn append(
        &self,
        target: NodeId,
        request: AppendEntriesRequest<TypeConfig>,
    ) -> Result<AppendRequest, Status> {
        let has_quorum = self.quorum.get().is_some_and(Quorum::stands);
        Ok(AppendRequest::new(self.boundary.outgoing(target, request)?, has_quorum))
    }

    /// What to do with a heartbeat of `term`; `None` if it goes to `node` as usual. A resting learner
    /// must learn at once that it has got a vote, or that its leader has lost the quorum.
    fn turn(&self, node: NodeId, term: u64) -> Option<Turn> {
        let quorum = self.quorum.get()?;
        if !self.is_voter(node) {
            return self.resting.turn(node, term).filter(|_| quorum.stands());
        }
        // Without a quorum in reach, heartbeats would only keep this voter from electing another
        // leader. Silent voters still get theirs, so that the return of one is noticed at once.
        let survey = self.survey.get()?;
        let answers = |id: NodeId| survey.hears_in(id, term);
        (!quorum.stands() && answers(node) && !quorum.is_in_reach(answers)).then_some(Turn::Skip)
    }

    /// Reads an answer of `target` in a stream of entries.
    fn read_answer(
        &self,
        target: NodeId,
        frame: &Frame,
    ) -> Result<AppendResult<TypeConfig>, Status> {
        let answer = wire::decode_stream_response(frame)?;
        if let Err(AppendError::HigherVote(vote)) = &answer {
            self.check_term(target, *vote)?;
        }
        Ok(answer)
    }

    /// Whether `node` votes.
    fn is_voter(&self, node: NodeId) -> bool {
        self.quorum.get().is_some_and(|quorum| {
            quorum.look(|metrics| metrics.membership_config.voter_ids().any(|id| id == node))
        })
    }
}

impl RaftNetworkFactory<TypeConfig> for Network {
    type Network = RaftPeer;

    async fn new_client(&mut self, target: NodeId, node: &BasicNode) -> RaftPeer {
        let purpose = Purpose::Entries;
        RaftPeer { network: self.clone(), target, address: node.addr.clone(), purpose }
    }

    async fn new_heartbeat_client(&mut self, target: NodeId, node: &BasicNode) -> RaftPeer {
        RaftPeer { purpose: Purpose::Heartbeats, ..self.new_client(target, node).await }
    }
}

/// One peer, as openraft calls it.
#[derive(Clone)]
pub(crate) struct RaftPeer {
    network: Network,
    target: NodeId,
    address: String,
    purpose: Purpose,
}

/// What openraft sends in the streams of one [`RaftPeer`].
#[derive(Clone, Copy)]
enum Purpose {
    Heartbeats,
    Entries,
}

/// The answers to a stream of entries.
type Answers = BoxStream<'static, Result<AppendResult<TypeConfig>, RPCError<TypeConfig>>>;

impl RaftPeer {
    /// Sends `request` until it is answered. Returns `None` if it must be skipped.
    async fn send_heartbeat(
        &mut self,
        request: AppendEntriesRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<Option<AppendResult<TypeConfig>>, RPCError<TypeConfig>> {
        let (network, target) = (&self.network, self.target);
        let interval = network.timeouts.election(Some(target)).heartbeat;
        // A single call is half as long as a stream, but neither end notes a promise in it.
        let is_routine = network.promises.includes(target, request.vote, request.prev_log_id)
            && network.timeouts.round_trips().to(target).is_some_and(|trip| trip * 2 < interval);
        let single = |request| {
            let mut peer = self.clone();
            async move { peer.append_entries(request, option).await.map(Some) }
        };
        match network.turn(target, request.vote.leader_id.term) {
            Some(Turn::Skip) => return Ok(None),
            Some(Turn::Send) => {
                let asked = TypeConfig::now();
                let answer = single(request).await.inspect_err(|_| network.resting.wake(target))?;
                network.timeouts.round_trips().note(target, asked);
                return Ok(answer);
            }
            None if is_routine => {
                // In a task, so that a late answer does not reset the call.
                let call = TypeConfig::spawn(single(request.clone()));
                if let Ok(Ok(answer)) = TypeConfig::timeout(interval, call).await {
                    return answer;
                }
            }
            None => {}
        }
        let previous = request.prev_log_id;
        let (copies, _unanswered) = heartbeat::repeat(request, interval);
        let mut answers = self.send_stream(copies).await?.fuse();
        let first = answers.next().await;
        // The other answers say nothing new. But to drop the stream would reset it, and HTTP/2 ends
        // a connection with too many resets.
        drop(TypeConfig::spawn(answers.count()));
        match first.transpose()? {
            // openraft would panic.
            Some(Err(AppendError::Conflict { .. })) if previous.is_none() => {
                Err(self.invalid_response())
            }
            answer => Ok(answer),
        }
    }

    /// Opens a stream for `input`.
    async fn send_stream(
        &mut self,
        input: impl Stream<Item = AppendEntriesRequest<TypeConfig>> + Send + Unpin + 'static,
    ) -> Result<Answers, RPCError<TypeConfig>> {
        let mut client = self.client(Lane::Urgent)?;
        // An entry that cannot be sealed or encoded ends the stream; openraft pauses and tries again.
        let unsent = Arc::new(OnceLock::new());
        let (network, target, failure) = (self.network.clone(), self.target, unsent.clone());
        // All requests of a stream are made under one vote.
        let vote = Arc::new(OnceLock::new());
        let sent = vote.clone();
        let (input, answered) = entries::paced(input);
        let frames = input
            .map(move |request| {
                sent.get_or_init(|| request.vote);
                let encoded = network.append(target, request).and_then(|append| frame(&append));
                encoded.map_err(|status| drop(failure.set(status)))
            })
            .take_while(|frame| futures::future::ready(frame.is_ok()))
            .filter_map(|frame| futures::future::ready(frame.ok()));
        let answers = client.append(frames).await.map_err(|status| self.failed(status))?;
        let answers = then_failure(answers.into_inner(), unsent);
        let network = self.network.clone();
        // Nothing may be read from a stream after its first error: it gives errors for ever.
        let answers = answers.scan(false, move |is_over, answer| {
            answered.note();
            let answer = (!*is_over).then(|| {
                answer
                    .and_then(|frame| network.read_answer(target, &frame))
                    .map_err(|status| failed(&network, target, status))
            });
            if let (Some(Ok(Ok(last))), Some(vote)) = (&answer, vote.get()) {
                network.promises.note(target, *vote, *last);
            }
            *is_over = matches!(answer, Some(Err(_)));
            futures::future::ready(answer)
        });
        Ok(answers.boxed())
    }

    fn client(&self, lane: Lane) -> Result<PeerHandle, Unreachable<TypeConfig>> {
        // A witness leads only until a voter has its log. Learners would cost it time and memory.
        if self.network.own_kind == NodeKind::Witness && !self.network.is_voter(self.target) {
            return Err(Unreachable::new(&io::Error::other("a witness connects only to voters")));
        }
        // openraft keeps using the address that a member had when it came.
        let addresses = self.network.addresses.lock().unwrap_or_else(PoisonError::into_inner);
        let address = addresses.get(&self.target).unwrap_or(&self.address);
        self.network.client(self.target, address, lane).ok_or_else(|| {
            let text =
                format!("cannot reach node {}: cluster networking is not enabled", self.target);
            Unreachable::new(&io::Error::other(text))
        })
    }

    fn failed(&self, status: Status) -> RPCError<TypeConfig> {
        failed(&self.network, self.target, status)
    }

    fn invalid_response(&self) -> RPCError<TypeConfig> {
        self.failed(Status::invalid_argument("the response does not match the request"))
    }

    fn timed_out(&self, action: RPCTypes, timeout: Duration) -> RPCError<TypeConfig> {
        RPCError::Timeout(Timeout { action, id: self.target, target: self.target, timeout })
    }

    /// Checks a vote that the peer has answered with.
    fn check_term(&self, vote: Vote) -> Result<(), RPCError<TypeConfig>> {
        self.network.check_term(self.target, vote).map_err(|status| self.failed(status))
    }

    /// The message as a request with openraft's own deadline.
    fn request<T: Serialize>(
        &self,
        message: &T,
        option: &RPCOption,
    ) -> Result<Request<Frame>, RPCError<TypeConfig>> {
        let mut request = Request::new(frame(message).map_err(|status| self.failed(status))?);
        request.set_timeout(option.soft_ttl());
        Ok(request)
    }
}

fn failed(network: &Network, target: NodeId, status: Status) -> RPCError<TypeConfig> {
    network.note(target, &status);
    match status.code() {
        Code::Unavailable
        | Code::PermissionDenied
        | Code::FailedPrecondition
        | Code::DeadlineExceeded => RPCError::Unreachable(Unreachable::new(&status)),
        _ => RPCError::Network(NetworkError::new(&status)),
    }
}

/// Calls one method with one message, within the timeout that openraft names.
macro_rules! call {
    ($peer:expr, $method:ident, $message:expr, $option:expr, $kind:ident) => {{
        let peer: &RaftPeer = $peer;
        let mut client = peer.client(Lane::Urgent)?;
        let request = peer.request($message, &$option)?;
        let timeout = $option.soft_ttl();
        match TypeConfig::timeout(timeout, client.$method(request)).await {
            Ok(answer) => answer
                .and_then(|answer| open(answer.get_ref()))
                .map_err(|status| peer.failed(status)),
            Err(_) => Err(peer.timed_out(RPCTypes::$kind, timeout)),
        }
    }};
}

impl RaftNetworkV2<TypeConfig> for RaftPeer {
    type SnapshotData = SnapshotData;

    async fn append_entries(
        &mut self,
        message: AppendEntriesRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<AppendResult<TypeConfig>, RPCError<TypeConfig>> {
        let previous = message.prev_log_id;
        let last = message.last_log_id();
        let message =
            self.network.append(self.target, message).map_err(|status| self.failed(status))?;
        let answer: AppendResponse = call!(self, append_one, &message, option, AppendEntries)?;
        match answer {
            AppendResponse::Success => Ok(Ok(last)),
            AppendResponse::HigherVote(vote) => {
                self.check_term(vote)?;
                Ok(Err(AppendError::HigherVote(vote)))
            }
            AppendResponse::Conflict => {
                let log_id = previous.ok_or_else(|| self.invalid_response())?;
                Ok(Err(AppendError::Conflict { log_id, hint: None }))
            }
            AppendResponse::PartialSuccess(_) => Err(self.invalid_response()),
        }
    }

    fn stream_append<'s, S>(
        &'s mut self,
        mut input: S,
        option: RPCOption,
    ) -> BoxFuture<
        's,
        Result<
            BoxStream<'s, Result<AppendResult<TypeConfig>, RPCError<TypeConfig>>>,
            RPCError<TypeConfig>,
        >,
    >
    where
        S: Stream<Item = AppendEntriesRequest<TypeConfig>> + OptionalSend + Unpin + 'static,
    {
        Box::pin(async move {
            let answers = match self.purpose {
                Purpose::Heartbeats => {
                    let Some(heartbeat) = input.next().await else {
                        return Ok(futures::stream::empty().boxed());
                    };
                    // openraft would wait for ever, and a stuck peer would get copies without end.
                    let timeout = option.soft_ttl();
                    let sent = TypeConfig::timeout(timeout, self.send_heartbeat(heartbeat, option));
                    let answer = sent.await;
                    let answer =
                        answer.map_err(|_| self.timed_out(RPCTypes::AppendEntries, timeout))??;
                    futures::stream::iter(answer.map(Ok)).boxed()
                }
                // This has no timeout, because one entry can take long on a slow link.
                Purpose::Entries => {
                    let input = self.network.notices.merged(self.target, input);
                    self.send_stream(input).await?
                }
            };
            Ok(answers as BoxStream<'s, _>)
        })
    }

    async fn vote(
        &mut self,
        message: VoteRequest<TypeConfig>,
        _: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RPCError<TypeConfig>> {
        let message = wire::VoteRequest::from(message);
        let option = RPCOption::new(VOTE_TIMEOUT);
        let answer: wire::VoteResponse = call!(self, vote, &message, option, Vote)?;
        self.check_term(answer.vote)?;
        if answer.vote_granted {
            self.network.promises.note(self.target, message.vote, None);
        }
        Ok(answer.into())
    }

    async fn pre_vote(
        &mut self,
        message: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RPCError<TypeConfig>> {
        let message = wire::VoteRequest::from(message);
        let answer: wire::VoteResponse = call!(self, pre_vote, &message, option, Vote)?;
        self.check_term(answer.vote).map(|()| answer.into())
    }

    async fn transfer_leader(
        &mut self,
        message: TransferLeaderRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<TypeConfig>, RPCError<TypeConfig>> {
        let message = wire::TransferRequest::from(message);
        let answer: wire::TransferResponse =
            call!(self, transfer_leader, &message, option, TransferLeader)?;
        Ok(answer.map_err(Into::into))
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<TypeConfig>, StreamingError<TypeConfig>> {
        let (ends, transfers) = ((self.network.me, self.target), self.network.transfers.clone());
        let (network, peer) = (&self.network, self.client(Lane::Bulk)?);
        let sent = if network.own_kind == NodeKind::Witness || network.kinds.is_witness(ends.1) {
            sealed::sender::Sender { network, ends, vote, snapshot }.send(peer).boxed()
        } else {
            SnapshotSender { ends, vote, snapshot, transfers }.send(peer).boxed()
        };
        tokio::select! {
            biased;
            closed = cancel => Err(StreamingError::Closed(closed)),
            answer = sent => Ok(answer.map_err(|status| self.failed(status))?.into()),
        }
    }

    fn backoff(&self) -> Option<Backoff> {
        Some(Backoff::new((1..).map(pause)))
    }
}
