//! Erases records: puts [tombstones](watchword_core::history::tombstone) in their places. Expired
//! sign-ins are [removed](watchword_core::history::thinning) in the same way.
//!
//! The file is written anew and gets its name at the end. So a crash leaves the old one or the new one.

use watchword_core::history::proof::{Erasures, Mark};
use watchword_core::history::thinning::{THINNED, Thinning};
use watchword_core::history::{Digest, History};

use crate::files::Files;
use crate::piece::{self, Pages, Piece, PieceBytes};
use crate::read_view::{Part, ReadView};
use crate::record::{self, Record};
use crate::{Error, index};

/// Ends the name of a file that is being written.
const UNFINISHED: &str = ".unfinished";

/// What has become of the records that were to be erased.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EraseOutcome {
    /// None is left.
    All,
    /// Those of one file are gone. There may be more.
    Some,
    /// Those that are left are in a file that still grows, or after a gap.
    Waiting,
}

/// Whether this is a file that a crash has left unfinished.
pub(crate) fn is_unfinished(name: &str) -> bool {
    name.strip_suffix(UNFINISHED).is_some_and(|name| Piece::named(name).is_some())
}

/// The digest of all records before a piece. `None`: some of them are missing.
pub(crate) fn digest_before(
    files: &Files,
    view: &ReadView,
    segments: &[Mark],
    piece: &Piece,
) -> Result<Option<Digest>, Error> {
    let mut earlier = segments.iter().take_while(|mark| mark.number <= piece.first);
    let Some(&Mark { number: first, mut digest }) = earlier.by_ref().last() else {
        return Ok(None);
    };
    let mut next = first;
    for part in view.parts(first..piece.first) {
        let mut pages = part.open(files, None)?;
        if part.from != next {
            return Ok(None);
        }
        next = pages.end().min(piece.first);
        for number in part.from..next {
            digest = digest.after(pages.record(number)?.bytes);
        }
    }
    Ok((next == piece.first).then_some(digest))
}

/// Whether a piece still has records that `thinning` removes. It looks only at the first and the last of
/// them, so that a restart does not read the whole archive. The two differ if other nodes have filled a gap.
pub(crate) fn has_expired_sign_ins(
    files: &Files,
    part: &Part<'_>,
    thinning: &Thinning,
) -> Result<bool, Error> {
    let mut pages = part.open(files, part.index(files).as_ref())?;
    let numbers = part.piece.first..pages.end();
    let mut is_first_whole = |numbers: &mut dyn Iterator<Item = u64>| {
        for number in numbers {
            let record = pages.record(number)?.bytes;
            if thinning.removes(number, record) {
                return Ok(record != THINNED);
            }
        }
        Ok(false)
    };
    Ok(is_first_whole(&mut numbers.clone())? || is_first_whole(&mut numbers.rev())?)
}

/// Writes a complete piece anew, without the records that `erasures` cover, and removes its index.
/// `digest` is that of all records before it.
pub(crate) fn erase(
    files: &Files,
    part: &Part<'_>,
    mut digest: Digest,
    erasures: &Erasures,
) -> Result<(), Error> {
    let first = part.piece.first;
    let (mut pages, mut bytes) = (part.open(files, None)?, piece::beginning(first));
    for number in first..pages.end() {
        let record = pages.record(number)?;
        let tombstone = erasures.tombstone(Mark { number, digest }, record.bytes);
        let kept = Record { bytes: tombstone.as_deref().unwrap_or(record.bytes), ..record };
        record::encode(number, kept, &mut bytes);
        digest = digest.after(record.bytes);
    }
    replace(files, &part.piece, &bytes)
}

impl Files {
    /// Erases the people whom `history` has erased from files that were set aside. No archive may have them open.
    ///
    /// A damaged file stays as it is. Its error is returned after all others were tried.
    pub fn erase_foreign(&self, history: &History) -> Result<(), Error> {
        let mut result = Ok(());
        for piece in self.pieces()? {
            result = result.and(self.erase_foreign_piece(&piece, history));
        }
        result
    }

    fn erase_foreign_piece(&self, piece: &Piece, history: &History) -> Result<(), Error> {
        let content = PieceBytes::of_file(self.open(&piece.name())?)?;
        let (places, end) = piece::survey(&content)?;
        let mut pages = Pages::new(content, piece.first, places, end);
        let mut bytes = piece::beginning(piece.first);
        let mut has_changed = false;
        for number in piece.first..pages.end() {
            let record = pages.record(number)?;
            let tombstone = history.foreign_tombstone(record.bytes);
            has_changed |= tombstone.is_some();
            let kept = Record { bytes: tombstone.as_deref().unwrap_or(record.bytes), ..record };
            record::encode(number, kept, &mut bytes);
        }
        if has_changed { replace(self, piece, &bytes) } else { Ok(()) }
    }
}

/// Gives a piece other `bytes`, and removes its index.
fn replace(files: &Files, piece: &Piece, bytes: &[u8]) -> Result<(), Error> {
    let name = piece.name();
    // It says whose the records were, and a long tombstone moves those behind it.
    files.remove(&index::name(piece.first))?;
    files.sync_names()?;
    let unfinished = format!("{name}{UNFINISHED}");
    let file = files.create(&unfinished)?;
    file.write(bytes, 0)?;
    file.sync()?;
    files.rename(&unfinished, &name)?;
    files.sync_names()
}
