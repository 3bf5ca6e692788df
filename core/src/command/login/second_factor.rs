//! Checks the second factor that a node has claimed against the current state.

use std::sync::Arc;

use super::alone::has_turn;
use super::expired_password::device_shown_before;
use super::session_proof::check_factor;
use super::verdict::Stale;
use super::waiver::check_waiver;
use crate::client::{ClientPolicy, PORTAL};
use crate::command::{LoginClaim, Moment, Proof, Typed};
use crate::factor::Factor;
use crate::id::DeviceId;
use crate::login::attempt::{Acceptance, Asker, Exemption, Reason, Verdict};
use crate::login::challenge::open_challenge::{ChallengeMethod, SmsDigest};
use crate::mutant::Mutant;
use crate::state::State;
use crate::user::device::{Contact, Device, Oath};

/// Checks the second factor, or what replaces it.
pub(super) fn check_second(
    state: &State,
    at: Moment,
    command: &LoginClaim,
    policy: Option<&ClientPolicy>,
    second: Proof,
) -> Result<Verdict, Stale> {
    let waived = |by| check_waiver(state, at, command, policy, (second, by));
    let held = |id| owned(state, command, policy, state.device_for(command.asker, id));
    if let Some(by) = device_shown_before(state, command, second) {
        return Ok(verdict(owned(state, command, policy, state.shown_by(by)).map(|_| by)));
    }
    if is_beyond_budget(state, at, command, second) {
        return Ok(Verdict::Refused(Reason::GuessBudgetSpent));
    }
    Ok(verdict(match second {
        Proof::UnknownUser => return waived(Acceptance::UnknownUser),
        Proof::NotDemanded => return waived(Acceptance::FirstFactor),
        Proof::TrustedNetwork => return waived(Acceptance::TrustedNetwork),
        Proof::Remembered => return waived(Acceptance::Remembered),
        Proof::Browser { .. } => return waived(Acceptance::Browser),
        Proof::Exempt(exemption) => return waived(Acceptance::Exempt(exemption)),
        Proof::OutOfReach => return waived(Acceptance::Exempt(Exemption::Undelivered)),
        Proof::Bypass { .. } => return waived(Acceptance::Bypass),
        Proof::Session { sid } => return check_factor(state, command, sid),
        // It stands for both factors, so `decide` has checked it by itself.
        Proof::OldServer { .. } => return Err(Stale),
        Proof::Passcode { device: id, moving_factor } => {
            let token = owned(state, command, policy, state.token_for(command.asker, id));
            match token.and_then(|token| check_passcode(state, at, (id, token), moving_factor)) {
                Ok(())
                    if state.is_first_of_two(id, moving_factor)
                        && !has_two_passcodes(state, at, command, (id, moving_factor)) =>
                {
                    Err(Reason::NotItsTurn)
                }
                Ok(()) if has_turn(state, at, command, (id, moving_factor))? => {
                    Ok(Acceptance::Passcode(id))
                }
                Ok(()) => Err(Reason::NotItsTurn),
                Err(reason) => Err(reason),
            }
        }
        Proof::Approved { device: id } => held(id).and_then(|device| approval(id, device)),
        Proof::Texted { passcode: typed } => {
            sent_text(state, at, command, typed).and_then(|(phone, passcode)| {
                held(phone)?;
                (typed == passcode)
                    .then_some(Acceptance::Texted(phone))
                    .ok_or(Reason::PasscodeWrong)
            })
        }
        Proof::Recovery { device: id, code } => held(id).and_then(|sheet| {
            let is_unused = sheet.codes().is_some_and(|codes| codes.contains(&code));
            is_unused.then_some(Acceptance::Recovery(id)).ok_or(Reason::PasscodeUsed)
        }),
        Proof::Passkey { device: id, counter } => held(id).and_then(|device| {
            let is_new = device.passkey().is_some_and(|passkey| passkey.takes(counter));
            let knows_keys = state.rules().knows_security_keys;
            let otherwise = if knows_keys { Reason::CounterFell } else { Reason::PasscodeUsed };
            is_new.then_some(Acceptance::Passkey(id)).ok_or(otherwise)
        }),
        Proof::Invited { code } => {
            let invitation = state.activations.get(&code, at.now);
            let is_theirs = invitation.is_some_and(|one| Some(one.user) == command.user);
            let counts = is_theirs && command.asker == Asker::Client(PORTAL);
            counts.then_some(Acceptance::Invited).ok_or(Reason::PasscodeUsed)
        }
        Proof::AccessPass { digest } => {
            let pass = command.user.zip(policy).and_then(|(user, policy)| {
                state.access_pass_at(command.asker, policy, user, at.now)
            });
            let counts = pass.is_some_and(|pass| pass.digest == digest);
            counts.then_some(Acceptance::AccessPass).ok_or(Reason::PasscodeUsed)
        }
        Proof::Answered { device: id } => held(id).and_then(|device| {
            device.questions().map(|_| Acceptance::Answered(id)).ok_or(Reason::DeviceRevoked)
        }),
    }))
}

