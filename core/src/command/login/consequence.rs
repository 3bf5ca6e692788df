//! The consequences of a verdict: it uses up passcodes, counts failures, and stores the directory's
//! reply.

use super::check::progress;
use super::verdict::supersede;
use super::wrong_guess::{charge_input, count_failure, count_password};
use crate::alone::{Guess, JournalItem};
use crate::client::Client;
use crate::command::audit::{Subject, record_own_change};
use crate::command::device::trial::{complete_trial, fail_trial};
use crate::command::{Finding, FirstProof, LoginClaim, Moment, Proof};
use crate::factor::recovery::RecoveryDigest;
use crate::history::event::{BY_TEST, BY_USER, UserEventKind};
use crate::id::{DeviceId, EnrolmentId, UserId};
use crate::limits::{CHALLENGE_MS_MAX, DECISION_MS};
use crate::login::access::policy::remembers;
use crate::login::attempt::{Acceptance, Asker, Reason, Verdict};
use crate::login::challenge::ChallengeRef;
use crate::login::challenge::held_reply::HeldReply;
use crate::login::challenge::unfinished::LoginProgress;
use crate::login::memory::remembered::RecentLogin;
use crate::mutant::Mutant;
use crate::state::State;
use crate::user::device::{Kind, Oath};

/// Applies the consequences of a verdict: uses up what the user has shown, and counts failures.
pub(super) fn settle(state: &mut State, at: Moment, command: &LoginClaim, verdict: Verdict) {
    if verdict == Verdict::Refused(Reason::NotItsTurn)
        && let Finding::Proven { second: Proof::Passcode { device, moving_factor }, .. } =
            command.finding
    {
        state.note_first_of_two(device, moving_factor);
    }
    match command.asker {
        // Nobody has logged in or tried to. Wrong PINs were counted when they came.
        Asker::Event(_) => return,
        Asker::Trial(enrolment) => return settle_trial(state, at, command, verdict, enrolment),
        Asker::HelpDesk => return settle_verification(state, at, command, verdict),
        Asker::Client(_) | Asker::AdminTest | Asker::StepUp(_) => {}
    }
    let is_new = charge_input(state, at, command);
    let progress = command.challenge.and_then(|challenge| progress(state, challenge));
    if let Some(LoginProgress::Over(_)) = progress {
        // This login was refused before, and that failure was counted. A wrong passcode in this
        // request is another one.
        if is_wrong_guess(command.finding)
            && is_new
            && let Some(user) = command.user
        {
            count_failure(state, at, user);
        }
        return;
    }
    let was_asked = command.challenge.is_some_and(|challenge| use_question(state, at, challenge));
    let Some(user) = command.user else { return };
    // A login that asks for a new password uses up a device's proof at once. An invitation or a pass
    // stays until the login is accepted: a newcomer who gives up halfway has nothing else.
    let is_invited = matches!(
        command.finding,
        Finding::Proven { second: Proof::Invited { .. } | Proof::AccessPass { .. }, .. }
    );
    let is_unused = is_invited || !matches!(progress, Some(LoginProgress::PasswordDue(_)));
    match verdict {
        Verdict::Accepted(accepted) => {
            if is_unused {
                use_up(state, at, command);
            }
            note_stored_passcode(state, at, command);
            // A login that goes on with a new PIN has shown its device before.
            let shown = match progress {
                Some(LoginProgress::Shown { second, .. }) if accepted.device().is_none() => second,
                _ => accepted,
            };
            // A remembered login names only its device, so an app's passcode would pass for an approval.
            if let Some(device) = shown.device().filter(|_| state.app_token_of(shown).is_none()) {
                remember(state, at, command, user, device);
            }
            forgive(state, user, accepted, command.finding);
            state.forget_old_inputs(user);
            if accepted.device().is_some() {
                state.correct_guesses(user);
            }
            if let Asker::Client(_) = command.asker {
                state.note_activity(user, command.place(), at.now);
            }
            if command
                .asker
                .client()
                .and_then(|id| state.client(id))
                .is_some_and(Client::gets_names)
            {
                state.reserve_application_name(user);
            }
            if let Finding::Proven { second: Proof::Browser { digest }, .. } = command.finding {
                state.browsers.note_use(user, &digest, at.now);
            }
            if accepted == Acceptance::Bypass {
                let subject = Subject::user(state, user);
                let unchanged = subject.fields(state);
                record_own_change(state, at, user, "user.use_bypass", subject, &unchanged);
                let by = if command.asker == Asker::AdminTest { BY_TEST } else { BY_USER };
                state.record_event(at.now, user, &by.into(), UserEventKind::BypassUsed);
            }
        }
        Verdict::Refused(Reason::PasswordWrong) => count_password(state, at, user, command),
        // Another node was quicker to close the user to strangers, but the directory has counted this, too.
        Verdict::Refused(Reason::PasswordLocked)
            if command.finding == Finding::Failed(Reason::PasswordWrong)
                && state.rules().has_smart_lockout =>
        {
            count_password(state, at, user, command);
        }
        // The provider has failed, not the user. Feature level 1 counts a failure nevertheless.
        Verdict::Refused(Reason::TextLost) if state.rules().forgives_lost_sms => {}
        // A repeat that ends a question counts, or it could have one text after another sent.
        Verdict::Refused(_) if !is_new && !was_asked => {}
        // If a user does not approve a login, somebody else has probably typed the password. That
        // person would ask again and again, until the user approves by mistake.
        Verdict::Refused(
            Reason::PasscodeWrong
            | Reason::PinWrong
            | Reason::AnswerWrong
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
            | Reason::PhoneWrongKeys,
        ) => count_failure(state, at, user),
        // The question is over, but the time that the answer takes may show whether the guess was
        // right.
        Verdict::Refused(Reason::ChallengeExpired | Reason::ChallengeAnswered)
            if is_wrong_guess(command.finding) =>
        {
            count_failure(state, at, user);
        }
        // Otherwise somebody who knows the password could have one text or push after another sent.
        Verdict::Refused(Reason::PasscodeMissing | Reason::PasscodeUsed) if was_asked => {
            count_failure(state, at, user);
        }
        // The login continues with a new PIN. The same passcode must not work again.
        Verdict::Refused(Reason::PinExpired) if is_unused => use_up(state, at, command),
        Verdict::Refused(Reason::PasswordExpired | Reason::PasswordMustChange)
            if is_unused && !is_invited =>
        {
            use_up(state, at, command);
        }
        // No other refusal is about a guess.
        Verdict::Refused(_) => {}
    }
}

