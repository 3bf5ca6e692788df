//! The index of a complete piece: which records have a certain key, and where records begin.
//!
//! It is derived from the piece. If it is missing or damaged, it is made again.
//!
//! A posting is the hash of a key and the number of a record in the piece. Postings are sorted in
//! runs, so that memory stays small while an index is made. A run is divided into blocks. The foot
//! has the first hash of each block, so that a search reads the foot and one block of each run.
//!
//! ```text
//! blocks      4 bytes CRC-32, then up to 511 postings: 4 bytes record, 4 bytes hash
//! places      for each: 4 bytes records before it, 4 bytes bytes before it
//! runs        for each: 4 bytes number of postings
//! hashes      for each block: 4 bytes
//! end         4 bytes each: records and bytes of the piece; numbers of places, runs and blocks;
//!             CRC-32 from the places on
//! ```

use std::ops::{ControlFlow, Range};

use crate::files::{File, Files};
use crate::piece::{Pages, Position};
use crate::{Error, Keys, Order};

const CHECK_BYTES: usize = 4;
const POSTING_BYTES: usize = 8;
const BLOCK_POSTINGS: usize = 511;
const BLOCK_BYTES: usize = CHECK_BYTES + BLOCK_POSTINGS * POSTING_BYTES;
/// A run with this many postings is full. They take 384 KiB of memory.
const RUN_POSTINGS: usize = 48 << 10;
const END_BYTES: usize = 24;
/// Most feet are shorter, so one read is enough.
const FOOT_READ_BYTES: usize = 4096;
/// A foot that is longer is damaged.
const FOOT_BYTES_MAX: usize = 1 << 20;

/// The name of the index of the piece that begins with this record.
pub(crate) fn name(first: u64) -> String {
    format!("{first:020}.index")
}

/// The first record of the piece whose index has this name.
pub(crate) fn named(index: &str) -> Option<u64> {
    let first = index.strip_suffix(".index")?.parse().ok()?;
    (name(first) == index).then_some(first)
}

/// An open index.
pub(crate) struct Index {
    file: File,
    pub(crate) places: Vec<Position>,
    /// The place behind the last record.
    pub(crate) end: Position,
    /// How many postings each run has.
    runs: Vec<u32>,
    /// The first hash of each block.
    hashes: Vec<u32>,
}

/// A block is not as it was written.
pub(crate) struct DamagedBlock;

/// Makes the index of a piece, in one pass over its records.
pub(crate) fn build(files: &Files, first: u64, pages: &mut Pages, keys: Keys) -> Result<(), Error> {
    let file = files.create(&name(first))?;
    let mut writer = IndexWriter { file, at: 0, runs: Vec::new(), hashes: Vec::new() };
    let (mut postings, mut found) = (Vec::new(), Vec::new());
    for (record, number) in (0u32..).zip(first..pages.end()) {
        keys(pages.record(number)?.bytes, &mut found);
        found.sort_unstable();
        found.dedup();
        postings.extend(found.drain(..).map(|key| posting(hash(key), record)));
        if postings.len() >= RUN_POSTINGS {
            writer.write_run(&mut postings)?;
        }
    }
    writer.write_run(&mut postings)?;
    writer.finish(pages.places(), pages.end_place())
}

struct IndexWriter {
    file: File,
    at: u64,
    runs: Vec<u32>,
    hashes: Vec<u32>,
}

impl IndexWriter {
    fn write_run(&mut self, postings: &mut Vec<u64>) -> Result<(), Error> {
        if postings.is_empty() {
            return Ok(());
        }
        postings.sort_unstable();
        self.runs.push(postings.len() as u32);
        for block in postings.chunks(BLOCK_POSTINGS) {
            self.hashes.extend(block.first().map(|posting| hash_of(*posting)));
            let content: Vec<u8> = block.iter().flat_map(|posting| posting.to_le_bytes()).collect();
            let check = crc32fast::hash(&content).to_le_bytes();
            self.write(&[&check, content.as_slice()].concat())?;
        }
        postings.clear();
        Ok(())
    }

    fn finish(mut self, places: &[Position], end: Position) -> Result<(), Error> {
        let places_as_numbers = places.iter().flat_map(|place| [place.records, place.bytes]);
        let counts = [places.len(), self.runs.len(), self.hashes.len()].map(|count| count as u32);
        let numbers = places_as_numbers.chain(self.runs.iter().copied());
        let numbers = numbers
            .chain(self.hashes.iter().copied())
            .chain([end.records, end.bytes])
            .chain(counts);
        let mut foot: Vec<u8> = numbers.flat_map(u32::to_le_bytes).collect();
        foot.extend_from_slice(&crc32fast::hash(&foot).to_le_bytes());
        self.write(&foot)
    }

    fn write(&mut self, bytes: &[u8]) -> Result<(), Error> {
        self.file.write(bytes, self.at)?;
        self.at += bytes.len() as u64;
        Ok(())
    }
}

