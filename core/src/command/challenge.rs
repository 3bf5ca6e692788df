//! Commands about logins that wait until their user has answered elsewhere.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::about::Subject;
use super::attempt::{
    Examinable, check_first, conclude, count_failure, examinable, refuse, supersede, use_question,
};
use super::change::tell_own;
use super::{
    Applied, Conclude, Decision, Finding, FirstProof, Moment, Proof, Refusal, Text, check_text,
};
use super::{EXACT_FEATURE_LEVEL, FIRST_FEATURE_LEVEL};
use crate::client::ClientKind;
use crate::history::event::{BY_USER, Deed};
use crate::id::{ChallengeId, DeviceId, UserId};
use crate::limits::{
    CHALLENGE_MS_MAX, DECISION_MS, OPEN_CHALLENGES_MAX, TEXT_AGAIN_MS, USER_OPEN_CHALLENGES_MAX,
};
use crate::login::attempt::{Asker, Decided, Exemption, Reason};
use crate::login::challenge::ChallengeRef;
use crate::login::open_challenge::{Approval, Asked, LoginMark, OpenChallenge};
use crate::login::unfinished::{SoFar, TextBefore, Unfinished, texts_of};
use crate::mutant::Mutant;
use crate::state::State;
use crate::time::Timestamp;
use crate::user::Block;

/// A login whose first factor was right. Its user must now be asked for the second one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Open {
    /// Drawn at random by the proposer. The node that finds its own id in the applied challenge
    /// asks the user. No other node does, even if that node goes down first.
    pub id: ChallengeId,
    /// The conclusion if nobody answers in time. Its reply goes to the client with an accept. It
    /// may name an earlier challenge: then the user was asked there, and has requested another way.
    pub unanswered: Conclude,
    /// How the first factor was shown.
    pub first: FirstProof,
    /// How the user is asked.
    pub asked: Asked,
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
}

/// A user's answer, or what a node reports about asking the user.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Report {
    /// The user approves: a device has signed that, or the user has pressed a key in a call.
    Approved(Approval),
    /// The user does not want to log in now.
    Declined(DeviceId),
    /// The user reports that somebody else is trying to log in.
    Fraud(DeviceId),
    /// The user approves with a wrong PIN.
    WrongPin(DeviceId),
    /// The user approves with another number than the login shows. There is no second try: an
    /// attacker could guess one number in ninety.
    WrongNumber(DeviceId),
    /// The node could not ask the user.
    Unreached(Unreached),
    /// The user has not answered in time.
    None,
    /// Like [`Report::WrongPin`], but without another try.
    LastWrongPin(DeviceId),
    /// The node asks the user in another way, because it cannot reach the user in the first one. Or
    /// a provider has taken the text, so that the user can type its passcode now. Only the node
    /// that reaches the user reports this.
    Turned {
        /// The way that was tried.
        from: Asked,
        /// The next.
        to: Asked,
        /// How long the user may take, in milliseconds.
        for_ms: u64,
    },
    /// The user has not answered this phone. Only the node whose report is applied first gets
    /// `Done`, and only that node calls the next phone.
    RangInVain {
        /// The phone.
        phone: DeviceId,
        /// Drawn at random by the proposer, which may have to ask again.
        by: u64,
    },
    /// The application does not need the login any more. From feature level 2 on.
    Cancelled,
}

impl Report {
    /// The feature level from which on it may be proposed.
    pub(super) fn feature_level(self) -> u32 {
        if self == Self::Cancelled { EXACT_FEATURE_LEVEL } else { FIRST_FEATURE_LEVEL }
    }
}

/// Why a user could not be asked, or has not answered, on the telephone.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Unreached {
    /// No provider could be reached, or there is none.
    Undelivered,
    /// The telephone was busy.
    Busy,
    /// The user has not answered.
    Unanswered,
    /// Somebody answered and hung up.
    HungUp,
    /// Nothing was pressed.
    Silent,
    /// Probably an answering machine has answered.
    Machine,
    /// The keys that were pressed mean nothing.
    WrongKeys,
    /// A provider refused, perhaps because of the number.
    Refused,
    /// A provider had taken the text, and says that it did not arrive.
    TextLost,
    /// The node that was calling has ended.
    Abandoned,
}

