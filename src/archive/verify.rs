//! Compares the archive with what the replicated state knows of it: the digests.
//!
//! Checksums find what a disk damages. They do not help against somebody who changes a file and
//! makes its checksums right again. The digests do: nobody can make other records that have them.

use std::path::PathBuf;

use watchword_core::history::proof::{Erasures, Mark, Proved, SegmentProof};
use watchword_core::history::record::SignedDigest;

use crate::Error;
use crate::files::Files;
use crate::piece::{MAIN, Piece};
use crate::read_view::{Part, ReadView};
use crate::record::LOST;

/// What a comparison with the digests has found.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Verification {
    /// The segments that are not as expected.
    pub defects: Vec<Defect>,
    /// What is known about the other segments.
    pub proved: Proved,
}

/// A segment that is not what it should be.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Defect {
    /// The number of the segment's first record.
    pub segment: u64,
    /// The file in which this was noticed. A missing file has the name that it should have.
    pub file: PathBuf,
    /// The problem.
    pub kind: DefectKind,
}

/// What is wrong with a segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DefectKind {
    /// It is not there.
    Missing,
    /// Records are missing in it, or there are too many.
    WrongLength,
    /// A record was changed, replaced or moved.
    Changed,
    /// It has [`LOST`] in place of some records.
    Lost,
    /// The disk does not give it back.
    Unreadable,
    /// There should be no such segment.
    Unexpected,
}

/// See [`crate::Archive::verify`].
pub(crate) fn verify(
    files: &Files,
    view: &ReadView,
    (segments, end): (&[Mark], Mark),
    erasures: &Erasures,
    is_genuine: &dyn Fn(&SignedDigest) -> bool,
) -> Verification {
    let first = segments.first().unwrap_or(&end).number;
    let older = view.parts(0..first).filter(|part| part.piece.first < first);
    let mut defects: Vec<Defect> = older
        .filter(|part| part.piece.begins_segment)
        .map(|part| flaw(files, &part, part.piece.first, DefectKind::Unexpected))
        .collect();
    let mut proved = Proved::default();
    let ends = segments.iter().skip(1).chain([&end]);
    for (segment, end) in segments.iter().zip(ends) {
        match check(files, view, (segment, end), erasures, is_genuine) {
            Ok(Proved { erased, unproved }) => {
                proved.erased += erased;
                proved.unproved.extend(unproved);
            }
            Err(defect) => defects.push(defect),
        }
    }
    Verification { defects, proved }
}

/// Reads one segment, which ends before `end`.
fn check(
    files: &Files,
    view: &ReadView,
    (segment, end): (&Mark, &Mark),
    erasures: &Erasures,
    is_genuine: &dyn Fn(&SignedDigest) -> bool,
) -> Result<Proved, Defect> {
    let (mut proof, mut next) = (SegmentProof::new(*segment, erasures), segment.number);
    // The archive may begin in the middle of a segment.
    let begins_archive = |part: &Part<'_>| view.first() == Some(part.piece.first);
    for part in view.parts(segment.number..end.number) {
        // A piece that is missing seems to be part of the one before it.
        if part.from != next {
            continue;
        }
        let found = |kind| Err(flaw(files, &part, segment.number, kind));
        let is_first = next == segment.number;
        if part.piece.begins_segment != is_first && !begins_archive(&part) {
            return found(DefectKind::Changed);
        }
        let mut pages = match part.open(files, None) {
            Ok(pages) => pages,
            Err(error) => return found(kind_of(&error)),
        };
        if !pages.belong_to(&part.piece).unwrap_or(false) {
            return found(DefectKind::Changed);
        }
        if ![part.numbers.end, end.number].contains(&pages.end()) {
            return found(DefectKind::WrongLength);
        }
        for number in part.from..pages.end().min(end.number) {
            let record = match pages.record(number) {
                Ok(record) => record,
                Err(error) => return found(kind_of(&error)),
            };
            let should_begin = number == segment.number;
            if record.begins_segment != should_begin && !(should_begin && begins_archive(&part)) {
                return found(DefectKind::Changed);
            }
            if record.bytes == LOST {
                return found(DefectKind::Lost);
            }
            proof.add(record.bytes);
        }
        next = pages.end().min(end.number);
    }
    if let Some(proved) = proof.finish(*end, is_genuine) {
        return Ok(proved);
    }
    let kind = match next {
        next if next == end.number => DefectKind::Changed,
        next if next == segment.number => DefectKind::Missing,
        _ => DefectKind::WrongLength,
    };
    let piece = Piece { first: segment.number, begins_segment: true, chain: MAIN };
    Err(Defect { segment: segment.number, file: files.path(&piece.name()), kind })
}

fn flaw(files: &Files, part: &Part<'_>, segment: u64, kind: DefectKind) -> Defect {
    Defect { segment, file: files.path(&part.piece.name()), kind }
}

fn kind_of(error: &Error) -> DefectKind {
    match error {
        Error::Damaged { .. } => DefectKind::Changed,
        error if error.is_missing() => DefectKind::Missing,
        _ => DefectKind::Unreadable,
    }
}
