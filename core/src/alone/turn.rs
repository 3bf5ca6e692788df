//! Who decides a time step of a token.
//!
//! If the deputy had all steps, its death would shut its people out everywhere. With turns, they wait
//! for one more passcode. Only step numbers are compared, so no clock can give one step to both sides.

use super::{Lease, Resumption};
use crate::factor::totp;
use crate::id::DeviceId;
use crate::mutant::Mutant;
use crate::node::NodeId;
use crate::state::State;
use crate::time::Timestamp;
use crate::user::device::{Oath, Totp};

/// Whether a state may accept a time step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Turn {
    /// It may.
    Ours,
    /// It may, with the note of a deputy.
    NeedsNote {
        /// The deputy.
        deputy: NodeId,
        /// The note: the number of the process that holds the lease. Notes are only in that process's
        /// memory, so they end when another one takes the lease over.
        note: u64,
    },
    /// It may not: the step is the other side's, or nobody's.
    NotOurs,
}

impl State {
    /// Whether this state may accept `step` of `token` at `now`. HOTP has no turns.
    pub fn turn(&self, token: DeviceId, step: u64, now: Timestamp) -> Turn {
        let leases = &self.leases;
        let closed_until = leases.closed_until();
        // Most clusters have never had a lease.
        if leases.tokens.is_empty() && closed_until.0 == 0 && self.fork.is_none() {
            return Turn::Ours;
        }
        let Some(totp) = self.totp(token) else { return Turn::Ours };
        let begins = beginning(totp, step);
        let held = leases.deputy_of(token).and_then(|deputy| Some((deputy, leases.of(deputy)?)));
        let held = held.filter(|_| !step.is_multiple_of(2));
        let is_nobodys = (!step.is_multiple_of(2) && begins < closed_until)
            || held.is_some_and(|(_, lease)| begins < lease.doubt_until);
        let resumption = self.fork.as_ref().and_then(|fork| fork.resumption);
        let is_before_restart = resumption.is_some_and(|Resumption { noted_until, started }| {
            let latest_valid = totp::step(started, totp.period_seconds)
                .saturating_add(self.settings.totp_window_steps())
                .saturating_add_signed(totp.drift.max(0).into());
            begins < noted_until || step <= latest_valid
        });
        match (&self.fork, held) {
            _ if is_nobodys || is_before_restart => Turn::NotOurs,
            (None, Some((deputy, &Lease { holder: Some(note), until, .. }))) if begins < until => {
                Turn::NeedsNote { deputy, note }
            }
            (None, _) => Turn::Ours,
            (Some(_), _) if Mutant::TakeAnyStep.is_active() => Turn::Ours,
            (Some(fork), Some((deputy, lease)))
                if deputy == fork.deputy
                    && (begins < lease.until || Mutant::OutliveLease.is_active())
                    // The next process doubts no steps beyond this.
                    && begins < now.plus_ms(lease.lead_ms) =>
            {
                Turn::Ours
            }
            (Some(_), _) => Turn::NotOurs,
        }
    }

    /// When `step` of `token` begins, if there is such a token.
    pub fn step_begins(&self, token: DeviceId, step: u64) -> Option<Timestamp> {
        self.totp(token).map(|totp| beginning(totp, step))
    }

    /// Whether `step` of `token` can no longer be accepted, because it is used up or the token is gone.
    pub fn is_used_up(&self, token: DeviceId, step: u64) -> bool {
        self.totp(token).is_none_or(|totp| totp.last_step >= Some(step))
            || self.is_spent(token, step)
    }

    /// The time-based token `id`, or the one inside the app `id`.
    pub(crate) fn totp(&self, id: DeviceId) -> Option<&Totp> {
        let device = self.device(id)?;
        match device.token.as_ref().unwrap_or(device).oath()? {
            Oath::Totp(totp) => Some(totp),
            Oath::Hotp(_) => None,
        }
    }

    /// Uses up a step that a deputy has accepted. If its clock was far ahead, the steps between `now`
    /// and that one go on working.
    pub(crate) fn take_in_step(&mut self, token: DeviceId, step: u64, now: Timestamp) {
        let Some(totp) = self.totp(token) else { return };
        let reach = now.plus_ms(self.lead_ms() + self.clock_spread_ms());
        let reach =
            totp::step(reach, totp.period_seconds).saturating_add_signed(totp.drift.max(0).into());
        if step <= reach {
            return self.use_up_step(token, step);
        }
        let (first, last) = match self.spent_steps.get(&token).copied() {
            Some((first, last)) if last > reach => (first.min(step), last.max(step)),
            earlier => {
                earlier.into_iter().for_each(|(_, last)| self.use_up_step(token, last));
                (step, step)
            }
        };
        self.spent_steps.insert(token, (first, last));
    }

    /// Uses up `step` of `token` and all before it. It never moves back.
    pub(crate) fn use_up_step(&mut self, token: DeviceId, step: u64) {
        let is_behind = self.totp(token).is_none_or(|totp| totp.last_step >= Some(step));
        if is_behind && !Mutant::RewindOnHandIn.is_active() {
            return;
        }
        if let Some(Oath::Totp(totp)) = self.token_mut(token).and_then(|it| it.oath_mut()) {
            totp.last_step = Some(step);
        }
    }
}

fn beginning(totp: &Totp, step: u64) -> Timestamp {
    Timestamp(step.saturating_mul(u64::from(totp.period_seconds) * 1000))
}
