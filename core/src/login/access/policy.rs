//! Single requirements for a user at a client. [`super`] puts them in order.

use crate::client::{CONSOLE, ClientPolicy, Exemptions, FirstFactor, PORTAL, Source, WebProtocol};
use crate::command::FirstProof;
use crate::id::{ClientId, UserId};
use crate::login::attempt::{Asker, Exemption, Reason};
use crate::login::lockout::admission::Approach;
use crate::state::State;
use crate::time::Timestamp;
use crate::user::User;
use crate::user::device::Device;

/// Whether `user` may try to log in at all at `now`; `exempts_disabled` says whether disabled users
/// may, here. A leaver never may.
///
/// # Errors
/// The reason for the refusal.
pub fn admit(user: &User, now: Timestamp, exempts_disabled: bool) -> Result<(), Reason> {
    check_account(user, now, exempts_disabled)?;
    check_locks(user, now)
}

/// The same without the locks.
pub(crate) fn check_account(
    user: &User,
    now: Timestamp,
    exempts_disabled: bool,
) -> Result<(), Reason> {
    if !user.enabled && (!exempts_disabled || user.is_leaver()) {
        return Err(Reason::UserDisabled);
    }
    if user.has_ended(now) {
        return Err(Reason::AccountEnded);
    }
    check_block(user, now)
}

pub(crate) fn check_block(user: &User, now: Timestamp) -> Result<(), Reason> {
    if user.block_at(now).is_some() { Err(Reason::UserBlocked) } else { Ok(()) }
}

fn check_locks(user: &User, now: Timestamp) -> Result<(), Reason> {
    if user.password_lockout.locked_until(now).is_some() {
        Err(Reason::PasswordLocked)
    } else if user.passcode_lockout.locked_until(now).is_some() {
        Err(Reason::PasscodeLocked)
    } else {
        Ok(())
    }
}

/// The same for a request of `asker`. A help desk verifies its caller before it lifts a lock or a block,
/// and that lets nobody in. But it must not give a locked user further guesses of a PIN or a passcode.
pub(crate) fn admit_for(
    asker: Asker,
    user: &User,
    now: Timestamp,
    exempts_disabled: bool,
) -> Result<(), Reason> {
    let is_locked = user.passcode_lockout.locked_until(now).is_some();
    match asker {
        Asker::Event(CONSOLE) if user.enabled && !(is_locked && user.pin.is_some()) => Ok(()),
        Asker::HelpDesk if user.enabled && is_locked => Err(Reason::PasscodeLocked),
        Asker::HelpDesk if user.enabled => Ok(()),
        _ => admit(user, now, exempts_disabled),
    }
}

/// [`State::admit`] for `apply`, which must decide as every release of the feature level does.
pub(crate) fn admit_in_log(
    state: &State,
    approach: Approach<'_>,
    (id, user): (UserId, &User),
    now: Timestamp,
) -> Result<(), Reason> {
    if approach.exempts_disabled && !user.enabled && !state.rules().denies_leavers {
        return check_block(user, now).and_then(|()| check_locks(user, now));
    }
    state.admit(approach, (id, user), now)
}

/// Whether the users of `asker` must show a second factor, which not even a bypass replaces.
pub fn needs_second(state: &State, asker: Asker) -> bool {
    let adfs = asker.client().and_then(|client| state.client(client)?.adfs());
    let may_come_first = adfs.is_some_and(|adfs| !adfs.is_after_password);
    // Entra takes each accept for a second factor.
    let web = asker.client().and_then(|client| state.client(client)?.web());
    let is_entra = web.is_some_and(|web| matches!(web.protocol, WebProtocol::Entra(_)));
    asker.needs_second() || is_entra || may_come_first
}

/// Whether `policy` accepts the first factor that was `shown`. `present` is the current revision of
/// the password or the directory: what was checked against an earlier revision does not count. A
/// test from the console has no policy, and may use any first factor. `asked` are the policy's sources for
/// this user.
pub fn takes_first(
    policy: Option<&ClientPolicy>,
    asked: &[Source],
    shown: FirstProof,
    present: Option<u64>,
) -> bool {
    let asks = |source| policy.is_none() || asked.contains(&source);
    match shown.source() {
        // Only the state knows what a session has shown.
        None if shown.session().is_some() => false,
        None => policy.is_none_or(|policy| policy.first_factor == FirstFactor::None),
        Some((source, revision)) => present == Some(revision) && asks(source),
    }
}

