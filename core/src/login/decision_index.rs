//! Finds the attempt that decided a request: a log-structured index.
//!
//! Attempts have rising numbers. They are found by the random id of the request, and the oldest are
//! forgotten first. A search tree would copy a path of nodes for every new entry, because readers
//! share the old version. So the newest entries are an unsorted tail. A full tail becomes a sorted
//! run, and four runs of one size are merged into one of the next. Runs never change, so versions
//! share them. A run is dropped when its last entry is forgotten.
//!
//! ```text
//!   oldest                                                        newest
//!   [16384] [16384] [4096] [4096] [1024] [256] [256] [256] [64] tail
//! ```

use std::sync::Arc;

use crate::id::RequestId;

/// Entries of the tail, and of the smallest run.
const TAIL: usize = 64;
/// Runs of one size that become one of the next.
const FAN_IN: usize = 4;
/// Longest run. A longer merge would hold up `apply`.
const RUN_MAX: usize = TAIL * FAN_IN.pow(4);

/// Entries that share a word of a run's filter on average.
const PER_WORD: usize = 4;

/// Entries sorted by id, and by number where ids are equal.
///
/// Most look-ups are for an id that no run has. A Bloom filter shows this with one read from memory,
/// because all bits of an id lie in one word.
#[derive(Clone)]
struct Run {
    entries: Arc<[(RequestId, u64)]>,
    filter: Arc<[u64]>,
}

/// The index. A clone shares nearly everything.
#[derive(Clone, Default)]
pub(crate) struct Decisions {
    /// Oldest first.
    runs: Arc<Vec<Run>>,
    tail: Arc<Vec<(RequestId, u64)>>,
    /// Numbers below this one are forgotten.
    oldest: u64,
}

impl Decisions {
    /// Number of the latest attempt that decided `request`, unless it is forgotten.
    pub(crate) fn find(&self, request: RequestId) -> Option<u64> {
        let in_tail = self.tail.iter().rfind(|(id, _)| *id == request);
        let in_runs = || self.runs.iter().rev().find_map(|run| run.entries_of(request).last());
        in_tail.or_else(in_runs).map(|&(_, number)| number).filter(|&number| number >= self.oldest)
    }

    /// Number of the earliest attempt of `request` that is not forgotten.
    pub(crate) fn find_first(&self, request: RequestId) -> Option<u64> {
        let in_runs = self.runs.iter().flat_map(|run| run.entries_of(request));
        let mut all = in_runs.chain(self.tail.iter());
        all.find(|&&(id, number)| id == request && number >= self.oldest).map(|&(_, number)| number)
    }

    /// Adds an entry; numbers only rise.
    pub(crate) fn insert(&mut self, request: RequestId, number: u64) {
        let tail = Arc::make_mut(&mut self.tail);
        tail.push((request, number));
        if tail.len() == TAIL {
            let run = Run::new(std::mem::replace(tail, Vec::with_capacity(TAIL)));
            let runs = Arc::make_mut(&mut self.runs);
            runs.push(run);
            merge(runs);
        }
    }

    /// Forgets every number below `number`.
    pub(crate) fn forget_before(&mut self, number: u64) {
        self.oldest = self.oldest.max(number);
        let oldest = self.oldest;
        // The first entry of a run that is needed usually shows that already.
        let is_kept = |run: &Run| run.entries.iter().any(|&(_, number)| number >= oldest);
        while self.runs.first().is_some_and(|run| !is_kept(run)) {
            Arc::make_mut(&mut self.runs).remove(0);
        }
    }
}

/// Merges runs of one size while there are [`FAN_IN`] of them.
fn merge(runs: &mut Vec<Run>) {
    while let Some(at) = runs.len().checked_sub(FAN_IN) {
        let same = runs.get(at..).unwrap_or_default();
        let length = same.first().map_or(0, |run| run.entries.len());
        if length >= RUN_MAX || same.iter().any(|run| run.entries.len() != length) {
            return;
        }
        let mut merged = Vec::with_capacity(FAN_IN * length);
        same.iter().for_each(|run| merged.extend_from_slice(&run.entries));
        runs.truncate(at);
        runs.push(Run::new(merged));
    }
}

