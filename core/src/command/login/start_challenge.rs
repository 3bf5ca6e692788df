//! Makes a login wait until its user has answered in an app, by SMS or in a call.

use std::sync::Arc;

use super::burst::{Burst, follow};
use super::challenge::close_challenge;
use super::check::{Examinable, check_first, examinable};
use super::consequence::use_question;
use super::follow_up::go_on_another_way;
use super::verdict::{refuse, supersede};
use super::waiver::is_outsider;
use super::wrong_guess::count_failure;
use crate::command::refusal::check_text;
use crate::command::{
    Applied, Apply, ChallengeReport, Decision, FirstProof, LoginClaim, Moment, OpenedChallenge,
    Refusal, Text,
};
use crate::id::ChallengeId;
use crate::limits::{
    CHALLENGE_MS_MAX, OPEN_CHALLENGES_MAX, TEXT_AGAIN_MS, USER_OPEN_CHALLENGES_MAX,
};
use crate::login::attempt::{PastDecision, Reason};
use crate::login::challenge::ChallengeRef;
use crate::login::challenge::open_challenge::{ChallengeMethod, LoginMark, OpenChallenge};
use crate::login::challenge::unfinished::{EarlierSms, LoginProgress, UnfinishedLogin, texts_of};
use crate::state::State;
use crate::time::Timestamp;

/// A login whose first factor was right. Its user must now be asked for the second one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StartChallenge {
    /// Drawn at random by the proposer. The node that finds its own id in the applied challenge
    /// asks the user. No other node does, even if that node goes down first.
    pub id: ChallengeId,
    /// The conclusion if nobody answers in time. Its reply goes to the client with an accept. It
    /// may name an earlier challenge: then the user was asked there, and has requested another way.
    pub unanswered: LoginClaim,
    /// How the first factor was shown.
    pub first: FirstProof,
    /// How the user is asked.
    pub asked: ChallengeMethod,
    /// The mark of the login. Another request with the same mark is the same login.
    pub mark: LoginMark,
    /// The time at which the request came, by the clock of the node that received it. Of two
    /// requests of one login, the later one waits.
    pub received: Timestamp,
    /// How long the user may take, in milliseconds.
    pub for_ms: u64,
    /// Whether the first factor is enough if nobody can reach the user, as far as this request can
    /// be trusted.
    pub exempts_undelivered: bool,
    /// What a program tells the user about the login.
    pub explanation: Option<Arc<str>>,
}

impl Apply<Applied> for StartChallenge {
    fn apply(&self, state: &mut State, at: Moment) -> Result<Applied, Refusal> {
        if let Some(text) = &self.explanation {
            check_text(text, true, Text::Explanation)?;
        }
        let applied = open(state, at, self);
        if let (Applied::Opened(opened), Some(text)) = (&applied, &self.explanation) {
            state.open_challenges.explain(opened.id, text.clone());
        }
        Ok(applied)
    }
}

