//! The only place that accepts a login: it compares the claim of a node with the current state.
//!
//! Every accepted login passes here, whether its user has shown a passcode, has answered elsewhere,
//! has chosen a new PIN, or needs no second factor. docs/develop/sign-in-checks.md has the table of
//! what is checked for each; `core/tests/state/login/decision_table.rs` tries each cell.

use std::borrow::Cow;

use super::alone::needs_cluster;
use super::emergency::{check_stored_password, emergency_refusal};
use super::expired_password::refuse_expired;
use super::old_server::check_old_server;
use super::outdated::is_outdated;
use super::passkey_alone::check_passkey_alone;
use super::second_factor::{check_second, owned};
use super::session_proof::check_password;
use super::verdict::Stale;
use super::waiver::is_outsider;
use crate::client::{ClientPolicy, Source};
use crate::command::{Finding, FirstProof, LoginClaim, Moment, Proof};
use crate::id::ChallengeId;
use crate::limits::CHALLENGE_MS_MAX;
use crate::login::access::policy;
use crate::login::attempt::{Acceptance, Asker, Attempt, Exemption, Reason, Verdict};
use crate::login::challenge::ChallengeRef;
use crate::login::challenge::unfinished::{LoginProgress, PasswordDue};
use crate::login::lockout::admission::Approach;
use crate::login::memory::recent_accepts::AcceptedLogin;
use crate::mutant::Mutant;
use crate::state::State;
use crate::user::{Pin, UserEntry};

/// The verdict on a finding, and what else follows from it.
pub(super) struct Ruling {
    pub(super) verdict: Verdict,
    /// The factors that the login has shown, if it is refused only because its PIN or password has
    /// expired, and may go on.
    pub(super) progress: Option<LoginProgress>,
    /// Number of the earlier attempt that accepted the same login.
    pub(super) again: Option<u64>,
}

impl From<Verdict> for Ruling {
    fn from(verdict: Verdict) -> Self {
        Self { verdict, progress: None, again: None }
    }
}

/// Decides a request without changing the state. `before` is the same login, if it was accepted a
/// moment ago.
pub(super) fn decide(
    state: &State,
    at: Moment,
    command: &LoginClaim,
    before: Option<AcceptedLogin>,
) -> Result<Ruling, Stale> {
    let examinable = examinable(state, at, command);
    let policy = match &examinable {
        Examinable::By(policy) => policy.as_deref(),
        Examinable::Refused(reason) => return Ok(Verdict::Refused(*reason).into()),
        Examinable::Stale => return Err(Stale),
    };
    let refused = |reason| Ok(Verdict::Refused(reason).into());
    if let Some(reason) = emergency_refusal(command.finding) {
        return refused(reason);
    }
    // Only a right password leads here: a wrong one must count as a failure for outsiders, too.
    let is_outsider = || is_outsider(state, at, command, policy);
    match command.finding {
        // Another node has a copy of this request, and now asks the user. If the password works
        // only once, only the copy could show it. So the question stays open.
        Finding::Failed(_) if is_asking(state, command) => Err(Stale),
        Finding::Failed(reason) if is_outdated(state, at, command, policy, reason) => Err(Stale),
        Finding::Failed(reason) => refused(reason),
        Finding::Proven { .. } if awaits_sync(state, at, command) => refused(Reason::AwaitingSync),
        Finding::Proven { second, .. } if needs_cluster(state, second) => {
            refused(Reason::NeedsCluster)
        }
        Finding::Proven { first, second: Proof::OldServer { directory, revision }, .. } => {
            check_old_server(state, at, command, policy, first, (directory, revision))?;
            if is_outsider() {
                return refused(Reason::NotInGroup);
            }
            Ok(Verdict::Accepted(Acceptance::OldServer).into())
        }
        Finding::Proven { first, second, pin } => {
            check_rest(state, command, policy, (first, second, pin))?;
            if is_outsider() {
                return refused(Reason::NotInGroup);
            }
            if let Some(before) = before {
                return Ok(check_again(state, command, policy, before));
            }
            let by = match check_second(state, at, command, policy, second)? {
                Verdict::Accepted(Acceptance::Passkey(device)) if first.is_passkey() => {
                    Acceptance::PasskeyAlone(device)
                }
                Verdict::Accepted(by) => by,
                Verdict::Refused(reason) => return refused(reason),
            };
            Ok(accept_unless_expired(state, at, command, PasswordDue { first, second, pin, by }))
        }
        Finding::Renewed { .. } if is_outsider() => refused(Reason::NotInGroup),
        Finding::Renewed { attempt, pin } => {
            Ok(check_renewed(state, at, command, policy, (attempt, pin)).into())
        }
    }
}

