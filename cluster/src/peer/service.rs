//! The calls that this node answers for its peers.
//!
//! The transport has checked who makes each call. A removed node gets only the answer that it was
//! removed, but not before it is out of the membership: until then the cluster may need its vote to
//! remove it. If a node knows of a later epoch than its own, it serves no other node: two nodes
//! that were left behind must not continue to decide with each other.
//!
//! `witness::allow_list` has refused the calls that are not for witnesses, before they come here.

use std::pin::Pin;
use std::sync::atomic::Ordering;
use std::sync::{Arc, OnceLock};

use futures::{Stream, StreamExt};
use openraft::raft::{AppendEntriesRequest, VoteRequest, VoteResponse};
use tonic::{Request, Response, Status, Streaming};
use watchword_core::history::Digest;
use watchword_core::mutant::Mutant;
use watchword_proto::Frame;
use watchword_proto::peer_server::Peer;

use crate::Cluster;
use crate::blocking::off_thread;
use crate::log::block::log_id;
use crate::member::{divergence, rollback_guard};
use crate::peer::client::{self, frame, open};
use crate::peer::transport::Caller;
use crate::peer::wire;
use crate::raft_types::{LogId, NodeId, TypeConfig, Vote};
use crate::transfer::{Frames, archive, sealed, snapshot_receiver, then_failure};
use crate::witness::kind::NodeKind;

/// The answers of this node in one call.
type Answers = Pin<Box<dyn Stream<Item = Result<Frame, Status>> + Send>>;

/// The service on this node's replica.
pub(crate) struct PeerService(pub(crate) Cluster);

/// The answer to a node that was removed.
pub(crate) const REMOVED: &str = "this node was removed from the cluster";

/// The same, with what its operator can do.
pub(crate) const REMOVED_FOR_GOOD: &str =
    "this node was removed from the cluster; empty its data directory to join again";

/// The same for a witness, whose data nobody can read.
pub(crate) const REMOVED_WITNESS: &str = "this node was removed from the cluster; empty its data directory and join again with a join \
 token from: watchword token create --witness";

/// The same for a node whose data can still be read.
pub(crate) const LEFT_BEHIND: &str = "this node was removed from the cluster; its data is still readable on this host; review the \
 lost changes with `watchword audit --lost`, then empty its data directory and run: watchword \
 join";

/// The answer of a node whose store is older than what it has acknowledged.
const OUTDATED: &str = "this node's data is outdated";

impl PeerService {
    /// The member that calls.
    fn member<T>(&self, request: &Request<T>) -> Result<NodeId, Status> {
        let (node, kind) = match request.extensions().get::<Caller>() {
            Some(&Caller::Node(node)) => (node, NodeKind::Full),
            Some(&Caller::Witness(node)) => (node, NodeKind::Witness),
            Some(Caller::Token(_)) | None => {
                return Err(Status::permission_denied("only cluster members are allowed"));
            }
        };
        let theirs = client::epoch_of(request.metadata())
            .ok_or_else(|| Status::invalid_argument("the epoch is missing"))?;
        self.check_epoch(node, kind, theirs)?;
        self.admit(node, theirs)?;
        // Only now: in an earlier epoch, its id may have been that of another node.
        let noted = self.0.inner.network.kinds().note(node, kind);
        noted.map_err(|error| Status::permission_denied(error.to_string()))?;
        if !self.0.keeps(node, rollback_guard::reminded(request.metadata())) {
            return Err(Status::failed_precondition(OUTDATED));
        }
        Ok(node)
    }

    /// Refuses a later epoch that must not end this node: that of a witness, and on a witness that
    /// of a stranger. A witness has no record that would tell it who was removed.
    fn check_epoch(&self, node: NodeId, kind: NodeKind, theirs: u64) -> Result<(), Status> {
        let network = &self.0.inner.network;
        if theirs <= network.epoch() {
            return Ok(());
        }
        if kind == NodeKind::Full && (!self.0.runs_as_witness() || self.0.is_member(node)) {
            return Ok(());
        }
        Err(network.boundary().refusal(
            node,
            "a later epoch counts only from a full member",
            theirs,
        ))
    }

