//! The archive as it was at some moment, for readers. They hold no lock while they read.

use std::ops::Range;
use std::sync::Arc;

use crate::Error;
use crate::chain::{Chain, TailView};
use crate::files::Files;
use crate::index::Index;
use crate::piece::{MAIN, Pages, Piece, PieceBytes, survey};

/// The archive as it was at some moment.
pub(crate) struct ReadView(Vec<ChainView>);

struct ChainView {
    pieces: Arc<Vec<Piece>>,
    /// The chain before it has the records up to here.
    from: u64,
    end: u64,
    /// The last piece, if the reader may need it.
    tail: Option<TailView>,
}

/// A piece, and the numbers of the records that belong into it.
#[derive(Clone)]
pub(crate) struct Part<'a> {
    pub(crate) piece: Piece,
    pub(crate) numbers: Range<u64>,
    /// Another piece has the records before this one.
    pub(crate) from: u64,
    tail: Option<&'a TailView>,
}

impl ReadView {
    /// A view for a reader of these records.
    pub(crate) fn new<'a>(chains: impl Iterator<Item = &'a Chain>, numbers: &Range<u64>) -> Self {
        let mut from = 0;
        let views = chains.map(|chain| {
            let last = chain.pieces.last().map_or(chain.end, |piece| piece.first);
            let is_needed = last < numbers.end && numbers.start < chain.end;
            let tail = chain.tail.as_ref().filter(|_| is_needed).map(|tail| tail.view());
            let view = ChainView { pieces: chain.pieces.clone(), from, end: chain.end, tail };
            from = chain.end;
            view
        });
        Self(views.collect())
    }

    /// The pieces in which these records are, oldest first.
    pub(crate) fn parts(&self, numbers: Range<u64>) -> impl DoubleEndedIterator<Item = Part<'_>> {
        let (start, end) = (numbers.start, numbers.end);
        self.0.iter().flat_map(move |chain| {
            let first = chain.pieces.partition_point(|piece| piece.first <= start);
            let behind = chain.pieces.partition_point(|piece| piece.first < end);
            let parts = (first.saturating_sub(1)..behind).filter_map(move |at| chain.part(at));
            parts.filter(move |part| part.numbers.end > start.max(part.from))
        })
    }

    /// The number of the first record.
    pub(crate) fn first(&self) -> Option<u64> {
        self.0.iter().find_map(|chain| chain.pieces.first()).map(|piece| piece.first)
    }
}

impl ChainView {
    fn part(&self, at: usize) -> Option<Part<'_>> {
        let piece = *self.pieces.get(at)?;
        let next = self.pieces.get(at + 1);
        let tail = self.tail.as_ref().filter(|_| next.is_none());
        let numbers = piece.first..next.map_or(self.end, |next| next.first);
        Some(Part { piece, from: self.from.max(piece.first), numbers, tail })
    }
}

impl Part<'_> {
    /// Opens the piece, and finds its records. `index` says where they are, if it is there.
    pub(crate) fn open(&self, files: &Files, index: Option<&Index>) -> Result<Pages, Error> {
        let file = files.open(&self.piece.name())?;
        let first = self.piece.first;
        if let Some(tail) = self.tail {
            let bytes = PieceBytes { file, written: tail.written, buffer: tail.buffer.clone() };
            return Ok(Pages::new(bytes, first, tail.places.clone(), tail.end));
        }
        let bytes = PieceBytes::of_file(file)?;
        let (places, end) = match index {
            Some(index) => (index.places.clone(), index.end),
            None => survey(&bytes)?,
        };
        Ok(Pages::new(bytes, first, places, end))
    }

    /// The length of the piece.
    pub(crate) fn bytes(&self, files: &Files) -> Result<u32, Error> {
        match self.tail {
            Some(tail) => Ok(tail.end.bytes),
            None => Ok(PieceBytes::of_file(files.open(&self.piece.name())?)?.length()),
        }
    }

    /// The error for a piece whose file is gone.
    pub(crate) fn missing(&self, files: &Files) -> Error {
        let path = files.path(&self.piece.name());
        Error::Damaged { path, detail: "the file is missing".to_owned() }
    }

    /// Whether nothing is added to the piece any more, and nothing is missing before it.
    pub(crate) fn is_complete(&self) -> bool {
        self.tail.is_none() && self.piece.chain == MAIN
    }

    /// The index, if the piece has one.
    pub(crate) fn index(&self, files: &Files) -> Option<Index> {
        if self.is_complete() { Index::open(files, self.numbers.clone()) } else { None }
    }
}
