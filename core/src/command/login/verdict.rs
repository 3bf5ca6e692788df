//! Turns a node's claim into a verdict, and records it.
//!
//! An old state at the node can delay a refusal, but never cause an accept. The passcode's step or
//! counter, the failure counters, the challenge, the bypass and the record of the attempt change
//! together.

use super::burst::decide_followers;
use super::challenge::end_given_up;
use super::check::{Ruling, decide};
use super::consequence::{reply, settle};
use super::emergency::follow_directory_answer;
use super::follow_up::await_follow_up;
use crate::alone::JournalItem;
use crate::command::{Applied, Decision, Finding, FirstProof, LoginClaim, Moment};
use crate::history::record::Record;
use crate::limits::CHALLENGE_MS_MAX;
use crate::login::attempt::{Acceptance, Attempt, PastDecision, Reason, Verdict};
use crate::login::challenge::ChallengeRef;
use crate::login::challenge::open_challenge::OpenChallenge;
use crate::login::challenge::unfinished::{LoginProgress, UnfinishedLogin, texts_of};
use crate::login::memory::recent_accepts::AcceptedLogin;
use crate::mutant::Mutant;
use crate::state::State;

/// The node has examined the request against something that has changed since.
pub(super) struct Stale;

pub(in crate::command) fn conclude(state: &mut State, at: Moment, command: &LoginClaim) -> Applied {
    conclude_after(state, at, command, None)
}

pub(super) fn conclude_after(
    state: &mut State,
    at: Moment,
    command: &LoginClaim,
    before: Option<AcceptedLogin>,
) -> Applied {
    let decided = state.attempts.decision(command.request, at.now);
    let ruling = match decided.filter(|_| !Mutant::ForgetDecisions.is_active()) {
        Some(PastDecision::Lately(attempt, earlier)) => {
            return Applied::Concluded(Decision::again(attempt, earlier));
        }
        // Otherwise somebody who has captured a packet could send it again, and lock its user out
        // with a passcode that is wrong by now.
        Some(PastDecision::LongAgo) => Verdict::Refused(Reason::RequestReplayed).into(),
        None => match decide(state, at, command, before) {
            Ok(ruling) => ruling,
            Err(Stale) => return Applied::Stale,
        },
    };
    Applied::Concluded(finish(state, at, command, ruling))
}

/// Refuses a login although something may have changed since a node examined it. No node examines
/// it again.
pub(super) fn refuse(
    state: &mut State,
    at: Moment,
    command: &LoginClaim,
    reason: Reason,
) -> Applied {
    let finding = Finding::Failed(reason);
    let command = LoginClaim { finding, reply: None, ..command.clone() };
    Applied::Concluded(finish(state, at, &command, Verdict::Refused(reason).into()))
}

/// Decides a bind by the answer that its user has given to another bind. An approval is checked
/// like any other. A refusal is no further failure: the user was asked only once.
pub(super) fn conclude_shared(state: &mut State, at: Moment, bind: &LoginClaim) -> Applied {
    if let Some(PastDecision::Lately(attempt, earlier)) =
        state.attempts.decision(bind.request, at.now)
    {
        return Applied::Concluded(Decision::again(attempt, earlier));
    }
    let verdict = match bind.finding {
        Finding::Failed(reason) => Verdict::Refused(reason),
        Finding::Proven { .. } | Finding::Renewed { .. } => match decide(state, at, bind, None) {
            Ok(Ruling { verdict: Verdict::Accepted(by), .. }) if by.device().is_some() => {
                Verdict::Accepted(Acceptance::Burst)
            }
            Ok(ruling) => ruling.verdict,
            Err(Stale) => Verdict::Refused(Reason::ChallengeExpired),
        },
    };
    let attempt = record(state, at, bind, verdict, false);
    Applied::Concluded(Decision { verdict, attempt, repeated: false, has_reply: false })
}

/// Refuses the request of a challenge that was just closed, because another request continues the
/// login. After this, a copy of the old request asks the user no more.
pub(super) fn supersede(state: &mut State, at: Moment, open: &OpenChallenge) {
    let request = LoginClaim { challenge: None, ..open.unanswered.clone() };
    refuse(state, at, &request, Reason::Superseded);
}

