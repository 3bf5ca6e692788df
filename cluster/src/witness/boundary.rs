//! Seals what goes to a witness, and opens and checks what comes from one.
//!
//! Full nodes keep their log and their snapshot in the clear. They seal on the way out, each time
//! anew and under the current data key. A seal opens only at its place: in this cluster and epoch,
//! under this log id, behind this entry. So a witness can hand back what it got, or withhold it,
//! but it cannot change, move or invent anything.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, PoisonError};

use openraft::entry::RaftPayload as _;
use openraft::raft::AppendEntriesRequest;
use serde::Serialize;
use tonic::Status;
use watchword_core::format::codec;
use watchword_core::id::ClusterId;
use watchword_core::mutant::Mutant;
use watchword_core::sha256::sha256;

use super::kind::{NodeKind, ProvedKinds};
use crate::log::payload::{Payload, SealedPayload};
use crate::options::{Opener, Options, Sealer};
use crate::peer::transport::Transport;
use crate::raft_types::{LogId, NodeId, SnapshotMeta, TypeConfig, Vote};
use crate::state_machine::AppliedState;

type Request = AppendEntriesRequest<TypeConfig>;

/// Memory that decoding an opened entry may claim.
const PAYLOAD_MEMORY_MAX: usize = 4 * 1024 * 1024;

/// What a seal is bound to, besides the cluster and its epoch. Witnesses store seals, so the
/// encoding of this must never change.
#[derive(Clone, Copy, Serialize)]
pub(crate) enum Place<'a> {
    /// An entry of the log, and the one before it.
    Entry { id: LogId, previous: Option<LogId> },
    /// One of the `pieces` of a snapshot.
    Piece { snapshot: &'a SnapshotMeta, pieces: u32, number: u32 },
}

/// The boundary between full nodes and witnesses, as this node sees it.
pub(crate) struct Boundary {
    own_kind: NodeKind,
    kinds: ProvedKinds,
    cluster: Option<ClusterId>,
    /// A restored cluster has the same keys and uses log ids again, but in a later epoch.
    epoch: u64,
    seal: Sealer,
    open: Opener,
    view: Arc<AppliedState>,
    /// The problems that were logged, each with its node.
    logged: Mutex<BTreeSet<(NodeId, &'static str)>>,
}

impl Boundary {
    /// The boundary of the node whose state `view` shows.
    pub(crate) fn new(
        options: &Options,
        epoch: u64,
        kinds: ProvedKinds,
        view: Arc<AppliedState>,
    ) -> Self {
        Self {
            own_kind: options.kind(),
            kinds,
            cluster: options.transport.as_ref().map(Transport::cluster),
            epoch,
            seal: options.seal.clone(),
            open: options.open.clone(),
            view,
            logged: Mutex::default(),
        }
    }

    /// Returns `request` as `peer` may get it. Only a proved full node gets entries in the clear.
    pub(crate) fn outgoing(&self, peer: NodeId, mut request: Request) -> Result<Request, Status> {
        if self.own_kind == NodeKind::Witness || Mutant::SendUnsealed.is_active() {
            return Ok(request);
        }
        match self.kinds.of(peer) {
            Some(NodeKind::Witness) => {}
            Some(NodeKind::Full) => return Ok(request),
            None if request.entries.is_empty() => return Ok(request),
            None => {
                return Err(Status::unavailable("the peer has not presented a certificate yet"));
            }
        }
        let mut previous = request.prev_log_id;
        for entry in &mut request.entries {
            let id = entry.log_id;
            let place = Place::Entry { id, previous: previous.replace(id) };
            let plain = codec::encode(&entry.payload);
            let plain = plain.map_err(|error| Status::internal(error.to_string()))?;
            let bytes = self.seal(peer, place, &plain)?;
            let membership = entry.payload.get_membership();
            entry.payload = Payload::Sealed(SealedPayload { bytes, membership });
        }
        Ok(request)
    }