impl From<Unreached> for Reason {
    fn from(why: Unreached) -> Self {
        match why {
            Unreached::Undelivered | Unreached::Refused | Unreached::Abandoned => Self::Undelivered,
            Unreached::Busy => Self::PhoneBusy,
            Unreached::Unanswered => Self::PhoneUnanswered,
            Unreached::HungUp => Self::PhoneHungUp,
            Unreached::Silent => Self::PhoneSilent,
            Unreached::Machine => Self::PhoneMachine,
            Unreached::WrongKeys => Self::PhoneWrongKeys,
            Unreached::TextLost => Self::TextLost,
        }
    }
}

/// A challenge that a request waits for, or has asked its user to answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Opened {
    /// Its id. If this is the proposer's own, this entry has opened the challenge.
    pub id: ChallengeId,
    /// The time at which it expires.
    pub expires: Timestamp,
    /// How the user is asked.
    pub asked: Asked,
}

impl Opened {
    /// Returns the data for a request that waits for `open`.
    pub fn of(open: &OpenChallenge) -> Self {
        let &OpenChallenge { id, expires, asked, .. } = open;
        Self { id, expires, asked }
    }
}

/// Opens a challenge, and tells its user something about the login.
pub(super) fn open_explained(
    state: &mut State,
    at: Moment,
    command: &Open,
    text: &Arc<str>,
) -> Applied {
    if let Err(refusal) = check_text(text, true, Text::Explanation) {
        return Applied::Refused(refusal);
    }
    let applied = open(state, at, command);
    if let Applied::Opened(opened) = &applied {
        state.open_challenges.explain(opened.id, text.clone());
    }
    applied
}

pub(super) fn open(state: &mut State, at: Moment, command: &Open) -> Applied {
    let asking = &command.unanswered;
    if let Some(before) = asking.challenge.filter(|challenge| challenge.id != command.id) {
        return open_anew(state, at, command, before);
    }
    match state.attempts.decision(asking.request, at.now) {
        Some(Decided::Lately(attempt, earlier)) => {
            return Applied::Concluded(Decision::again(attempt, earlier));
        }
        Some(Decided::LongAgo) => return refuse(state, at, asking, Reason::RequestReplayed),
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
            let over = settle(state, at, &open, Report::None);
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
    let Open { id, first, asked, mark, for_ms, exempts_undelivered, .. } = *command;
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
    };
    let opened = Opened::of(&open);
    state.open_challenges.insert(open);
    Applied::Opened(opened)
}

/// Opens a challenge for a user who was already asked, and wants to be asked in another way. This
/// uses up the earlier question. Otherwise somebody could request one text after the other without
/// the password.
fn open_anew(state: &mut State, at: Moment, command: &Open, before: ChallengeRef) -> Applied {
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
        if use_question(state, at, before)
            && let Some(user) = asking.user
        {
            count_failure(state, at, user);
        }
    }
    let unanswered = Conclude { challenge: None, ..asking.clone() };
    open(state, at, &Open { unanswered, ..command.clone() })
}

/// Whether `user` may still answer the challenge, and the first factor of the login still counts.
pub(super) fn stands(state: &State, at: Moment, id: ChallengeId, user: UserId) -> bool {
    let open = state.open_challenges.get(id).filter(|open| open.expires > at.now);
    open.filter(|open| open.unanswered.user == Some(user)).is_some_and(|open| {
        match examinable(state, at, &open.unanswered) {
            Examinable::By(policy) => {
                check_first(state, &open.unanswered, policy.as_deref(), open.first).is_ok()
            }
            Examinable::Refused(_) | Examinable::Stale => false,
        }
    })
}

/// Whether `again` repeats a login whose text did not arrive, or was not typed for so long that it
/// is probably lost.
fn seems_lost(open: &OpenChallenge, again: &Open, now: Timestamp) -> bool {
    let is_text = matches!(open.asked, Asked::Text { .. });
    let is_late = now.ms_since(open.opened) >= TEXT_AGAIN_MS;
    let is_lost = open.lost_text().is_some();
    asks_anew(open, again) && open.approved.is_none() && (is_text && is_late || is_lost)
}

/// Whether `again` repeats a login that waits, but asks the user in another way.
fn is_other_way(open: &OpenChallenge, again: &Open) -> bool {
    let is_other =
        std::mem::discriminant(&open.asked_first) != std::mem::discriminant(&again.asked);
    is_other && asks_anew(open, again)
}

