//! Locks a user after too many failures.
//!
//! ```text
//!            failure, below the limit          failure that reaches the limit
//!   Open(n) ------------------------> Open(n+1) ------------------------> Locked(until)
//!      ^ ^                                |                                   |
//!      | '---- success, or quiet time ----'                                   |
//!      '------------------- time passes `until`, or an administrator unlocks -'
//! ```
//!
//! A user has two of these: one for passwords, one for passcodes. Only `apply` counts failures, in
//! the order of the log. So the limit is exact for all nodes together, and for parallel tries: if a
//! right passcode comes after the limit in the log, it is refused.
//!
//! When half of the wrong passwords that lock have come from unfamiliar origins, the user is *closed* to
//! those until the count starts again. So a stranger cannot lock the user out.

pub mod admission;
pub mod denied_input;
pub mod guess_budget;
pub(crate) mod recent_guesses;
pub mod restriction;
pub(crate) mod stored_passcode;

use crate::sparse::SharedDefault;
use crate::time::Timestamp;
use crate::time_correction::Shift;

/// The current limits, from the settings.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// Failures that lock; zero never locks.
    pub failures: u64,
    /// How long a lock lasts, in milliseconds.
    pub lock_ms: u64,
    /// Quiet time after which failures are forgotten, in milliseconds.
    pub reset_ms: u64,
}

/// Failures of one user with one kind of proof.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Lockout {
    pub(crate) failures: u32,
    pub(crate) last_failure: Timestamp,
    pub(crate) locked_until: Timestamp,
    /// More about the failures, if they are wrong passwords. It counts as long as they do.
    pub(crate) passwords: Option<WrongPasswords>,
}

/// The start of a keyed digest of a wrong password.
pub type PasswordMark = [u8; 4];

/// The wrong passwords of one count.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct WrongPasswords {
    /// How many came from unfamiliar origins.
    pub(crate) unfamiliar: u32,
    /// Whether those origins are refused.
    pub(crate) is_closed: bool,
    /// The [`PasswordMark`]s of the last three, the latest first.
    pub(crate) recent: [u8; 12],
}

impl Limits {
    /// The failures that unfamiliar origins get; zero if nothing locks.
    pub fn unfamiliar(self) -> u64 {
        self.failures.div_ceil(2)
    }
}

impl SharedDefault for Lockout {
    fn shared() -> &'static Self {
        &Self {
            failures: 0,
            last_failure: Timestamp(0),
            locked_until: Timestamp(0),
            passwords: None,
        }
    }
}

impl Lockout {
    /// Until when the user is locked, or `None` when not locked at `now`.
    pub fn locked_until(&self, now: Timestamp) -> Option<Timestamp> {
        (self.locked_until > now).then_some(self.locked_until)
    }

    /// Failures that still count at `now`.
    pub fn failures(&self, now: Timestamp, limits: Limits) -> u32 {
        let lock_expired = self.locked_until.0 != 0 && self.locked_until <= now;
        let quiet = now.ms_since(self.last_failure) >= limits.reset_ms;
        if lock_expired || (quiet && self.locked_until(now).is_none()) { 0 } else { self.failures }
    }

    /// Whether so many more failures at `now` would lock the user.
    pub fn would_lock(&self, more: usize, now: Timestamp, limits: Limits) -> bool {
        let failures = u64::from(self.failures(now, limits)).saturating_add(more as u64);
        limits.failures != 0 && failures >= limits.failures
    }

    /// Until when unfamiliar origins are refused, unless more failures come. `None`: they are not at `now`.
    pub fn closed_until(&self, now: Timestamp, limits: Limits) -> Option<Timestamp> {
        self.passwords(now, limits).filter(|passwords| passwords.is_closed)?;
        Some(self.locked_until(now).unwrap_or(self.last_failure.plus_ms(limits.reset_ms)))
    }

    /// Whether so many more failures at `now` could make the user refuse unfamiliar origins.
    pub(crate) fn would_close(&self, more: usize, now: Timestamp, limits: Limits) -> bool {
        self.passwords(now, limits).is_some_and(|passwords| {
            let failures = u64::from(passwords.unfamiliar).saturating_add(more as u64);
            !passwords.is_closed && (1..=failures).contains(&limits.unfamiliar())
        })
    }

