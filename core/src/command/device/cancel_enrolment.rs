//! Ends the trial of a method.

use crate::access::actor::Actor;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, Refusal};
use crate::id::{AccessId, EnrolmentId, UserId};
use crate::state::State;
use crate::user::self_service::SelfService;

/// Forgets a method that a user was trying.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CancelEnrolment {
    /// The method.
    pub enrolment: EnrolmentId,
}

impl Apply for CancelEnrolment {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        state.enrolments.take(self.enrolment).map(drop).ok_or(Refusal::EnrolmentUnknown)
    }
}

impl Audited for CancelEnrolment {
    fn authorize(&self, _: &State, _: &Actor) -> Result<(), Refusal> {
        // Only people themselves do this.
        Err(Refusal::NoChange)
    }

    fn action(&self) -> &'static str {
        "device.give_up"
    }

    fn subject(&self, state: &State) -> Subject {
        match state.enrolments.get(self.enrolment) {
            Some(tried) => Subject::person(state, tried.user),
            None => Subject::new("", Target::None),
        }
    }

    fn self_service(&self, state: &State, user: UserId, _: AccessId) -> Option<SelfService> {
        (state.enrolments.get(self.enrolment)?.user == user).then(|| SelfService::harmless(None))
    }
}
