//! Finds files of another history in the folder, before the archive is opened.
//!
//! An open archive takes every file for its own, and deletes those that do not fit. Files do not
//! say whose they are, so the owner writes a label into the lock file. Every release creates that
//! file and leaves its content alone: a folder that is copied over this one replaces the label.

use watchword_core::history::proof::Mark;
use watchword_core::history::thinning::Thinning;

use crate::files::{Files, LOCK};
use crate::piece::{MAIN, Pages, Piece, PieceBytes, survey};
use crate::sync_mark::SyncMark;
use crate::{Error, index};

/// Identifies the owner of a folder. All zeros: it has no label.
pub type Label = [u8; 16];

impl Files {
    /// The label of the folder. Files in memory have none.
    pub fn label(&self) -> Result<Label, Error> {
        let mut label = Label::default();
        if let Self::Memory(_) = self {
            return Ok(label);
        }
        match self.open(LOCK) {
            Ok(file) => file.read(&mut label, 0).map(|_| label),
            Err(error) if error.is_missing() => Ok(label),
            Err(error) => Err(error),
        }
    }

    /// Labels the folder, durably. The archive must be closed.
    pub fn set_label(&self, label: Label) -> Result<(), Error> {
        let file = self.create(LOCK)?;
        file.write(&label, 0)?;
        file.sync()?;
        self.sync_names()
    }

    /// Whether a file begins before record `oldest`, or begins a segment where the history has none.
    /// The marks are those of [`Archive::verify`](crate::Archive::verify). Reads only names.
    pub fn has_unexpected(
        &self,
        oldest: u64,
        (segments, end): (&[Mark], Mark),
    ) -> Result<bool, Error> {
        let pieces = self.pieces()?;
        let known = segments.first().unwrap_or(&end).number..end.number;
        let is_misplaced = |piece: &Piece| {
            piece.begins_segment
                && known.contains(&piece.first)
                && segments.binary_search_by_key(&piece.first, |mark| mark.number).is_err()
        };
        let is_too_old = pieces.first().is_some_and(|piece| piece.first < oldest);
        // The archive may begin in the middle of a segment.
        Ok(is_too_old || pieces.iter().skip(1).any(is_misplaced))
    }

    /// Gives up all files whose records do not lead to the digests in the marks, and returns their
    /// names, oldest first. The caller must move them away before it opens the archive.
    pub fn disown_unverified(
        &self,
        (segments, end): (&[Mark], Mark),
        thinning: &Thinning,
    ) -> Result<Vec<String>, Error> {
        let mut verified: Vec<Piece> = Vec::new();
        for (start, end) in segments.iter().zip(segments.iter().skip(1).chain([&end])) {
            match self.verified_pieces(*start, *end, thinning) {
                Ok(pieces) => verified.extend(pieces),
                Err(Error::Damaged { .. }) => {}
                Err(error) if error.is_missing() => {}
                Err(error) => return Err(error),
            }
        }
        // Otherwise a missing segment looks like a crash, and all later ones are cut off.
        SyncMark { main: end.number, aside: 0 }.write(self, true)?;
        let mut names = self.names()?;
        names.retain(|name| match (Piece::named(name), index::named(name)) {
            (Some(piece), _) => !verified.contains(&piece),
            (None, Some(first)) => verified.iter().all(|piece| piece.first != first),
            (None, None) => false,
        });
        names.sort();
        Ok(names)
    }

    /// All pieces, oldest first.
    pub(crate) fn pieces(&self) -> Result<Vec<Piece>, Error> {
        let mut pieces: Vec<Piece> =
            self.names()?.iter().filter_map(|name| Piece::named(name)).collect();
        pieces.sort_by_key(|piece| piece.first);
        Ok(pieces)
    }

    /// The pieces of one segment, or none if their records do not lead from `start` to `end`.
    fn verified_pieces(
        &self,
        start: Mark,
        end: Mark,
        thinning: &Thinning,
    ) -> Result<Vec<Piece>, Error> {
        let mut pieces: Vec<Piece> = Vec::new();
        let mut walk = thinning.walk(start);
        while walk.reached().number < end.number {
            let first = walk.reached().number;
            let piece = Piece { first, begins_segment: pieces.is_empty(), chain: MAIN };
            let bytes = PieceBytes::of_file(self.open(&piece.name())?)?;
            let (places, last) = survey(&bytes)?;
            if last.records == 0 {
                break;
            }
            let mut pages = Pages::new(bytes, piece.first, places, last);
            for number in piece.first..pages.end().min(end.number) {
                walk.add(pages.record(number)?.bytes);
            }
            pieces.push(piece);
        }
        Ok(if thinning.confirms(walk, end) { pieces } else { Vec::new() })
    }
}
