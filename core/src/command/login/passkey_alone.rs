//! When a passkey needs no password.

use super::verdict::Stale;
use crate::client::ClientPolicy;
use crate::command::{LoginClaim, Proof};
use crate::login::attempt::Asker;
use crate::state::State;

/// Checks a login whose first factor is a passkey's own check of its user. That passkey must be the
/// second factor, too. Its signature must answer a question: the entry closes that, so the signature
/// counts once.
pub(super) fn check_passkey_alone(
    state: &State,
    command: &LoginClaim,
    policy: Option<&ClientPolicy>,
    second: Proof,
) -> Result<(), Stale> {
    // A client that exempts disabled users relies on their passwords.
    let is_enabled = command.user.and_then(|user| state.user(user)).is_some_and(|it| it.enabled);
    let counts = policy.is_some_and(|policy| policy.passkey_alone)
        && matches!((command.asker, second), (Asker::Client(_), Proof::Passkey { .. }))
        && command.challenge.is_some()
        && is_enabled;
    if counts { Ok(()) } else { Err(Stale) }
}