fn asks_anew(open: &OpenChallenge, again: &Open) -> bool {
    open.unanswered.request != again.unanswered.request && again.unanswered.challenge.is_none()
}

/// When the latest request of a login came.
fn received(state: &State, at: Moment, command: &Open) -> Timestamp {
    if state.is_exact() { at.now } else { command.received }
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
    let (Asked::Text { phone, passcode, .. } | Asked::Reply { phone, passcode }) = before.asked
    else {
        return;
    };
    let &Applied::Concluded(Decision { attempt, .. }) = over else { return };
    if state.is_exact() && before.expires > at.now {
        let so_far = SoFar::Texted(TextBefore { challenge: before.id, phone, passcode });
        let expires = before.expires;
        let challenge = texts_of(id);
        state.unfinished.keep(Unfinished { challenge, attempt, so_far, expires }, at.now);
    }
}

/// Handles a repeated request of a login that waits. The user is not asked again, and one approval
/// lets in one request: the latest.
fn go_on(state: &mut State, at: Moment, open: &OpenChallenge, again: &Open) -> Applied {
    let asking = &again.unanswered;
    if open.unanswered.request == asking.request {
        return wait_on(state, at, open);
    }
    // In the first release, the clocks of two nodes say which of two requests came later. But an
    // answer to a challenge always came after the request that opened it.
    if !state.is_exact()
        && again.received < open.received
        && asking.challenge == open.unanswered.challenge
    {
        // This request was delayed, and nobody waits for it any more. The challenge belongs to
        // another request.
        let held_up = Conclude { challenge: None, ..asking.clone() };
        return refuse(state, at, &held_up, Reason::Superseded);
    }
    let text = state.open_challenges.explanation(open.id).cloned();
    supersede(state, at, open);
    text.into_iter().for_each(|text| state.open_challenges.explain(open.id, text));
    let open = OpenChallenge {
        unanswered: asking.clone(),
        received: received(state, at, again),
        first: again.first,
        exempts_undelivered: again.exempts_undelivered,
        ..open.clone()
    };
    if let Some(approval) = open.approved {
        return settle(state, at, &open, Report::Approved(approval));
    }
    let opened = Opened::of(&open);
    state.open_challenges.insert(open);
    Applied::Opened(opened)
}

/// Handles a copy of the latest request. If the user has approved while nobody seemed to wait, this
/// decides the login.
fn wait_on(state: &mut State, at: Moment, open: &OpenChallenge) -> Applied {
    match open.approved.filter(|_| open.is_waited_for()) {
        Some(approval) => settle(state, at, open, Report::Approved(approval)),
        None => Applied::Opened(Opened::of(open)),
    }
}

/// Whether somebody waits for the answer to the latest request, as far as the log shows. A client
/// gives up after a while. Then the answer is for its next request.
fn is_awaited(state: &State, at: Moment, open: &OpenChallenge) -> bool {
    let has_given_up = match open.unanswered.asker {
        // A program need not wait: it can ask for the result at any time.
        Asker::Client(client) if state.is_exact() => state.client(client).is_some_and(|client| {
            client.kind != ClientKind::Sdk
                && at.now.ms_since(open.received) >= client.pace.patience_ms
        }),
        _ => false,
    };
    open.is_waited_for() && !has_given_up
}

/// Ends the questions to a user who has got in by another request, if the clients have given up on
/// them. Otherwise a late approval would let in the next login from the same place, too.
pub(super) fn end_given_up(state: &mut State, at: Moment, accepted: &Conclude) {
    let Some(user) = accepted.user.filter(|_| state.is_exact()) else { return };
    let is_given_up = |open: &&Arc<OpenChallenge>| {
        let Conclude { asker, remote, .. } = &open.unanswered;
        (asker, remote) == (&accepted.asker, &accepted.remote)
            && open.is_waited_for()
            && !is_awaited(state, at, open)
            && !Mutant::KeepGivenUp.is_active()
    };
    let given_up: Vec<_> =
        state.open_challenges.of_user(user).filter(is_given_up).cloned().collect();
    given_up.iter().for_each(|open| supersede(state, at, open));
}

