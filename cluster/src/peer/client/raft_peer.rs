//! The calls that openraft makes to a peer: entries, heartbeats, votes and snapshots.

use std::io;
use std::pin::Pin;
use std::sync::{Arc, OnceLock, PoisonError};

use futures::{FutureExt, Stream, StreamExt};
use openraft::base::{BoxFuture, BoxStream};
use openraft::errors::{
    NetworkError, RPCError, ReplicationClosed, StreamingError, Timeout, Unreachable,
};
use openraft::network::{Backoff, RPCOption, RPCTypes, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, StreamAppendError,
    StreamAppendResult, TransferLeaderRequest, TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::type_config::TypeConfigExt;
use openraft::{BasicNode, OptionalSend};
use serde::Serialize;
use tonic::{Code, Request, Status};
use watchword_proto::Frame;

use super::connector::{PAUSE_MIN, pause};
use super::{Lane, Network, PeerHandle, frame, open};
use crate::log::snapshot::SnapshotData;
use crate::member::leader_quorum::Quorum;
use crate::peer::heartbeat::{self, Turn};
use crate::peer::log_search::{self, LogSearch};
use crate::peer::wire::{self, AppendRequest};
use crate::raft_types::{NodeId, Snapshot, TypeConfig, Vote};
use crate::transfer::snapshot_sender::SnapshotSender;
use crate::transfer::{entries, sealed, then_failure};
use crate::witness::kind::NodeKind;

impl Network {
    /// A short cut to the end of the log of `node`, if there is one and it saves time.
    fn log_search(&self, node: NodeId) -> Option<LogSearch> {
        let is_far = self.timeouts.round_trips().to(node)? >= log_search::WORTHWHILE;
        self.survey.get()?.applied_by(node).filter(|_| is_far).map(LogSearch::new)
    }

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
    ) -> Result<StreamAppendResult<TypeConfig>, Status> {
        let answer = open::<wire::StreamResponse>(frame)?.map_err(StreamAppendError::from);
        if let Err(StreamAppendError::HigherVote(vote)) = &answer {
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
        let purpose = Purpose::Entries(self.log_search(target));
        RaftPeer { network: self.clone(), target, address: node.addr.clone(), purpose }
    }

    async fn new_heartbeat_client(&mut self, target: NodeId, node: &BasicNode) -> RaftPeer {
        RaftPeer { purpose: Purpose::Heartbeats, ..self.new_client(target, node).await }
    }
}

/// One peer, as openraft calls it.
pub(crate) struct RaftPeer {
    network: Network,
    target: NodeId,
    address: String,
    purpose: Purpose,
}

/// What openraft sends in the streams of one [`RaftPeer`].
enum Purpose {
    Heartbeats,
    /// With the search for the end of the peer's log, while that needs no probe to be sent.
    Entries(Option<LogSearch>),
}

/// The answers to a stream of entries.
type Answers = BoxStream<'static, Result<StreamAppendResult<TypeConfig>, RPCError<TypeConfig>>>;

impl RaftPeer {
    /// Sends the one heartbeat of `input` until it is answered, unless it must be skipped.
    async fn send_heartbeat(
        &mut self,
        mut input: impl Stream<Item = AppendEntriesRequest<TypeConfig>> + Send + Unpin,
        option: RPCOption,
    ) -> Result<Answers, RPCError<TypeConfig>> {
        let Some(request) = input.next().await else { return Ok(futures::stream::empty().boxed()) };
        let (network, target) = (&self.network, self.target);
        let interval = network.timeouts.election(Some(target)).heartbeat;
        // A single call is half as long as a stream, but neither end notes a promise in it.
        let is_routine = network.promises.includes(target, request.vote, request.prev_log_id)
            && network.timeouts.round_trips().to(target).is_some_and(|trip| trip * 2 < interval);
        let single = |request| {
            let (network, address) = (network.clone(), self.address.clone());
            Self { network, target, address, purpose: Purpose::Heartbeats }
                .send_once(request, option)
        };
        match network.turn(target, request.vote.leader_id.term) {
            Some(Turn::Skip) => return Ok(futures::stream::empty().boxed()),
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
        let (copies, _unanswered) = heartbeat::repeat(request, interval);
        let mut answers = self.send_stream(copies).await?.fuse();
        let first = answers.next().await;
        // The other answers say nothing new. But to drop the stream would reset it, and HTTP/2 ends
        // a connection with too many resets.
        drop(TypeConfig::spawn(answers.count()));
        Ok(futures::stream::iter(first).boxed())
    }

    /// Sends `heartbeat` in a call of its own.
    async fn send_once(
        mut self,
        heartbeat: AppendEntriesRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<Answers, RPCError<TypeConfig>> {
        let last = heartbeat.prev_log_id;
        let answer = match (self.append_entries(heartbeat, option).await?, last) {
            (AppendEntriesResponse::Success, _) => Some(Ok(last)),
            (AppendEntriesResponse::HigherVote(vote), _) => {
                Some(Err(StreamAppendError::HigherVote(vote)))
            }
            (AppendEntriesResponse::Conflict, Some(last)) => {
                Some(Err(StreamAppendError::Conflict(last)))
            }
            // No honest peer answers a heartbeat like that.
            (AppendEntriesResponse::Conflict | AppendEntriesResponse::PartialSuccess(_), _) => None,
        };
        Ok(futures::stream::iter(answer.map(Ok)).boxed())
    }

    /// Sends `input`, unless it is a probe that `search` can answer.
    async fn send_or_answer(
        &mut self,
        input: impl Stream<Item = AppendEntriesRequest<TypeConfig>> + Send + Unpin + 'static,
        search: LogSearch,
    ) -> Result<Answers, RPCError<TypeConfig>> {
        let mut input = input.peekable();
        let first = input.next().await;
        // A probe is the only request of its stream.
        let is_alone = matches!(Pin::new(&mut input).peek().now_or_never(), Some(None));
        let probe = first.as_ref().filter(|_| is_alone);
        if let Some((answer, search)) = probe.and_then(|probe| search.answer(probe)) {
            self.purpose = Purpose::Entries(search);
            return Ok(futures::stream::iter([Ok(answer)]).boxed());
        }
        self.send_stream(futures::stream::iter(first).chain(input)).await
    }

    /// Opens a stream for `input`.
    async fn send_stream(
        &mut self,
        input: impl Stream<Item = AppendEntriesRequest<TypeConfig>> + Send + Unpin + 'static,
    ) -> Result<Answers, RPCError<TypeConfig>> {
        let mut client = match self.client(Lane::Urgent) {
            Ok(client) => client,
            Err(unreachable) => {
                // openraft pauses only before a request, so it would try again at once.
                TypeConfig::sleep(PAUSE_MIN).await;
                return Err(unreachable.into());
            }
        };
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
        let answers = match client.append(frames).await {
            Ok(answers) => answers,
            Err(status) => {
                // openraft has not sent a request yet, and would try again at once.
                TypeConfig::sleep(PAUSE_MIN).await;
                return Err(self.failed(status));
            }
        };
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

/// Calls one method with one message, and waits no longer than openraft does.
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
            Err(_) => Err(RPCError::Timeout(Timeout {
                action: RPCTypes::$kind,
                id: peer.target,
                target: peer.target,
                timeout,
            })),
        }
    }};
}

impl RaftNetworkV2<TypeConfig> for RaftPeer {
    type SnapshotData = SnapshotData;

    async fn append_entries(
        &mut self,
        message: AppendEntriesRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<AppendEntriesResponse<TypeConfig>, RPCError<TypeConfig>> {
        let message =
            self.network.append(self.target, message).map_err(|status| self.failed(status))?;
        let answer: wire::AppendResponse =
            call!(self, append_one, &message, option, AppendEntries)?;
        if let wire::AppendResponse::HigherVote(vote) = &answer {
            self.check_term(*vote)?;
        }
        Ok(answer.into())
    }

    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        option: RPCOption,
    ) -> BoxFuture<
        's,
        Result<
            BoxStream<'s, Result<StreamAppendResult<TypeConfig>, RPCError<TypeConfig>>>,
            RPCError<TypeConfig>,
        >,
    >
    where
        S: Stream<Item = AppendEntriesRequest<TypeConfig>> + OptionalSend + Unpin + 'static,
    {
        Box::pin(async move {
            let answers = match &mut self.purpose {
                Purpose::Heartbeats => self.send_heartbeat(input, option).await?,
                Purpose::Entries(search) => {
                    let input = self.network.notices.merged(self.target, input);
                    match search.take() {
                        Some(search) => self.send_or_answer(input, search).await?,
                        None => self.send_stream(input).await?,
                    }
                }
            };
            Ok(answers as BoxStream<'s, _>)
        })
    }

    async fn vote(
        &mut self,
        message: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RPCError<TypeConfig>> {
        let message = wire::VoteRequest::from(message);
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
