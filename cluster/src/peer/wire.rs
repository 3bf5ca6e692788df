//! Raft's messages, as nodes send them to each other.
//!
//! openraft changes its message types between versions, but nodes of different releases must
//! understand each other. So no type here may ever change; add a field to `Frame` instead. Votes,
//! log ids and entries remain openraft's types, because the store holds them too.
//! `tests/golden/messages.txt` pins the bytes of both.

use bytes::Bytes;
use openraft::raft;
use serde::{Deserialize, Serialize};
use tonic::Status;
use watchword_proto::Frame;

use crate::peer::client::{frame, open};
use crate::raft_types::{LogId, NodeId, RaftEntry, TypeConfig, Vote};

/// A leader's entries, or its heartbeat.
#[derive(Serialize, Deserialize)]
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

impl From<raft::AppendResult<TypeConfig>> for AppendResponse {
    fn from(result: raft::AppendResult<TypeConfig>) -> Self {
        match result {
            Ok(_) => Self::Success,
            Err(raft::AppendError::Conflict { .. }) => Self::Conflict,
            Err(raft::AppendError::HigherVote(vote)) => Self::HigherVote(vote),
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

/// Where a follower's log ends, in the field `conflict_hint` beside a conflict. It saves the leader
/// a search by bisection, with a round trip for each step.
pub(crate) type ConflictHint = Vec<LogId>;

/// Encodes a follower's `result` as a [`StreamResponse`].
pub(crate) fn encode_stream_response(
    result: raft::AppendResult<TypeConfig>,
) -> Result<Frame, Status> {
    let mut conflict_hint = Bytes::new();
    let response: StreamResponse = match result {
        Ok(last) => Ok(last),
        Err(raft::AppendError::HigherVote(vote)) => Err(AppendRejection::HigherVote(vote)),
        Err(raft::AppendError::Conflict { log_id, hint }) => {
            if let Some(hint) = hint {
                conflict_hint = frame::<ConflictHint>(&hint.log_ids)?.data;
            }
            Err(AppendRejection::Conflict(log_id))
        }
    };
    Ok(Frame { conflict_hint, ..frame(&response)? })
}

/// The inverse of [`encode_stream_response`].
pub(crate) fn decode_stream_response(
    response: &Frame,
) -> Result<raft::AppendResult<TypeConfig>, Status> {
    Ok(match open::<StreamResponse>(response)? {
        Ok(last) => Ok(last),
        Err(AppendRejection::HigherVote(vote)) => Err(raft::AppendError::HigherVote(vote)),
        Err(AppendRejection::Conflict(log_id)) => {
            Err(raft::AppendError::Conflict { log_id, hint: decode_hint(response)? })
        }
    })
}

fn decode_hint(response: &Frame) -> Result<Option<raft::ConflictHint<TypeConfig>>, Status> {
    if response.conflict_hint.is_empty() {
        return Ok(None);
    }
    let encoded = Frame { data: response.conflict_hint.clone(), ..Frame::default() };
    let log_ids = open::<ConflictHint>(&encoded)?;
    // openraft computes the index after each, and a witness may send anything.
    if log_ids.iter().any(|id| id.index == u64::MAX) {
        return Err(Status::invalid_argument("a conflict hint has an impossible index"));
    }
    Ok(Some(raft::ConflictHint::new(log_ids)))
}

/// A candidate's request for a vote or a pre-vote.
#[derive(Serialize, Deserialize)]
pub(crate) struct VoteRequest {
    pub(crate) vote: Vote,
    pub(crate) last_log_id: Option<LogId>,
    /// Whether the leader has asked this candidate to take over.
    pub(crate) leadership_transfer: bool,
}

impl VoteRequest {
    /// The request for a voter whose vote is `own_vote`. openraft wants to know which leader has
    /// begun a transfer, but the message does not say that. It only matters for reads under a
    /// lease, which we do not make, so it counts as the voter's own leader.
    pub(crate) fn for_voter(self, own_vote: Vote) -> raft::VoteRequest<TypeConfig> {
        let Self { vote, last_log_id, leadership_transfer } = self;
        let leadership_transfer_from = leadership_transfer.then_some(own_vote);
        raft::VoteRequest { vote, last_log_id, leadership_transfer_from }
    }
}

impl From<raft::VoteRequest<TypeConfig>> for VoteRequest {
    fn from(request: raft::VoteRequest<TypeConfig>) -> Self {
        let raft::VoteRequest { vote, last_log_id, leadership_transfer_from } = request;
        Self { vote, last_log_id, leadership_transfer: leadership_transfer_from.is_some() }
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::log::block::log_id;

    fn conflict(hint: Option<ConflictHint>) -> raft::AppendResult<TypeConfig> {
        let hint = hint.map(raft::ConflictHint::new);
        Err(raft::AppendError::Conflict { log_id: log_id(2, 1, 9), hint })
    }

    #[test]
    fn conflict_hint_reaches_the_leader_and_leaves_the_released_bytes_alone() {
        let released = frame(&StreamResponse::Err(AppendRejection::Conflict(log_id(2, 1, 9))));
        let released = released.expect("encodes");
        for hint in [None, Some(vec![]), Some(vec![log_id(1, 1, 4), log_id(2, 1, 7)])] {
            let sent = encode_stream_response(conflict(hint.clone())).expect("encodes");
            assert_eq!(sent.data, released.data);
            assert_eq!(decode_stream_response(&sent).expect("decodes"), conflict(hint));
        }
    }

    #[test]
    fn conflict_hint_with_the_highest_index_is_rejected() {
        let sent = encode_stream_response(conflict(Some(vec![log_id(1, 1, u64::MAX)])));
        decode_stream_response(&sent.expect("encodes")).expect_err("its successor overflows");
    }
}
