//! The only place that accepts a login: it compares the claim of a node with the current state.
//!
//! Every accepted login passes here, whether its user has shown a passcode, has answered elsewhere,
//! has chosen a new PIN, or needs no second factor. ARCHITECTURE.md has the table of what is
//! checked for each; `core/tests/state/login/decision_table.rs` tries each cell.

use std::borrow::Cow;
use std::sync::Arc;

use super::alone::{has_turn, needs_cluster};
use super::expired_password::{device_shown_before, refuse_expired};
use super::old_server::check_old_server;
use super::passkey_alone::check_passkey_alone;
use super::session_proof::{check_factor, check_password, is_outsider};
use super::verdict::Stale;
use crate::client::{ClientPolicy, PORTAL, SecondFactor, Source};
use crate::command::{Finding, FirstProof, LoginClaim, Moment, Proof};
use crate::factor::{Factor, totp};
use crate::id::{ChallengeId, DeviceId};
use crate::limits::CHALLENGE_MS_MAX;
use crate::login::attempt::{Acceptance, Asker, Attempt, Exemption, Reason, Verdict};
use crate::login::challenge::ChallengeRef;
use crate::login::open_challenge::ChallengeMethod;
use crate::login::policy;
use crate::login::recent_accepts::AcceptedLogin;
use crate::login::unfinished::{LoginProgress, PasswordDue};
use crate::mutant::Mutant;
use crate::state::State;
use crate::user::device::{Contact, Device, Oath};
use crate::user::name::{NameError, UserName};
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
    match command.finding {
        // Another node has a copy of this request, and now asks the user. If the password works
        // only once, only the copy could show it. So the question stays open.
        Finding::Failed(_) if is_asking(state, command) => Err(Stale),
        Finding::Failed(reason) if is_over(state, command, policy, reason) => Err(Stale),
        Finding::Failed(reason) => Ok(Verdict::Refused(reason).into()),
        Finding::Proven { second, .. } if needs_cluster(state, second) => {
            Ok(Verdict::Refused(Reason::NeedsCluster).into())
        }
        Finding::Proven { first, second: Proof::OldServer { directory, revision }, .. } => {
            check_old_server(state, at, command, policy, first, (directory, revision))?;
            Ok(Verdict::Accepted(Acceptance::OldServer).into())
        }
        Finding::Proven { first, second, pin } => {
            check_rest(state, command, policy, (first, second, pin))?;
            if is_outsider(state, command) {
                return Ok(Verdict::Refused(Reason::NotInGroup).into());
            }
            if let Some(before) = before {
                return Ok(check_again(state, command, policy, before));
            }
            let accepted = match check_second(state, at, command, policy, second)? {
                Verdict::Accepted(Acceptance::Passkey(device)) if first.is_passkey() => {
                    Acceptance::PasskeyAlone(device)
                }
                Verdict::Accepted(accepted) => accepted,
                refused @ Verdict::Refused(_) => return Ok(refused.into()),
            };
            let shown = PasswordDue { first, second, pin, by: accepted };
            if let Some(refused) = refuse_expired(state, command, shown) {
                return Ok(refused);
            }
            // A help desk must not get to choose its caller's next PIN.
            let has_expired = pin.is_some()
                && command.asker != Asker::HelpDesk
                && pin_of(state, command)
                    .is_some_and(|pin| pin.has_expired(at.now, &state.settings));
            Ok(match has_expired {
                // A fork cannot take a new PIN.
                true if state.is_fork() => Verdict::Refused(Reason::NeedsCluster).into(),
                true => Ruling {
                    verdict: Verdict::Refused(Reason::PinExpired),
                    progress: Some(LoginProgress::Shown { first, second: accepted }),
                    again: None,
                },
                false => Verdict::Accepted(accepted).into(),
            })
        }
        Finding::Renewed { .. } if is_outsider(state, command) => {
            Ok(Verdict::Refused(Reason::NotInGroup).into())
        }
        Finding::Renewed { attempt, pin } => {
            Ok(check_renewed(state, at, command, policy, (attempt, pin)).into())
        }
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
        if let Err(reason) =
            policy::admit_in_log(state.rules(), command.asker, user, at.now, exempts_disabled)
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

/// Whether the problem that the node has found is solved by now. A node that is behind must not
/// refuse what an up-to-date one would accept. The caller has just checked that the user, if there
/// is one, may log in.
fn is_over(
    state: &State,
    command: &LoginClaim,
    policy: Option<&ClientPolicy>,
    reason: Reason,
) -> bool {
    let user = command.user.and_then(|user| state.user(user));
    // The client has changed. Its new rules may allow what the earlier ones did not.
    if let Some(id) = command.asker.client()
        && state.rules().survives_client_edits
        && state.client(id).is_some_and(|client| client.revision != command.client_revision)
    {
        return true;
    }
    match reason {
        Reason::UserUnknown => state.presented(&command.username).is_ok_and(|user| user.is_some()),
        Reason::NameShared => state.presented(&command.username) != Err(NameError::Shared),
        Reason::DomainUnknown => state.presented(&command.username) != Err(NameError::OtherDomain),
        // The client may admit disabled users, but not with a request like this.
        Reason::UserDisabled => user.is_some_and(|user| user.enabled),
        Reason::UserBlocked | Reason::PasswordLocked | Reason::PasscodeLocked => user.is_some(),
        // A missing password matters only if the client asks for it. Only the node knows which
        // client a test in the console is about, so its finding stands.
        Reason::PasswordMissing => {
            let asks =
                |policy: &ClientPolicy| policy.first_factor.sources().contains(&Source::Local);
            let is_asked = policy.is_some_and(asks) || !state.rules().ignores_unasked_passwords;
            is_asked && user.is_some_and(|user| user.password.is_some())
        }
        Reason::NotInGroup => !is_outsider(state, command),
        Reason::DeviceMissing => user.is_some_and(|user| !user.devices.is_empty()),
        Reason::Undelivered => user
            .zip(policy)
            .is_some_and(|(user, policy)| !policy::is_out_of_reach(state, user, policy)),
        Reason::FactorNotAllowed => match (user, policy) {
            (Some(user), Some(policy)) => {
                state.devices_of(user).any(|(_, device)| policy.allows(user, device))
            }
            _ => false,
        },
        // The problem is in the request or in an answer. No change of the state solves it.
        Reason::UserNameMalformed
        | Reason::PasswordWrong
        | Reason::PasswordUncheckable
        | Reason::IdentityDiffers
        | Reason::EntryUnknown
        | Reason::EntryMismatch
        | Reason::PasswordExpired
        | Reason::PasswordMustChange
        | Reason::DirectoryDisabled
        | Reason::DirectoryExpired
        | Reason::DirectoryLocked
        | Reason::DirectoryRestricted
        | Reason::PasscodeWrong
        | Reason::PasscodeUsed
        | Reason::PasscodeOutsideWindow
        | Reason::CounterFell
        | Reason::PasscodeMissing
        | Reason::PinWrong
        | Reason::PinExpired
        | Reason::AnswerWrong
        | Reason::DeviceRevoked
        | Reason::ChallengeExpired
        | Reason::ChallengeAnswered
        | Reason::ChallengeUnknown
        | Reason::ClientRemoved
        | Reason::RequestReplayed
        | Reason::Declined
        | Reason::FraudReported
        | Reason::NumberWrong
        | Reason::Unanswered
        | Reason::TextLost
        | Reason::PhoneBusy
        | Reason::PhoneUnanswered
        | Reason::PhoneHungUp
        | Reason::PhoneSilent
        | Reason::PhoneMachine
        | Reason::PhoneWrongKeys
        | Reason::Superseded
        | Reason::TooManyQuestions
        | Reason::Abandoned
        | Reason::Cancelled
        | Reason::NotItsTurn
        | Reason::NeedsCluster
        | Reason::PromptUnanswered
        | Reason::DirectoryUnavailable
        | Reason::ClusterUnavailable
        | Reason::NodeFailed => false,
    }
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
    if policy::takes_first(policy, first, present) { Ok(()) } else { Err(Stale) }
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

/// Checks the second factor, or what replaces it, against the current state.
fn check_second(
    state: &State,
    at: Moment,
    command: &LoginClaim,
    policy: Option<&ClientPolicy>,
    second: Proof,
) -> Result<Verdict, Stale> {
    let refused = |reason| Ok(Verdict::Refused(reason));
    if let Some(by) = device_shown_before(state, command, second) {
        let device = owned(state, command, policy, state.shown_by(by));
        return Ok(device.map_or_else(Verdict::Refused, |_| Verdict::Accepted(by)));
    }
    match second {
        Proof::UnknownUser => {
            let passes = policy.is_some_and(|policy| !policy.require_user_match);
            let may_pass = UserName::may_pass_unknown(&command.username);
            let is_nobodys = state.presented(&command.username).is_ok_and(|user| user.is_none());
            let unknown = may_pass && is_nobodys;
            if command.user.is_none() && passes && unknown {
                Ok(Verdict::Accepted(Acceptance::UnknownUser))
            } else {
                Err(Stale)
            }
        }
        Proof::Bypass { revision } => {
            let user = command.user.and_then(|user| state.user(user)).ok_or(Stale)?;
            match user.bypass_at(at.now) {
                Some(bypass) if bypass.revision == revision => {
                    Ok(Verdict::Accepted(Acceptance::Bypass))
                }
                _ => Err(Stale),
            }
        }
        Proof::NotDemanded => {
            let user = command.user.and_then(|user| state.user(user)).ok_or(Stale)?;
            let demands =
                policy.is_some_and(|policy| *policy.second_factor_for(user) != SecondFactor::None);
            let by_client =
                matches!(command.finding, Finding::Proven { first, .. } if first.is_vouched());
            match demands || by_client {
                true => Err(Stale),
                false => Ok(Verdict::Accepted(Acceptance::FirstFactor)),
            }
        }
        Proof::TrustedNetwork => {
            let trusts = policy.is_some_and(|policy| policy.trusts(command.place()));
            if command.user.is_some() && trusts {
                Ok(Verdict::Accepted(Acceptance::TrustedNetwork))
            } else {
                Err(Stale)
            }
        }
        Proof::Exempt(Exemption::Unenrolled)
            if command
                .user
                .is_some_and(|user| policy::is_invited(state, command.asker, user, at.now)) =>
        {
            Err(Stale)
        }
        Proof::Exempt(exemption) => match is_exempt(state, at, command, policy, exemption) {
            true => Ok(Verdict::Accepted(Acceptance::Exempt(exemption))),
            false => Err(Stale),
        },
        Proof::OutOfReach => {
            let user = command.user.and_then(|user| state.user(user)).ok_or(Stale)?;
            // The console has no policy, and may test every exemption.
            let is_exempt = policy.is_none_or(|policy| {
                policy.exemptions.undelivered && policy::is_out_of_reach(state, user, policy)
            });
            if is_exempt {
                Ok(Verdict::Accepted(Acceptance::Exempt(Exemption::Undelivered)))
            } else {
                Err(Stale)
            }
        }
        Proof::Remembered => {
            let (Some(policy), Some(user), Asker::Client(client)) =
                (policy, command.user, command.asker)
            else {
                return Err(Stale);
            };
            if policy::remembers(state, at.now, policy, user, client, command.place()) {
                Ok(Verdict::Accepted(Acceptance::Remembered))
            } else {
                Err(Stale)
            }
        }
        Proof::Browser { digest } => {
            let (Some(user), Asker::Client(client)) = (command.user, command.asker) else {
                return Err(Stale);
            };
            if state.remembers_browser((user, client), &digest, at.now) {
                Ok(Verdict::Accepted(Acceptance::Browser))
            } else {
                Err(Stale)
            }
        }
        Proof::Session { sid } => check_factor(state, command, sid),
        // It stands for both factors, so `decide` has checked it by itself.
        Proof::OldServer { .. } => Err(Stale),
        Proof::Approved { device: id } => {
            let device = held(state, command, policy, id);
            Ok(device.map_or_else(Verdict::Refused, |device| match device.factor() {
                Factor::App => Verdict::Accepted(Acceptance::Approved(id)),
                Factor::Call => Verdict::Accepted(Acceptance::Called(id)),
                Factor::Text if device.phone().is_some_and(|one| one.contact == Contact::Reply) => {
                    Verdict::Accepted(Acceptance::Replied(id))
                }
                Factor::Totp
                | Factor::Hotp
                | Factor::Text
                | Factor::Recovery
                | Factor::Questions
                | Factor::Passkey => Verdict::Refused(Reason::DeviceRevoked),
            }))
        }
        Proof::Texted { passcode: typed } => {
            let asked = command.challenge.and_then(|one| state.open_challenges.get(one.id));
            let asked = asked.filter(|open| open.unanswered.user == command.user);
            let Some((id, &ChallengeMethod::Text { phone, passcode, .. })) =
                asked.map(|open| (open.id, &open.asked))
            else {
                return refused(Reason::ChallengeExpired);
            };
            // A user who got two texts may type the passcode of the first, because it came late.
            let before = state.texts_before(id, at.now).find(|text| text.passcode == typed);
            let (phone, passcode) =
                before.map_or((phone, passcode), |text| (text.phone, text.passcode));
            Ok(match held(state, command, policy, phone) {
                Err(reason) => Verdict::Refused(reason),
                Ok(_) if typed != passcode => Verdict::Refused(Reason::PasscodeWrong),
                Ok(_) => Verdict::Accepted(Acceptance::Texted(phone)),
            })
        }
        Proof::Recovery { device: id, code } => Ok(match held(state, command, policy, id) {
            Err(reason) => Verdict::Refused(reason),
            Ok(sheet) if sheet.codes().is_some_and(|codes| codes.contains(&code)) => {
                Verdict::Accepted(Acceptance::Recovery(id))
            }
            Ok(_) => Verdict::Refused(Reason::PasscodeUsed),
        }),
        Proof::Passkey { device: id, counter } => Ok(match held(state, command, policy, id) {
            Err(reason) => Verdict::Refused(reason),
            Ok(device) if device.passkey().is_some_and(|passkey| passkey.takes(counter)) => {
                Verdict::Accepted(Acceptance::Passkey(id))
            }
            Ok(_) if state.rules().knows_security_keys => Verdict::Refused(Reason::CounterFell),
            Ok(_) => Verdict::Refused(Reason::PasscodeUsed),
        }),
        Proof::Invited { code } => {
            let invitation = state.activations.get(&code, at.now);
            let is_theirs = invitation.is_some_and(|one| Some(one.user) == command.user);
            Ok(match command.asker == Asker::Client(PORTAL) && is_theirs {
                true => Verdict::Accepted(Acceptance::Invited),
                false => Verdict::Refused(Reason::PasscodeUsed),
            })
        }
        Proof::Answered { device: id } => Ok(match held(state, command, policy, id) {
            Ok(device) if device.questions().is_some() => {
                Verdict::Accepted(Acceptance::Answered(id))
            }
            Ok(_) => Verdict::Refused(Reason::DeviceRevoked),
            Err(reason) => Verdict::Refused(reason),
        }),
        Proof::Passcode { device: id, moving_factor } => {
            let token = state.token_for(command.asker, id);
            let device = match owned(state, command, policy, token) {
                Ok(device) => device,
                Err(reason) => return refused(reason),
            };
            let settings = &state.settings;
            let Some(oath) = device.oath() else { return refused(Reason::DeviceRevoked) };
            let (used, in_window) = match oath {
                Oath::Hotp(hotp) => (
                    moving_factor < hotp.next_counter,
                    moving_factor.saturating_sub(hotp.next_counter) < settings.hotp_look_ahead()
                        && moving_factor < u64::MAX,
                ),
                Oath::Totp(totp) => {
                    // One step more than the node may use: the clocks of the node and of the leader
                    // may be in neighbouring steps.
                    let window = settings.totp_window_steps() as u32 + 1;
                    let current = totp::step(at.stamped, totp.period_seconds);
                    (
                        totp.last_step.is_some_and(|last| moving_factor <= last)
                            || state.is_spent(id, moving_factor),
                        totp::window(current, totp.drift, window).contains(&moving_factor),
                    )
                }
            };
            if used && !Mutant::AcceptUsed.is_active() {
                refused(Reason::PasscodeUsed)
            } else if !in_window {
                refused(Reason::PasscodeOutsideWindow)
            } else if !has_turn(state, at, command, (id, moving_factor))? {
                refused(Reason::NotItsTurn)
            } else {
                Ok(Verdict::Accepted(Acceptance::Passcode(id)))
            }
        }
    }
}

/// Whether the client exempts the user for this reason.
fn is_exempt(
    state: &State,
    at: Moment,
    command: &LoginClaim,
    policy: Option<&ClientPolicy>,
    exemption: Exemption,
) -> bool {
    let Some(user) = command.user.and_then(|user| state.user(user)) else { return false };
    let exemptions = policy.map(|policy| &policy.exemptions);
    // Tokens and apps need no provider, so a login can still ask for them.
    let lacks_other = || {
        let allows = |device: &Device| policy.is_none_or(|policy| policy.allows(user, device));
        !state.devices_of(user).any(|(_, device)| device.needs_no_provider() && allows(device))
    };
    match exemption {
        Exemption::Disabled | Exemption::Unenrolled => {
            policy::exempts(exemptions, user, at.now, exemption)
        }
        Exemption::Undelivered => exemptions.is_none_or(|these| these.undelivered) && lacks_other(),
    }
}

/// Returns the device if it belongs to the user and the client allows it.
fn held<'a>(
    state: &'a State,
    command: &LoginClaim,
    policy: Option<&ClientPolicy>,
    id: DeviceId,
) -> Result<&'a Device, Reason> {
    owned(state, command, policy, state.device_for(command.asker, id))
}

/// The same for a device that was looked up.
fn owned<'a>(
    state: &State,
    command: &LoginClaim,
    policy: Option<&ClientPolicy>,
    device: Option<&'a Arc<Device>>,
) -> Result<&'a Device, Reason> {
    let device = device.filter(|one| one.user.is_some() && one.user == command.user);
    let user = command.user.and_then(|user| state.user(user));
    let (device, user) = device.zip(user).ok_or(Reason::DeviceRevoked)?;
    match policy.is_none_or(|policy| policy.allows(user, device)) {
        true => Ok(device),
        false => Err(Reason::FactorNotAllowed),
    }
}
