//! What an application required when it accepted a sign-in that names no method, such as a remembered one.
//!
//! Its [evidence](super::evidence) holds while the policy is no stricter than that. A sign-in becomes a grant
//! only when it is redeemed, and the policy or the user's groups may have changed by then.

use crate::client::{ClientKind, SecondFactor};
use crate::limits::REDEEM_MS;
use crate::login::attempt::{Acceptance, Asker, Attempt, Verdict};
use crate::state::State;
use crate::user::strength::PasskeyRule;

/// The methods that an application allows a user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Requirement {
    pub(crate) allowed: SecondFactor,
    pub(crate) passkeys: PasskeyRule,
}

impl State {
    /// What was required of the attempt with this `number`. If that was not kept, it is what is required now.
    pub(super) fn requirement_of(&self, number: u64, attempt: &Attempt) -> Option<Requirement> {
        let kept = if names_no_method(attempt) { self.requirements.get(&number) } else { None };
        kept.cloned().or_else(|| self.current_requirement(attempt))
    }

    /// Keeps what is required of the new attempt with this `number`, for as long as it can be redeemed.
    pub(crate) fn keep_requirement(&mut self, number: u64, attempt: &Attempt) {
        if !names_no_method(attempt) || !self.rules().keeps_evidence {
            return;
        }
        let client = attempt.asker.client().and_then(|id| self.client(id));
        // Nothing is redeemed after a RADIUS sign-in, and those come by the thousand.
        if client.is_some_and(|it| matches!(it.kind, ClientKind::Radius(_) | ClientKind::Radsec(_)))
        {
            return;
        }
        while let Some(&(oldest, _)) = self.requirements.get_min()
            && self.attempts.get(oldest).is_none_or(|it| self.time.ms_since(it.time) >= REDEEM_MS)
        {
            self.requirements.remove(&oldest);
        }
        if let Some(requirement) = self.current_requirement(attempt) {
            self.requirements.insert(number, requirement);
        }
    }

    fn current_requirement(&self, attempt: &Attempt) -> Option<Requirement> {
        let Asker::Client(client) = attempt.asker else { return None };
        let policy = &self.client(client)?.policy;
        let user = attempt.user.and_then(|id| self.user(id));
        let allowed = user.map_or(&policy.second_factor, |user| policy.second_factor_for(user));
        Some(Requirement { allowed: allowed.clone(), passkeys: policy.passkeys.clone() })
    }
}

/// A single sign-on session knows its methods itself.
fn names_no_method(attempt: &Attempt) -> bool {
    use Acceptance::{Browser, Burst, NewPin, Remembered};
    matches!(attempt.verdict, Verdict::Accepted(Remembered | Browser | Burst | NewPin))
}