fn finish(state: &mut State, at: Moment, command: &LoginClaim, ruling: Ruling) -> Decision {
    let verdict = ruling.verdict;
    // A copy of the request may be accepted by a bypass while the user is still being asked in an
    // app.
    if let Some(id) = state.open_challenges.of_request(command.request).map(|open| open.id)
        && !Mutant::KeepAnswered.is_active()
        && let Some(open) = state.open_challenges.take(id)
    {
        // The user has not answered, so there is no accept to share.
        let reason = match verdict {
            Verdict::Accepted(_) => Reason::Superseded,
            Verdict::Refused(reason) => reason,
        };
        decide_followers(state, at, &open, Finding::Failed(reason));
    }
    match ruling.again {
        None => settle(state, at, command, verdict),
        // The earlier attempt has used up the passcode, and has had all other consequences, too.
        Some(attempt) => state.note_step(attempt),
    }
    follow_directory_answer(state, command);
    let has_reply = reply(state, at, command, verdict);
    let attempt = record(state, at, command, verdict, has_reply);
    link(state, at, command, ruling, attempt);
    await_follow_up(state, at, command, verdict, attempt);
    if let Verdict::Accepted(_) = verdict {
        end_given_up(state, at, command);
        open_gateway_session(state, at, command, attempt);
    }
    Decision { verdict, attempt, repeated: false, has_reply }
}

fn open_gateway_session(state: &mut State, at: Moment, claim: &LoginClaim, attempt: u64) {
    let description = claim.gateway_session.as_ref();
    if let Some(session) = description.and_then(|it| state.session_of_attempt(attempt, it)) {
        state.journal(|| JournalItem::GatewaySession(Box::new(session.clone())));
        let rules = state.rules();
        state.gateways.sessions.open(session, at.now, rules);
    }
}

fn record(
    state: &mut State,
    at: Moment,
    command: &LoginClaim,
    verdict: Verdict,
    has_reply: bool,
) -> u64 {
    let (first, earlier) = match command.finding {
        Finding::Proven { first, .. } => (Some(first), None),
        Finding::Renewed { attempt, .. } => (None, state.attempts.get(attempt)),
        Finding::Failed(_) => (None, None),
    };
    let is_of_session = first.is_some_and(|first| first.session().is_some())
        || earlier.is_some_and(|earlier| earlier.is_of_session);
    let has_local_password = matches!(first, Some(FirstProof::Password { .. }))
        || earlier.is_some_and(|earlier| earlier.has_local_password);
    let is_emergency = first.map_or(command.is_emergency, FirstProof::is_stored)
        || earlier.is_some_and(|earlier| earlier.is_emergency);
    let attempt = Attempt {
        time: at.now,
        request: command.request,
        asker: command.asker,
        username: command.username.clone(),
        user: command.user,
        remote: command.remote.clone(),
        browser: command.browser,
        is_of_session,
        is_emergency,
        has_local_password: has_local_password && state.rules().needs_own_factor,
        verdict,
        has_reply,
        alone: None,
        delay_ms: 0,
        node: command.node,
        gateway: command.gateway.clone(),
    };
    state.follow_verification(&attempt);
    state.journal(|| JournalItem::Login { attempt: attempt.clone(), first });
    let number = store(state, attempt);
    if let Some(test) = &command.test {
        state.note_explanation(number, test.clone());
    }
    number
}

/// Adds an attempt to the state and to the history. Returns its number.
pub(in crate::command) fn store(state: &mut State, attempt: Attempt) -> u64 {
    let keep = state.settings.attempts_kept();
    let number = state.attempts.record(attempt.clone(), keep);
    state.note_for_review(&attempt);
    state.keep_requirement(number, &attempt);
    state.add_record(Record::Attempt { number, attempt });
    number
}

/// Links the attempts of one login: the earlier ones were steps to this one, and another may
/// follow.
fn link(state: &mut State, at: Moment, command: &LoginClaim, ruling: Ruling, attempt: u64) {
    if !state.rules().links_attempts {
        return;
    }
    let before = command.challenge.and_then(|challenge| state.unfinished.remove(&challenge.id));
    if let Some(before) = before {
        state.note_step(before.attempt);
        if let LoginProgress::Over(_) = before.progress {
            state.unfinished.keep(UnfinishedLogin { attempt, ..before }, at.now);
        }
    }
    // The texts stay until they lapse: the client may not get this answer, and then asks again.
    let mut texted = command.challenge.map(|challenge| texts_of(challenge.id));
    while let Some(login) = texted.and_then(|id| state.unfinished.get(id)).copied() {
        state.note_step(login.attempt);
        texted = match login.progress {
            LoginProgress::Texted(text) => Some(texts_of(text.challenge)),
            _ => None,
        };
    }
    let progress = match (ruling.verdict, ruling.progress) {
        (_, Some(progress)) => progress,
        (Verdict::Refused(reason), None) if reason.is_unreached() => LoginProgress::Unasked,
        _ => return,
    };
    let expires = at.now.plus_ms(CHALLENGE_MS_MAX);
    let challenge = ChallengeRef::going_on_from(command.request);
    state.unfinished.keep(UnfinishedLogin { challenge, attempt, progress, expires }, at.now);
}