    /// Reads and checks the entries of `leader`, and notes what the message says of it.
    async fn entries(
        &self,
        leader: NodeId,
        message: &Frame,
    ) -> Result<AppendEntriesRequest<TypeConfig>, Status> {
        let (network, contact) = (&self.0.inner.network, &self.0.inner.contact);
        let request = open::<wire::AppendRequest>(message)?;
        let has_quorum = request.has_quorum;
        network.check_term(leader, request.vote)?;
        let request = network.boundary().incoming(leader, request.into())?;
        self.0.check_entries(&request).await?;
        if network.kinds().is_witness(leader) {
            // It decides nothing, so nobody may forward to it, or wait for what it calls committed.
            contact.note(leader, 0, false);
        } else {
            contact.note(leader, request.leader_commit.map_or(0, |id| id.index), has_quorum);
        }
        Ok(request)
    }

    /// Reads the request of the candidate `node`, if this node may consider it now.
    async fn candidacy(
        &self,
        node: NodeId,
        message: Frame,
    ) -> Result<VoteRequest<TypeConfig>, Status> {
        let mut request = open::<wire::VoteRequest>(&message)?;
        self.0.inner.network.check_term(node, request.vote)?;
        let is_own = request.vote == Vote::new(request.vote.leader_id.term, node);
        if !is_own && self.0.inner.network.kinds().is_witness(node) {
            return Err(Status::invalid_argument("a witness can request votes only for itself"));
        }
        if Mutant::WitnessVotesBlindly.is_active() && self.0.runs_as_witness() {
            request.last_log_id = Some(log_id(u64::MAX, 0, 0));
        }
        self.check_may_vote(&request)?;
        let own_vote = self.0.end_lease().await.map_err(stopped)?;
        Ok(request.for_voter(own_vote))
    }

    /// Encodes the answer to the candidate `node`, whose log ends with `last`.
    fn verdict(
        &self,
        node: NodeId,
        last: Option<LogId>,
        answer: VoteResponse<TypeConfig>,
    ) -> Result<Response<Frame>, Status> {
        let is_full = !self.0.inner.network.kinds().is_witness(node);
        if self.0.runs_as_witness() && is_full && answer.last_log_id > last {
            self.0.note_refused(node);
        }
        frame(&wire::VoteResponse::from(answer)).map(Response::new)
    }

    /// The member that calls, and its messages. A transfer may take hours, so the member must be
    /// admitted again for each message.
    fn transfer(&self, request: Request<Streaming<Frame>>) -> Result<(NodeId, Frames), Status> {
        let node = self.member(&request)?;
        let (service, epoch) = (Self(self.0.clone()), self.0.inner.network.epoch());
        let frames = request.into_inner().map(move |frame| service.admit(node, epoch).and(frame));
        Ok((node, frames.boxed()))
    }

    /// Whether this node may consider the candidate of `request` now.
    fn check_may_vote(&self, request: &wire::VoteRequest) -> Result<(), Status> {
        // A vote that it has forgotten would be a second one in the same term.
        if !self.0.inner.survey.has_heard_quorum() {
            let reason = "the node is starting and verifying that its data is current";
            return Err(Status::unavailable(reason));
        }
        if self.0.is_led() && !request.leadership_transfer {
            return Err(Status::unavailable("the node is still in contact with its leader"));
        }
        Ok(())
    }

    /// Whether `node`, which is in epoch `theirs`, is served.
    fn admit(&self, node: NodeId, theirs: u64) -> Result<(), Status> {
        let inner = &self.0.inner;
        if inner.stopping.load(Ordering::Relaxed) {
            return Err(Status::failed_precondition("this node is shutting down"));
        }
        if inner.network.forgotten().is_some() {
            return Err(Status::failed_precondition(OUTDATED));
        }
        if inner.network.has_diverged() {
            return Err(Status::failed_precondition(divergence::REFUSAL));
        }
        // This comes first: a node that this one knows to be removed may have lost its key, so its
        // epoch does not count.
        if self.has_left(node) {
            return Err(inner.network.refusal());
        }
        if theirs > inner.network.epoch() {
            // It is this node that was removed.
            inner.network.note_epoch(theirs);
            return Err(Status::failed_precondition(REMOVED));
        }
        if inner.network.is_fenced() || theirs < inner.network.epoch() {
            return Err(inner.network.refusal());
        }
        Ok(())
    }

