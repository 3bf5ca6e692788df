//! Ends logins that wait for their users, and says whether they still count.

use std::sync::Arc;

use super::burst::pass_on;
use super::check::{Examinable, check_first, examinable};
use super::verdict::{conclude, refuse, supersede};
use super::wrong_guess::count_failure;
use crate::alone::JournalItem;
use crate::command::audit::{Subject, record_own_change};
use crate::command::{
    Applied, ChallengeReport, ContactFailure, Finding, LoginClaim, Moment, Proof,
};
use crate::history::event::{BY_USER, UserEventKind};
use crate::id::{AccessId, ChallengeId, UserId};
use crate::limits::CHALLENGE_MS_MAX;
use crate::login::attempt::{Asker, Exemption, Reason};
use crate::login::challenge::ChallengeRef;
use crate::login::challenge::open_challenge::{Approval, OpenChallenge};
use crate::login::challenge::unfinished::{LoginProgress, UnfinishedLogin};
use crate::mutant::Mutant;
use crate::state::State;
use crate::time::DAY_MS;
use crate::user::Block;

/// Decides a login by its user's answer, and records what the user was told.
pub(super) fn close_challenge(
    state: &mut State,
    at: Moment,
    open: &OpenChallenge,
    answer: ChallengeReport,
) -> Applied {
    let text = open.explanation.clone();
    let (finding, applied) = decide_by_answer(state, at, open, answer);
    if let Applied::Concluded(decision) = &applied {
        text.into_iter().for_each(|text| state.note_explanation(decision.attempt, text));
        pass_on(state, at, open, answer, (finding, decision.verdict));
    }
    applied
}

/// Returns what the answer claims, and the decision.
fn decide_by_answer(
    state: &mut State,
    at: Moment,
    open: &OpenChallenge,
    answer: ChallengeReport,
) -> (Finding, Applied) {
    if !Mutant::KeepAnswered.is_active() {
        state.open_challenges.take(open.id);
    }
    let &OpenChallenge { id, expires, first, .. } = open;
    if (open.asked.tells() || is_collected(state, open)) && expires > at.now {
        // The client still holds a token for this challenge. It must not open another question.
        state.answered_challenges.record(ChallengeRef { id, expires }, at.now, state.rules());
    }
    let command = LoginClaim { challenge: None, ..open.unanswered.clone() };
    let proven = match answer {
        ChallengeReport::Approved(Approval { device, pin }) if expires > at.now => {
            Some((Proof::Approved { device }, pin, Reason::ChallengeExpired))
        }
        // Some clients accept a user whom no node could ask.
        ChallengeReport::Unreached(ContactFailure::Undelivered) if open.exempts_undelivered => {
            Some((Proof::Exempt(Exemption::Undelivered), None, Reason::Undelivered))
        }
        _ => None,
    };
    if let Some((second, pin, otherwise)) = proven {
        let finding = Finding::Proven { first, second, pin };
        let applied = match conclude(state, at, &LoginClaim { finding, ..command.clone() }) {
            // The client, the password, the PIN or the directory has changed, or the client lets
            // nobody in like this.
            Applied::Stale => refuse(state, at, &command, otherwise),
            concluded => concluded,
        };
        return (finding, applied);
    }
    let reason = match answer {
        ChallengeReport::None if open.lost_text().is_some() => Reason::TextLost,
        // This is no failure: the user has answered, but the login did not go on.
        ChallengeReport::None if open.approved.is_some() && state.rules().keeps_late_approvals => {
            Reason::Abandoned
        }
        ChallengeReport::Approved(_)
        | ChallengeReport::None
        | ChallengeReport::RangInVain { .. } => Reason::Unanswered,
        // A provider took the text, but too late. It cost something, so it counts as a failure.
        ChallengeReport::Turned { to, .. } if to.texted().is_some() => Reason::Unanswered,
        ChallengeReport::Turned { .. } => Reason::Undelivered,
        ChallengeReport::Declined(_) => Reason::Declined,
        ChallengeReport::WrongPin(_) | ChallengeReport::LastWrongPin(_) => Reason::PinWrong,
        ChallengeReport::WrongNumber(_) => Reason::NumberWrong,
        ChallengeReport::Unreached(why) => why.into(),
        ChallengeReport::Cancelled => Reason::Cancelled,
        // Otherwise somebody who knows the password could have one text or push after another sent.
        ChallengeReport::Left => {
            if let Some(user) = command.user {
                count_failure(state, at, user);
            }
            Reason::Superseded
        }
        ChallengeReport::Fraud(_) => {
            open.unanswered
                .user
                .into_iter()
                .for_each(|user| block_for_fraud(state, at, user, None));
            Reason::FraudReported
        }
    };
    let refused = refuse(state, at, &command, reason);
    if let Applied::Concluded(decision) = refused
        && state.rules().links_attempts
        && !open.is_waited_for()
    {
        // The next request of this login may still come. It must not count as a new login.
        let (attempt, progress) = (decision.attempt, LoginProgress::Over(reason));
        let expires = at.now.plus_ms(CHALLENGE_MS_MAX);
        state
            .unfinished
            .keep(UnfinishedLogin { challenge: id, attempt, progress, expires }, at.now);
    }
    (Finding::Failed(reason), refused)
}

