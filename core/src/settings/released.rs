//! The settings that the first release knows. This list never grows.
//!
//! A node of that release refuses every other setting. If a newer node took one meanwhile, their states
//! would differ. So a new row of the table needs feature level 2 without anybody saying so.

use super::Setting;
use crate::command::{EXACT_FEATURE_LEVEL, FIRST_FEATURE_LEVEL};

const FIRST: [&str; 44] = [
    "app.invitation_message",
    "app.seconds",
    "app.url",
    "attempts.kept",
    "block.days",
    "bypass.seconds",
    "call.seconds",
    "challenge.seconds",
    "clock.error_seconds_max",
    "fraud.block_days",
    "hotp.look_ahead",
    "hotp.resync_counters",
    "lockout.minutes",
    "lockout.passcode_failures",
    "lockout.password_failures",
    "lockout.reset_minutes",
    "method.order",
    "notify.fraud_message",
    "notify.mail",
    "oath.issuer",
    "password.remembered_seconds",
    "pin.days",
    "pin.digits_min",
    "pin.history",
    "pin.weak",
    "prompt.app",
    "prompt.passcode",
    "prompt.passcode_pin",
    "prompt.pin",
    "prompt.pin_again",
    "prompt.pin_differs",
    "prompt.pin_length",
    "prompt.pin_used",
    "prompt.pin_weak",
    "prompt.text",
    "prompt.text_pin",
    "questions.asked",
    "text.message",
    "text.reply_message",
    "text.seconds",
    "totp.drift_steps_max",
    "totp.resync_steps",
    "totp.window_steps",
    "user.language",
];

impl Setting {
    /// The feature level from which administrators may change it.
    pub fn feature_level(&self) -> u32 {
        if FIRST.contains(&self.key) { FIRST_FEATURE_LEVEL } else { EXACT_FEATURE_LEVEL }
    }
}