/// Adds the method that the user has tried, if it has worked. A failure does not lock the user: the
/// method that it is about opens nothing.
fn settle_trial(
    state: &mut State,
    at: Moment,
    command: &LoginClaim,
    verdict: Verdict,
    enrolment: EnrolmentId,
) {
    if let Some(challenge) = command.challenge {
        use_question(state, at, challenge);
    }
    match verdict {
        Verdict::Accepted(_) => {
            complete_trial(state, at, enrolment);
            use_up(state, at, command);
        }
        // Another request goes on.
        Verdict::Refused(Reason::Superseded) => {}
        Verdict::Refused(_) => fail_trial(state, enrolment),
    }
}

/// Uses up the passcode that a caller has read to the help desk, or counts the wrong one. A right one
/// lifts no lock: the help desk decides that.
fn settle_verification(state: &mut State, at: Moment, command: &LoginClaim, verdict: Verdict) {
    let was_asked = command.challenge.is_some_and(|challenge| use_question(state, at, challenge));
    let is_new = charge_input(state, at, command);
    let is_wrong =
        verdict == Verdict::Refused(Reason::PasscodeWrong) || is_wrong_guess(command.finding);
    match (verdict, command.user) {
        (Verdict::Accepted(_), _) => use_up(state, at, command),
        (Verdict::Refused(_), Some(user)) if is_wrong && (is_new || was_asked) => {
            count_failure(state, at, user);
        }
        (Verdict::Refused(_), _) => {}
    }
}

/// Whether the node has compared a second factor and found it wrong.
fn is_wrong_guess(finding: Finding) -> bool {
    matches!(
        finding,
        Finding::Failed(Reason::PasscodeWrong | Reason::PinWrong | Reason::AnswerWrong)
    )
}

/// Closes a question, so that nobody can answer it again. Returns whether a login still waited for
/// an answer in an app, by text or in a call.
pub(super) fn use_question(state: &mut State, at: Moment, challenge: ChallengeRef) -> bool {
    if challenge.expires <= at.now {
        return false;
    }
    state.answered_challenges.record(challenge, at.now, state.rules());
    let open = state.open_challenges.take(challenge.id);
    if let Some(open) = &open {
        supersede(state, at, open);
    }
    open.is_some()
}

/// Uses up the passcode or the recovery code that the user has shown.
fn use_up(state: &mut State, at: Moment, command: &LoginClaim) {
    match command.finding {
        Finding::Proven { second: Proof::Passcode { device, moving_factor }, .. } => {
            state.journal(|| JournalItem::Step { token: device, step: moving_factor });
            consume(state, at, device, moving_factor);
        }
        Finding::Proven { second: Proof::Recovery { device, code }, .. }
            if !Mutant::AcceptUsed.is_active() =>
        {
            strike_out(state, device, code);
        }
        Finding::Proven { second: Proof::Passkey { device, counter }, .. } => {
            state.journal(|| JournalItem::Signature { passkey: device, counter });
            let device = state.device_mut(device);
            if let Some(Kind::Passkey(passkey)) = device.map(|device| &mut device.kind) {
                passkey.counter = counter;
            }
        }
        Finding::Proven { second: Proof::Invited { code }, .. } => {
            let invited = state.activations.get(&code, at.now);
            if !invited.is_some_and(|invitation| state.invitation_lasts(invitation.user)) {
                state.activations.forget(&code);
            }
        }
        Finding::Proven { second: Proof::AccessPass { .. }, .. } => {
            command.user.into_iter().for_each(|user| state.use_access_pass(user, 1));
        }
        Finding::Proven { .. } | Finding::Failed(_) | Finding::Renewed { .. } => {}
    }
}

