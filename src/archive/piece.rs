//! A piece: one file of records.
//!
//! A segment begins a new piece. A long segment takes several, so that opening, an index and a
//! search never deal with more than one piece at a time. A file begins with:
//!
//! ```text
//! 8 bytes    what it is, and in which version
//! 8 bytes    the number of its first record
//! 4 bytes    CRC-32 of the above
//! ```
//!
//! The records follow, see [`crate::record`]. All numbers are little-endian. Nothing in it differs
//! between nodes.

use std::ops::Range;

use crate::files::{File, Files};
use crate::record::{self, HEAD_BYTES, RECORD_BYTES_MAX, Record};
use crate::{Error, index};

/// A piece that is longer gets no further record.
pub(crate) const PIECE_BYTES: u32 = 16 << 20;
/// How far known places in a piece are apart.
const PAGE_BYTES: u32 = 64 << 10;

/// The chain before all gaps.
pub(crate) const MAIN: u32 = 0;

const MAGIC: [u8; 8] = *b"wwpiece\x01";
const BEGINNING_BYTES: u32 = 20;

/// A piece, as its name describes it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Piece {
    /// The number of its first record.
    pub(crate) first: u64,
    /// Whether a segment begins with it.
    pub(crate) begins_segment: bool,
    /// The chain that it belongs to: [`MAIN`], or one that is kept aside behind a gap.
    pub(crate) chain: u32,
}

impl Piece {
    /// The name of its file.
    pub(crate) fn name(&self) -> String {
        let (first, kind) = (self.first, if self.begins_segment { "segment" } else { "part" });
        match self.chain {
            MAIN => format!("{first:020}.{kind}"),
            1 => format!("{first:020}.{kind}-aside"),
            chain => format!("{first:020}.{kind}-aside-{chain}"),
        }
    }

    /// The piece that has this name.
    pub(crate) fn named(name: &str) -> Option<Self> {
        let (first, kind) = name.split_once('.')?;
        let chain = match kind.split_once("-aside") {
            None => MAIN,
            Some((_, "")) => 1,
            Some((_, number)) => number.strip_prefix('-')?.parse().ok()?,
        };
        let begins_segment = kind.starts_with("segment");
        let piece = Self { first: first.parse().ok()?, begins_segment, chain };
        (piece.name() == name).then_some(piece)
    }

    /// Removes its files.
    pub(crate) fn remove(&self, files: &Files) -> Result<(), Error> {
        if self.chain == MAIN {
            files.remove(&index::name(self.first))?;
        }
        files.remove(&self.name())
    }
}

/// What a file begins with.
pub(crate) fn beginning(first: u64) -> Vec<u8> {
    let mut bytes = MAGIC.to_vec();
    bytes.extend_from_slice(&first.to_le_bytes());
    let check = crc32fast::hash(&bytes);
    bytes.extend_from_slice(&check.to_le_bytes());
    bytes
}

/// A place in a piece where a record begins: how many records and bytes are before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Position {
    pub(crate) records: u32,
    pub(crate) bytes: u32,
}

impl Position {
    pub(crate) const FIRST: Self = Self { records: 0, bytes: BEGINNING_BYTES };
}

/// Adds a place if it is far enough behind the last one.
pub(crate) fn note_place(places: &mut Vec<Position>, place: Position) {
    let is_far =
        |last: &Position| last.bytes.checked_add(PAGE_BYTES).is_some_and(|far| far <= place.bytes);
    if places.last().is_none_or(is_far) {
        places.push(place);
    }
}

/// The bytes of a piece: in its file, and behind that in a buffer that is not written yet.
pub(crate) struct PieceBytes {
    pub(crate) file: File,
    pub(crate) written: u32,
    pub(crate) buffer: Vec<u8>,
}

impl PieceBytes {
    /// Those of a piece to which nothing is added any more.
    pub(crate) fn of_file(file: File) -> Result<Self, Error> {
        let written = u32::try_from(file.length()?);
        let written = written.map_err(|_| file.damaged("the file is too large"))?;
        Ok(Self { file, written, buffer: Vec::new() })
    }

    /// Whether they begin as the file of `piece` does.
    pub(crate) fn belong_to(&self, piece: &Piece) -> Result<bool, Error> {
        let mut bytes = Vec::new();
        self.read(0..BEGINNING_BYTES, &mut bytes)?;
        Ok(bytes == beginning(piece.first))
    }

    pub(crate) fn length(&self) -> u32 {
        self.written.saturating_add(u32::try_from(self.buffer.len()).unwrap_or(u32::MAX))
    }

    /// Replaces the content of `into` by these bytes, as far as they are there.
    fn read(&self, range: Range<u32>, into: &mut Vec<u8>) -> Result<(), Error> {
        let in_file = range.start.min(self.written)..range.end.min(self.written);
        into.resize(in_file.len(), 0);
        let read = self.file.read(into, u64::from(in_file.start))?;
        into.truncate(read);
        if read == in_file.len() {
            let in_buffer =
                |at: u32| self.buffer.len().min(at.saturating_sub(self.written) as usize);
            let rest = self.buffer.get(in_buffer(range.start)..in_buffer(range.end));
            into.extend_from_slice(rest.unwrap_or_default());
        }
        Ok(())
    }
}

