//! Checks whether the time can be right on which the clocks of a majority agree.
//!
//! They may all be wrong in the same way. A single node is its own majority. And machines without a
//! clock battery that start together after a power cut all begin on the same wrong day. So a node
//! compares the time with what it knew before: the time that this process has used so far, and that
//! of the latest entry in the state. If the time is further than a [`LEAP_MS`] from both, something
//! else must confirm it: the system, if a time server sets its clock, or an administrator.

use std::sync::atomic::{AtomicI64, Ordering};

use watchword_core::mutant::Mutant;

/// How far the time may be from what was known before: a day, in milliseconds.
pub(crate) const LEAP_MS: u64 = 24 * 60 * 60 * 1000;
/// This process has not used any time yet.
const NONE: i64 = i64::MIN;

/// The time that this process has used last, as a distance from its steady clock.
#[derive(Debug)]
pub(crate) struct TrustedTime(AtomicI64);

impl Default for TrustedTime {
    fn default() -> Self {
        Self(AtomicI64::new(NONE))
    }
}

impl TrustedTime {
    /// Accepts the time at `told_ms` if it fits what was known before. The latest entry is
    /// `since_entry_ms` older, if there is one. If the time does not fit, returns by how much it is
    /// later than that entry.
    pub(crate) fn check_plausible(&self, told_ms: i64, since_entry_ms: Option<i64>) -> Option<i64> {
        let is_near = |difference: i64| difference.unsigned_abs() <= LEAP_MS;
        let before = self.0.load(Ordering::Relaxed);
        let continues = before != NONE && is_near(told_ms.saturating_sub(before));
        let leap = since_entry_ms
            .filter(|since| !continues && !is_near(*since) && !Mutant::TrustAnyDay.is_active());
        if leap.is_none() {
            self.adopt(told_ms);
        }
        leap
    }

    /// Accepts the time at `told_ms`, because something else has confirmed it.
    pub(crate) fn adopt(&self, told_ms: i64) {
        self.0.store(told_ms, Ordering::Relaxed);
    }
}

/// Returns the advice for an administrator if the clocks show a time that is `leap_ms` later than
/// that of the latest entry, or earlier if negative.
pub(crate) fn advice(leap_ms: i64) -> String {
    let days = match leap_ms.unsigned_abs().saturating_add(LEAP_MS / 2) / LEAP_MS {
        1 => "1 day".to_owned(),
        days => format!("{days} days"),
    };
    let direction = if leap_ms > 0 { "later" } else { "earlier" };
    format!(
        "the system time is {days} {direction} than the latest log entry; correct the clocks \
         or, if the time is correct, run: watchword clock --accept"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    const DAY: i64 = LEAP_MS as i64;

    #[test]
    fn a_time_is_doubted_for_which_nothing_speaks() {
        for leap in [40 * DAY, -40 * DAY, DAY + 1, -DAY - 1] {
            let trusted = TrustedTime::default();
            assert_eq!(trusted.check_plausible(7, Some(leap)), Some(leap));
            assert_eq!(
                trusted.check_plausible(7, Some(leap)),
                Some(leap),
                "nor when it is told again"
            );
            // The clocks were corrected, or the leader has written an entry.
            assert_eq!(trusted.check_plausible(7, Some(leap.signum() * DAY)), None);
        }
        assert_eq!(
            TrustedTime::default().check_plausible(7, None),
            None,
            "there is nothing to hold it against"
        );
    }

    #[test]
    fn a_node_goes_on_by_its_time_until_the_clocks_leap() {
        let trusted = TrustedTime::default();
        assert_eq!(trusted.check_plausible(0, None), None);
        for (told, since_entry) in [(0, 40 * DAY), (DAY, -40 * DAY), (2 * DAY, 40 * DAY)] {
            assert_eq!(trusted.check_plausible(told, Some(since_entry)), None);
        }
        assert_eq!(trusted.check_plausible(4 * DAY, Some(40 * DAY)), Some(40 * DAY));
        trusted.adopt(4 * DAY);
        assert_eq!(
            trusted.check_plausible(4 * DAY, Some(40 * DAY)),
            None,
            "somebody says that it is right"
        );
        assert_eq!(trusted.check_plausible(0, Some(36 * DAY)), Some(36 * DAY));
    }

    #[test]
    fn the_advice_says_what_is_known_and_what_to_do() {
        for (leap, words) in [
            (40 * DAY - 60_000, "40 days later"),
            (-40 * DAY, "40 days earlier"),
            (DAY + 1, "1 day later"),
            (-DAY - 1, "1 day earlier"),
        ] {
            let advice = advice(leap);
            assert!(advice.contains(words) && advice.ends_with("watchword clock --accept"));
        }
    }
}
