//! Gives a login one result, although the node asks its user for something else.
//!
//! `apply` refuses a request whose user cannot be reached, or whose PIN has expired. If the node then
//! asks for a token's passcode or a new PIN, the login is not over. So that attempt is a step from
//! the start, and nobody who follows the record sees a refusal. The answer is the result. If none
//! comes, a checkpoint records the refusal.

use super::verdict::store;
use crate::command::{LoginClaim, Moment};
use crate::id::RequestId;
use crate::limits::CHALLENGE_MS_MAX;
use crate::login::access::policy;
use crate::login::attempt::{Attempt, Reason, Verdict};
use crate::login::challenge::ChallengeRef;
use crate::login::lockout::admission::Approach;
use crate::state::State;
use crate::time::Timestamp;

/// What the node will ask the user for, in place of passing a refusal on to the client.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FollowUp {
    /// A new PIN, if the PIN has expired.
    pub new_pin: bool,
    /// A token's passcode, if the user cannot be reached.
    pub passcode: bool,
    /// Nothing: this failure is only counted, and another claim decides the same request.
    pub other_claim: bool,
}

/// Makes `attempt` a step, if the node follows its verdict up.
pub(super) fn await_follow_up(
    state: &mut State,
    at: Moment,
    claim: &LoginClaim,
    verdict: Verdict,
    attempt: u64,
) {
    let Verdict::Refused(reason) = verdict else { return };
    if claim.follow_up.other_claim {
        return state.note_step(attempt);
    }
    let is_followed_up = match reason {
        Reason::PinExpired => claim.follow_up.new_pin,
        Reason::PasswordExpired | Reason::PasswordMustChange => {
            state.password_due_after(attempt).is_some()
        }
        // The failure may have locked the user, who is then asked nothing.
        reason if reason.is_unreached() && claim.follow_up.passcode => {
            let client = claim.asker.client().and_then(|id| state.client(id));
            let policy = client.map(|client| client.policy_for(claim.asker));
            let (asker, policy, origin) = (claim.asker, policy.as_deref(), claim.origin());
            let approach = Approach { asker, policy, origin, exempts_disabled: true };
            let user = claim.user.and_then(|id| Some((id, &**state.user(id)?)));
            user.is_some_and(|user| policy::admit_in_log(state, approach, user, at.now).is_ok())
        }
        _ => false,
    };
    if is_followed_up {
        state.note_step(attempt);
        state.attempts.awaited.insert(attempt, ());
    }
}

/// Notes that the user has answered `challenge` by choosing another way to be asked.
pub(super) fn go_on_another_way(state: &mut State, challenge: ChallengeRef) {
    if state.rules().awaits_follow_ups
        && let Some(login) = state.unfinished.remove(&challenge.id)
    {
        state.note_step(login.attempt);
    }
}

/// Records the refusals of the logins whose users can no longer answer.
pub(in crate::command) fn refuse_abandoned(state: &mut State, at: Moment) {
    while let Some(number) = state.abandoned_step(at.now) {
        state.attempts.awaited.remove(&number);
        // A person who was erased meanwhile must not get a new record.
        let step = state.attempts.get(number).filter(|step| !step.username.is_empty());
        let Some(step) = step.cloned() else { continue };
        // The step remains the decision about its request.
        let request = RequestId(step.request.0.map(|byte| !byte));
        store(state, Attempt { time: at.now, request, has_reply: false, ..step });
    }
}

impl State {
    /// The oldest step whose user has not answered, and cannot at `now`. A checkpoint ends its login.
    pub fn abandoned_step(&self, now: Timestamp) -> Option<u64> {
        let &(number, ()) = self.attempts.awaited.get_min()?;
        let is_over = |step: &Attempt| now.ms_since(step.time) >= CHALLENGE_MS_MAX;
        self.attempts.get(number).is_none_or(is_over).then_some(number)
    }
}