/// Keeps an approval until the login goes on.
fn keep_approval(state: &mut State, at: Moment, open: &OpenChallenge, approval: Approval) {
    let mut approved = OpenChallenge { approved: Some(approval), ..open.clone() };
    let is_late = open.is_waited_for() && open.approved.is_none();
    // The client has given up, so the user must begin again, and may have approved at the last
    // moment. So the approval lasts longer. But if the client knows when the question ends, it ends
    // then.
    if is_late && !open.asked.tells() {
        approved.expires = open.expires.max(at.now.plus_ms(DECISION_MS));
    }
    state.open_challenges.replace(approved);
    if is_late {
        state.open_challenges.wake(open.unanswered.request, at.now);
    }
}

/// Applies an answer. The first one in the log counts, whichever node received it. If no request
/// waits for it now, an approval is kept for the next request, and the user can take it back until
/// then.
pub(super) fn answer(state: &mut State, at: Moment, id: ChallengeId, answer: Report) -> Applied {
    let Some(open) = state.open_challenges.get(id).cloned() else {
        return Applied::Refused(Refusal::ChallengeUnknown);
    };
    let is_late = open.expires <= at.now;
    match answer {
        Report::None if !is_late => Applied::Refused(Refusal::ChallengeOpen),
        // For a locked user, a right PIN ends the login as a wrong one does.
        Report::Approved(approval)
            if !is_late
                && !is_awaited(state, at, &open)
                && !matches!(examinable(state, at, &open.unanswered), Examinable::Refused(_)) =>
        {
            keep_approval(state, at, &open, approval);
            Applied::Done
        }
        // Such as the end of the call in which it was approved.
        Report::Unreached(_) if !is_late && state.is_exact() && open.approved.is_some() => {
            Applied::Done
        }
        // The proposer may have to propose this again.
        Report::Turned { to, .. } if open.asked == to => Applied::Opened(Opened::of(&open)),
        Report::Turned { from, .. } if open.asked != from => {
            Applied::Refused(Refusal::ChallengeUnknown)
        }
        Report::Turned { to, for_ms, .. } if !is_late => {
            let turned = OpenChallenge {
                asked: to,
                // A mark of its own: no other request may join this login and see its number.
                mark: if matches!(to, Asked::App { number: Some(_) }) { id.0 } else { open.mark },
                opened: at.now,
                expires: at.now.plus_ms(for_ms.min(CHALLENGE_MS_MAX)),
                // A provider may report the text as lost before the log says that the user can type
                // it.
                missed: match open.asked.texted() == to.texted() {
                    true => open.missed.clone(),
                    false => Arc::default(),
                },
                ..open.as_ref().clone()
            };
            let opened = Opened::of(&turned);
            state.open_challenges.replace(turned);
            Applied::Opened(opened)
        }
        Report::RangInVain { phone, by } if !is_late => {
            if let Some((_, first)) = open.missed.iter().find(|(missed, _)| *missed == phone) {
                return match *first == by {
                    true => Applied::Done,
                    false => Applied::Refused(Refusal::ChallengeUnknown),
                };
            }
            let missed = open.missed.iter().copied().chain([(phone, by)]).collect();
            state.open_challenges.insert(OpenChallenge { missed, ..open.as_ref().clone() });
            Applied::Done
        }
        // The report may be about an earlier text, and the user may still type another passcode.
        Report::Unreached(Unreached::TextLost) if !is_late => {
            if let Some(phone) = open.asked.texted() {
                let missed = [(phone, 0)].into();
                state.open_challenges.insert(OpenChallenge { missed, ..open.as_ref().clone() });
            }
            Applied::Done
        }
        // The user may try again, until the failures lock.
        Report::WrongPin(_) if !is_late && !counts_and_locks(state, at, &open) => Applied::Done,
        answer => settle(state, at, &open, answer),
    }
}

/// Counts a wrong PIN. Returns whether the user is locked: then no login may reveal whether a PIN
/// is right.
fn counts_and_locks(state: &mut State, at: Moment, open: &OpenChallenge) -> bool {
    let Some(user) = open.unanswered.user else { return true };
    count_failure(state, at, user);
    state.user(user).is_none_or(|user| user.passcode_lockout.locked_until(at.now).is_some())
}

/// Refuses the waiting logins of a user who was deleted.
pub(super) fn end_all(state: &mut State, at: Moment, user: UserId) {
    let all: Vec<_> = state.open_challenges.of_user(user).cloned().collect();
    for open in all {
        let request = Conclude { challenge: None, ..open.unanswered.clone() };
        refuse(state, at, &request, Reason::UserUnknown);
    }
}

