//! How many requests a client may send, as seen by one node.
//!
//! This is the generic cell rate algorithm. One number says when the next request is due, so a
//! check is one atomic update and needs no lock. It reads no clock.

use std::sync::atomic::{AtomicU64, Ordering};

const MICROSECONDS: u64 = 1_000_000;

/// Admits a number of requests per second. All of them may come at once.
pub struct ClientRate {
    per_second: u32,
    /// The time at which all admitted requests would be done if they came at an even rate, in
    /// microseconds.
    due: AtomicU64,
}

impl ClientRate {
    /// A limit that has admitted nothing yet.
    pub fn new(per_second: u32) -> Self {
        Self { per_second: per_second.max(1), due: AtomicU64::new(0) }
    }

    /// Requests per second.
    pub fn per_second(&self) -> u32 {
        self.per_second
    }

    /// Whether a request may pass at `now`, in microseconds of a clock that never jumps.
    pub fn admits(&self, now: u64) -> bool {
        let interval = MICROSECONDS / u64::from(self.per_second);
        let next = |due: u64| {
            let ahead = due.saturating_sub(now);
            (ahead + interval <= MICROSECONDS).then(|| due.max(now) + interval)
        };
        self.due.try_update(Ordering::Relaxed, Ordering::Relaxed, next).is_ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn as_many_pass_at_once_as_in_a_second_and_then_at_the_even_rate() {
        let rate = ClientRate::new(10);
        let passing = |now: u64, tries: usize| (0..tries).filter(|_| rate.admits(now)).count();
        assert_eq!(passing(5 * MICROSECONDS, 100), 10);
        assert_eq!(passing(5 * MICROSECONDS + 99_999, 100), 0);
        assert_eq!(passing(5 * MICROSECONDS + 200_000, 100), 2);
        assert_eq!(passing(60 * MICROSECONDS, 100), 10);
    }
}