/// Whether `user` may still answer the challenge, and the first factor of the login still counts.
pub(in crate::command) fn stands(state: &State, at: Moment, id: ChallengeId, user: UserId) -> bool {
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

/// Whether somebody waits for the answer to the latest request, as far as the log shows. A client
/// gives up after a while. Then the answer is for its next request.
pub(super) fn is_awaited(state: &State, at: Moment, open: &OpenChallenge) -> bool {
    let has_given_up = match open.unanswered.asker {
        // A program or a page need not wait: it can ask for the result at any time.
        Asker::Client(client) if state.rules().keeps_late_approvals => {
            state.client(client).is_some_and(|client| {
                let polls = client.kind.calls_api()
                    || (client.web().is_some() && state.rules().awaits_web_approvals);
                !polls && at.now.ms_since(open.received) >= client.pace.timeout_ms
            })
        }
        _ => false,
    };
    open.is_waited_for() && !has_given_up && !is_collected(state, open)
}

/// Whether the client collects an approval with a request of its own, however the user was asked. Only
/// that request lets the user in, so it does so once.
fn is_collected(state: &State, open: &OpenChallenge) -> bool {
    let client = open.unanswered.asker.client().and_then(|id| state.client(id));
    client.is_some_and(|client| client.privacyidea().is_some())
}

/// Ends the questions to a user who has got in by another request, if the clients have given up on
/// them. Otherwise a late approval would let in the next login from the same place, too.
pub(super) fn end_given_up(state: &mut State, at: Moment, accepted: &LoginClaim) {
    let Some(user) = accepted.user.filter(|_| state.rules().keeps_late_approvals) else { return };
    let is_given_up = |open: &&Arc<OpenChallenge>| {
        let LoginClaim { asker, remote, .. } = &open.unanswered;
        (asker, remote) == (&accepted.asker, &accepted.remote)
            && open.is_waited_for()
            && !is_awaited(state, at, open)
    };
    let given_up: Vec<_> =
        state.open_challenges.of_user(user).filter(is_given_up).cloned().collect();
    given_up.iter().for_each(|open| supersede(state, at, open));
}

/// Refuses the waiting logins of a user who was deleted.
pub(in crate::command) fn end_challenges(state: &mut State, at: Moment, user: UserId) {
    let all: Vec<_> = state.open_challenges.of_user(user).cloned().collect();
    for open in all {
        let request = LoginClaim { challenge: None, ..open.unanswered.clone() };
        refuse(state, at, &request, Reason::UserUnknown);
    }
}

/// Blocks the user if the settings say so, because somebody else knows the password. The user may
/// have reported that in a `session`.
pub(in crate::command) fn block_for_fraud(
    state: &mut State,
    at: Moment,
    id: UserId,
    session: Option<AccessId>,
) {
    state.journal(|| JournalItem::Fraud(id));
    let days = state.settings.fraud_block_days();
    let until = Some(at.now.plus_ms(days * DAY_MS));
    // An administrator's block that lasts longer stays.
    let lasts_longer = |block: &Block| block.until.is_none() || block.until > until;
    // Nobody could unblock the last owner.
    let is_spared = |state: &State| state.rules().keeps_owner && state.is_last_owner(id);
    if let Some(user) = state.user(id)
        && days > 0
        && !is_spared(state)
        && !user.block.as_deref().is_some_and(lasts_longer)
    {
        let (reason, by): (Arc<str>, Arc<str>) = ("reported a fraud".into(), BY_USER.into());
        let (since, kind) = (at.now, UserEventKind::Blocked { until, reason: reason.clone() });
        let subject = Subject::user(state, id);
        let before = subject.fields(state);
        if let Some(user) = state.user_mut(id) {
            user.block = Some(Box::new(Block { reason, by: by.clone(), since, until }));
        }
        record_own_change(state, at, id, "user.block", subject, &before);
        state.record_event(at.now, id, &by, kind);
    }
    state.revoke_after_report(id, days > 0, session);
}