fn open(state: &mut State, at: Moment, command: &StartChallenge) -> Applied {
    let asking = &command.unanswered;
    if let Some(before) = asking.challenge.filter(|challenge| challenge.id != command.id) {
        return open_anew(state, at, command, before);
    }
    match state.attempts.decision(asking.request, at.now) {
        Some(PastDecision::Lately(attempt, earlier)) => {
            return Applied::Concluded(Decision::again(attempt, earlier));
        }
        Some(PastDecision::LongAgo) => return refuse(state, at, asking, Reason::RequestReplayed),
        None => {}
    }
    // Do not ask the user about a login that is refused whatever the answer is.
    let policy = match examinable(state, at, asking) {
        Examinable::Stale => return Applied::Stale,
        Examinable::Refused(reason) => return refuse(state, at, asking, reason),
        Examinable::By(policy) => policy,
    };
    if check_first(state, asking, policy.as_deref(), command.first).is_err() {
        return Applied::Stale;
    }
    let Some(user) = asking.user else { return Applied::Stale };
    if state.rules().has_access_policies && is_outsider(state, at, asking, policy.as_deref()) {
        return refuse(state, at, asking, Reason::NotInGroup);
    }
    if let Some(applied) = join_burst(state, at, command) {
        return applied;
    }
    let earlier = match asking.challenge {
        Some(challenge) => state.open_challenges.get(challenge.id),
        // The mark of a login depends on how its user is asked, and that may have changed.
        None => {
            let of_request = state.open_challenges.of_request(asking.request);
            of_request.or_else(|| state.open_challenges.of_login(&command.mark))
        }
    };
    match earlier.filter(|open| open.unanswered.user == Some(user)).cloned() {
        // Each text costs money, so one that nobody has answered counts as a failure.
        Some(open) if open.expires <= at.now || seems_lost(&open, command, at.now) => {
            let over = close_challenge(state, at, &open, ChallengeReport::None);
            if open.unanswered.request == asking.request {
                return over;
            }
            // The failure may have locked the user.
            if let Examinable::Refused(reason) = examinable(state, at, asking) {
                return refuse(state, at, asking, reason);
            }
            keep_text(state, at, &open, &over, command.id);
        }
        Some(open) if is_other_way(&open, command) => supersede(state, at, &open),
        Some(open) => return go_on(state, at, &open, command),
        None if asking.challenge.is_some() => {
            return refuse(state, at, asking, Reason::ChallengeExpired);
        }
        None => {}
    }
    // A shop's events must not keep somebody from logging in elsewhere.
    let waiting = state.open_challenges.asking(user).filter(|open| {
        open.expires > at.now && open.unanswered.asker.is_login() == asking.asker.is_login()
    });
    let is_full = waiting.count() >= USER_OPEN_CHALLENGES_MAX
        || state.open_challenges.len() >= OPEN_CHALLENGES_MAX;
    if is_full {
        return refuse(state, at, asking, Reason::TooManyQuestions);
    }
    let StartChallenge { id, first, asked, mark, for_ms, exempts_undelivered, .. } = *command;
    let received = received(state, at, command);
    let expires = at.now.plus_ms(for_ms.min(CHALLENGE_MS_MAX));
    let (unanswered, opened, approved) = (asking.clone(), at.now, None);
    let open = OpenChallenge {
        id,
        unanswered,
        first,
        asked,
        asked_first: asked,
        approved,
        mark,
        received,
        opened,
        expires,
        exempts_undelivered,
        missed: Arc::default(),
        explanation: None,
        followers: Arc::default(),
    };
    let opened = OpenedChallenge::of(&open);
    state.open_challenges.insert(open);
    Applied::Opened(opened)
}

/// Lets a bind share the answer to another one. `None`: its user must be asked.
fn join_burst(state: &mut State, at: Moment, bind: &StartChallenge) -> Option<Applied> {
    let (request, user) = (bind.unanswered.request, bind.unanswered.user?);
    // A node proposes an entry again if it does not know its fate.
    if let Some(open) = state.open_challenges.followed_by(user, request) {
        return Some(Applied::Opened(OpenedChallenge::of(open)));
    }
    let burst = Burst::of(state, &bind.unanswered)?;
    if state.open_challenges.of_request(request).is_some() {
        return None;
    }
    if let Some(decided) = burst.share_recent(state, at, bind) {
        return Some(decided);
    }
    let open = burst.challenge(state, at, bind)?;
    Some(match open.approved {
        // All earlier binds had given up when the user approved, so this one takes their place.
        Some(_) => {
            let open = OpenChallenge { followers: Arc::default(), ..OpenChallenge::clone(&open) };
            go_on(state, at, &open, bind)
        }
        None => follow(state, at, &open, bind),
    })
}

/// Opens a challenge for a user who was already asked, and wants to be asked in another way. This
/// uses up the earlier question. Otherwise somebody could request one text after the other without
/// the password.
fn open_anew(
    state: &mut State,
    at: Moment,
    command: &StartChallenge,
    before: ChallengeRef,
) -> Applied {
    let asking = &command.unanswered;
    let is_known = state.open_challenges.of_request(asking.request).is_some()
        || state.open_challenges.of_login(&command.mark).is_some()
        || state.attempts.decision(asking.request, at.now).is_some();
    if !is_known {
        match examinable(state, at, asking) {
            Examinable::Stale => return Applied::Stale,
            Examinable::Refused(reason) => return refuse(state, at, asking, reason),
            Examinable::By(_) => {}
        }
        go_on_another_way(state, before);
        if use_question(state, at, before)
            && let Some(user) = asking.user
        {
            count_failure(state, at, user);
        }
    }
    let unanswered = LoginClaim { challenge: None, ..asking.clone() };
    open(state, at, &StartChallenge { unanswered, ..command.clone() })
}

