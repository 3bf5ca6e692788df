//! Passcodes that a lost entry may have accepted.
//!
//! For TOTP, the time of the stop bounds them. For HOTP nothing does. So a token skips its look-ahead window,
//! and after a long gap it also needs two consecutive passcodes, in two sign-ins. That lasts until it has
//! shown them: a review cannot know its counter.

use crate::factor::totp;
use crate::id::DeviceId;
use crate::state::State;
use crate::time::Timestamp;
use crate::user::device::{Device, Oath, Totp};

/// The TOTP steps that a cluster could accept until it stopped, by the settings of that time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct TotpFence {
    pub(crate) stop: Timestamp,
    pub(crate) window_steps: u64,
    pub(crate) drift_steps_max: u64,
}

impl TotpFence {
    fn last_step(self, token: &Totp) -> u64 {
        // A token that was resynchronised may have drifted further than others.
        let drift = u64::try_from(token.drift).unwrap_or(0).max(self.drift_steps_max);
        let step = totp::step(self.stop, token.period_seconds);
        step.saturating_add(drift).saturating_add(self.window_steps)
    }

    fn use_up(self, token: &mut Totp) {
        token.last_step = token.last_step.max(Some(self.last_step(token)));
    }
}

impl State {
    /// Whether the HOTP token `id` needs two consecutive passcodes.
    pub fn needs_two_passcodes(&self, id: DeviceId) -> bool {
        self.gap_state.unsynced_tokens.contains_key(&id)
    }

    /// How many counters of the HOTP token `id` a passcode is compared with.
    pub fn hotp_window(&self, id: DeviceId) -> u64 {
        let look_ahead = self.settings.hotp_look_ahead();
        if self.needs_two_passcodes(id) {
            return look_ahead.max(self.settings.hotp_resync_counters());
        }
        look_ahead
    }

    /// The earliest time from which on every TOTP token is accepted again after a gap, if the clock is right.
    pub fn totp_accepted_from(&self) -> Option<Timestamp> {
        let stop = self.closed_gaps().last().map(|gap| gap.period().end);
        let fence = self.gap_state.totp_fence.zip(stop).map(|(it, stop)| TotpFence { stop, ..it });
        let from = self.devices_and_tokens().filter_map(|(_, device)| {
            let Oath::Totp(token) = device.oath()? else { return None };
            let last = token.last_step.max(fence.map(|fence| fence.last_step(token)))?;
            let period_ms = u64::from(token.period_seconds) * 1000;
            Some(Timestamp(last.saturating_add(1).saturating_mul(period_ms)))
        });
        from.max()
    }

    /// Whether `counter` is only the first of the two passcodes that the token `id` needs.
    pub(crate) fn is_first_of_two(&self, id: DeviceId, counter: u64) -> bool {
        let shown = self.gap_state.unsynced_tokens.get(&id);
        shown.is_some_and(|shown| shown.is_none() || *shown != counter.checked_sub(1))
    }

    /// Notes the first of two passcodes. The token's counter stays: in so wide a window, it may be a guess.
    pub(crate) fn note_first_of_two(&mut self, id: DeviceId, counter: u64) {
        if let Some(shown) = self.gap_state.unsynced_tokens.get_mut(&id) {
            *shown = Some(counter);
        }
    }

    /// Notes that the counter of the token `id` is known again, or that the token is gone.
    pub(crate) fn note_token_synced(&mut self, id: DeviceId) {
        if self.needs_two_passcodes(id) {
            self.gap_state.unsynced_tokens.remove(&id);
        }
    }

    /// Uses up all recovery codes, and the HOTP passcodes that could be accepted before the gap.
    pub(super) fn use_up_codes(&mut self, is_long: bool) {
        let skipped = self.settings.hotp_look_ahead();
        let devices: Vec<_> = self.stored_devices().map(|(id, _)| id).collect();
        for id in devices {
            let Some(device) = self.stored_device_mut(id) else { continue };
            if let Some(codes) = Device::codes_mut(device) {
                *codes = [].into();
            }
            let is_assigned = device.user.is_some();
            let Some(Oath::Hotp(token)) = device.token_mut().oath_mut() else { continue };
            token.next_counter = token.next_counter.saturating_add(skipped);
            if (is_long && is_assigned) || self.needs_two_passcodes(id) {
                self.gap_state.unsynced_tokens.insert(id, None);
            }
        }
    }

    /// Uses up the TOTP steps that could be accepted until `stop`.
    pub(super) fn fence_totp(&mut self, stop: Timestamp) {
        if self.gap_state.totp_fence.is_some_and(|earlier| earlier.stop >= stop) {
            return;
        }
        let fence = TotpFence {
            stop,
            // `apply` grants one step more than the window.
            window_steps: self.settings.totp_window_steps() + 1,
            drift_steps_max: self.settings.totp_drift_steps_max(),
        };
        self.gap_state.totp_fence = Some(fence);
        self.change_totp_tokens(|token| fence.use_up(token));
    }

    /// Before the time is put back to `now`: frees the steps that only a clock which was ahead has fenced.
    pub(crate) fn lower_totp_fence(&mut self, now: Timestamp) {
        let Some(fence) = self.gap_state.totp_fence.filter(|it| it.stop > now) else { return };
        // Steps until then may really have been accepted.
        let last_known = self.closed_gaps().iter().map(|gap| gap.last_known).max();
        let lower = TotpFence { stop: now.max(last_known.unwrap_or(now)), ..fence };
        self.change_totp_tokens(|token| {
            if token.last_step == Some(fence.last_step(token)) {
                token.last_step = Some(lower.last_step(token));
            }
        });
        self.gap_state.totp_fence = Some(TotpFence { stop: now, ..fence });
    }

    /// After that correction, which knows only the passcodes that the sign-in log has.
    pub(crate) fn renew_totp_fence(&mut self) {
        if let Some(fence) = self.gap_state.totp_fence {
            self.change_totp_tokens(|token| fence.use_up(token));
        }
    }

    /// The tokens that stay as they are remain shared.
    fn change_totp_tokens(&mut self, change: impl Fn(&mut Totp)) {
        let mut changed = Vec::new();
        for (id, device) in self.stored_devices() {
            if let Some(Oath::Totp(old)) = device.token.as_ref().unwrap_or(device).oath() {
                let mut new = old.clone();
                change(&mut new);
                if new != *old {
                    changed.push((id, new));
                }
            }
        }
        for (id, new) in changed {
            if let Some(oath) = self.stored_device_mut(id).and_then(|it| it.token_mut().oath_mut())
            {
                *oath = Oath::Totp(new);
            }
        }
    }
}
