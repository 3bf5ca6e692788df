//! The sidecar: a separate file with the least vote and log position that the store must have.
//!
//! The database can silently come back older than the node has acknowledged: after its file was
//! truncated, or an old copy was restored. A node that then votes or acknowledges again breaks
//! Raft. So after every group, and before any answer, the vote and the last log id go into this
//! file. It is synced whenever the database is. A store that is older than its sidecar must not
//! start.
//!
//! There are two slots, each with a sequence number and a checksum. All writes go to one of them
//! until it is synced. So a torn write never damages the last durable marks.

use std::io;

use serde::{Deserialize, Serialize};
use watchword_core::format::codec;

use crate::log::checksum;
use crate::raft_types::{LogId, NodeId, Vote};
use crate::storage::{Folder, PlainFile};

const NAME: &str = "sidecar";
/// Distance of the slots: a page, so that no write touches both.
const SLOT_BYTES: usize = 4096;
const SLOT_COUNT: u64 = 2;

/// The promises of the store: its latest vote and log position.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Marks {
    /// The vote that was given.
    pub(crate) vote: Option<Vote>,
    /// The last entry that was acknowledged.
    pub(crate) last: Option<LogId>,
}

#[derive(Serialize, Deserialize)]
struct Slot {
    sequence: u64,
    node_id: NodeId,
    marks: Marks,
}

/// The open file.
pub(crate) struct Sidecar {
    file: PlainFile,
    node_id: NodeId,
    /// The sequence number of the last slot that was synced.
    sequence: u64,
    /// The marks in that slot; `None` if the other one has later ones.
    durable: Option<Marks>,
}

/// Why the sidecar cannot be used.
#[derive(Debug, thiserror::Error)]
pub(crate) enum SidecarError {
    /// The file is not there.
    #[error("the file is missing")]
    Missing,
    /// Neither slot is whole.
    #[error("both slots are damaged")]
    Damaged,
    /// It belongs to another node.
    #[error("the file belongs to node {0}")]
    WrongNode(NodeId),
    /// The file cannot be read.
    #[error(transparent)]
    Io(#[from] io::Error),
}

impl Sidecar {
    /// Makes the file at full length, so that later writes need no metadata.
    pub(crate) fn create(folder: &Folder, node_id: NodeId, marks: Marks) -> io::Result<()> {
        let file = folder.create(NAME)?;
        file.write(&[0; SLOT_BYTES * SLOT_COUNT as usize], 0)?;
        Self { file, node_id, sequence: 0, durable: None }.write(marks)
    }

    /// Opens the file, and returns the marks of the younger whole slot.
    pub(crate) fn open(folder: &Folder, node_id: NodeId) -> Result<(Self, Marks), SidecarError> {
        let file = folder.open(NAME)?.ok_or(SidecarError::Missing)?;
        file.settle()?;
        let slots = (0..SLOT_COUNT).filter_map(|slot| read_slot(&file, slot));
        let youngest = slots.max_by_key(|slot| slot.sequence).ok_or(SidecarError::Damaged)?;
        if youngest.node_id != node_id {
            return Err(SidecarError::WrongNode(youngest.node_id));
        }
        let Slot { sequence, marks, .. } = youngest;
        Ok((Self { file, node_id, sequence, durable: Some(marks) }, marks))
    }

    /// Replaces the marks durably; does nothing when they are the same.
    pub(crate) fn write(&mut self, marks: Marks) -> io::Result<()> {
        if self.durable != Some(marks) {
            self.note(marks)?;
            self.file.sync()?;
            self.sequence += 1;
            self.durable = Some(marks);
        }
        Ok(())
    }

    /// Replaces the marks without a sync. They outlast the process, but perhaps not a power cut.
    pub(crate) fn note(&mut self, marks: Marks) -> io::Result<()> {
        let sequence = self.sequence + 1;
        let slot = Slot { sequence, node_id: self.node_id, marks };
        let record = checksum::seal(&codec::encode(&slot).map_err(io::Error::other)?);
        let length = u16::try_from(record.len()).map_err(io::Error::other)?;
        let bytes = [length.to_le_bytes().as_slice(), &record].concat();
        self.durable = None;
        self.file.write(&bytes, (sequence % SLOT_COUNT) * SLOT_BYTES as u64)
    }
}

/// The slot, if it is whole. A slot that cannot be read counts as torn.
fn read_slot(file: &PlainFile, slot: u64) -> Option<Slot> {
    let bytes = file.read(slot * SLOT_BYTES as u64, SLOT_BYTES).ok()?;
    let (length, rest) = bytes.split_first_chunk::<2>()?;
    let record = rest.get(..usize::from(u16::from_le_bytes(*length)))?;
    codec::decode::<Slot, SLOT_BYTES>(checksum::open(record)?).ok()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::log::block::log_id;

    fn marks(index: u64) -> Marks {
        Marks { vote: Some(Vote::new(4, 1)), last: Some(log_id(4, 1, index)) }
    }

    #[test]
    fn the_youngest_marks_are_found_again() {
        let dir = tempfile::tempdir().expect("a directory");
        let folder = Folder::Disk(dir.path().to_owned());
        assert!(matches!(Sidecar::open(&folder, 1), Err(SidecarError::Missing)));
        Sidecar::create(&folder, 1, Marks::default()).expect("created");
        let (mut sidecar, _) = Sidecar::open(&folder, 1).expect("opened");
        for index in 0..5 {
            let written = match index % 3 {
                0 => sidecar.write(marks(index)),
                _ => sidecar.note(marks(index)),
            };
            written.expect("written");
            assert_eq!(Sidecar::open(&folder, 1).expect("opened").1, marks(index));
        }
        assert!(matches!(Sidecar::open(&folder, 2), Err(SidecarError::WrongNode(1))));
    }

    proptest! {
        #[test]
        fn a_torn_write_leaves_the_marks_before_it(
            writes in 1u64..6,
            notes in 0u64..4,
            cut in 0usize..100,
            garbage in prop::collection::vec(any::<u8>(), 100),
        ) {
            let dir = tempfile::tempdir().expect("a directory");
            let folder = Folder::Disk(dir.path().to_owned());
            Sidecar::create(&folder, 1, marks(0)).expect("created");
            let (mut sidecar, _) = Sidecar::open(&folder, 1).expect("opened");
            for index in 1..=writes {
                sidecar.write(marks(index)).expect("written");
            }
            for index in 1..=notes {
                sidecar.note(marks(writes + index)).expect("written");
            }
            // What is not synced goes to the older slot, and stops anywhere in it.
            let older = (sidecar.sequence + 1) % SLOT_COUNT;
            sidecar.file.write(&[0; 100], older * SLOT_BYTES as u64).expect("torn");
            sidecar.file.write(&garbage[..cut], older * SLOT_BYTES as u64).expect("torn");
            prop_assert_eq!(Sidecar::open(&folder, 1).expect("opened").1, marks(writes));
            // Without both slots there is nothing to compare.
            std::fs::write(dir.path().join(NAME), []).expect("cut");
            prop_assert!(matches!(Sidecar::open(&folder, 1), Err(SidecarError::Damaged)));
        }
    }
}