/// Whether `again` repeats a login whose text did not arrive, or was not typed for so long that it
/// is probably lost.
fn seems_lost(open: &OpenChallenge, again: &StartChallenge, now: Timestamp) -> bool {
    let is_text = matches!(open.asked, ChallengeMethod::Text { .. });
    let is_late = now.ms_since(open.opened) >= TEXT_AGAIN_MS;
    let is_lost = open.lost_text().is_some();
    asks_anew(open, again) && open.approved.is_none() && (is_text && is_late || is_lost)
}

/// Whether `again` repeats a login that waits, but asks the user in another way.
fn is_other_way(open: &OpenChallenge, again: &StartChallenge) -> bool {
    let is_other =
        std::mem::discriminant(&open.asked_first) != std::mem::discriminant(&again.asked);
    is_other && asks_anew(open, again)
}

fn asks_anew(open: &OpenChallenge, again: &StartChallenge) -> bool {
    open.unanswered.request != again.unanswered.request && again.unanswered.challenge.is_none()
}

/// When the latest request of a login came.
fn received(state: &State, at: Moment, command: &StartChallenge) -> Timestamp {
    if state.rules().orders_requests_by_log { at.now } else { command.received }
}

/// Remembers the text of `before`. The user is texted again, by the challenge `id`, but the earlier
/// text may be the one that arrives.
fn keep_text(
    state: &mut State,
    at: Moment,
    before: &OpenChallenge,
    over: &Applied,
    id: ChallengeId,
) {
    let (ChallengeMethod::Text { phone, passcode, .. }
    | ChallengeMethod::Reply { phone, passcode }) = before.asked
    else {
        return;
    };
    let &Applied::Concluded(Decision { attempt, .. }) = over else { return };
    if state.rules().accepts_earlier_sms && before.expires > at.now {
        let progress = LoginProgress::Texted(EarlierSms { challenge: before.id, phone, passcode });
        let expires = before.expires;
        let challenge = texts_of(id);
        state.unfinished.keep(UnfinishedLogin { challenge, attempt, progress, expires }, at.now);
    }
}

/// Handles a repeated request of a login that waits. The user is not asked again, and one approval
/// lets in one request: the latest.
fn go_on(state: &mut State, at: Moment, open: &OpenChallenge, again: &StartChallenge) -> Applied {
    let asking = &again.unanswered;
    if open.unanswered.request == asking.request {
        return wait_on(state, at, open);
    }
    // In the first release, the clocks of two nodes say which of two requests came later. But an
    // answer to a challenge always came after the request that opened it.
    if !state.rules().orders_requests_by_log
        && again.received < open.received
        && asking.challenge == open.unanswered.challenge
    {
        // This request was delayed, and nobody waits for it any more. The challenge belongs to
        // another request.
        let held_up = LoginClaim { challenge: None, ..asking.clone() };
        return refuse(state, at, &held_up, Reason::Superseded);
    }
    supersede(state, at, open);
    let open = OpenChallenge {
        unanswered: asking.clone(),
        received: received(state, at, again),
        first: again.first,
        exempts_undelivered: again.exempts_undelivered,
        ..open.clone()
    };
    if let Some(approval) = open.approved {
        return close_challenge(state, at, &open, ChallengeReport::Approved(approval));
    }
    let opened = OpenedChallenge::of(&open);
    state.open_challenges.insert(open);
    Applied::Opened(opened)
}

/// Handles a copy of the latest request. If the user has approved while nobody seemed to wait, this
/// decides the login.
fn wait_on(state: &mut State, at: Moment, open: &OpenChallenge) -> Applied {
    match open.approved.filter(|_| open.is_waited_for()) {
        Some(approval) => close_challenge(state, at, open, ChallengeReport::Approved(approval)),
        None => Applied::Opened(OpenedChallenge::of(open)),
    }
}
