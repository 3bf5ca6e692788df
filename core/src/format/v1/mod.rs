//! Format 1, released as f4e0539. It never changes.
//!
//! If a working type is renamed, its name changes here, too. See [`super::layout`] for what else may
//! differ.

mod answer;
mod backend;
mod client;
mod cluster;
mod command;
mod login;
mod reply_in_policy;
mod user;

pub(super) use reply_in_policy::ReplyInPolicy;

/// The settings that it knows.
pub(super) const SETTINGS: &[&str] = &[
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