/// Whether `second` could have been guessed, and the user's guess budget is used up.
fn is_beyond_budget(state: &State, at: Moment, command: &LoginClaim, second: Proof) -> bool {
    let is_spent = command.user.is_some_and(|user| state.is_budget_spent(user));
    // A method that is being tried opens nothing.
    if !is_spent || matches!(command.asker, Asker::Trial(_)) {
        return false;
    }
    match second {
        Proof::Passcode { device, moving_factor } => {
            !has_two_passcodes(state, at, command, (device, moving_factor))
        }
        Proof::Texted { .. } | Proof::Answered { .. } => true,
        Proof::Recovery { device, .. } => state.device(device).is_some_and(|it| it.is_guessable()),
        _ => false,
    }
}

/// Whether the passcode came with the one before it, and that one is unused. Somebody may have seen a passcode
/// that was used, and would have to guess only the next.
fn has_two_passcodes(
    state: &State,
    at: Moment,
    command: &LoginClaim,
    (device, second): (DeviceId, u64),
) -> bool {
    let both = state.token_for(command.asker, device).zip(second.checked_sub(1));
    command.typed == Typed::TwoPasscodes
        && both.is_some_and(|(token, first)| {
            check_passcode(state, at, (device, token), first) != Err(Reason::PasscodeUsed)
        })
}

fn verdict(checked: Result<Acceptance, Reason>) -> Verdict {
    checked.map_or_else(Verdict::Refused, Verdict::Accepted)
}

/// Checks that a time step or counter of a token is unused, and within its window.
fn check_passcode(
    state: &State,
    at: Moment,
    (id, token): (DeviceId, &Device),
    moving_factor: u64,
) -> Result<(), Reason> {
    let (used, in_window) = match token.oath().ok_or(Reason::DeviceRevoked)? {
        Oath::Hotp(hotp) => (
            moving_factor < hotp.next_counter,
            moving_factor.saturating_sub(hotp.next_counter) < state.hotp_window(id)
                && moving_factor < u64::MAX,
        ),
        Oath::Totp(totp) => (
            totp.last_step.is_some_and(|last| moving_factor <= last)
                || state.is_spent(id, moving_factor),
            state.drift_rule().accepts(totp, moving_factor, at.stamped),
        ),
    };
    if used && !Mutant::AcceptUsed.is_active() {
        Err(Reason::PasscodeUsed)
    } else if in_window {
        Ok(())
    } else {
        Err(Reason::PasscodeOutsideWindow)
    }
}

/// How the user has approved with `device`.
fn approval(id: DeviceId, device: &Device) -> Result<Acceptance, Reason> {
    match device.factor() {
        Factor::App => Ok(Acceptance::Approved(id)),
        Factor::Call => Ok(Acceptance::Called(id)),
        Factor::Text if device.phone().is_some_and(|one| one.contact == Contact::Reply) => {
            Ok(Acceptance::Replied(id))
        }
        Factor::Totp
        | Factor::Hotp
        | Factor::Text
        | Factor::Recovery
        | Factor::Questions
        | Factor::Passkey => Err(Reason::DeviceRevoked),
    }
}

/// The phone and the passcode of the text that `typed` is compared with.
fn sent_text(
    state: &State,
    at: Moment,
    command: &LoginClaim,
    typed: SmsDigest,
) -> Result<(DeviceId, SmsDigest), Reason> {
    let asked = command.challenge.and_then(|one| state.open_challenges.get(one.id));
    let asked = asked.filter(|open| open.unanswered.user == command.user);
    let Some((id, &ChallengeMethod::Text { phone, passcode, .. })) =
        asked.map(|open| (open.id, &open.asked))
    else {
        return Err(Reason::ChallengeExpired);
    };
    // A user who got two texts may type the passcode of the first, because it came late.
    let before = state.texts_before(id, at.now).find(|text| text.passcode == typed);
    Ok(before.map_or((phone, passcode), |text| (text.phone, text.passcode)))
}

/// Returns the device if it belongs to the user and the client allows it.
pub(super) fn owned<'a>(
    state: &State,
    command: &LoginClaim,
    policy: Option<&ClientPolicy>,
    device: Option<&'a Arc<Device>>,
) -> Result<&'a Device, Reason> {
    let device = device.filter(|one| one.user.is_some() && one.user == command.user);
    let user = command.user.and_then(|user| state.user(user));
    let (device, user) = device.zip(user).ok_or(Reason::DeviceRevoked)?;
    if policy
        .is_none_or(|policy| state.accepts_method(command.asker, policy, user, device, state.time))
    {
        Ok(device)
    } else {
        Err(Reason::FactorNotAllowed)
    }
}
