//! Limits how often each caller may do something: several times at once, and then at an even pace.
//!
//! This is the generic cell rate algorithm. It keeps one time for each caller: the time at which
//! all its calls so far would have been allowed at that pace. It reads no clock.

use std::collections::HashMap;
use std::hash::Hash;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

/// How many callers are remembered before the first search for those that can be forgotten.
const KNOWN_MIN: usize = 1_024;

/// Says for each caller whether it may do something now.
pub struct RateLimiter<K> {
    at_once: u32,
    pace: Duration,
    known: Mutex<CallerTable<K>>,
}

struct CallerTable<K> {
    due: HashMap<K, Duration>,
    /// The number of remembered callers at which the next search begins.
    prune_at: usize,
}

impl<K: Eq + Hash> RateLimiter<K> {
    /// Allows each caller `at_once` calls at once, and one more after each `pace`.
    pub fn new(at_once: u32, pace: Duration) -> Self {
        let known = CallerTable { due: HashMap::new(), prune_at: KNOWN_MIN };
        Self { at_once, pace, known: Mutex::new(known) }
    }

    /// Whether the caller `one` may do it at `now`, by the monotonic clock.
    pub fn admits(&self, one: K, now: Duration) -> bool {
        self.admits_at(one, now, (self.at_once, self.pace))
    }

    /// The same for a caller with a limit of its own: how many calls at once, and the pace.
    pub fn admits_at(&self, one: K, now: Duration, (at_once, pace): (u32, Duration)) -> bool {
        let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        if known.due.len() >= known.prune_at {
            // A caller whose time has passed is the same as one that has never called.
            known.due.retain(|_, due| *due > now);
            known.prune_at = KNOWN_MIN.max(2 * known.due.len());
        }
        let due = known.due.entry(one).or_default();
        let next = (*due).max(now) + pace;
        let is_admitted = next <= now + pace * at_once;
        if is_admitted {
            *due = next;
        }
        is_admitted
    }

    /// Whether [`RateLimiter::admits_at`] would refuse the caller. This counts no call.
    pub fn is_exhausted(&self, one: &K, now: Duration, (at_once, pace): (u32, Duration)) -> bool {
        let known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        known.due.get(one).is_some_and(|due| *due + pace > now + pace * at_once)
    }
}

/// The limit of a caller that may make `rate` calls in a second, also all at once.
pub fn per_second(rate: u32) -> (u32, Duration) {
    (rate, Duration::from_secs(1) / rate.max(1))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_may_some_times_at_once_and_then_at_its_pace() {
        let rates = RateLimiter::new(3, Duration::from_secs(10));
        let admitted = |one: &'static str, second: u64| {
            (0..9).filter(|_| rates.admits(one, Duration::from_secs(second))).count()
        };
        assert_eq!((admitted("jo", 100), admitted("jo", 109)), (3, 0));
        assert_eq!((admitted("mo", 109), admitted("jo", 125)), (3, 2));
        assert_eq!(admitted("jo", 500), 3);
    }

    #[test]
    fn who_has_done_nothing_for_long_is_forgotten() {
        let rates = RateLimiter::new(1, Duration::from_secs(1));
        for one in 0..10 * KNOWN_MIN {
            assert!(rates.admits(one, Duration::from_secs(one as u64)));
        }
        assert!(rates.known.lock().expect("sound").due.len() <= KNOWN_MIN);
    }
}
