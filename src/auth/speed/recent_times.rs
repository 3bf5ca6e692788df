//! How long the latest logins have waited for something.

use std::collections::{HashMap, VecDeque};
use std::hash::Hash;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use watchword_base::clock;

/// How many times are kept for each key.
const TIMES_MAX: usize = 63;

/// The latest times, by what was waited for.
pub(crate) struct RecentTimes<K>(Mutex<HashMap<K, VecDeque<Duration>>>);

impl<K> Default for RecentTimes<K> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<K: Copy + Eq + Hash> RecentTimes<K> {
    /// Notes a wait that has `begun` at this reading of [`clock::monotonic`], and ends now.
    pub(crate) fn note(&self, key: K, begun: Duration) {
        // A sample is not worth making a login wait.
        let Ok(mut all) = self.0.try_lock() else { return };
        let times = all.entry(key).or_default();
        times.truncate(TIMES_MAX - 1);
        times.push_front(clock::monotonic().saturating_sub(begun));
    }

    /// The median for each key, so that one election or one new connection does not count.
    pub(super) fn medians(&self) -> Vec<(K, Duration)> {
        let all = self.0.lock().unwrap_or_else(PoisonError::into_inner).clone();
        let median = |(key, times): (K, VecDeque<Duration>)| {
            let mut times = Vec::from(times);
            times.sort_unstable();
            Some((key, *times.get(times.len().saturating_sub(1) / 2)?))
        };
        all.into_iter().filter_map(median).collect()
    }
}
