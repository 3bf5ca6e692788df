//! Brings a snapshot to a witness, or from one.
//!
//! The snapshot travels in the pieces in which stores keep it, and each piece has a seal of its
//! own. So a witness needs no more memory for a large snapshot than for a small one. All full nodes
//! encode the state at one entry alike. So the pieces of one snapshot fit together whoever has
//! sealed them, and an attempt continues where the last one ended.

pub(crate) mod receiver;
pub(crate) mod sender;

use serde::{Deserialize, Serialize};

use crate::raft_types::{SnapshotMeta, Vote};
use crate::storage::CHUNK_BYTES;
use crate::witness::boundary::Place;

/// The leader's messages, in their order.
#[derive(Serialize, Deserialize)]
pub(crate) enum Step {
    /// The leader's vote and its snapshot. The answer is the number of the first piece that the
    /// receiver lacks.
    Offer(Vote, Description),
    /// The next piece, in the frame's field `chunk`. The answer is empty.
    Piece,
    /// The answer is Raft's, when the snapshot is installed.
    Install,
}

/// The description of a sealed snapshot.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Description {
    /// The entries that it covers.
    pub(crate) meta: SnapshotMeta,
    /// The number of its pieces.
    pub(crate) pieces: u32,
    /// The id of the data key under which all of them are sealed.
    pub(crate) key: [u8; 4],
}

impl Description {
    /// The place of the piece with this `number`.
    fn place(&self, number: u32) -> Place<'_> {
        Place::Piece { snapshot: &self.meta, pieces: self.pieces, number }
    }
}

/// The length of so many pieces, about.
fn length(pieces: u32) -> u64 {
    u64::from(pieces) * CHUNK_BYTES as u64
}