    /// Returns the `request` of `leader` as Raft may see it.
    pub(crate) fn incoming(&self, leader: NodeId, mut request: Request) -> Result<Request, Status> {
        if self.own_kind == NodeKind::Full && !self.kinds.is_witness(leader) {
            return Ok(request);
        }
        self.check_leader(leader, request.vote)?;
        let mut previous = request.prev_log_id;
        for entry in &mut request.entries {
            let id = entry.log_id;
            // openraft relies on this order, and the store would stop without it.
            let follows = previous.map_or(Some(0), |it| it.index.checked_add(1)) == Some(id.index);
            if !follows || previous >= Some(id) || id.leader_id > request.vote.leader_id {
                return Err(self.refusal(leader, "entries are out of order", id));
            }
            let place = Place::Entry { id, previous: previous.replace(id) };
            match (&entry.payload, self.own_kind) {
                (Payload::Sealed(sealed), NodeKind::Full) => {
                    let plain = self.open(leader, place, &sealed.bytes)?;
                    entry.payload = codec::decode::<Payload, PAYLOAD_MEMORY_MAX>(&plain)
                        .map_err(|error| self.refusal(leader, "an entry is malformed", error))?;
                }
                (Payload::Sealed(_) | Payload::Blank, NodeKind::Witness) => {}
                // A blank entry under the log id of a full node would pass for that node's entry.
                (Payload::Blank, NodeKind::Full) if self.is_witness(id.leader_id.node_id) => {}
                _ if Mutant::SendUnsealed.is_active() => {}
                _ => return Err(self.refusal(leader, "an entry is not encrypted", id)),
            }
        }
        Ok(request)
    }

    /// Checks that `vote` says that `sender` leads. openraft takes any vote at its word.
    pub(crate) fn check_leader(&self, sender: NodeId, vote: Vote) -> Result<(), Status> {
        if vote == Vote::new_committed(vote.leader_id.term, sender) {
            return Ok(());
        }
        Err(self.refusal(sender, "the vote belongs to a different node", vote))
    }

    /// Seals `plain` for the witness `peer`.
    pub(crate) fn seal(
        &self,
        peer: NodeId,
        place: Place<'_>,
        plain: &[u8],
    ) -> Result<Vec<u8>, Status> {
        let keys = self.view.facts().data_keys;
        (self.seal)(&keys, name(self.cluster, self.epoch, place)?, plain)
            .map_err(|reason| self.refusal(peer, "cannot encrypt data for a witness", reason))
    }

    /// Opens what the witness `peer` has sent.
    pub(crate) fn open(
        &self,
        peer: NodeId,
        place: Place<'_>,
        sealed: &[u8],
    ) -> Result<Vec<u8>, Status> {
        (self.open)(name(self.cluster, self.epoch, place)?, sealed)
            .map_err(|reason| self.refusal(peer, "cannot decrypt data from a witness", reason))
    }

    /// Logs a `problem` with `node`, and returns the refusal. Calls are repeated all the time, so
    /// each problem is logged once.
    pub(crate) fn refusal(
        &self,
        node: NodeId,
        problem: &'static str,
        detail: impl ToString,
    ) -> Status {
        let detail = detail.to_string();
        if self.logged.lock().unwrap_or_else(PoisonError::into_inner).insert((node, problem)) {
            tracing::warn!(node, detail, "{problem}");
        }
        Status::failed_precondition(format!("{problem}: {detail}"))
    }

    fn is_witness(&self, node: NodeId) -> bool {
        self.kinds.is_witness(node) || self.view.facts().nodes.is_witness(node)
    }
}

/// Returns the 16 bytes that stand for `place` in this `cluster` and `epoch`.
fn name(cluster: Option<ClusterId>, epoch: u64, place: Place<'_>) -> Result<[u8; 16], Status> {
    // Released seals have the byte of this `Some` in their names, and would not open without it.
    let encoded = codec::encode(&(cluster.map(|cluster| cluster.0), epoch, Some(place)));
    let digest = sha256(encoded.map_err(|error| Status::internal(error.to_string()))?);
    let mut name = [0; 16];
    name.iter_mut().zip(digest).for_each(|(to, from)| *to = from);
    Ok(name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::log::block::log_id;

    #[test]
    fn a_place_keeps_the_name_that_released_seals_have() {
        let place = Place::Entry { id: log_id(5, 3, 9), previous: Some(log_id(4, 1, 8)) };
        let name = name(Some(ClusterId([7; 16])), 2, place).expect("encodes");
        // The first half of the SHA-256 of these bytes:
        // 01 | 01, 16 times 07 | 02 | 01 00 | 05 03 09 | 01 04 01 08.
        assert_eq!(u128::from_be_bytes(name), 0x594b_e1ee_f05b_1ec4_9847_b64a_c117_b90e);
    }
}