impl Run {
    fn new(mut entries: Vec<(RequestId, u64)>) -> Self {
        // The stable sort finds sorted stretches and merges them in linear time.
        entries.sort();
        let mut filter = vec![0; (entries.len() / PER_WORD).max(1)];
        for &(id, _) in &entries {
            let (at, bits) = place(id, filter.len());
            filter.get_mut(at).into_iter().for_each(|word| *word |= bits);
        }
        Self { entries: entries.into(), filter: filter.into() }
    }

    /// The entries of `request`, the lowest number first.
    #[inline]
    fn entries_of(&self, request: RequestId) -> &[(RequestId, u64)] {
        let (at, bits) = place(request, self.filter.len());
        if self.filter.get(at).is_none_or(|word| word & bits != bits) {
            return &[];
        }
        let from = self.entries.partition_point(|(id, _)| *id < request);
        let rest = self.entries.get(from..).unwrap_or_default();
        let count = rest.iter().take_while(|(id, _)| *id == request).count();
        rest.get(..count).unwrap_or_default()
    }
}

/// The word of an id in a filter of so many `words`, and its bits there. Ids are uniformly random.
fn place(id: RequestId, words: usize) -> (usize, u64) {
    let [a, b, c, d, .., e, f, g, h, i] = id.0;
    let at = (u64::from(u32::from_be_bytes([a, b, c, d])) * words as u64) >> 32;
    (at as usize, [e, f, g, h, i].into_iter().fold(0, |bits, byte| bits | (1 << (byte % 64))))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::prelude::*;

    use super::*;

    /// Spreads small numbers over all ids, as the hash that makes them does.
    fn id(n: u32) -> RequestId {
        let spread = u128::from(n).wrapping_mul(0x9e37_79b9_7f4a_7c15_f39c_c060_5ced_c835);
        RequestId(spread.to_be_bytes())
    }

    #[test]
    fn a_long_history_is_found_whole_and_costs_few_runs() {
        let mut index = Decisions::default();
        for number in 0..100_000u32 {
            index.insert(id(number), u64::from(number));
        }
        assert!(index.runs.len() <= 100_000 / RUN_MAX + 4 * FAN_IN, "{}", index.runs.len());
        for number in 0..100_000u32 {
            assert_eq!(index.find(id(number)), Some(u64::from(number)));
        }
        assert_eq!(index.find(id(100_000)), None);
    }

    #[test]
    fn forgotten_runs_are_dropped() {
        let mut index = Decisions::default();
        for number in 0..100_000u32 {
            index.insert(id(number), u64::from(number));
            index.forget_before(u64::from(number.saturating_sub(1_000)));
        }
        let held: usize = index.runs.iter().map(|run| run.entries.len()).sum();
        assert!(held < 1_000 + 2 * RUN_MAX, "{held}");
        assert_eq!(index.find(id(98_000)), None);
        assert_eq!(index.find(id(99_500)), Some(99_500));
    }

    proptest! {
        /// Against a map: few ids, so that they repeat, and ids of any distribution.
        #[test]
        #[ignore = "slow"]
        fn agrees_with_a_map(
            steps in prop::collection::vec((any::<u8>(), any::<u8>(), 0..20u64), 1..3_000),
            spread in any::<bool>(),
        ) {
            let mut index = Decisions::default();
            let mut model = BTreeMap::new();
            let mut oldest = 0;
            for (number, (a, b, forget)) in (0u64..).zip(steps) {
                let request = if spread { id(u32::from(a)) } else { RequestId([b; 16]) };
                index.insert(request, number);
                model.insert(request, number);
                if forget == 0 {
                    oldest = number.saturating_sub(u64::from(b));
                    index.forget_before(oldest);
                }
                let expected = |id| model.get(&id).copied().filter(|&found| found >= index.oldest);
                for probe in [request, id(u32::from(b)), RequestId([a; 16])] {
                    prop_assert_eq!(index.find(probe), expected(probe));
                }
            }
            prop_assert!(index.oldest >= oldest);
        }
    }
}
