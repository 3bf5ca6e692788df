//! A sign-in may take several attempts, and counts once. So every counter of sign-ins counts each attempt
//! at first, and takes it back when a later record says that the sign-in went on.

use std::collections::VecDeque;

use watchword_core::time::Timestamp;

/// What the latest attempts were counted as, in the order of their numbers.
pub struct RecentAttempts<Counter>(VecDeque<Counted<Counter>>);

struct Counted<Counter> {
    number: u64,
    time: Timestamp,
    /// `None`: it does not count, or no longer.
    counter: Option<Counter>,
}

impl<Counter> Default for RecentAttempts<Counter> {
    fn default() -> Self {
        Self(VecDeque::new())
    }
}

impl<Counter> RecentAttempts<Counter> {
    pub fn push(&mut self, number: u64, time: Timestamp, counter: Option<Counter>) {
        self.0.push_back(Counted { number, time, counter });
    }

    /// Keeps at most `count_max` attempts, and none older than `age_ms_max`. One that goes on after
    /// that counts twice.
    pub(super) fn trim(&mut self, now: Timestamp, age_ms_max: u64, count_max: usize) {
        while let Some(oldest) = self.0.front()
            && (now.ms_since(oldest.time) > age_ms_max || self.0.len() > count_max)
        {
            self.0.pop_front();
        }
    }

    pub fn contains(&self, number: u64) -> bool {
        self.place_of(number).is_some()
    }

    /// When and as what the attempt was counted. Only the first call for it returns that.
    pub fn take_back(&mut self, number: u64) -> Option<(Timestamp, Counter)> {
        let counted = self.0.get_mut(self.place_of(number)?)?;
        Some((counted.time, counted.counter.take()?))
    }

    fn place_of(&self, number: u64) -> Option<usize> {
        self.0.binary_search_by_key(&number, |counted| counted.number).ok()
    }
}
