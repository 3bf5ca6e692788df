//! Every kind of message that a peer may send, in one list. Only the tests below and `fuzz/` may
//! use it. They pin its bytes, and check that no bytes from a peer can do harm when they are read.

#[cfg(test)]
mod golden;

use bytes::Bytes;
use serde::Serialize;
use serde::de::DeserializeOwned;
use watchword_core::history::Digest;
use watchword_proto::Frame;

use crate::history::HistoryChunk;
use crate::log::encoded_command::EncodedCommand;
use crate::member::address_check::AddressProbe;
use crate::member::health_poll::HealthReport;
use crate::member::split_brain::RecoveryStatus;
use crate::peer::client;
use crate::peer::wire::{
    AppendRequest, AppendResponse, ConflictHint, SnapshotResponse, StreamResponse, TransferRequest,
    TransferResponse, VoteRequest, VoteResponse,
};
use crate::propose::{ProposeError, Proposed};
use crate::raft_types::{NodeId, SnapshotMeta, Vote};
use crate::read::ReadError;
use crate::transfer::archive::Sent;
use crate::transfer::sealed;
use crate::transfer::snapshot_receiver::Step;

/// Reads a message of one kind and encodes it again.
type Reencoder = fn(&Frame) -> Option<Vec<u8>>;

/// The kinds of messages between peers.
const KINDS: [(&str, Reencoder); 28] = [
    ("entries", encoded_again::<AppendRequest>),
    ("answer to entries", encoded_again::<AppendResponse>),
    ("answer to a stream of entries", encoded_again::<StreamResponse>),
    ("conflict hint", encoded_again::<ConflictHint>),
    ("vote request", encoded_again::<VoteRequest>),
    ("vote", encoded_again::<VoteResponse>),
    ("transfer of the lead", encoded_again::<TransferRequest>),
    ("answer to a transfer", encoded_again::<TransferResponse>),
    ("description of a snapshot", encoded_again::<(Vote, SnapshotMeta, u64)>),
    ("step of a snapshot's transfer", encoded_again::<Step>),
    ("step of a sealed snapshot's transfer", encoded_again::<sealed::Step>),
    ("first piece that is lacking", encoded_again::<u32>),
    ("chunks that are lacking", encoded_again::<Vec<bool>>),
    ("answer to a snapshot", encoded_again::<SnapshotResponse>),
    ("proposals", encoded_again::<Vec<EncodedCommand>>),
    ("answer to proposals", encoded_again::<Vec<Result<Proposed, ProposeError>>>),
    ("index to read at", encoded_again::<Result<u64, ReadError>>),
    ("report", encoded_again::<HealthReport>),
    ("address to try", encoded_again::<(NodeId, String)>),
    ("what is at an address", encoded_again::<AddressProbe>),
    ("whether to look first", encoded_again::<bool>),
    ("whether it goes on", encoded_again::<RecoveryStatus>),
    ("range of records that are wanted", encoded_again::<std::ops::Range<u64>>),
    ("records", encoded_again::<HistoryChunk>),
    ("records, or a gap", encoded_again::<Sent>),
    ("digest to sign", encoded_again::<(u64, Digest)>),
    ("signature", encoded_again::<Option<Vec<u8>>>),
    ("whether the history is shared", encoded_again::<Option<bool>>),
];

/// Reads `bytes` as a message of each kind. Returns the kinds that fit, each with the message
/// encoded again; empty where that fails.
pub fn read_as_every_message(bytes: &[u8]) -> Vec<(&'static str, Vec<u8>)> {
    let frame = Frame { data: Bytes::copy_from_slice(bytes), ..Frame::default() };
    KINDS.iter().filter_map(|(kind, again)| Some((*kind, again(&frame)?))).collect()
}

fn encoded_again<T: Serialize + DeserializeOwned>(frame: &Frame) -> Option<Vec<u8>> {
    let message = client::open::<T>(frame).ok()?;
    Some(client::frame(&message).map(|frame| frame.data.to_vec()).unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use watchword_core::format::codec;

    use super::*;

    proptest! {
        #[test]
        fn what_a_peer_sends_is_read_or_refused_and_what_was_read_is_stable(
            bytes in any::<Vec<u8>>(),
        ) {
            // The first byte names the format: few random ones would get past it.
            for bytes in [&bytes[..], &[&[1], &bytes[..]].concat()] {
                for (kind, again) in read_as_every_message(bytes) {
                    let read = read_as_every_message(&again);
                    prop_assert!(read.contains(&(kind, again)), "{}: {:?}", kind, read);
                }
            }
        }
    }

    #[test]
    fn a_number_of_entries_that_cannot_be_there_is_refused_before_memory_is_taken() {
        let claimed = codec::encode(&u64::MAX).expect("encodes");
        assert_eq!(read_as_every_message(&claimed), []);
    }
}
