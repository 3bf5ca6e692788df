//! How long the latest logins have waited for something.

use std::collections::{HashMap, VecDeque};
use std::hash::Hash;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use watchword_base::clock;

/// How many times are kept for each key.
const TIMES_MAX: usize = 63;

/// The latest times, by what was waited for.
pub(crate) struct RecentTimes<K>(Mutex<HashMap<K, VecDeque<Wait>>>);

#[derive(Clone, Copy)]
struct Wait {
    /// A reading of [`clock::monotonic`].
    ended: Duration,
    took: Duration,
}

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
        let ended = clock::monotonic();
        times.push_front(Wait { ended, took: ended.saturating_sub(begun) });
    }

    /// The median for each key, so that one election or one new connection does not count.
    pub(crate) fn medians(&self) -> Vec<(K, Duration)> {
        self.medians_of(|waits| waits.iter().map(|wait| wait.took).collect())
    }

    /// The same for the latest `count` waits of each key, if they all lie within the last `period`.
    pub(crate) fn latest_medians(&self, count: usize, period: Duration) -> Vec<(K, Duration)> {
        let now = clock::monotonic();
        self.medians_of(|waits| {
            let recent = waits.iter().take_while(|wait| now.saturating_sub(wait.ended) < period);
            let times: Vec<_> = recent.take(count).map(|wait| wait.took).collect();
            if times.len() == count { times } else { Vec::new() }
        })
    }

    fn medians_of(&self, select: impl Fn(&VecDeque<Wait>) -> Vec<Duration>) -> Vec<(K, Duration)> {
        let all = self.0.lock().unwrap_or_else(PoisonError::into_inner).clone();
        let median = |(key, waits)| {
            let mut times = select(&waits);
            times.sort_unstable();
            Some((key, *times.get(times.len().saturating_sub(1) / 2)?))
        };
        all.into_iter().filter_map(median).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn latest_median_needs_enough_recent_waits_and_ignores_an_outlier() {
        let times = RecentTimes::default();
        let minute = Duration::from_secs(60);
        let median_after = |seconds| {
            let wait = Wait { ended: clock::monotonic(), took: Duration::from_secs(seconds) };
            times.0.lock().expect("sound").entry(()).or_default().push_front(wait);
            times.latest_medians(3, minute).pop().map(|((), median)| median.as_secs())
        };
        assert_eq!([9, 0, 0, 4, 4].map(median_after), [None, None, Some(0), Some(0), Some(4)]);
        assert_eq!(times.latest_medians(3, Duration::ZERO), []);
    }
}
