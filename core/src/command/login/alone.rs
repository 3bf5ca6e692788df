//! What changes for a login because a site may go on [alone](crate::alone).

use super::verdict::Stale;
use crate::alone::Turn;
use crate::client::Source;
use crate::command::{FirstProof, LoginClaim, Moment, Proof};
use crate::id::DeviceId;
use crate::login::attempt::{Acceptance, Attempt, Exemption, Reason, Verdict};
use crate::login::lockout::Lockout;
use crate::mutant::Mutant;
use crate::state::State;
use crate::user::device::Contact;

/// Whether this state may accept a time step that is right and unused.
pub(super) fn has_turn(
    state: &State,
    at: Moment,
    claim: &LoginClaim,
    (token, step): (DeviceId, u64),
) -> Result<bool, Stale> {
    match state.turn(token, step, at.stamped) {
        Turn::Ours => Ok(true),
        Turn::NotOurs => Ok(false),
        Turn::NeedsNote { note, .. } => {
            let is_noted = claim.note == Some(note) || Mutant::SkipNote.is_active();
            // The node did not know of the lease, or the deputy has restarted since.
            if is_noted { Ok(true) } else { Err(Stale) }
        }
    }
}

/// Whether this state is a fork, and must leave `second` to the cluster.
pub(super) fn needs_cluster(state: &State, second: Proof) -> bool {
    if !state.is_fork() {
        return false;
    }
    match second {
        Proof::Passcode { device, .. } => state.totp(device).is_none(),
        // A provider delivers a reply to any node, and it names no challenge.
        Proof::Approved { device } => {
            let phone = state.device(device).and_then(|device| device.phone());
            phone.is_some_and(|phone| phone.contact == Contact::Reply)
        }
        // These answer the fork's own challenge, or use nothing up.
        Proof::Texted { .. }
        | Proof::Passkey { .. }
        | Proof::NotDemanded
        | Proof::Exempt(Exemption::User)
        | Proof::TrustedNetwork
        | Proof::Remembered => false,
        // The cluster may have used these up.
        Proof::Recovery { .. }
        | Proof::Answered { .. }
        | Proof::Invited { .. }
        | Proof::AccessPass { .. }
        | Proof::Bypass { .. }
        | Proof::Browser { .. }
        | Proof::Session { .. }
        // The user may have got a device since, and the cut must not make anybody exempt.
        | Proof::UnknownUser
        | Proof::OldServer { .. }
        | Proof::Exempt(_)
        | Proof::OutOfReach => true,
    }
}

/// Why this state would refuse a login that a deputy has accepted. A user's locks and blocks count only
/// if they held at that time; the state does not know when the rest was changed.
pub(in crate::command) fn objection(
    state: &State,
    login: &Attempt,
    first: Option<FirstProof>,
) -> Option<Reason> {
    let Verdict::Accepted(by) = login.verdict else { return None };
    let Some(client) = login.asker.client().and_then(|id| state.client(id)) else {
        return Some(Reason::ClientRemoved);
    };
    let Some(user) = login.user.and_then(|id| state.user(id)) else {
        return Some(Reason::UserUnknown);
    };
    let time = login.time;
    let is_lockable =
        !(state.rules().has_smart_lockout && matches!(by, Acceptance::PasskeyAlone(_)));
    let was_locked =
        |it: &Lockout| is_lockable && it.last_failure < time && it.locked_until(time).is_some();
    let has_new_password = matches!(
        first.and_then(FirstProof::source),
        Some((Source::Local, shown)) if user.password.as_ref().map(|it| it.revision) != Some(shown)
    );
    let device = state.shown_by(by).filter(|device| device.user == login.user);
    let objections = [
        (state.blocks_sender(login.asker, login.gateway.as_deref()), Reason::GatewayBlocked),
        (!user.enabled, Reason::UserDisabled),
        (user.has_ended(time), Reason::AccountEnded),
        (!client.is_open_to(user), Reason::NotInGroup),
        (client.policy.denies(&login.remote).is_some(), Reason::NetworkDenied),
        (user.block_at(time).is_some_and(|block| block.since <= time), Reason::UserBlocked),
        (was_locked(&user.password_lockout), Reason::PasswordLocked),
        (was_locked(&user.passcode_lockout), Reason::PasscodeLocked),
        (has_new_password, Reason::PasswordWrong),
        (by.device().is_some() && device.is_none(), Reason::DeviceRevoked),
        (
            device.is_some_and(|it| {
                !state.accepts_method(login.asker, &client.policy, user, it, time)
            }),
            Reason::FactorNotAllowed,
        ),
    ];
    objections.into_iter().find_map(|(holds, reason)| holds.then_some(reason))
}
