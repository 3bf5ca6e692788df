//! An account that keeps its user out, whatever the logs say.

use watchword_admin_kit::history::refusal_advice::advice_at;
use watchword_api::{self as api, CauseCode, Permission};
use watchword_base::clock::rfc3339;
use watchword_core::id::UserId;
use watchword_core::login::attempt::Reason;
use watchword_core::user::User;

use crate::diagnosis::cause::Cause;
use crate::diagnosis::facts::Facts;
use crate::diagnosis::spelling::near_misses;

pub(super) fn unknown_user(facts: &Facts<'_>, name: &str) -> Cause {
    let text = match facts.state.find_user(name) {
        Err(error) => format!("Username \"{name}\" matches no single user: {error}"),
        Ok(_) => format!("No user has the username \"{name}\""),
    };
    let mut cause = Cause::new(CauseCode::UserUnknown, name, &text);
    let mut similar = near_misses(facts.state, name);
    similar.retain(|name| {
        facts.permits_for(Permission::SeeUsers, facts.state.named(name).map(|it| it.0))
    });
    if !similar.is_empty() {
        cause.add_detail(&format!("Did you mean {}?", api::listed(similar, "or")));
    }
    cause.with_detail(advice_at(None, Reason::UserUnknown))
}

/// The command for the user's tokens, if the reader may see them.
pub(super) fn resync_advice(facts: &Facts<'_>, id: UserId) -> Option<String> {
    let user =
        facts.state.user(id).filter(|_| facts.permits_for(Permission::SeeUsers, Some(id)))?;
    let tokens = facts.state.devices_of(user).filter(|(_, device)| device.oath().is_some());
    let commands =
        tokens.map(|(token, _)| format!("`watchword method resync {token} FIRST SECOND`"));
    let commands = api::listed(commands, "or");
    (!commands.is_empty()).then(|| format!("With two consecutive passcodes, run {commands}"))
}

pub(super) fn closed_account(
    facts: &Facts<'_>,
    name: &str,
    id: UserId,
    user: &User,
) -> Option<Cause> {
    let now = facts.period.now;
    let cause = |code: CauseCode, state: &str, reason: Reason| {
        Cause::new(code, name, &format!("User {name} {state}")).with_detail(advice_at(None, reason))
    };
    let mut changes = facts.changes.listed.iter().filter(|it| it.event.user == Some(id));
    if user.is_leaver() {
        let text = format!("User {name} was disabled by a sync");
        let cause = Cause::new(CauseCode::UserDisabled, name, &text);
        let change = changes.find(|it| it.event.action == "user.leave");
        let advice = "Check that the user is enabled in the directory, and within the sync's scope";
        return Some(cause.with_change(facts, "The user was disabled", change).with_detail(advice));
    }
    if !user.enabled {
        let change = changes.find(|it| it.value("enabled").is_some());
        let cause = cause(CauseCode::UserDisabled, "is disabled", Reason::UserDisabled);
        return Some(cause.with_change(facts, "The user was disabled", change));
    }
    if let Some(block) = user.block_at(now) {
        let state = format!("has been blocked since {}", rfc3339(block.since));
        let change = changes.find(|it| it.event.action == "user.block");
        let cause = cause(CauseCode::UserBlocked, &state, Reason::UserBlocked);
        return Some(cause.with_change(facts, "The user was blocked", change));
    }
    if let Some(end) = user.end_date().filter(|end| *end <= now) {
        let state = format!("expired at {}", rfc3339(end));
        return Some(cause(CauseCode::UserExpired, &state, Reason::AccountEnded));
    }
    if facts.state.is_inactive((id, user), now) {
        return Some(cause(
            CauseCode::UserDisabled,
            "is disabled for inactivity",
            Reason::Inactive,
        ));
    }
    let passwords = &user.password_lockout;
    let closed = passwords.closed_until(now, facts.state.settings().password_limits());
    let (until, reason) = match passwords.locked_until(now).or(closed) {
        Some(until) => (until, Reason::PasswordLocked),
        None => (user.passcode_lockout.locked_until(now)?, Reason::PasscodeLocked),
    };
    let state = format!("is locked out until {}", rfc3339(until));
    Some(cause(CauseCode::UserLockedOut, &state, reason))
}
