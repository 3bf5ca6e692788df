//! Tells a guesser from a user who now and then reads the wrong passcode.
//!
//! Each guess adds suspicion, which fades with time. A guess that the user follows with a right second
//! factor is *corrected*, and adds little. Nothing here gives back budget just because time has passed.

use crate::time::DAY_MS;

/// So many guesses in a short time are no accident any more. The user and the administrators are told.
pub(super) const GUESSES_SUSPICIOUS: u32 = 5;
/// How long the suspicion from one guess takes to fade.
const GUESS_MS: u64 = 90 * DAY_MS;
/// The same for a corrected guess.
const CORRECTED_GUESS_MS: u64 = 10 * DAY_MS;
/// How long an alarm lasts after the latest guess.
const ALARM_MS: u64 = 30 * DAY_MS;
/// How long the user has to correct a guess.
const CORRECTION_MS: u64 = 5 * 60_000;
/// Refunds add up to one budget in this time at most. A guesser who waits for the user gets no more.
const REFUND_PERIOD_MS: u64 = 1_000 * DAY_MS;
/// How much of that allowance can be used at once.
const REFUND_BURST_MS: u64 = REFUND_PERIOD_MS / 10;

/// A user's latest guesses. The durations count from the time of the last one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct RecentGuesses {
    /// How long until the suspicion has faded.
    pub(crate) suspicion_ms: u64,
    /// Whether the user and the administrators were told.
    pub(crate) is_alarmed: bool,
    /// How many guesses the user can still correct.
    pub(crate) uncorrected: u32,
    /// What those have cost.
    pub(crate) uncorrected_cost: u32,
    /// How long until the allowance for refunds is full again.
    pub(crate) refunded_ms: u64,
}

impl RecentGuesses {
    /// The same, so much later.
    pub(super) fn after(self, elapsed_ms: u64) -> Self {
        let later = Self {
            suspicion_ms: self.suspicion_ms.saturating_sub(elapsed_ms),
            is_alarmed: self.is_alarmed && elapsed_ms < ALARM_MS,
            refunded_ms: self.refunded_ms.saturating_sub(elapsed_ms),
            ..self
        };
        if elapsed_ms < CORRECTION_MS {
            later
        } else {
            Self { uncorrected: 0, uncorrected_cost: 0, ..later }
        }
    }

    /// The same with one more guess.
    pub(super) fn with_guess(self, cost: u32) -> Self {
        let most_ms = u64::from(GUESSES_SUSPICIOUS) * GUESS_MS;
        let suspicion_ms = self.suspicion_ms.saturating_add(GUESS_MS).min(most_ms);
        Self {
            suspicion_ms,
            is_alarmed: self.is_alarmed || suspicion_ms > most_ms - GUESS_MS,
            uncorrected: self.uncorrected.saturating_add(1),
            uncorrected_cost: self.uncorrected_cost.saturating_add(cost),
            ..self
        }
    }

    /// Takes the latest guesses for the user's own. Returns how much of `budget` to give back, which is
    /// `excess` at most. Guesses beyond the allowance stay charged and suspicious.
    pub(super) fn correct(&mut self, excess: u32, budget: u64) -> u32 {
        let unit_ms = (REFUND_PERIOD_MS / budget.max(1)).max(1);
        let allowance = REFUND_BURST_MS.saturating_sub(self.refunded_ms) / unit_ms;
        let due = self.uncorrected_cost.min(excess);
        let refund = due.min(u32::try_from(allowance).unwrap_or(u32::MAX));
        self.refunded_ms += u64::from(refund) * unit_ms;
        if refund == due {
            let excused_ms = u64::from(self.uncorrected) * (GUESS_MS - CORRECTED_GUESS_MS);
            self.suspicion_ms = self.suspicion_ms.saturating_sub(excused_ms);
        }
        self.uncorrected = 0;
        self.uncorrected_cost = 0;
        refund
    }
}
