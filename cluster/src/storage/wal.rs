//! The write-ahead log (WAL): makes a group of new entries durable with one write and one sync.
//!
//! The database gets the same blocks, but is synced only when this file is full, or when anything
//! else changes. That ends a *round*: the database notes the number of the next one, and the file is
//! overwritten from its beginning. Opening gives the database the blocks of its round again.
//!
//! ```text
//! slot   page | the same page again
//! page   length u16 | crc u32 | round u64 | first slot of its group u64 | commit mark | block | zeros
//! mark   term u64 | leader u64 | index + 1 u64; zeros if there is none
//! ```
//!
//! The file never grows, so a sync writes no metadata. No write touches a page on which an answer
//! relies. A damaged last page would look like a write that a crash has cut off, and its entries
//! would be forgotten. That is why each page is there twice.

use std::io;

use watchword_core::mutant::Mutant;

use super::OpenError;
use super::error::damaged;
use super::folder::{Folder, PlainFile};
use crate::log::block::{BLOCK_BYTES, log_id};
use crate::log::checksum;
use crate::raft_types::LogId;

/// The name of the file, and of the database's record with the round.
pub(super) const NAME: &str = "wal";

const PAGE_BYTES: usize = 4096;
const SLOT_BYTES: usize = 2 * PAGE_BYTES;
/// The numbers of a page between its checksum and its block.
const NUMBERS_BYTES: usize = 5 * 8;
const _: () = assert!(2 + 4 + NUMBERS_BYTES + BLOCK_BYTES <= PAGE_BYTES);

/// The open file.
pub(super) struct Wal {
    file: PlainFile,
    slots: usize,
    /// Round 0 has no pages. So a store that has never had the file differs from one that has lost it.
    round: u64,
    /// The slots that this round has filled.
    used: usize,
    /// The blocks of the next group; `None` if the database must be synced for it.
    group: Option<Vec<Vec<u8>>>,
}

/// What the current round has made durable.
#[derive(Default)]
pub(super) struct WalContent {
    /// The blocks, in order.
    pub(super) blocks: Vec<Vec<u8>>,
    /// The latest commit mark.
    pub(super) committed: Option<LogId>,
}

impl Wal {
    /// Opens the file of a database that is in `round`, or makes it.
    pub(super) fn open(
        folder: &Folder,
        round: u64,
        failed: impl Fn(io::Error) -> OpenError,
    ) -> Result<(Self, WalContent), OpenError> {
        let slots = match folder {
            // More would save few syncs, and make logins wait longer for each of them.
            Folder::Disk(_) => 128,
            // A simulation is short, and should see many rounds.
            Folder::Drive(_) => 8,
        };
        let length = slots * SLOT_BYTES;
        let found = folder.open(NAME).map_err(&failed)?;
        let bytes = match &found {
            Some(file) => file.settle().and_then(|()| file.read(0, length)).map_err(&failed)?,
            None => Vec::new(),
        };
        let (file, content) = match found.filter(|_| bytes.len() == length) {
            Some(file) => (file, read(&bytes, round)?),
            None if round == 0 => (create(folder, length).map_err(&failed)?, WalContent::default()),
            None => return Err(damaged("the write-ahead log", "file missing or truncated")),
        };
        folder.sync_names().map_err(&failed)?;
        // A crash may have left a part of a group. So the first commit begins a new round.
        Ok((Self { file, slots, round, used: 0, group: None }, content))
    }

    /// Adds a block to the next group.
    pub(super) fn add(&mut self, block: &[u8]) {
        match &mut self.group {
            Some(group) if block.len() <= BLOCK_BYTES && self.used + group.len() < self.slots => {
                group.push(block.to_vec());
            }
            _ => self.bypass(),
        }
    }

    /// Notes that the next group has something that only the database can make durable.
    pub(super) fn bypass(&mut self) {
        self.group = None;
    }

    /// Begins another group. Returns the blocks of the last one, if they are all that it consists of.
    pub(super) fn take_group(&mut self) -> Option<Vec<Vec<u8>>> {
        self.group.replace(Vec::new()).filter(|blocks| !blocks.is_empty())
    }

    /// Writes a group durably.
    pub(super) fn write(&mut self, blocks: &[Vec<u8>], committed: Option<LogId>) -> io::Result<()> {
        let mut bytes = Vec::with_capacity(blocks.len() * SLOT_BYTES);
        for block in blocks {
            let page = WalPage { round: self.round, group: self.used as u64, committed, block };
            let start = bytes.len();
            page.encode(&mut bytes);
            bytes.extend_from_within(start..);
        }
        self.file.write(&bytes, (self.used * SLOT_BYTES) as u64)?;
        self.used += blocks.len();
        self.file.sync()
    }

