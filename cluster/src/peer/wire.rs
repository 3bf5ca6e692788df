//! Raft's messages, as nodes send them to each other.
//!
//! openraft changes its message types between versions, but nodes of different releases must
//! understand each other. So no type here may ever change; add a field to `Frame` instead. Votes,
//! log ids and entries remain openraft's types, because the store holds them too.
//! `tests/golden/messages.txt` pins the bytes of both.

use openraft::raft;
use serde::{Deserialize, Serialize};

use crate::raft_types::{LogId, NodeId, RaftEntry, TypeConfig, Vote};

/// A leader's entries, or its heartbeat.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct AppendRequest {
    pub(crate) vote: Vote,
    pub(crate) prev_log_id: Option<LogId>,
    pub(crate) entries: Vec<RaftEntry>,
    pub(crate) leader_commit: Option<LogId>,
    /// Whether a quorum has recently answered the leader, so that it can commit entries.
    pub(crate) has_quorum: bool,
}

impl AppendRequest {
    pub(crate) fn new(request: raft::AppendEntriesRequest<TypeConfig>, has_quorum: bool) -> Self {
        let raft::AppendEntriesRequest { vote, prev_log_id, entries, leader_commit } = request;
        Self { vote, prev_log_id, entries, leader_commit, has_quorum }
    }
}

impl From<AppendRequest> for raft::AppendEntriesRequest<TypeConfig> {
    fn from(request: AppendRequest) -> Self {
        let AppendRequest { vote, prev_log_id, entries, leader_commit, has_quorum: _ } = request;
        Self { vote, prev_log_id, entries, leader_commit }
    }
}

/// The response to an [`AppendRequest`] in a call of its own.
#[derive(Serialize, Deserialize)]
pub(crate) enum AppendResponse {
    Success,
    /// No release sends this. It keeps the numbers of the later variants.
    PartialSuccess(Option<LogId>),
    Conflict,
    HigherVote(Vote),
}

impl From<raft::AppendEntriesResponse<TypeConfig>> for AppendResponse {
    fn from(response: raft::AppendEntriesResponse<TypeConfig>) -> Self {
        match response {
            raft::AppendEntriesResponse::Success => Self::Success,
            raft::AppendEntriesResponse::PartialSuccess(last) => Self::PartialSuccess(last),
            raft::AppendEntriesResponse::Conflict => Self::Conflict,
            raft::AppendEntriesResponse::HigherVote(vote) => Self::HigherVote(vote),
        }
    }
}

impl From<AppendResponse> for raft::AppendEntriesResponse<TypeConfig> {
    fn from(response: AppendResponse) -> Self {
        match response {
            AppendResponse::Success => Self::Success,
            AppendResponse::PartialSuccess(last) => Self::PartialSuccess(last),
            AppendResponse::Conflict => Self::Conflict,
            AppendResponse::HigherVote(vote) => Self::HigherVote(vote),
        }
    }
}

/// The response to an [`AppendRequest`] in a stream: the last entry that the follower has accepted.
pub(crate) type StreamResponse = Result<Option<LogId>, AppendRejection>;

/// Why a follower has rejected entries.
#[derive(Serialize, Deserialize)]
pub(crate) enum AppendRejection {
    /// Its log lacks this entry, which precedes the request's.
    Conflict(LogId),
    HigherVote(Vote),
}

impl From<raft::StreamAppendError<TypeConfig>> for AppendRejection {
    fn from(error: raft::StreamAppendError<TypeConfig>) -> Self {
        match error {
            raft::StreamAppendError::Conflict(log_id) => Self::Conflict(log_id),
            raft::StreamAppendError::HigherVote(vote) => Self::HigherVote(vote),
        }
    }
}

impl From<AppendRejection> for raft::StreamAppendError<TypeConfig> {
    fn from(rejection: AppendRejection) -> Self {
        match rejection {
            AppendRejection::Conflict(log_id) => Self::Conflict(log_id),
            AppendRejection::HigherVote(vote) => Self::HigherVote(vote),
        }
    }
}

/// A candidate's request for a vote or a pre-vote.
#[derive(Serialize, Deserialize)]
pub(crate) struct VoteRequest {
    pub(crate) vote: Vote,
    pub(crate) last_log_id: Option<LogId>,
    /// Whether the leader has asked this candidate to take over.
    pub(crate) leadership_transfer: bool,
}