/// Decides a login by its user's answer, and records what the user was told.
fn settle(state: &mut State, at: Moment, open: &OpenChallenge, answer: Report) -> Applied {
    let text = state.open_challenges.explanation(open.id).cloned();
    let applied = settle_alone(state, at, open, answer);
    if let (Some(text), Applied::Concluded(decision)) = (text, &applied) {
        state.note_explanation(decision.attempt, text);
    }
    applied
}

fn settle_alone(state: &mut State, at: Moment, open: &OpenChallenge, answer: Report) -> Applied {
    if !Mutant::KeepAnswered.is_active() {
        state.open_challenges.take(open.id);
    }
    let &OpenChallenge { id, expires, first, .. } = open;
    if open.asked.tells() && expires > at.now {
        // The client still holds a token for this challenge. It must not open another question.
        state.answered_challenges.record(ChallengeRef { id, expires }, at.now);
    }
    let command = Conclude { challenge: None, ..open.unanswered.clone() };
    let proven = match answer {
        Report::Approved(Approval { device, pin }) if expires > at.now => {
            Some((Proof::Approved { device }, pin, Reason::ChallengeExpired))
        }
        // Some clients accept a user whom no node could ask.
        Report::Unreached(Unreached::Undelivered) if open.exempts_undelivered => {
            Some((Proof::Exempt(Exemption::Undelivered), None, Reason::Undelivered))
        }
        _ => None,
    };
    if let Some((second, pin, otherwise)) = proven {
        let finding = Finding::Proven { first, second, pin };
        return match conclude(state, at, &Conclude { finding, ..command.clone() }) {
            // The client, the password, the PIN or the directory has changed, or the client lets
            // nobody in like this.
            Applied::Stale => refuse(state, at, &command, otherwise),
            concluded => concluded,
        };
    }
    let reason = match answer {
        Report::None if open.lost_text().is_some() => Reason::TextLost,
        // This is no failure: the user has answered, but the login did not go on.
        Report::None if open.approved.is_some() && state.is_exact() => Reason::Abandoned,
        Report::Approved(_) | Report::None | Report::RangInVain { .. } => Reason::Unanswered,
        // A provider took the text, but too late. It cost something, so it counts as a failure.
        Report::Turned { to, .. } if to.texted().is_some() => Reason::Unanswered,
        Report::Turned { .. } => Reason::Undelivered,
        Report::Declined(_) => Reason::Declined,
        Report::WrongPin(_) | Report::LastWrongPin(_) => Reason::PinWrong,
        Report::WrongNumber(_) => Reason::NumberWrong,
        Report::Unreached(why) => why.into(),
        Report::Cancelled => Reason::Cancelled,
        Report::Fraud(_) => {
            open.unanswered.user.into_iter().for_each(|user| block_for_fraud(state, at, user));
            Reason::FraudReported
        }
    };
    let refused = refuse(state, at, &command, reason);
    if let Applied::Concluded(decision) = refused
        && state.is_exact()
        && !open.is_waited_for()
    {
        // The next request of this login may still come. It must not count as a new login.
        let (attempt, so_far) = (decision.attempt, SoFar::Over(reason));
        let expires = at.now.plus_ms(CHALLENGE_MS_MAX);
        state.unfinished.keep(Unfinished { challenge: id, attempt, so_far, expires }, at.now);
    }
    refused
}

/// Blocks the user if the settings say so, because somebody else knows the password.
pub(super) fn block_for_fraud(state: &mut State, at: Moment, id: UserId) {
    let days = state.settings.fraud_block_days();
    let until = Some(at.now.plus_ms(days * 86_400_000));
    // An administrator's block that lasts longer stays.
    let lasts_longer = |block: &Block| block.until.is_none() || block.until > until;
    if let Some(user) = state.user(id)
        && days > 0
        && !user.block.as_deref().is_some_and(lasts_longer)
    {
        let (reason, by): (Arc<str>, Arc<str>) = ("reported a fraud".into(), BY_USER.into());
        let (since, deed) = (at.now, Deed::Blocked { until, reason: reason.clone() });
        let subject = Subject::user(state, id);
        let before = subject.fields(state);
        if let Some(user) = state.user_mut(id) {
            user.block = Some(Box::new(Block { reason, by: by.clone(), since, until }));
        }
        tell_own(state, at, id, "user.block", subject, &before);
        state.record_event(at.now, id, &by, deed);
    }
}
