//! Which values of a numeric setting are stricter than others.

const STRICTER_IF_HIGHER: [&str; 12] = [
    "fraud.block_days",
    "history.days",
    "invitation.needs_password",
    "lockout.minutes",
    "lockout.reset_minutes",
    "notify.changes_by_others",
    "passkey.wait_hours",
    "password.length_min",
    "pin.digits_min",
    "pin.history",
    "questions.asked",
    "recovery.verify_caller",
];
const STRICTER_IF_LOWER: [&str; 22] = [
    "app.seconds",
    "bypass.seconds",
    "call.seconds",
    "challenge.seconds",
    "clock.error_seconds_max",
    "hotp.look_ahead",
    "hotp.resync_counters",
    "invitation.days",
    "passkey.seconds",
    "password.remembered_seconds",
    "password.self_service",
    "pin.weak",
    "portal.apps_max",
    "portal.open",
    "portal.session_minutes",
    "sign_in.seconds",
    "soap.enabled",
    "text.seconds",
    "totp.drift_steps_max",
    "totp.resync_steps",
    "totp.window_steps",
    "web.session_hours",
];
/// The same, but zero turns the limit off.
const LIMITS: [&str; 7] = [
    "console.idle_minutes",
    "lockout.guess_budget",
    "lockout.passcode_failures",
    "lockout.password_failures",
    "lockout.spray_names",
    "pin.days",
    "user.inactive_days",
];

/// Whether a change of the setting `key` may widen access. One without an order of strictness may.
pub fn number_may_widen(key: &str, old: u64, new: u64) -> bool {
    if STRICTER_IF_HIGHER.contains(&key) {
        new < old
    } else if STRICTER_IF_LOWER.contains(&key) {
        new > old
    } else if LIMITS.contains(&key) {
        old != 0 && (new == 0 || new > old)
    } else {
        true
    }
}