    /// Overwrites the pages of all earlier rounds. The current one must be empty.
    pub(super) fn clear(&mut self) -> io::Result<()> {
        self.file.write(&vec![0; self.slots * SLOT_BYTES], 0)?;
        self.file.sync()
    }

    /// Ends the round, and returns the number of the next one. The database must have that number
    /// durably before the next write. An empty round ends too: so each page shows which sync of the
    /// database came before it.
    pub(super) fn end_round(&mut self) -> u64 {
        self.used = 0;
        self.round += 1;
        self.round
    }
}

/// Makes the file at full length.
fn create(folder: &Folder, length: usize) -> io::Result<PlainFile> {
    let file = folder.create(NAME)?;
    file.write(&vec![0; length], 0)?;
    file.sync().map(|()| file)
}

/// Finds the pages of `round`. Only the last group may lack some: a crash has cut its write off.
fn read(bytes: &[u8], round: u64) -> Result<WalContent, OpenError> {
    let mut content = WalContent::default();
    for (number, slot) in bytes.chunks(SLOT_BYTES).enumerate() {
        let pages = slot.chunks(PAGE_BYTES).filter_map(WalPage::decode);
        let Some(page) = pages.max_by_key(|page| page.round) else { continue };
        if page.round > round {
            if Mutant::AcceptRolledBack.is_active() {
                break;
            }
            return Err(OpenError::RolledBack {
                record: "write-ahead log generation",
                found: round.to_string(),
                promised: page.round.to_string(),
            });
        }
        let whole = content.blocks.len();
        if page.round == round && page.group > whole as u64 {
            return Err(damaged("the write-ahead log", format!("block {whole} is missing")));
        }
        if page.round == round && number == whole {
            content.blocks.push(page.block.to_vec());
            content.committed = page.committed;
        }
    }
    Ok(content)
}

struct WalPage<'a> {
    round: u64,
    /// The first slot of its group. All before it were durable when this page was written.
    group: u64,
    committed: Option<LogId>,
    block: &'a [u8],
}

impl<'a> WalPage<'a> {
    /// Appends the page to `bytes`.
    fn encode(&self, bytes: &mut Vec<u8>) {
        let start = bytes.len();
        let length = u16::try_from(4 + NUMBERS_BYTES + self.block.len()).unwrap_or(u16::MAX);
        bytes.extend_from_slice(&length.to_le_bytes());
        bytes.extend_from_slice(&[0; 4]);
        let mark = |id: LogId| [id.leader_id.term, id.leader_id.node_id, id.index + 1];
        for number in
            [self.round, self.group].into_iter().chain(self.committed.map_or([0; 3], mark))
        {
            bytes.extend_from_slice(&number.to_le_bytes());
        }
        bytes.extend_from_slice(self.block);
        checksum::seal_in_place(bytes.get_mut(start + 2..).unwrap_or_default());
        // Without optimisation, `resize` may write byte by byte, which would distort the counts of
        // instructions.
        bytes.extend_from_slice([0; PAGE_BYTES].get(bytes.len() - start..).unwrap_or_default());
    }

    /// The page, if it is whole.
    fn decode(page: &'a [u8]) -> Option<Self> {
        let (length, rest) = page.split_first_chunk::<2>()?;
        let record = checksum::open(rest.get(..usize::from(u16::from_le_bytes(*length)))?)?;
        let (numbers, block) = record.split_at_checked(NUMBERS_BYTES)?;
        let numbers: [[u8; 8]; 5] = numbers.as_chunks::<8>().0.try_into().ok()?;
        let [round, group, term, leader, end] = numbers.map(u64::from_le_bytes);
        let committed = end.checked_sub(1).map(|index| log_id(term, leader, index));
        Some(Self { round, group, committed, block })
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn a_page_is_read_as_it_was_written(
            (round, group) in any::<(u64, u64)>(),
            committed in prop::option::of((any::<u64>(), any::<u64>(), 0..u64::MAX)),
            block in prop::collection::vec(any::<u8>(), 0..=BLOCK_BYTES),
        ) {
            let committed = committed.map(|(term, leader, index)| log_id(term, leader, index));
            let mut bytes = Vec::new();
            WalPage { round, group, committed, block: &block }.encode(&mut bytes);
            prop_assert_eq!(bytes.len(), PAGE_BYTES);
            let page = WalPage::decode(&bytes).expect("whole");
            prop_assert_eq!((page.round, page.group, page.committed), (round, group, committed));
            prop_assert_eq!(page.block, block.as_slice());
        }

        #[test]
        fn what_is_no_page_is_passed_over(bytes in any::<Vec<u8>>()) {
            prop_assert!(read(&bytes, 1).expect("no page").blocks.is_empty());
        }
    }
}
