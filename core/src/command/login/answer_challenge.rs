//! Applies the answer to a login that waits.

use std::sync::Arc;

use super::challenge::{close_challenge, is_awaited};
use super::check::{Examinable, examinable};
use super::wrong_guess::count_failure;
use crate::command::{Applied, Apply, Moment, OpenedChallenge, Refusal};
use crate::id::{ChallengeId, DeviceId};
use crate::limits::{CHALLENGE_MS_MAX, DECISION_MS};
use crate::login::attempt::Reason;
use crate::login::challenge::open_challenge::{
    Approval, ChallengeMethod, OpenChallenge, SmsDigest,
};
use crate::state::State;

/// Decides a login that waits.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AnswerChallenge {
    /// The challenge.
    pub challenge: ChallengeId,
    /// The user's answer.
    pub answer: ChallengeReport,
    /// A digest of the SMS by which the user has answered. It counts once, although a provider may
    /// deliver it twice.
    pub sms: Option<SmsDigest>,
}

impl Apply<Applied> for AnswerChallenge {
    fn apply(&self, state: &mut State, at: Moment) -> Result<Applied, Refusal> {
        let is_new = self.sms.is_none_or(|sms| state.sms_dedup.note(sms, at.now));
        Ok(if is_new { answer(state, at, self.challenge, self.answer) } else { Applied::Done })
    }
}

/// A user's answer, or what a node reports about asking the user.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChallengeReport {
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
    Unreached(ContactFailure),
    /// The user has not answered in time.
    None,
    /// Like [`ChallengeReport::WrongPin`], but without another try.
    LastWrongPin(DeviceId),
    /// The node asks the user in another way, because it cannot reach the user in the first one. Or
    /// a provider has taken the text, so that the user can type its passcode now. Only the node
    /// that reaches the user reports this.
    Turned {
        /// The way that was tried.
        from: ChallengeMethod,
        /// The next.
        to: ChallengeMethod,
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
    /// The application does not need the login any more.
    Cancelled,
    /// The user wants to answer in another way, or to be asked again. The sign-in goes on with
    /// another request.
    Left,
}

/// Why a user could not be asked, or has not answered, on the phone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ContactFailure {
    /// No provider could be reached, or there is none.
    Undelivered,
    /// The phone was busy.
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

impl From<ContactFailure> for Reason {
    fn from(why: ContactFailure) -> Self {
        match why {
            ContactFailure::Undelivered | ContactFailure::Refused | ContactFailure::Abandoned => {
                Self::Undelivered
            }
            ContactFailure::Busy => Self::PhoneBusy,
            ContactFailure::Unanswered => Self::PhoneUnanswered,
            ContactFailure::HungUp => Self::PhoneHungUp,
            ContactFailure::Silent => Self::PhoneSilent,
            ContactFailure::Machine => Self::PhoneMachine,
            ContactFailure::WrongKeys => Self::PhoneWrongKeys,
            ContactFailure::TextLost => Self::TextLost,
        }
    }
}

/// Applies an answer. The first one in the log counts, whichever node received it. If no request
/// waits for it now, an approval is kept for the next request, and the user can take it back until
/// then.
pub(in crate::command) fn answer(
    state: &mut State,
    at: Moment,
    id: ChallengeId,
    answer: ChallengeReport,
) -> Applied {
    let Some(open) = state.open_challenges.get(id).cloned() else {
        return Applied::Refused(Refusal::ChallengeUnknown);
    };
    let is_late = open.expires <= at.now;
    match answer {
        ChallengeReport::None if !is_late => Applied::Refused(Refusal::ChallengeOpen),
        // For a locked user, a right PIN ends the login as a wrong one does.
        ChallengeReport::Approved(approval)
            if !is_late
                && !is_awaited(state, at, &open)
                && !matches!(examinable(state, at, &open.unanswered), Examinable::Refused(_)) =>
        {
            keep_approval(state, at, &open, approval);
            Applied::Done
        }
        // Such as the end of the call in which it was approved.
        ChallengeReport::Unreached(_)
            if !is_late && state.rules().keeps_late_approvals && open.approved.is_some() =>
        {
            Applied::Done
        }
        // The proposer may have to propose this again.
        ChallengeReport::Turned { to, .. } if open.asked == to => {
            Applied::Opened(OpenedChallenge::of(&open))
        }
        ChallengeReport::Turned { from, .. } if open.asked != from => {
            Applied::Refused(Refusal::ChallengeUnknown)
        }
        ChallengeReport::Turned { to, for_ms, .. } if !is_late => {
            let turned = OpenChallenge {
                asked: to,
                // A mark of its own: no other request may join this login and see its number.
                mark: if matches!(to, ChallengeMethod::App { number: Some(_) }) {
                    id.0
                } else {
                    open.mark
                },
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
            let opened = OpenedChallenge::of(&turned);
            state.open_challenges.insert(turned);
            Applied::Opened(opened)
        }
        ChallengeReport::RangInVain { phone, by } if !is_late => {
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
        ChallengeReport::Unreached(ContactFailure::TextLost) if !is_late => {
            if let Some(phone) = open.asked.texted() {
                let missed = [(phone, 0)].into();
                state.open_challenges.insert(OpenChallenge { missed, ..open.as_ref().clone() });
            }
            Applied::Done
        }
        // The user may try again, until the failures lock.
        ChallengeReport::WrongPin(_) if !is_late && !counts_and_locks(state, at, &open) => {
            Applied::Done
        }
        answer => close_challenge(state, at, &open, answer),
    }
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
    state.open_challenges.insert(approved);
    if is_late {
        state.open_challenges.wake(open.unanswered.request, at.now);
    }
}

/// Counts a wrong PIN. Returns whether the user is locked: then no login may reveal whether a PIN
/// is right.
fn counts_and_locks(state: &mut State, at: Moment, open: &OpenChallenge) -> bool {
    let Some(user) = open.unanswered.user else { return true };
    count_failure(state, at, user);
    state.user(user).is_none_or(|user| user.passcode_lockout.locked_until(at.now).is_some())
}