    /// Whether the wrong password with this mark is among the last that were counted.
    pub fn has_counted(&self, mark: PasswordMark, now: Timestamp, limits: Limits) -> bool {
        let passwords = self.passwords(now, limits);
        passwords.is_some_and(|passwords| passwords.recent.chunks(mark.len()).any(|it| it == mark))
    }

    fn passwords(&self, now: Timestamp, limits: Limits) -> Option<WrongPasswords> {
        self.passwords.filter(|_| self.failures(now, limits) > 0)
    }

    /// Counts one failure at `now`; returns true when this failure locked the user.
    pub fn record_failure(&mut self, now: Timestamp, limits: Limits) -> bool {
        if self.locked_until(now).is_some() {
            return false;
        }
        let failures = self.failures(now, limits).saturating_add(1);
        let passwords = self.passwords(now, limits);
        *self = Self { failures, last_failure: now, locked_until: Timestamp(0), passwords };
        let locks = limits.failures != 0 && u64::from(failures) >= limits.failures;
        if locks {
            self.locked_until = now.plus_ms(limits.lock_ms);
        }
        locks
    }

    /// Whether the last failure has a time from a clock that was ahead.
    pub(crate) fn is_ahead(&self, shift: Shift) -> bool {
        shift.moment(self.last_failure) != self.last_failure
    }

    /// Corrects the times of the failures, and of a lock.
    pub(crate) fn correct_time(&mut self, shift: Shift) {
        if self.locked_until.0 != 0 {
            self.locked_until = shift.end(self.last_failure, self.locked_until);
        }
        self.last_failure = shift.moment(self.last_failure);
    }

    /// True when nothing is remembered, so that clearing changes nothing.
    pub fn is_clear(&self) -> bool {
        *self == Self::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIMITS: Limits = Limits { failures: 3, lock_ms: 10_000, reset_ms: 60_000 };

    #[test]
    fn the_failure_that_reaches_the_limit_locks_for_the_set_time() {
        let mut lockout = Lockout::default();
        assert!(!lockout.record_failure(Timestamp(1), LIMITS));
        assert!(!lockout.record_failure(Timestamp(2), LIMITS));
        assert_eq!(lockout.locked_until(Timestamp(2)), None);
        assert!(lockout.record_failure(Timestamp(3), LIMITS));
        assert_eq!(lockout.locked_until(Timestamp(10_002)), Some(Timestamp(10_003)));
        assert_eq!(lockout.locked_until(Timestamp(10_003)), None);
    }

    #[test]
    fn failures_while_locked_do_not_prolong_the_lock() {
        let mut lockout = Lockout::default();
        (1..=3).for_each(|ms| _ = lockout.record_failure(Timestamp(ms), LIMITS));
        assert!(!lockout.record_failure(Timestamp(9_000), LIMITS));
        assert_eq!(lockout.locked_until(Timestamp(9_000)), Some(Timestamp(10_003)));
    }

    #[test]
    fn after_a_lock_the_count_starts_again() {
        let mut lockout = Lockout::default();
        (1..=3).for_each(|ms| _ = lockout.record_failure(Timestamp(ms), LIMITS));
        assert!(!lockout.record_failure(Timestamp(10_003), LIMITS));
        assert_eq!(lockout.failures(Timestamp(10_003), LIMITS), 1);
    }

    #[test]
    fn quiet_time_forgets_failures() {
        let mut lockout = Lockout::default();
        lockout.record_failure(Timestamp(0), LIMITS);
        lockout.record_failure(Timestamp(1), LIMITS);
        assert_eq!(lockout.failures(Timestamp(60_000), LIMITS), 2);
        assert_eq!(lockout.failures(Timestamp(60_001), LIMITS), 0);
        assert!(!lockout.record_failure(Timestamp(60_001), LIMITS));
    }

    #[test]
    fn a_limit_of_zero_never_locks() {
        let mut lockout = Lockout::default();
        for ms in 0..100 {
            assert!(!lockout.record_failure(Timestamp(ms), Limits { failures: 0, ..LIMITS }));
        }
    }
}
