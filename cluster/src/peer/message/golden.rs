//! Pins the bytes of every kind of message, so that nodes of different releases understand each other.
//!
//! `tests/golden/messages.txt` has one line for each example. Never change a line that was released.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use openraft::BasicNode;
use openraft::entry::RaftEntry as _;
use watchword_core::command::Checkpoint;
use watchword_core::format::Format;
use watchword_core::time::Timestamp;
use watchword_core::{Applied, Entry};

use super::*;
use crate::log::block::log_id;
use crate::log::payload::{Payload, SealedPayload};
use crate::peer::wire::{AppendRejection, TransferRejection};
use crate::raft_types::{LogId, Membership, RaftEntry, StoredMembership};
use crate::status::Role;
use crate::transfer::chunk::ChunkId;
use crate::transfer::snapshot_receiver::Offer;

const GOLDEN: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/golden/messages.txt");

#[test]
fn every_kind_of_message_keeps_its_released_bytes() {
    let mut examples = Examples::default();
    add_replication(&mut examples);
    add_elections(&mut examples);
    add_snapshots(&mut examples);
    add_proposals_and_reads(&mut examples);
    add_health(&mut examples);
    add_history(&mut examples);
    assert_eq!(examples.kinds, KINDS.iter().map(|(kind, _)| *kind).collect());
    let golden = std::fs::read_to_string(GOLDEN).expect("the golden file");
    assert!(examples.lines == golden, "the messages now have these bytes:\n{}", examples.lines);
}

#[derive(Default)]
struct Examples {
    kinds: BTreeSet<&'static str>,
    lines: String,
}

impl Examples {
    fn add<T: Serialize>(&mut self, kind: &'static str, messages: impl IntoIterator<Item = T>) {
        for message in messages {
            let bytes = client::frame(&message).expect("encodes").data.to_vec();
            let decoded = read_as_every_message(&bytes);
            assert!(decoded.contains(&(kind, bytes.clone())), "{kind} does not decode");
            self.kinds.insert(kind);
            write!(self.lines, "{kind}:").expect("written");
            for byte in bytes {
                write!(self.lines, " {byte:02x}").expect("written");
            }
            self.lines.push('\n');
        }
    }
}

fn leader() -> Vote {
    Vote::new_committed(5, 3)
}

fn candidate() -> Vote {
    Vote::new(6, 2)
}

fn id(index: u64) -> LogId {
    log_id(4, 1, index)
}

/// A joint configuration with a learner.
fn members() -> Membership {
    let nodes = (1..=4).map(|node| (node, BasicNode::new(format!("n{node}"))));
    let voters = vec![[1, 2].into(), [1, 3].into()];
    Membership::new(voters, nodes.collect::<BTreeMap<_, _>>()).expect("valid")
}

fn command() -> EncodedCommand {
    let entry = Entry { time: Timestamp(7), command: Checkpoint.into() };
    EncodedCommand::new(entry, Format::OLDEST).expect("encodes")
}

fn add_replication(examples: &mut Examples) {
    let sealed = SealedPayload { bytes: vec![0xaa, 0xbb], membership: Some(members()) };
    let entries = vec![
        RaftEntry::new(id(301), Payload::Blank),
        RaftEntry::new(id(302), Payload::Normal(command())),
        RaftEntry::new(id(303), Payload::Membership(members())),
        RaftEntry::new(id(304), Payload::Sealed(sealed)),
    ];
    let vote = leader();
    let prev_log_id = Some(id(300));
    let leader_commit = Some(id(9));
    let request = AppendRequest { vote, prev_log_id, entries, leader_commit, has_quorum: true };
    examples.add("entries", [request]);
    let responses = [
        AppendResponse::Success,
        AppendResponse::PartialSuccess(Some(id(8))),
        AppendResponse::Conflict,
        AppendResponse::HigherVote(candidate()),
    ];
    examples.add("answer to entries", responses);
    let responses = [
        Ok(Some(id(8))),
        Err(AppendRejection::Conflict(id(8))),
        Err(AppendRejection::HigherVote(candidate())),
    ];
    examples.add("answer to a stream of entries", responses);
    examples.add("conflict hint", [vec![id(7), id(8)]]);
}