/// Whether the user may have left the directory during a gap, and no sync has said so yet.
fn awaits_sync(state: &State, at: Moment, command: &LoginClaim) -> bool {
    command.asker.is_login() && command.user.is_some_and(|user| state.awaits_sync(user, at.now))
}

/// Accepts a login that has `shown` both factors, unless its user must first choose a new password or PIN.
fn accept_unless_expired(
    state: &State,
    at: Moment,
    command: &LoginClaim,
    shown: PasswordDue,
) -> Ruling {
    if let Some(refused) = refuse_expired(state, command, shown) {
        return refused;
    }
    // A help desk must not get to choose its caller's next PIN.
    let has_expired_pin = shown.pin.is_some()
        && command.asker != Asker::HelpDesk
        && pin_of(state, command).is_some_and(|pin| pin.has_expired(at.now, &state.settings));
    if !has_expired_pin {
        Verdict::Accepted(shown.by).into()
    } else if state.is_fork() {
        // A fork cannot take a new PIN.
        Verdict::Refused(Reason::NeedsCluster).into()
    } else {
        let progress = Some(LoginProgress::Shown { first: shown.first, second: shown.by });
        Ruling { progress, ..Verdict::Refused(Reason::PinExpired).into() }
    }
}

/// Checks everything but the second factor against the current state.
fn check_rest(
    state: &State,
    command: &LoginClaim,
    policy: Option<&ClientPolicy>,
    (first, second, pin): (FirstProof, Proof, Option<u64>),
) -> Result<(), Stale> {
    let is_shown = second.is_shown() || matches!(second, Proof::Session { .. });
    if policy::needs_second(state, command.asker) && !is_shown {
        return Err(Stale);
    }
    check_first(state, command, policy, first)?;
    if first.is_passkey() {
        check_passkey_alone(state, command, policy, second)?;
    }
    check_name(state, command, policy, first, second)?;
    check_pin(state, command, second, pin)
}

/// Decides another request of a login that was accepted a moment ago. Only that login has used up
/// the passcode. So this request is accepted, too, if the user may still use the device.
fn check_again(
    state: &State,
    command: &LoginClaim,
    policy: Option<&ClientPolicy>,
    before: AcceptedLogin,
) -> Ruling {
    let earlier = state.attempts.get(before.attempt).map(|earlier| earlier.verdict);
    let Some(verdict @ Verdict::Accepted(accepted)) = earlier else {
        return Verdict::Refused(Reason::PasscodeUsed).into();
    };
    match accepted.device().map(|_| owned(state, command, policy, state.shown_by(accepted))) {
        Some(Err(reason)) => Verdict::Refused(reason).into(),
        Some(Ok(_)) | None => Ruling { again: Some(before.attempt), ..verdict.into() },
    }
}

/// Accepts a login whose user has chosen a new PIN. It must have been refused only because the
/// earlier PIN had expired, at the same client and not long ago, and everything that it showed then
/// must still count. The challenge that asked for the PIN belongs to that login, so it is answered
/// only once.
fn check_renewed(
    state: &State,
    at: Moment,
    command: &LoginClaim,
    policy: Option<&ClientPolicy>,
    (attempt, pin): (u64, u64),
) -> Verdict {
    let since = pin_of(state, command).map(|pin| pin.renewable_from);
    let is_its = |earlier: &&Attempt| {
        since.is_some_and(|since| attempt >= since)
            && earlier.verdict == Verdict::Refused(Reason::PinExpired)
            && earlier.user.is_some()
            && (earlier.user, earlier.asker) == (command.user, command.asker)
            && at.now.ms_since(earlier.time) < CHALLENGE_MS_MAX
            && command.challenge == Some(ChallengeRef::of_renewal(earlier))
    };
    let is_new = pin_of(state, command).is_some_and(|present| {
        present.revision == pin && !present.has_expired(at.now, &state.settings)
    });
    let still_counts = || {
        let shown = command.challenge.and_then(|one| shown_before(state, one.id, attempt));
        shown.is_some_and(|(first, second)| {
            check_first(state, command, policy, first).is_ok()
                && owned(state, command, policy, state.shown_by(second)).is_ok()
        })
    };
    let counts = !state.rules().links_attempts || still_counts();
    match state.attempts.get(attempt).filter(is_its) {
        Some(_) if is_new && counts => Verdict::Accepted(Acceptance::NewPin),
        _ => Verdict::Refused(Reason::ChallengeExpired),
    }
}