    /// Whether `node` was removed and is out of the membership.
    fn has_left(&self, node: NodeId) -> bool {
        self.0.inner.view.facts().nodes.is_removed(node) && !self.0.is_member(node)
    }
}

fn stopped(error: impl ToString) -> Status {
    Status::unavailable(error.to_string())
}

#[tonic::async_trait]
impl Peer for PeerService {
    type AppendStream = Answers;
    type OfferSnapshotStream = Answers;
    type SealedSnapshotStream = Answers;
    type StreamHistoryStream = Answers;

    async fn append(
        &self,
        request: Request<Streaming<Frame>>,
    ) -> Result<Response<Self::AppendStream>, Status> {
        let node = self.member(&request)?;
        let (receiver, epoch) = (self.0.clone(), self.0.inner.network.epoch());
        let appends = request.into_inner().then(move |next: Result<Frame, Status>| {
            let service = Self(receiver.clone());
            async move {
                let frame = service.admit(node, epoch).and(next)?;
                service.entries(node, &frame).await
            }
        });
        // All requests of a stream are made under one vote.
        let vote = Arc::new(OnceLock::new());
        let refusal = Arc::new(OnceLock::new());
        let (asked, refused) = (vote.clone(), refusal.clone());
        // A stream gives errors for ever after its first one: it must end there.
        let requests = appends.boxed().scan((), move |(), append| {
            match &append {
                Ok(append) => {
                    asked.get_or_init(|| append.vote);
                }
                Err(error) => {
                    tracing::debug!(node, %error, "a stream of entries ended");
                    refused.get_or_init(|| error.clone());
                }
            }
            futures::future::ready(append.ok())
        });
        let answers = self.0.inner.raft.stream_append(Box::pin(requests));
        let cluster = self.0.clone();
        let answers = answers.map(move |answer| {
            let answer = answer.map_err(stopped)?;
            if let (Ok(last), Some(vote)) = (&answer, vote.get()) {
                cluster.inner.given.note(node, *vote, *last);
            }
            wire::encode_stream_response(answer)
        });
        Ok(Response::new(then_failure(answers, refusal)))
    }

    async fn append_one(&self, request: Request<Frame>) -> Result<Response<Frame>, Status> {
        let node = self.member(&request)?;
        let append = self.entries(node, request.get_ref()).await?;
        let answer = self.0.inner.raft.append_entries(append).await.map_err(stopped)?;
        frame(&wire::AppendResponse::from(answer)).map(Response::new)
    }

    async fn vote(&self, request: Request<Frame>) -> Result<Response<Frame>, Status> {
        let node = self.member(&request)?;
        let request = self.candidacy(node, request.into_inner()).await?;
        let (vote, last) = (request.vote, request.last_log_id);
        let answer = self.0.inner.raft.vote(request).await.map_err(stopped)?;
        if answer.vote_granted {
            self.0.inner.given.note(node, vote, None);
        }
        self.verdict(node, last, answer)
    }

    async fn pre_vote(&self, request: Request<Frame>) -> Result<Response<Frame>, Status> {
        let node = self.member(&request)?;
        let request = self.candidacy(node, request.into_inner()).await?;
        let last = request.last_log_id;
        let answer = self.0.inner.raft.pre_vote(request).await.map_err(stopped)?;
        self.verdict(node, last, answer)
    }

    async fn transfer_leader(&self, request: Request<Frame>) -> Result<Response<Frame>, Status> {
        let node = self.member(&request)?;
        let request = open::<wire::TransferRequest>(request.get_ref())?;
        if self.0.inner.network.kinds().is_witness(node) {
            self.0.inner.network.boundary().check_leader(node, request.vote)?;
        }
        let answer =
            self.0.inner.raft.handle_transfer_leader(request.into()).await.map_err(stopped)?;
        frame(&answer.map_err(wire::TransferRejection::from)).map(Response::new)
    }