/// Finds the records of a piece by their lengths, without checking them. Returns known places among
/// them, and the place behind the last one.
pub(crate) fn survey(bytes: &PieceBytes) -> Result<(Vec<Position>, Position), Error> {
    let (mut places, mut at) = (Vec::new(), Position::FIRST);
    let (mut window, length) = (Vec::new(), bytes.length());
    loop {
        bytes.read(at.bytes..at.bytes.saturating_add(PAGE_BYTES), &mut window)?;
        let mut rest = window.as_slice();
        let begun = at.bytes;
        while let Ok(whole) = record::length_at(rest) {
            let end = at.bytes.saturating_add(whole as u32);
            if end > length {
                return Ok((places, at));
            }
            note_place(&mut places, at);
            at = Position { records: at.records.saturating_add(1), bytes: end };
            rest = rest.get(whole..).unwrap_or_default();
        }
        if at.bytes == begun {
            return Ok((places, at));
        }
    }
}

/// Reads single records of a piece. Keeps one page of them, so that neighbours cost little.
pub(crate) struct Pages {
    bytes: PieceBytes,
    first: u64,
    places: Vec<Position>,
    /// The place behind the last record.
    end: Position,
    page: Vec<u8>,
    /// The number of the first record in the page.
    page_first: u64,
    /// Where the records of the page begin in it.
    starts: Vec<u32>,
}

impl Pages {
    /// `places` and `end` are what [`survey`] has found.
    pub(crate) fn new(bytes: PieceBytes, first: u64, places: Vec<Position>, end: Position) -> Self {
        let (page, starts) = (Vec::new(), Vec::new());
        Self { bytes, first, places, end, page, page_first: 0, starts }
    }

    /// The number behind the last record.
    pub(crate) fn end(&self) -> u64 {
        self.first.saturating_add(u64::from(self.end.records))
    }

    /// Whether the file begins as that of `piece` does.
    pub(crate) fn belong_to(&self, piece: &Piece) -> Result<bool, Error> {
        self.bytes.belong_to(piece)
    }

    /// Known places among the records.
    pub(crate) fn places(&self) -> &[Position] {
        &self.places
    }

    /// The place behind the last record.
    pub(crate) fn end_place(&self) -> Position {
        self.end
    }

    /// The record with this number. If it is not there or was changed, this is an error.
    pub(crate) fn record(&mut self, number: u64) -> Result<Record<&[u8]>, Error> {
        if self.start(number).is_none() {
            self.load(number)?;
        }
        let start = self.start(number);
        let record = start.and_then(|start| self.page.get(start as usize..));
        match record.map(|bytes| record::split(bytes, number)) {
            Some(Ok((record, _))) => Ok(record),
            _ => Err(self.bytes.file.damaged(format!("record {number} is incomplete"))),
        }
    }

    /// Where the record is in the file, which may be behind what was written.
    pub(crate) fn place(&self, number: u64) -> Option<Position> {
        let page = self.places.get(self.page_of(number)?)?;
        let records = u32::try_from(number.checked_sub(self.first)?).ok()?;
        Some(Position { records, bytes: page.bytes.checked_add(self.start(number)?)? })
    }

    fn start(&self, number: u64) -> Option<u32> {
        let at = usize::try_from(number.checked_sub(self.page_first)?).ok()?;
        self.starts.get(at).copied()
    }

    fn page_of(&self, number: u64) -> Option<usize> {
        let records = number.checked_sub(self.first)?;
        self.places.partition_point(|place| u64::from(place.records) <= records).checked_sub(1)
    }

    /// Loads the page in which the record is.
    fn load(&mut self, number: u64) -> Result<(), Error> {
        self.starts.clear();
        let Some(page) = self.page_of(number) else { return Ok(()) };
        let begin = self.places.get(page).copied().unwrap_or(Position::FIRST);
        let end = self.places.get(page + 1).copied().unwrap_or(self.end);
        // No page is longer, unless its places are damaged.
        let longest = PAGE_BYTES + (HEAD_BYTES + RECORD_BYTES_MAX) as u32;
        let end_bytes = end.bytes.min(begin.bytes.saturating_add(longest));
        self.bytes.read(begin.bytes..end_bytes, &mut self.page)?;
        self.page_first = self.first.saturating_add(u64::from(begin.records));
        let (mut rest, mut start) = (self.page.as_slice(), 0);
        for _ in begin.records..end.records {
            let Ok(whole) = record::length_at(rest) else { break };
            self.starts.push(start);
            start = start.saturating_add(whole as u32);
            rest = rest.get(whole..).unwrap_or_default();
        }
        Ok(())
    }
}