impl From<raft::VoteRequest<TypeConfig>> for VoteRequest {
    fn from(request: raft::VoteRequest<TypeConfig>) -> Self {
        let raft::VoteRequest { vote, last_log_id, leadership_transfer } = request;
        Self { vote, last_log_id, leadership_transfer }
    }
}

impl From<VoteRequest> for raft::VoteRequest<TypeConfig> {
    fn from(request: VoteRequest) -> Self {
        let VoteRequest { vote, last_log_id, leadership_transfer } = request;
        Self { vote, last_log_id, leadership_transfer }
    }
}

/// The response to a [`VoteRequest`].
#[derive(Serialize, Deserialize)]
pub(crate) struct VoteResponse {
    pub(crate) vote: Vote,
    pub(crate) vote_granted: bool,
    pub(crate) last_log_id: Option<LogId>,
}

impl From<raft::VoteResponse<TypeConfig>> for VoteResponse {
    fn from(response: raft::VoteResponse<TypeConfig>) -> Self {
        let raft::VoteResponse { vote, vote_granted, last_log_id } = response;
        Self { vote, vote_granted, last_log_id }
    }
}

impl From<VoteResponse> for raft::VoteResponse<TypeConfig> {
    fn from(response: VoteResponse) -> Self {
        let VoteResponse { vote, vote_granted, last_log_id } = response;
        Self { vote, vote_granted, last_log_id }
    }
}

/// A leader's request that `successor` campaign at once.
#[derive(Serialize, Deserialize)]
pub(crate) struct TransferRequest {
    /// The leader's vote.
    pub(crate) vote: Vote,
    pub(crate) successor: NodeId,
    /// The entry that the successor must have on its disk.
    pub(crate) last_log_id: Option<LogId>,
}

impl From<raft::TransferLeaderRequest<TypeConfig>> for TransferRequest {
    fn from(request: raft::TransferLeaderRequest<TypeConfig>) -> Self {
        Self {
            vote: *request.from_leader(),
            successor: *request.to_node_id(),
            last_log_id: request.last_log_id().copied(),
        }
    }
}

impl From<TransferRequest> for raft::TransferLeaderRequest<TypeConfig> {
    fn from(request: TransferRequest) -> Self {
        Self::new(request.vote, request.successor, request.last_log_id)
    }
}

/// The response to a [`TransferRequest`].
pub(crate) type TransferResponse = Result<(), TransferRejection>;

/// Why the successor does not campaign.
#[derive(Serialize, Deserialize)]
pub(crate) enum TransferRejection {
    VoteChanged { expected: Vote, actual: Vote },
    LogNotFlushed { expected: Option<LogId>, actual: Option<LogId> },
}

impl From<raft::TransferLeaderError<TypeConfig>> for TransferRejection {
    fn from(error: raft::TransferLeaderError<TypeConfig>) -> Self {
        match error {
            raft::TransferLeaderError::VoteChanged { expected, actual } => {
                Self::VoteChanged { expected, actual }
            }
            raft::TransferLeaderError::LogNotFlushed { expected, actual } => {
                Self::LogNotFlushed { expected, actual }
            }
        }
    }
}

impl From<TransferRejection> for raft::TransferLeaderError<TypeConfig> {
    fn from(rejection: TransferRejection) -> Self {
        match rejection {
            TransferRejection::VoteChanged { expected, actual } => {
                Self::VoteChanged { expected, actual }
            }
            TransferRejection::LogNotFlushed { expected, actual } => {
                Self::LogNotFlushed { expected, actual }
            }
        }
    }
}

/// The response to a complete snapshot.
#[derive(Serialize, Deserialize)]
pub(crate) struct SnapshotResponse {
    /// The receiver's vote.
    pub(crate) vote: Vote,
}

impl From<raft::SnapshotResponse<TypeConfig>> for SnapshotResponse {
    fn from(response: raft::SnapshotResponse<TypeConfig>) -> Self {
        Self { vote: response.vote }
    }
}

impl From<SnapshotResponse> for raft::SnapshotResponse<TypeConfig> {
    fn from(response: SnapshotResponse) -> Self {
        Self::new(response.vote)
    }
}
