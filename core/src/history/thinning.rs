//! Removes the sign-ins from old segments, and keeps their audit records provable.
//!
//! Both logs share one sequence of records, but the audit log is kept longer. When the sign-ins of a
//! segment expire, each node replaces all its records except the events by [`THINNED`]. The segment then no
//! longer leads to the digest of all records. It is proved by a second digest, which covers only the events
//! and their numbers.
//!
//! Segments from before format 5 lack that digest. They stay whole, with their sign-ins hidden.

use std::collections::BTreeMap;

use super::proof::Mark;
use super::record::Record;
use super::tombstone::{Tombstone, without_words};
use super::{Digest, History};

/// What stands in the place of a sign-in that has expired. No record begins with a zero.
pub const THINNED: &[u8] = &[0];

/// Which segments are thinned, and the digests that prove them.
#[derive(Clone, Default)]
pub struct Thinning {
    /// The audit log's digest before each of these segments, and behind the last.
    digests: BTreeMap<u64, Digest>,
}

/// Follows the records of one segment, by the digest that proves it.
#[derive(Clone, Copy)]
pub struct SegmentWalk {
    reached: Mark,
    is_thinned: bool,
}

impl History {
    /// The segments whose sign-ins have expired, and can be removed.
    pub fn thinning(&self) -> Thinning {
        let starts = self.segments().filter_map(|(first, it)| Some((first, it.audit_before?)));
        let all = starts.chain([(self.next, self.audit_digest)]);
        Thinning { digests: all.take_while(|(first, _)| *first <= self.sign_ins_from).collect() }
    }
}

impl Thinning {
    /// The numbers of the records in thinned segments.
    pub fn records(&self) -> std::ops::Range<u64> {
        let mut bounds = self.digests.keys().copied();
        let first = bounds.next().unwrap_or(0);
        first..bounds.next_back().unwrap_or(first)
    }

    /// Whether [`THINNED`] belongs in the place of `record`, which has this number. An empty record stands
    /// for one that was lost, and may have been an event.
    pub fn removes(&self, number: u64, record: &[u8]) -> bool {
        self.records().contains(&number) && !record.is_empty() && !is_audit_record(record)
    }

    /// Begins before the first record of a segment.
    pub fn walk(&self, start: Mark) -> SegmentWalk {
        let is_thinned = self.records().contains(&start.number);
        let audit_digest = self.digests.get(&start.number).filter(|_| is_thinned);
        let digest = audit_digest.copied().unwrap_or(start.digest);
        SegmentWalk { reached: Mark { digest, ..start }, is_thinned }
    }

    /// Whether the records of `walk` have led to the `end` of their segment.
    pub fn confirms(&self, walk: SegmentWalk, end: Mark) -> bool {
        if !walk.is_thinned {
            return walk.reached == end;
        }
        walk.reached.number == end.number
            && self.digests.get(&end.number) == Some(&walk.reached.digest)
    }
}

impl SegmentWalk {
    /// The place behind the last record so far.
    pub fn reached(self) -> Mark {
        self.reached
    }

    /// Takes the next record, or what stands in its place.
    pub fn add(&mut self, record: &[u8]) {
        let Mark { number, digest } = self.reached;
        let digest = if !self.is_thinned {
            digest.after(record)
        } else if is_audit_record(record) {
            let tombstone = Tombstone::decode(record).or_else(|| Tombstone::covered_for(record));
            let covered = tombstone.map_or_else(|| without_words(record), |it| it.encode().into());
            digest.then_numbered(number, &covered)
        } else {
            digest
        };
        self.reached = Mark { number: number + 1, digest };
    }
}

fn is_audit_record(record: &[u8]) -> bool {
    Record::is_event(record)
        || matches!(Tombstone::decode(record), Some(Tombstone::Hashed { is_event: true, .. }))
}
