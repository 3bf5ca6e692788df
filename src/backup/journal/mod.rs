//! The journal file: the log entries that one node has applied, encrypted under the recovery key.
//!
//! ```text
//! watchword journal 1
//! {"cluster": …}                          the header: one line of JSON, in the clear
//! length, !length, CRC-32, sealed bytes   a frame with the keys
//! length, !length, CRC-32, sealed bytes   a mark: where the file begins
//! …                                       batches: any number of frames with entries, then a mark
//! ```
//!
//! Each frame is sealed for its offset in this very file, so none can be moved, exchanged or left out. Only
//! the end can be cut off, which looks like a crash. All marks are equally long, so the last one is found
//! without reading the file.

mod encoder;
#[cfg(test)]
mod golden;
mod reader;

use std::sync::Arc;

pub use encoder::Encoder;
pub use reader::{Frame, JournalError, JournalSpan, Reader, read_header, spans};
use serde::{Deserialize, Serialize};
use watchword_base::clock::parse_rfc3339;
use watchword_core::State;
use watchword_core::history::Digest;
use watchword_core::node::NodeId;
use watchword_core::sha256::Sha256;
use watchword_core::time::Timestamp;
use watchword_keys::{KeyError, Owner, PassphraseKey, RecoveryKey};
use zeroize::Zeroizing;

use crate::{FileKind, FileName};

const MAGIC: &str = "watchword journal 1\n";
/// The first byte of each kind of frame.
const KEYS: u8 = 0;
const ENTRIES: u8 = 1;
const MARK: u8 = 2;
/// A length, its complement and a checksum. Without the complement, a damaged length would look like an end
/// that was cut off.
const FRAME_HEAD_BYTES: u64 = 12;

/// The header of a journal, which is not encrypted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct JournalHeader {
    /// The id of the cluster.
    pub cluster: String,
    /// The node that has written it.
    pub node: NodeId,
    /// When it was begun, RFC 3339.
    pub created: String,
    /// The random number in its name, which its copies share.
    pub number: u32,
}

impl JournalHeader {
    /// The name that its node gives the file.
    pub fn file_name(&self) -> FileName {
        let created = parse_rfc3339(&self.created).unwrap_or_default();
        FileName::new(FileKind::Journal(self.number), &self.cluster, self.node, created)
    }
}

/// The keys that a restore needs for the entries of a file.
#[derive(Clone)]
pub struct JournalKeys {
    /// The cluster's data keys. A new one never passes through the log.
    pub data_keys: Zeroizing<Vec<u8>>,
    /// The recovery key of the file before, if that was another. So the current key opens all backups.
    pub earlier: Option<RecoveryKey>,
}

/// A place in the log of a cluster. A node that was reverted uses indexes again, but has another history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Position {
    /// The cluster's epoch.
    pub epoch: u64,
    /// The index of the last entry.
    pub index: u64,
    /// The state's time.
    pub time: Timestamp,
    /// The number of audit and sign-in records.
    pub records: u64,
    /// Their digest.
    pub digest: Digest,
}

impl Position {
    /// That of `state`, whose last entry has `index`.
    pub fn of(index: u64, state: &State) -> Self {
        Self {
            epoch: state.nodes().epoch(),
            index,
            time: state.time(),
            records: state.history().next(),
            digest: state.history().digest(),
        }
    }

    /// Whether it comes after `other`.
    pub fn is_after(&self, other: &Self) -> bool {
        (self.epoch, self.index) > (other.epoch, other.index)
    }
}

/// How far a journal has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Mark {
    /// Where a replay must be.
    pub position: Position,
    /// The cluster had decided nothing else by this time, because the node was in contact with a quorum.
    pub complete_until: Timestamp,
}

impl Mark {
    const BYTES: usize = 5 * 8 + 32;

    fn encode(&self) -> Vec<u8> {
        let Position { epoch, index, time, records, digest } = self.position;
        let numbers = [epoch, index, time.0, records, self.complete_until.0];
        numbers.into_iter().flat_map(u64::to_be_bytes).chain(digest.0).collect()
    }

    fn decode(bytes: &[u8]) -> Option<Self> {
        let (numbers, digest) = bytes.split_last_chunk::<32>()?;
        let numbers: [[u8; 8]; 5] = numbers.as_chunks::<8>().0.try_into().ok()?;
        let [epoch, index, time, records, complete_until] = numbers.map(u64::from_be_bytes);
        let position =
            Position { epoch, index, time: Timestamp(time), records, digest: Digest(*digest) };
        Some(Self { position, complete_until: Timestamp(complete_until) })
    }
}

/// Encrypts the journals of one cluster. Clones are cheap.
#[derive(Clone, Debug)]
pub struct JournalKey(Arc<PassphraseKey>);

impl JournalKey {
    /// The cluster's id is the salt, so a passphrase takes argon2's time once for all files.
    ///
    /// # Errors
    /// When `cluster` is too short for an id.
    pub fn derive(key: &RecoveryKey, cluster: &str) -> Result<Self, KeyError> {
        key.derive(cluster.as_bytes()).map(Arc::new).map(Self)
    }
}

/// The owner of a frame's seal: its offset in the file whose header has the digest `file`.
fn place(file: &[u8; 32], offset: u64) -> Owner {
    let hash = Sha256::new().chain_update(file).chain_update(offset.to_be_bytes()).finalize();
    Owner::BackupPart(hash.first_chunk().copied().unwrap_or_default())
}
