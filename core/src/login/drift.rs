//! Which time steps of a TOTP token are valid, and how the state follows a token whose clock drifts.
//!
//! A passcode that was typed late looks exactly like one from a slow clock. So the steps around the true
//! time stay valid whatever the drift is, and one late passcode never moves the drift.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use crate::factor::totp;
use crate::mutant::Mutant;
use crate::state::State;
use crate::time::{DAY_MS, Timestamp};
use crate::user::device::Totp;

/// The settings and the rules of the feature level, for all TOTP tokens.
#[derive(Clone, Copy, Debug)]
pub struct DriftRule {
    /// Valid steps on each side of the token's time.
    window: u32,
    /// Valid steps on each side of the true time. `None` only in a control.
    true_window: Option<u32>,
    /// How far the drift may grow without a resync.
    limit: i32,
    /// Whether the drift needs two passcodes to move. Otherwise it follows each one, as in 1.0.
    needs_evidence: bool,
}

impl State {
    /// How this state treats the clocks of tokens.
    pub fn drift_rule(&self) -> DriftRule {
        let window = u32::try_from(self.settings.totp_window_steps()).unwrap_or(u32::MAX);
        let limit = i32::try_from(self.settings.totp_drift_steps_max()).unwrap_or(i32::MAX);
        let rule = DriftRule { window, true_window: None, limit, needs_evidence: false };
        if Mutant::FollowLatePasscodes.is_active() {
            rule
        } else if self.rules().heals_drift {
            DriftRule { true_window: Some(window), needs_evidence: true, ..rule }
        } else {
            // `apply` takes the true step if it is within its tolerance, and that resets the drift.
            DriftRule { true_window: Some(0), ..rule }
        }
    }
}

impl DriftRule {
    /// The valid steps of `token` at `now`, with so many `more` on each side. The ranges may overlap.
    pub fn valid_steps(
        self,
        token: &Totp,
        now: Timestamp,
        more: u32,
    ) -> impl Iterator<Item = RangeInclusive<u64>> + use<> {
        let current = totp::step(now, token.period_seconds);
        let own = totp::window(current, token.drift, self.window.saturating_add(more));
        let true_window = if token.drift == 0 { None } else { self.true_window };
        let around_true = true_window.map(|it| totp::window(current, 0, it.saturating_add(more)));
        std::iter::once(own).chain(around_true)
    }

    /// Whether `apply` accepts `step` at `now`. It allows one step more than a node does, because the
    /// clocks of the node and the leader may be in neighbouring steps.
    pub(crate) fn accepts(self, token: &Totp, step: u64, now: Timestamp) -> bool {
        self.in_log().valid_steps(token, now, 1).any(|steps| steps.contains(&step))
    }

    /// How many steps a guess is compared with at `now`.
    pub(crate) fn valid_count(self, token: &Totp, now: Timestamp) -> u64 {
        if !self.needs_evidence {
            return 2 * u64::from(self.window) + 1;
        }
        self.valid_steps(token, now, 0).flatten().collect::<BTreeSet<_>>().len() as u64
    }

    /// Uses up `step`, which was accepted at `now`, and learns from it.
    pub(crate) fn use_step(self, token: &mut Totp, step: u64, now: Timestamp) {
        let offset = totp::offset(step, totp::step(now, token.period_seconds));
        let drift = if self.needs_evidence { self.supported(token, step, offset) } else { offset };
        // After a resync the drift may exceed the limit. Then it may stay as large, or get smaller.
        token.drift = drift.clamp(token.drift.min(-self.limit), token.drift.max(self.limit));
        token.last_step = Some(step);
        if self.needs_evidence {
            token.deviation = offset.saturating_sub(token.drift);
        }
    }

    /// The drift on which this passcode and the one before it agree: the median of their offsets and the
    /// present drift.
    fn supported(self, token: &Totp, step: u64, offset: i32) -> i32 {
        // Nobody types a passcode early, so one proves a fast clock.
        if offset > token.drift.max(0) {
            return offset;
        }
        let mut offsets = [token.drift, token.drift.saturating_add(token.deviation), offset];
        offsets.sort_unstable();
        let [_, median, _] = offsets;
        // Away from the true time, only the drift keeps a token working, and a fast token is on its way
        // there. One slow afternoon must not move it out of reach.
        let day = |step: u64| step.saturating_mul(token.period_seconds.into()) / (DAY_MS / 1000);
        let may_be_late = median < token.drift
            && (token.drift > 0 || token.drift.unsigned_abs() > self.window)
            && token.last_step.map(day) == Some(day(step));
        if may_be_late { token.drift } else { median }
    }

    /// Below feature level 5, `apply` must answer as 1.0 does.
    fn in_log(self) -> Self {
        if self.needs_evidence { self } else { Self { true_window: None, ..self } }
    }
}
