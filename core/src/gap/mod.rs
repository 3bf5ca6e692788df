//! The time of which a cluster knows nothing, after a restore, a recovery or a directory that was put back.
//!
//! What was accepted in that time must not be accepted again. This is the one place that sees to it.

use std::sync::Arc;

use crate::command::Moment;
use crate::factor::totp;
use crate::login::challenge::AnsweredChallenges;
use crate::login::challenge::open_challenge::OpenChallenges;
use crate::login::memory::recent_accepts::AcceptedLogins;
use crate::state::State;
use crate::time::Timestamp;
use crate::user::device::{Device, Oath};
use crate::user::notice::Notices;

/// The longest gap that needs no review, in milliseconds.
const SHORT_MS: u64 = 60_000;

/// Why entries may be missing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GapCause {
    /// The cluster was restored from backups.
    Restore,
    /// One node continues without the others.
    Recovery,
    /// The data directory of a single node is a copy.
    CopiedDirectory,
}

/// The time in which the cluster may have decided more than its state shows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Gap {
    /// Why there is one.
    pub cause: GapCause,
    /// Up to this time, the state is complete.
    pub last_known: Timestamp,
    /// When the cluster stopped, if the operator has said so.
    pub stopped_at: Option<Timestamp>,
    /// The clock of the host that closes the gap.
    pub noticed: Timestamp,
    /// Signs that more is missing than the times say, such as a damaged file.
    pub doubts: Vec<Arc<str>>,
    /// Where the latest change came from, such as a folder.
    pub source: Arc<str>,
}

impl Gap {
    /// Whether an owner must review it. A stop long before the last known time shows a wrong clock.
    pub fn is_long(&self) -> bool {
        let Some(stopped_at) = self.stopped_at else { return true };
        stopped_at.0.abs_diff(self.last_known.0) > SHORT_MS || !self.doubts.is_empty()
    }
}

impl State {
    /// Ends or uses up whatever a lost entry may have used.
    pub(crate) fn close_gap(&mut self, gap: &Gap, _: Moment) {
        self.doubt_sources(gap.last_known);
        self.totals.note_gap(gap.last_known..gap.noticed);
        self.time = self.time.max(gap.noticed);
        let settings = &self.settings;
        // `apply` grants one step more than the window.
        let window = settings.totp_window_steps() + 1;
        let drift_max = settings.totp_drift_steps_max();
        let time = self.time;
        let skipped = settings.hotp_look_ahead();
        let devices: Vec<_> = self.stored_devices().map(|(id, _)| id).collect();
        for id in devices {
            // Nobody knows which of the codes were used in the gap.
            if let Some(codes) = self.stored_device_mut(id).and_then(Device::codes_mut) {
                *codes = [].into();
            }
            match self.stored_device_mut(id).and_then(|device| device.token_mut().oath_mut()) {
                Some(Oath::Totp(token)) => {
                    // A device that was resynchronised may have drifted further than others.
                    let drift = u64::try_from(token.drift).unwrap_or(0).max(drift_max);
                    let latest = totp::step(time, token.period_seconds);
                    let latest = latest.saturating_add(drift).saturating_add(window);
                    token.last_step = token.last_step.max(Some(latest));
                }
                Some(Oath::Hotp(token)) => {
                    token.next_counter = token.next_counter.saturating_add(skipped);
                }
                None => {}
            }
        }
        self.revoke_all();
        self.answered_challenges = AnsweredChallenges::default();
        self.open_challenges = OpenChallenges::default();
        self.accepted_logins = AcceptedLogins::default();
        // Nobody knows which of them were sent.
        self.notices = Notices::default();
    }

    /// The earliest time from which on every TOTP device is accepted again after a gap.
    pub fn totp_accepted_from(&self) -> Option<Timestamp> {
        let from = self.devices_and_tokens().filter_map(|(_, device)| match device.oath()? {
            Oath::Totp(token) => {
                let seconds =
                    (token.last_step? + 1).saturating_mul(u64::from(token.period_seconds));
                Some(Timestamp(seconds.saturating_mul(1000)))
            }
            Oath::Hotp(_) => None,
        });
        from.max()
    }
}
