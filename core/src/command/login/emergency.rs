//! What changes for a login because of an [outage plan](crate::outage).

use super::verdict::Stale;
use super::waiver::situation;
use crate::client::ClientPolicy;
use crate::command::{Finding, FirstProof, LoginClaim, Proof};
use crate::id::DirectoryId;
use crate::login::attempt::{Exemption, Reason};
use crate::state::State;

/// Checks that the stored password with this `serial` may replace the check by `directory` now.
pub(super) fn check_stored_password(
    state: &State,
    claim: &LoginClaim,
    policy: Option<&ClientPolicy>,
    directory: DirectoryId,
    serial: u32,
) -> Result<(), Stale> {
    let now = state.time;
    let password = match policy {
        Some(_) if !state.is_in_emergency(directory, now) => return Err(Stale),
        Some(policy) => situation(state, now, claim, policy).outage_access(directory),
        // A drill is an administrator's test, which lets nobody in.
        None => state.valid_stored_password(directory, claim.user.ok_or(Stale)?, now),
    };
    if password.is_ok_and(|password| password.serial == serial) { Ok(()) } else { Err(Stale) }
}

/// Why the second factor of `finding` is not enough after a stored password. Only a method is that the
/// user has at hand and uses now.
pub(super) fn emergency_refusal(finding: Finding) -> Option<Reason> {
    let Finding::Proven { first: FirstProof::Stored { .. }, second, .. } = finding else {
        return None;
    };
    match second {
        Proof::Passcode { .. }
        | Proof::Approved { .. }
        | Proof::Texted { .. }
        | Proof::Passkey { .. }
        | Proof::Recovery { .. } => None,
        Proof::OutOfReach | Proof::Exempt(Exemption::Undelivered) => Some(Reason::Undelivered),
        Proof::Answered { .. }
        | Proof::AccessPass { .. }
        | Proof::Invited { .. }
        | Proof::Bypass { .. }
        | Proof::UnknownUser
        | Proof::NotDemanded
        | Proof::TrustedNetwork
        | Proof::Remembered
        | Proof::Browser { .. }
        | Proof::Session { .. }
        | Proof::OldServer { .. }
        | Proof::Exempt(_) => Some(Reason::FactorNotAllowed),
    }
}

/// Deletes the user's stored password if a directory has said that the account or its password no longer works.
/// A lockout says neither, and anybody can cause one.
pub(super) fn follow_directory_answer(state: &mut State, claim: &LoginClaim) {
    let is_refused = matches!(
        claim.finding,
        Finding::Proven { first: FirstProof::Expired { .. }, .. }
            | Finding::Failed(
                Reason::DirectoryDisabled
                    | Reason::DirectoryExpired
                    | Reason::DirectoryRestricted
                    | Reason::PasswordExpired
                    | Reason::PasswordMustChange
            )
    );
    let Some(user) = claim.user.filter(|_| is_refused) else { return };
    let client = claim.asker.client().and_then(|id| state.client(id));
    let stored = state.stored_password(user).zip(client);
    if stored.is_none_or(|(password, client)| client.policy.asks(password.directory)) {
        state.forget_stored_password(user);
    }
}