fn add_elections(examples: &mut Examples) {
    let vote = candidate();
    let last_log_id = Some(id(8));
    let request = |leadership_transfer| VoteRequest { vote, last_log_id, leadership_transfer };
    examples.add("vote request", [request(false), request(true)]);
    examples.add("vote", [VoteResponse { vote, vote_granted: true, last_log_id }]);
    let transfer = TransferRequest { vote: leader(), successor: 2, last_log_id };
    examples.add("transfer of the lead", [transfer]);
    let responses = [
        Ok(()),
        Err(TransferRejection::VoteChanged { expected: leader(), actual: vote }),
        Err(TransferRejection::LogNotFlushed { expected: last_log_id, actual: Some(id(7)) }),
    ];
    examples.add("answer to a transfer", responses);
}

fn add_snapshots(examples: &mut Examples) {
    let vote = leader();
    let last_membership = StoredMembership::new(Some(id(7)), members());
    let meta = SnapshotMeta { last_log_id: Some(id(8)), last_membership };
    examples.add("description of a snapshot", [(vote, meta.clone(), 70_000_u64)]);
    let steps = [
        Step::Offer(Offer { vote, meta: meta.clone(), bytes: 70_000, chunks: 9 }),
        Step::Manifest(vec![ChunkId::of(b"chunk")]),
        Step::Chunk,
        Step::Install,
    ];
    examples.add("step of a snapshot's transfer", steps);
    let description = sealed::Description { meta, pieces: 9, key: [1, 2, 3, 4] };
    let steps =
        [sealed::Step::Offer(vote, description), sealed::Step::Piece, sealed::Step::Install];
    examples.add("step of a sealed snapshot's transfer", steps);
    examples.add("first piece that is lacking", [300_u32]);
    examples.add("chunks that are lacking", [vec![true, false]]);
    examples.add("answer to a snapshot", [SnapshotResponse { vote }]);
}

fn add_proposals_and_reads(examples: &mut Examples) {
    let reason = || "why".to_owned();
    examples.add("proposals", [vec![command()]]);
    let outcomes = vec![
        Ok(Proposed { index: 8, applied: Applied::Admitted(4) }),
        Err(ProposeError::NoLeader),
        Err(ProposeError::OutcomeUnknown),
        Err(ProposeError::Overloaded),
        Err(ProposeError::TooLong { bytes: 70_000 }),
        Err(ProposeError::Malformed { reason: reason() }),
        Err(ProposeError::Unfit { reason: reason() }),
        Err(ProposeError::Stopped { reason: reason() }),
    ];
    examples.add("answer to proposals", [outcomes]);
    let indexes = [
        Ok(8_u64),
        Err(ReadError::NoLeader),
        Err(ReadError::NoQuorum),
        Err(ReadError::Lagging),
        Err(ReadError::Stopped { reason: reason() }),
    ];
    examples.add("index to read at", indexes);
}

fn add_health(examples: &mut Examples) {
    let report = |role| HealthReport {
        version: "1.0.0".to_owned(),
        instance: 11,
        role,
        stands: true,
        term: 5,
        applied: 8,
        clock: Timestamp(12),
        checkpoints: vec![(7, [0xcc; 32])],
    };
    let roles = [Role::Leader, Role::Candidate, Role::Follower, Role::Learner, Role::Stopped];
    examples.add("report", roles.map(report));
    examples.add("address to try", [(2_u64, "n2")]);
    examples.add("what is at an address", [Ok(11_u64), Err("why")]);
    examples.add("whether to look first", [true]);
    let status = RecoveryStatus { epoch: 2, decides: false, alone_since: Some(Timestamp(12)) };
    examples.add("whether it goes on", [status]);
}

fn add_history(examples: &mut Examples) {
    let records = || vec![(true, vec![0xaa_u8, 0xbb])];
    examples.add("range of records that are wanted", std::iter::once(8_u64..300));
    examples.add("records", [records()]);
    examples.add("records, or a gap", [Sent::Records(records()), Sent::Gap(8)]);
    examples.add("digest to sign", [(8_u64, Digest([0xdd; 32]))]);
    examples.add("signature", [Some(vec![0xaa_u8, 0xbb]), None]);
    examples.add("whether the history is shared", [Some(false), None]);
}