impl Index {
    /// Opens the index of the piece with these records, unless it is missing, damaged, or that of
    /// another piece.
    pub(crate) fn open(files: &Files, records: Range<u64>) -> Option<Self> {
        let file = files.open(&name(records.start)).ok()?;
        let length = file.length().ok()?;
        let mut foot = read_end(&file, length, FOOT_READ_BYTES)?;
        let counts: Vec<u32> = numbers(foot.last_chunk::<END_BYTES>()?).collect();
        let mut counts = counts.into_iter();
        let end = Position { records: counts.next()?, bytes: counts.next()? };
        if u64::from(end.records) != records.end.checked_sub(records.start)? {
            return None;
        }
        let (places, runs, blocks) = (counts.next()?, counts.next()?, counts.next()?);
        let [places, runs, blocks] = [places, runs, blocks].map(|count| count as usize);
        let whole = places.checked_mul(2)?.checked_add(runs)?.checked_add(blocks)?;
        let whole = whole.checked_mul(4)?.checked_add(END_BYTES)?;
        if whole > FOOT_BYTES_MAX {
            return None;
        }
        if whole > foot.len() {
            foot = read_end(&file, length, whole)?;
        }
        let foot = foot.get(foot.len().checked_sub(whole)?..)?;
        let (content, check) = foot.split_last_chunk::<CHECK_BYTES>()?;
        if crc32fast::hash(content) != u32::from_le_bytes(*check) {
            return None;
        }
        let mut content = numbers(content);
        let place = |_| Some(Position { records: content.next()?, bytes: content.next()? });
        let places = (0..places).map_while(place).collect();
        let runs = content.by_ref().take(runs).collect();
        Some(Self { file, places, end, runs, hashes: content.take(blocks).collect() })
    }

    /// Calls `see` with each record that may have the key, by its number in the piece.
    pub(crate) fn find(
        &self,
        key: u64,
        order: Order,
        mut see: impl FnMut(u32) -> ControlFlow<()>,
    ) -> Result<ControlFlow<()>, DamagedBlock> {
        let wanted = hash(key);
        let mut blocks = self.blocks_with(wanted);
        if order == Order::NewestFirst {
            blocks.reverse();
        }
        for (at, postings) in blocks {
            let postings = self.read_block(at, postings)?;
            let begin = postings.partition_point(|posting| hash_of(*posting) < wanted);
            let end = postings.partition_point(|posting| hash_of(*posting) <= wanted);
            let mut records = postings.get(begin..end).unwrap_or_default().iter();
            let mut see = |posting: &u64| see(*posting as u32);
            let flow = match order {
                Order::OldestFirst => records.try_for_each(&mut see),
                Order::NewestFirst => records.rev().try_for_each(&mut see),
            };
            if flow.is_break() {
                return Ok(flow);
            }
        }
        Ok(ControlFlow::Continue(()))
    }

    /// The blocks in which the hash may be: where each begins, and how many postings it has.
    fn blocks_with(&self, wanted: u32) -> Vec<(u64, usize)> {
        let (mut found, mut at, mut hashes) = (Vec::new(), 0, self.hashes.as_slice());
        for postings in self.runs.iter().map(|postings| *postings as usize) {
            let blocks = postings.div_ceil(BLOCK_POSTINGS).min(hashes.len());
            let (own, rest) = hashes.split_at_checked(blocks).unwrap_or_default();
            // The hash may begin in the block before the first one that begins with it.
            let begin = own.partition_point(|first| *first < wanted).saturating_sub(1);
            let end = own.partition_point(|first| *first <= wanted);
            found.extend((begin..end).map(|block| {
                let postings = postings - block * BLOCK_POSTINGS;
                (at + (block * BLOCK_BYTES) as u64, postings.min(BLOCK_POSTINGS))
            }));
            at += (blocks * CHECK_BYTES + postings * POSTING_BYTES) as u64;
            hashes = rest;
        }
        found
    }

    fn read_block(&self, at: u64, postings: usize) -> Result<Vec<u64>, DamagedBlock> {
        let mut block = vec![0; CHECK_BYTES + postings * POSTING_BYTES];
        self.file.read(&mut block, at).map_err(|_| DamagedBlock)?;
        let (check, content) = block.split_first_chunk::<CHECK_BYTES>().ok_or(DamagedBlock)?;
        if crc32fast::hash(content) != u32::from_le_bytes(*check) {
            return Err(DamagedBlock);
        }
        let (postings, _) = content.as_chunks::<POSTING_BYTES>();
        Ok(postings.iter().map(|posting| u64::from_le_bytes(*posting)).collect())
    }
}

/// The last bytes of a file.
fn read_end(file: &File, length: u64, bytes: usize) -> Option<Vec<u8>> {
    let bytes = bytes.min(usize::try_from(length).ok()?);
    let mut end = vec![0; bytes];
    let read = file.read(&mut end, length - bytes as u64).ok()?;
    (read == bytes).then_some(end)
}

fn numbers(bytes: &[u8]) -> impl Iterator<Item = u32> {
    bytes.as_chunks::<4>().0.iter().map(|number| u32::from_le_bytes(*number))
}

fn posting(hash: u32, record: u32) -> u64 {
    u64::from(hash) << 32 | u64::from(record)
}

fn hash_of(posting: u64) -> u32 {
    (posting >> 32) as u32
}

/// Spreads keys that are close together. Two keys may have one hash: the records decide.
fn hash(key: u64) -> u32 {
    let mixed = (key ^ (key >> 32)).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    let mixed = (mixed ^ (mixed >> 29)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    (mixed >> 32) as u32
}
