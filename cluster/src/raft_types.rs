//! The types that openraft is instantiated with, under Raft's own short names.
//!
//! Time, tasks and random numbers reach openraft, and this crate, only through [`Runtime`]. A
//! simulation needs no other runtime: it pauses tokio's clock and replaces the random numbers of
//! the C library.

use openraft::alias::{EntryOf, LogIdOf, SnapshotMetaOf, SnapshotOf, StoredMembershipOf, VoteOf};
use watchword_core::Applied;

use crate::log::encoded_command::EncodedCommand;
use crate::log::payload::Payload;
use crate::log::snapshot::SnapshotData;
use crate::state_machine::StateMachine;

/// The source of time, tasks and random numbers.
pub(crate) type Runtime = openraft::impls::TokioRuntime;

pub use watchword_core::node::NodeId;

/// The id of no node.
pub(crate) const NOBODY: NodeId = NodeId::MAX;

openraft::declare_raft_types!(
    /// openraft's type parameters.
    pub(crate) TypeConfig:
        D = EncodedCommand,
        R = Applied,
        NodeId = NodeId,
        Node = openraft::BasicNode,
        Payload = Payload,
        AsyncRuntime = Runtime,
);

/// Term, leader and index: names one entry of the log.
pub(crate) type LogId = LogIdOf<TypeConfig>;
/// The vote of this node, and whether a quorum has given the same one.
pub(crate) type Vote = VoteOf<TypeConfig>;
/// An entry of the log: a command, a membership, or nothing.
pub(crate) type RaftEntry = EntryOf<TypeConfig>;
/// The members of the cluster.
pub(crate) type Membership = openraft::Membership<NodeId, openraft::BasicNode>;
/// A membership and the entry that brought it.
pub(crate) type StoredMembership = StoredMembershipOf<TypeConfig>;
/// The entries that a snapshot covers.
pub(crate) type SnapshotMeta = SnapshotMetaOf<TypeConfig>;
/// A snapshot as openraft hands it around.
pub(crate) type Snapshot = SnapshotOf<TypeConfig, SnapshotData>;
/// A point in time of the runtime.
pub(crate) type Instant = openraft::alias::InstantOf<TypeConfig>;
/// openraft itself.
pub(crate) type Raft = openraft::Raft<TypeConfig, StateMachine>;