/// Returns the factors that a login showed when it was refused as `attempt`, if it continues with
/// an answer to `challenge`.
pub(in crate::command) fn shown_before(
    state: &State,
    challenge: ChallengeId,
    attempt: u64,
) -> Option<(FirstProof, Acceptance)> {
    match state.unfinished.get(challenge).filter(|login| login.attempt == attempt)?.progress {
        LoginProgress::Shown { first, second } => Some((first, second)),
        _ => None,
    }
}

/// If a client has not signed a request, somebody else may have written the name in it. If only the
/// client has checked the first factor, too, the user must show a second one: nothing can replace
/// it.
fn check_name(
    state: &State,
    command: &LoginClaim,
    policy: Option<&ClientPolicy>,
    first: FirstProof,
    second: Proof,
) -> Result<(), Stale> {
    let is_signed = match first {
        FirstProof::Client => command.is_remote_signed,
        // The client has signed the name, or the password or the passkey belongs to it.
        FirstProof::Signed
        | FirstProof::Password { .. }
        | FirstProof::Directory { .. }
        | FirstProof::Expired { .. }
        | FirstProof::Stored { .. }
        | FirstProof::Passkey { .. }
        | FirstProof::Session { .. } => true,
    };
    // A test in the console lets nobody in.
    let trusts = !state.rules().distrusts_unsigned_names
        || policy.is_none()
        || is_signed
        || second.is_shown();
    if trusts { Ok(()) } else { Err(Stale) }
}

fn pin_of<'a>(state: &'a State, command: &LoginClaim) -> Option<&'a Pin> {
    state.user(command.user?)?.pin.as_deref()
}

/// Whether the time to answer a challenge is over. If more time is left than any challenge has, a
/// clock that was ahead has set the end. Then the challenge is over, too.
fn has_ended(state: &State, at: Moment, challenge: ChallengeRef) -> bool {
    let left_ms = challenge.expires.ms_since(at.now);
    left_ms == 0 || (state.rules().corrects_time && left_ms > 2 * CHALLENGE_MS_MAX)
}

/// Whether the finding about a request counts.
#[expect(
    clippy::large_enum_variant,
    reason = "it is never stored, and a box would cost each login"
)]
pub(in crate::command) enum Examinable<'a> {
    /// It counts, under this policy of the client. The console has no policy.
    By(Option<Cow<'a, ClientPolicy>>),
    /// The request is refused, whatever the finding is.
    Refused(Reason),
    /// The node has examined the request against something that has changed since.
    Stale,
}

/// Whether the finding about a request counts in the current state.
pub(super) fn examinable<'a>(state: &'a State, at: Moment, command: &LoginClaim) -> Examinable<'a> {
    if !state.decides_for(command.asker, command.user) {
        return Examinable::Stale;
    }
    if state.blocks_sender(command.asker, command.gateway.as_deref()) {
        return Examinable::Refused(Reason::GatewayBlocked);
    }
    let policy = match command.asker {
        Asker::AdminTest => None,
        asker => match asker.client().and_then(|id| state.client(id)) {
            None => return Examinable::Refused(Reason::ClientRemoved),
            Some(client) if !client.accepts_revision(command.client_revision) => {
                return Examinable::Stale;
            }
            Some(client) => Some(client.policy_for(command.asker)),
        },
    };
    if policy.as_ref().is_some_and(|policy| policy.denies(&command.remote).is_some()) {
        return Examinable::Refused(Reason::NetworkDenied);
    }
    if let Some(id) = command.user {
        // If the user was deleted, replaced by a new one of the same name, or renamed, the node
        // must look the name up again.
        let user = state.user(id).filter(|&user| is_called(state, command, (id, user)));
        let Some(user) = user else { return Examinable::Stale };
        // The console tests the policy of a client that this entry does not name. So the node's
        // claim counts. The test lets nobody in.
        let claims_exemption = || {
            let exempt = Proof::Exempt(Exemption::Disabled);
            matches!(command.finding, Finding::Proven { second, .. } if second == exempt)
        };
        let exempts_disabled =
            policy.as_ref().map_or_else(claims_exemption, |policy| policy.exemptions.disabled);
        let (asker, origin) = (command.asker, command.origin());
        let approach = Approach { asker, policy: policy.as_deref(), origin, exempts_disabled };
        if let Err(reason) = policy::admit_in_log(state, approach, (id, user), at.now)
            && !Mutant::AdmitAtNode.is_active()
        {
            return Examinable::Refused(reason);
        }
    }
    match command.challenge.and_then(|challenge| over(state, at, challenge)) {
        Some(reason) => Examinable::Refused(reason),
        None => Examinable::By(policy),
    }
}

