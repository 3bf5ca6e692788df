//! A chain: pieces whose records follow each other without a gap. Records are added at its end.
//!
//! Each gap in the archive begins another chain, which is kept aside until others fill the gap.

use std::ops::Range;
use std::sync::Arc;

use crate::Error;
use crate::files::{File, Files};
use crate::piece::{self, PIECE_BYTES, Piece, Position};
use crate::record::{self, RECORD_BYTES_MAX, Record};

/// So much is written at once.
const WRITE_BYTES: usize = 64 << 10;

/// A chain. An empty one has no piece, but it knows which record comes first.
pub(crate) struct Chain {
    /// Shared with readers.
    pub(crate) pieces: Arc<Vec<Piece>>,
    /// The number of the next record.
    pub(crate) end: u64,
    /// All records before this number are durable.
    pub(crate) durable: u64,
    /// All complete pieces before this number have an index, or cannot have one.
    pub(crate) indexed: u64,
    pub(crate) tail: Option<Tail>,
    /// What tells its pieces from those of other chains, see [`Piece::chain`].
    pub(crate) id: u32,
}

/// The last piece, which grows.
pub(crate) struct Tail {
    pub(crate) file: File,
    /// How much of it is in the file.
    pub(crate) written: u32,
    /// What follows that.
    pub(crate) buffer: Vec<u8>,
    pub(crate) places: Vec<Position>,
    /// The place of the next record.
    pub(crate) end: Position,
}

impl Chain {
    pub(crate) fn empty(first: u64, id: u32) -> Self {
        let pieces = Arc::default();
        Self { pieces, end: first, durable: first, indexed: 0, tail: None, id }
    }

    /// The number of the first record.
    pub(crate) fn first(&self) -> u64 {
        self.pieces.first().map_or(self.end, |piece| piece.first)
    }

    /// Adds a record at the end. If this fails, the chain has not changed.
    pub(crate) fn push(&mut self, files: &Files, record: Record<&[u8]>) -> Result<(), Error> {
        if record.bytes.len() > RECORD_BYTES_MAX {
            return Err(Error::TooLong { number: self.end, bytes: record.bytes.len() });
        }
        if !self.tail.as_ref().is_some_and(|tail| tail.takes(record)) {
            self.begin_piece(files, record.begins_segment)?;
        }
        let Some(tail) = &mut self.tail else { return Ok(()) };
        if tail.buffer.len() >= WRITE_BYTES {
            tail.write()?;
        }
        piece::note_place(&mut tail.places, tail.end);
        record::encode(self.end, record, &mut tail.buffer);
        tail.end = Position {
            records: tail.end.records.saturating_add(1),
            bytes: tail.written.saturating_add(tail.buffer.len() as u32),
        };
        self.end = self.end.saturating_add(1);
        if tail.buffer.len() >= WRITE_BYTES {
            // If this fails, the next record finds out.
            let _ = tail.write();
        }
        Ok(())
    }

    /// Makes an empty piece at the end.
    pub(crate) fn begin_piece(&mut self, files: &Files, begins_segment: bool) -> Result<(), Error> {
        self.write()?;
        let piece = Piece { first: self.end, begins_segment, chain: self.id };
        let file = files.create(&piece.name())?;
        let buffer = piece::beginning(self.end);
        let (places, end) = (Vec::new(), Position::FIRST);
        self.tail = Some(Tail { file, written: 0, buffer, places, end });
        Arc::make_mut(&mut self.pieces).push(piece);
        Ok(())
    }

    /// Writes what is in the buffer.
    pub(crate) fn write(&mut self) -> Result<(), Error> {
        self.tail.as_mut().map_or(Ok(()), Tail::write)
    }

    /// The piece that begins with this record: its position in the chain.
    pub(crate) fn piece_at(&self, first: u64) -> Option<usize> {
        self.pieces.binary_search_by_key(&first, |piece| piece.first).ok()
    }

    /// Takes the pieces of all segments that lie before `number`. Their files are still there.
    pub(crate) fn take_before(&mut self, number: u64) -> Vec<Piece> {
        let begins_before = |piece: &Piece| piece.begins_segment && piece.first <= number;
        let kept = self.pieces.iter().rposition(begins_before).unwrap_or(0);
        if kept == 0 { Vec::new() } else { Arc::make_mut(&mut self.pieces).drain(..kept).collect() }
    }

    /// The next complete piece that may have no index, with the numbers of its records. It counts
    /// as done from now on.
    pub(crate) fn next_to_index(&mut self) -> Option<Range<u64>> {
        let at = self.pieces.partition_point(|piece| piece.first < self.indexed);
        let (piece, next) = (self.pieces.get(at)?, self.pieces.get(at + 1)?);
        self.indexed = next.first;
        Some(piece.first..next.first)
    }

    /// Notes that this piece has no index any more.
    pub(crate) fn note_unindexed(&mut self, first: u64) {
        self.indexed = self.indexed.min(first);
    }

    /// The pieces with records that may not be durable.
    pub(crate) fn unsynced(&self) -> &[Piece] {
        let synced = self.pieces.partition_point(|piece| piece.first <= self.durable);
        // The last one of these may have grown.
        self.pieces.get(synced.saturating_sub(1)..).unwrap_or_default()
    }
}

impl Tail {
    /// Whether the record belongs to this piece.
    fn takes(&self, record: Record<&[u8]>) -> bool {
        let is_new = self.end == Position::FIRST;
        is_new || (self.end.bytes < PIECE_BYTES && !record.begins_segment)
    }

    /// Writes what is in the buffer. If this fails, it stays there.
    fn write(&mut self) -> Result<(), Error> {
        if !self.buffer.is_empty() {
            self.file.write(&self.buffer, u64::from(self.written))?;
            self.written = self.written.saturating_add(self.buffer.len() as u32);
            self.buffer.clear();
            // A long record does not keep its memory.
            self.buffer.shrink_to(2 * WRITE_BYTES);
        }
        Ok(())
    }

    /// A copy for readers.
    pub(crate) fn view(&self) -> TailView {
        let (buffer, places) = (self.buffer.clone(), self.places.clone());
        TailView { written: self.written, buffer, places, end: self.end }
    }
}

/// The last piece, as it was at some moment.
pub(crate) struct TailView {
    pub(crate) written: u32,
    pub(crate) buffer: Vec<u8>,
    pub(crate) places: Vec<Position>,
    pub(crate) end: Position,
}