/// Notes an accepted passcode that came together with the password. One that answers a challenge is not
/// stored by the client.
fn note_stored_passcode(state: &mut State, at: Moment, command: &LoginClaim) {
    if let Finding::Proven { second: Proof::Passcode { device, moving_factor }, .. } =
        command.finding
        && command.challenge.is_none()
        && state.rules().knows_stored_passcodes
        && let Some(client) = state.client_that_stores_passcodes(command.asker)
    {
        state.stored_passcodes.note(device, client, moving_factor, at.index);
    }
}

/// Uses up a time step or counter, and everything before it.
fn consume(state: &mut State, at: Moment, device: DeviceId, moving_factor: u64) {
    state.note_token_synced(device);
    let rule = state.drift_rule();
    let Some(device) = state.token_mut(device) else { return };
    let Some(oath) = device.oath_mut() else { return };
    match oath {
        Oath::Hotp(hotp) => hotp.next_counter = moving_factor.saturating_add(1),
        Oath::Totp(totp) => rule.use_step(totp, moving_factor, at.stamped),
    }
}

/// Uses up a recovery code.
fn strike_out(state: &mut State, device: DeviceId, code: RecoveryDigest) {
    if let Some(codes) = state.device_mut(device).and_then(|device| device.codes_mut()) {
        *codes = codes.iter().copied().filter(|left| *left != code).collect();
    }
}

/// Remembers that the user has shown both factors, if the client wants that.
fn remember(state: &mut State, at: Moment, command: &LoginClaim, user: UserId, device: DeviceId) {
    let Asker::Client(client) = command.asker else { return };
    let Some(policy) = state.client(client).map(|client| &client.policy) else { return };
    let Some(rule) = policy.remembering else { return };
    // The period starts with a login that needed its second factor, and is never extended.
    if state.rules().remembers_by_device
        && remembers(state, at.now, policy, user, client, command.place())
    {
        return;
    }
    let Some(key) = rule.scope.key(user, client, command.place()) else { return };
    let expires = at.now.plus_ms(rule.for_ms);
    let login = RecentLogin { key, device, since: at.now, expires };
    match state.rules().remembers_by_device {
        true => state.recent_logins.remember(login, at.now),
        false => state.recent_logins.replace(login, at.now),
    }
}

/// Clears the failures of an accepted user, but only those of the factors that the user has shown.
/// Removes the bypass if the user needed it. Usually there is nothing to clear, and the record
/// stays as it is.
fn forgive(state: &mut State, user: UserId, accepted: Acceptance, finding: Finding) {
    let by_bypass = accepted == Acceptance::Bypass;
    let without_device = matches!(
        accepted,
        Acceptance::NewPin | Acceptance::Invited | Acceptance::OldServer | Acceptance::AccessPass
    );
    let shows_second = by_bypass || accepted.device().is_some() || without_device;
    let vouched = matches!(finding, Finding::Proven { first, .. } if first.is_vouched());
    let has_no_password = matches!(accepted, Acceptance::PasskeyAlone(_))
        || matches!(finding, Finding::Proven { first: FirstProof::Session { .. }, .. });
    // Somebody else may have used up what the directory allows, and no right password has reset that.
    let forgives_vouched = shows_second && !state.rules().has_smart_lockout;
    let shows_first = (!vouched || forgives_vouched) && !has_no_password;
    let nothing_to_do = state.user(user).is_none_or(|user| {
        !by_bypass
            && (!shows_first || user.password_lockout.is_clear())
            && (!shows_second || user.passcode_lockout.is_clear())
    });
    if nothing_to_do {
        return;
    }
    for (is_shown, guess) in [(shows_first, Guess::Password), (shows_second, Guess::Passcode)] {
        if is_shown {
            state.journal(|| JournalItem::Success { user, guess });
        }
    }
    if let Some(user) = state.user_mut(user) {
        if shows_first {
            user.password_lockout.clear();
        }
        if shows_second {
            user.passcode_lockout.clear();
        }
    }
    if by_bypass && !Mutant::KeepBypass.is_active() {
        state.use_bypass(user);
    }
}

/// Stores the directory's reply if it belongs to this verdict. Returns whether it did.
pub(super) fn reply(state: &mut State, at: Moment, command: &LoginClaim, verdict: Verdict) -> bool {
    let Some(sealed) = &command.reply else { return false };
    let is_meant = match command.finding {
        Finding::Proven { .. } | Finding::Renewed { .. } => {
            matches!(verdict, Verdict::Accepted(_) | Verdict::Refused(Reason::PinExpired))
        }
        Finding::Failed(reason) => verdict == Verdict::Refused(reason),
    };
    if is_meant {
        // A user who must choose a PIN first takes longer.
        let is_delayed = verdict == Verdict::Refused(Reason::PinExpired);
        let expires = at.now.plus_ms(if is_delayed { CHALLENGE_MS_MAX } else { DECISION_MS });
        let held = HeldReply { request: command.request, expires, sealed: sealed.clone() };
        state.held_replies.hold(held, at.now);
    }
    is_meant
}
