//! Cuts a snapshot into chunks that are named by their content.
//!
//! Each node takes its own snapshots, so a new leader has another one than the old leader had. The
//! cuts depend on the content and not on the position (FastCDC). So two snapshots of similar states
//! share most of their chunks, and what a node has got of one counts for the other.

use bytes::Bytes;
use fastcdc::v2020::FastCDC;
use serde::{Deserialize, Serialize};
use watchword_core::sha256::sha256;

/// Lengths of chunks. A login may wait behind one: the average takes 33 ms at 2 Mbit/s.
pub(super) const BYTES_MIN: usize = 4 * 1024;
pub(super) const BYTES_AVERAGE: usize = 8 * 1024;
const BYTES_MAX: usize = 16 * 1024;

/// The name of a chunk: the first 24 bytes of its SHA-256. Users choose some of the content, so it
/// must be out of reach to find two chunks with one name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct ChunkId([u8; 24]);

impl ChunkId {
    /// The name of `chunk`.
    pub(crate) fn of(chunk: &[u8]) -> Self {
        let [id @ .., _, _, _, _, _, _, _, _] = sha256(chunk);
        Self(id)
    }
}

/// The chunks of `snapshot`, in order. Blocks.
pub(super) fn split(snapshot: &Bytes) -> Vec<(ChunkId, Bytes)> {
    let cuts = FastCDC::new(snapshot, BYTES_MIN, BYTES_AVERAGE, BYTES_MAX);
    let chunks = cuts.map(|cut| snapshot.slice(cut.offset..cut.offset + cut.length));
    chunks.map(|chunk| (ChunkId::of(&chunk), chunk)).collect()
}