/// Whether `exemptions` admit `user` at `now` without a second factor for `reason`. This looks only
/// at the user's own record. `None` exempts everybody.
pub fn exempts(
    exemptions: Option<&Exemptions>,
    user: &User,
    now: Timestamp,
    reason: Exemption,
) -> bool {
    match reason {
        // A leaver must not get in more easily than before.
        Exemption::Disabled => {
            !user.enabled && !user.is_leaver() && exemptions.is_none_or(|these| these.disabled)
        }
        Exemption::Unenrolled => {
            let lasts =
                |these: &Exemptions| these.unenrolled_until.is_some_and(|until| until > now);
            !user.has_enrolled && exemptions.is_none_or(lasts)
        }
        // See `is_out_of_reach` and `State::exemption_at`.
        Exemption::Undelivered | Exemption::User => false,
    }
}

/// Whether `user` can show the code of an invitation to `asker`. Then the password is not enough for a
/// first method: otherwise the code would stay good, and somebody without it could be quicker.
pub fn is_invited(state: &State, asker: Asker, user: UserId, now: Timestamp) -> bool {
    asker == Asker::Client(PORTAL) && state.activations().invites(user, now)
}

/// Whether `user` has an invitation or a temporary access pass to show in the portal. Without it, the
/// password alone would vouch for the first method. During the review of a gap, everybody needs one.
pub(crate) fn needs_portal_code(state: &State, asker: Asker, user: UserId, now: Timestamp) -> bool {
    asker == Asker::Client(PORTAL)
        && (is_invited(state, asker, user, now)
            || state.access_pass(user, now).is_some()
            || state.is_under_review())
}

/// Returns the user's address, if the client has signed the request that contains it.
pub fn place(remote: &str, is_signed: bool) -> Option<&str> {
    is_signed.then_some(remote)
}

/// Whether `user` has shown both factors so recently that `policy` does not ask for the second one
/// again. `place` is where the user comes from, if that is known. A login does not count if its
/// device was revoked since.
pub fn remembers(
    state: &State,
    now: Timestamp,
    policy: &ClientPolicy,
    user: UserId,
    client: ClientId,
    place: Option<&str>,
) -> bool {
    let Some(rule) = policy.remembering else { return false };
    let Some(key) = rule.scope.key(user, client, place) else { return false };
    state.recent_logins().get(&key, now).any(|login| {
        let device = state.device(login.device).filter(|device| device.user == Some(user));
        let is_allowed = device.zip(state.user(user)).is_some_and(|(device, user)| {
            state.accepts_method(Asker::Client(client), policy, user, device, now)
        });
        // The rule may have been made shorter since.
        is_allowed && now.ms_since(login.since) < rule.for_ms
    })
}

/// Whether the user has no token or app, for which a login could still ask.
pub(crate) fn needs_provider(state: &State, user: &User, policy: Option<&ClientPolicy>) -> bool {
    !state.devices_of(user).any(|(_, device)| {
        device.needs_no_provider()
            && policy.is_none_or(|policy| state.takes(policy, user, device, state.time))
    })
}

/// Whether `policy` leaves `user` nothing but phones, none of which a provider can reach.
pub fn is_out_of_reach(state: &State, user: &User, policy: &ClientPolicy) -> bool {
    let devices: Vec<_> = state
        .devices_of(user)
        .map(|(_, device)| device)
        .filter(|one| state.takes(policy, user, one, state.time()))
        .collect();
    let can_ask = |device: &Device| match device.phone() {
        Some(phone) => !state.carriers(phone.contact.into()).is_empty(),
        None => device.needs_no_provider(),
    };
    devices.iter().any(|one| one.phone().is_some()) && !devices.iter().any(|one| can_ask(one))
}