    async fn offer_snapshot(
        &self,
        request: Request<Streaming<Frame>>,
    ) -> Result<Response<Answers>, Status> {
        let (leader, steps) = self.transfer(request)?;
        Ok(Response::new(Box::pin(snapshot_receiver::receive(self.0.clone(), leader, steps))))
    }

    async fn sealed_snapshot(
        &self,
        request: Request<Streaming<Frame>>,
    ) -> Result<Response<Answers>, Status> {
        let (leader, steps) = self.transfer(request)?;
        Ok(Response::new(Box::pin(sealed::receiver::receive(self.0.clone(), leader, steps))))
    }

    async fn propose(&self, request: Request<Frame>) -> Result<Response<Frame>, Status> {
        let node = self.member(&request)?;
        let entries = open(request.get_ref())?;
        let outcomes = self.0.propose_forwarded(entries).await;
        if let Some(last) = outcomes.iter().flatten().map(|proposed| proposed.index).max() {
            self.0.inner.network.notices().note_awaited(node, last);
        }
        frame(&outcomes).map(Response::new)
    }

    async fn read_index(&self, request: Request<Frame>) -> Result<Response<Frame>, Status> {
        let node = self.member(&request)?;
        let read = self.0.read_index().await;
        if let Ok(index) = &read {
            self.0.inner.network.notices().note_awaited(node, *index);
        }
        frame(&read).map(Response::new)
    }

    async fn survey(&self, request: Request<Frame>) -> Result<Response<Frame>, Status> {
        let node = self.member(&request)?;
        let mut answer = Response::new(self.0.answer_to(node, request.into_inner())?);
        let reminder = self.0.inner.network.promises().reminder(node);
        rollback_guard::remind(answer.metadata_mut(), reminder);
        Ok(answer)
    }

    async fn try_address(&self, request: Request<Frame>) -> Result<Response<Frame>, Status> {
        self.member(&request)?;
        let (node, address) = open::<(NodeId, String)>(request.get_ref())?;
        frame(&self.0.reach(node, &address).await).map(Response::new)
    }

    async fn goes_on(&self, request: Request<Frame>) -> Result<Response<Frame>, Status> {
        let Some(&Caller::Node(node)) = request.extensions().get::<Caller>() else {
            return Err(Status::permission_denied("only cluster nodes are allowed"));
        };
        if let Some(theirs) = client::epoch_of(request.metadata()) {
            // If this node was left behind, `admit` records that. The answer is the same.
            let checked = self.check_epoch(node, NodeKind::Full, theirs);
            drop(checked.and_then(|()| self.admit(node, theirs)));
        }
        if open::<bool>(request.get_ref())? && self.0.was_recovered_without(node) {
            self.0.check_split_brain(false).await;
        }
        frame(&self.0.goes_on()).map(Response::new)
    }

    async fn stream_history(
        &self,
        request: Request<Streaming<Frame>>,
    ) -> Result<Response<Answers>, Status> {
        let (_, frames) = self.transfer(request)?;
        Ok(Response::new(Box::pin(archive::serve(self.0.clone(), frames))))
    }

    async fn sign_history(&self, request: Request<Frame>) -> Result<Response<Frame>, Status> {
        self.member(&request)?;
        let (records, digest) = open::<(u64, Digest)>(request.get_ref())?;
        frame(&self.0.sign_history(records, digest).await).map(Response::new)
    }

    async fn shares_history(&self, request: Request<Frame>) -> Result<Response<Frame>, Status> {
        let Some(Caller::Node(_)) = request.extensions().get::<Caller>() else {
            return Err(Status::permission_denied("only cluster nodes are allowed"));
        };
        let (records, digest) = open::<(u64, Digest)>(request.get_ref())?;
        frame(&self.0.shares_history(records, digest).await).map(Response::new)
    }

    async fn hold_key(&self, request: Request<Frame>) -> Result<Response<Frame>, Status> {
        self.member(&request)?;
        let (keep, key) = (self.0.inner.keep_key.clone(), request.into_inner().data);
        let kept = off_thread(move || keep(&key)).await.map_err(stopped)?;
        kept.map_err(Status::failed_precondition)?;
        frame(&()).map(Response::new)
    }
}