/// Returns the reason why a challenge can no longer be answered, if there is one.
fn over(state: &State, at: Moment, challenge: ChallengeRef) -> Option<Reason> {
    if let Some(LoginProgress::Over(reason)) = progress(state, challenge) {
        Some(reason)
    } else if has_ended(state, at, challenge) && !Mutant::AcceptExpiredChallenge.is_active() {
        Some(Reason::ChallengeExpired)
    } else if state.answered_challenges.contains(challenge) {
        Some(Reason::ChallengeAnswered)
    } else {
        None
    }
}

/// Whether the user is being asked about this very request.
fn is_asking(state: &State, command: &LoginClaim) -> bool {
    state.rules().protects_open_challenges
        && command.challenge.is_none()
        && state.open_challenges.of_request(command.request).is_some()
}

/// Returns how far the login has come that this request continues.
pub(super) fn progress(state: &State, challenge: ChallengeRef) -> Option<LoginProgress> {
    state.unfinished.get(challenge.id).map(|login| login.progress)
}

/// Whether the name that was presented is still the user's.
fn is_called(state: &State, command: &LoginClaim, user: UserEntry<'_>) -> bool {
    !state.rules().rechecks_names || state.is_called(user, &command.username)
}

/// Checks that the client demands this first factor, and that the node has compared it with the
/// current password or asked the directory as it is now.
pub(super) fn check_first(
    state: &State,
    command: &LoginClaim,
    policy: Option<&ClientPolicy>,
    first: FirstProof,
) -> Result<(), Stale> {
    if let Some(sid) = first.session() {
        return check_password(state, command, sid);
    }
    if let FirstProof::Stored { directory, serial, .. } = first {
        check_stored_password(state, command, policy, directory, serial)?;
    }
    let present = match first.source() {
        None => None,
        Some((Source::Directory(directory), _)) => {
            let directory = state.directory(directory).ok_or(Stale)?;
            Some(directory.revision)
        }
        Some((Source::Local, _)) => {
            let user = command.user.and_then(|user| state.user(user)).ok_or(Stale)?;
            let password = user.password.as_ref().ok_or(Stale)?;
            Some(password.revision)
        }
    };
    let user = command.user.and_then(|user| state.user(user));
    let asked = policy.map_or(&[][..], |policy| match user {
        Some(user) => policy.first_factor.sources_for(state, user),
        None => policy.first_factor.sources(),
    });
    if policy::takes_first(policy, asked, first, present) { Ok(()) } else { Err(Stale) }
}

/// Checks that a user who has a PIN has shown the current one with the second factor.
fn check_pin(
    state: &State,
    command: &LoginClaim,
    second: Proof,
    shown: Option<u64>,
) -> Result<(), Stale> {
    let wants_pin = match second {
        Proof::Passcode { .. } | Proof::Approved { .. } | Proof::Texted { .. } => true,
        // The node asks for the PIN only if the passkey has not verified its user.
        Proof::Passkey { .. } => shown.is_some() && state.rules().knows_security_keys,
        // Recovery codes and questions are the last resort, so they need no PIN, which users
        // forget. In all other cases the user shows no second factor.
        Proof::Recovery { .. }
        | Proof::Answered { .. }
        | Proof::Invited { .. }
        | Proof::AccessPass { .. }
        | Proof::Bypass { .. }
        | Proof::UnknownUser
        | Proof::NotDemanded
        | Proof::TrustedNetwork
        | Proof::Remembered
        | Proof::Browser { .. }
        | Proof::Session { .. }
        | Proof::OldServer { .. }
        | Proof::Exempt(_)
        | Proof::OutOfReach => false,
    };
    let wants_pin = wants_pin && command.asker.takes_pin();
    match pin_of(state, command).filter(|_| wants_pin) {
        Some(pin) if shown != Some(pin.revision) => Err(Stale),
        _ => Ok(()),
    }
}
