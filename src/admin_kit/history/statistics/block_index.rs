//! Which kinds of attempts there are in each block of the archive.
//!
//! A search for something rare, such as reported frauds, would read ten million records. With this, it
//! reads only the blocks that have one.

use std::mem::discriminant;
use std::ops::Range;

use watchword_core::history::record::Record;
use watchword_core::login::attempt::{Asker, Verdict};

use super::by_hour::without_device;

/// Attempts in one block. A search that finds one attempt in each block reads 50 blocks for a page.
const ATTEMPTS: u64 = if cfg!(test) { 4 } else { 2_048 };

/// An attempt that stands for all which have ended alike at one client. They may differ in the device.
#[derive(Clone, Copy, Debug)]
pub(crate) struct AttemptKind {
    pub(crate) asker: Asker,
    pub(crate) verdict: Verdict,
    pub(crate) is_alone: bool,
}

impl AttemptKind {
    fn is_like(&self, other: &Self) -> bool {
        let asker = |sample: &Self| (sample.asker.client(), discriminant(&sample.asker));
        asker(self) == asker(other)
            && self.is_alone == other.is_alone
            && without_device(self.verdict) == without_device(other.verdict)
    }
}

/// The blocks, the oldest first.
#[derive(Default)]
pub(crate) struct BlockIndex(Vec<IndexBlock>);

struct IndexBlock {
    /// The number of its first attempt among the attempts.
    first_attempt: u64,
    /// From its first attempt to the last record about any of its attempts. The next block may begin earlier.
    records: Range<u64>,
    samples: Vec<AttemptKind>,
}

impl BlockIndex {
    /// Takes the records in their order.
    pub(crate) fn see(&mut self, number: u64, record: &Record) {
        let (attempt, sample) = match record {
            Record::Attempt { number, attempt } => {
                let (asker, verdict) = (attempt.asker, attempt.verdict);
                (*number, Some(AttemptKind { asker, verdict, is_alone: attempt.alone.is_some() }))
            }
            Record::WentOn { attempt, .. } | Record::Explained { attempt, .. } => (*attempt, None),
            Record::Event(_) | Record::Signed(_) => return,
        };
        let is_full = |last: &IndexBlock| attempt >= last.first_attempt + ATTEMPTS;
        if sample.is_some() && self.0.last().is_none_or(is_full) {
            let records = number..number;
            self.0.push(IndexBlock { first_attempt: attempt, records, samples: Vec::new() });
        }
        let mut newest_first = self.0.iter_mut().rev();
        let Some(block) = newest_first.find(|block| block.first_attempt <= attempt) else { return };
        block.records.end = number + 1;
        let is_new =
            |sample: &AttemptKind| !block.samples.iter().any(|known| known.is_like(sample));
        let new = sample.filter(is_new);
        block.samples.extend(new);
    }

    /// The parts of `records` in which there may be attempts like a `wanted` one, with all later records
    /// about them. The oldest comes first. Nothing is known of the records from `unread` on.
    pub(crate) fn places_of(
        &self,
        records: Range<u64>,
        unread: u64,
        wanted: impl Fn(&AttemptKind) -> bool,
    ) -> Vec<Range<u64>> {
        let within = |some: Range<u64>| some.start.max(records.start)..some.end.min(records.end);
        let blocks = self.0.iter().filter(|block| {
            !within(block.records.clone()).is_empty() && block.samples.iter().any(&wanted)
        });
        let all =
            blocks.map(|block| block.records.clone()).chain(std::iter::once(unread..u64::MAX));
        let mut places: Vec<Range<u64>> = Vec::new();
        for place in all.map(within).filter(|place| !place.is_empty()) {
            match places.last_mut() {
                Some(last) if place.start <= last.end => last.end = last.end.max(place.end),
                Some(_) | None => places.push(place),
            }
        }
        places
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use watchword_core::login::attempt::Reason;

    use super::*;
    use crate::history::statistics::tests::login;

    const RARE: Verdict = Verdict::Refused(Reason::FraudReported);
    const USUAL: Verdict = Verdict::Refused(Reason::PinWrong);

    fn places(records: &[Record], unread: u64, within: Range<u64>) -> Vec<Range<u64>> {
        let mut blocks = BlockIndex::default();
        (0..unread).zip(records).for_each(|(number, record)| blocks.see(number, record));
        blocks.places_of(within, unread, |sample| sample.verdict == RARE)
    }

    #[test]
    fn blocks_without_such_an_attempt_are_left_out() {
        let verdict = |number| if number == 5 { RARE } else { USUAL };
        let records: Vec<_> = (0..20).map(|n| login(n, 0, Asker::AdminTest, verdict(n))).collect();
        assert_eq!(places(&records, 17, 0..20), [4..8, 17..20]);
    }

    proptest! {
        #[test]
        fn each_wanted_attempt_is_read_once_with_the_records_about_it(
            steps in prop::collection::vec((0_u8..8, 1_u64..9), 0..80),
            unread in 0_u64..90,
            (start, end) in (0_u64..40, 20_u64..90),
        ) {
            let (mut records, mut rare, mut needed) = (Vec::new(), Vec::new(), Vec::new());
            for (number, (what, back)) in (0..).zip(steps) {
                let next = rare.len() as u64;
                let (attempt, record) = match (what, next.checked_sub(back)) {
                    (0 | 1, Some(attempt)) => (attempt, Record::WentOn { attempt, user: None }),
                    _ => {
                        rare.push(what == 2);
                        (next, login(next, 0, Asker::AdminTest, if what == 2 { RARE } else { USUAL }))
                    }
                };
                needed.extend((rare.get(attempt as usize) == Some(&true)).then_some(number));
                records.push(record);
            }
            let unread = unread.min(records.len() as u64);
            let read: Vec<_> = places(&records, unread, start..end).into_iter().flatten().collect();
            prop_assert!(read.is_sorted_by(|one, next| one < next));
            prop_assert!(read.iter().all(|number| (start..end).contains(number)));
            needed.retain(|number| (start..end).contains(number));
            prop_assert!(needed.iter().all(|number| read.contains(number)));
        }
    }
}
