//! Signs a lost phone out.

use crate::access::actor::Actor;
use crate::access::revocation::AccountEvent;
use crate::command::audit::{Audited, Subject};
use crate::command::{Apply, Moment, Refusal};
use crate::id::{AccessId, UserId};
use crate::state::State;
use crate::user::self_service::SelfService;

/// Ends a user's other sessions, the tokens of web applications, and all that is remembered of earlier
/// sign-ins. Nobody can tell which of them are on a lost phone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EndOtherSessions {
    /// The user.
    pub user: UserId,
    /// The session that stays. The user needs it to set up the new phone.
    pub session: AccessId,
}

impl Apply for EndOtherSessions {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        let Self { user, session } = *self;
        state.user(user).ok_or(Refusal::UserUnknown)?;
        state.revoke_except(user, AccountEvent::MethodRemoved, Some(session));
        // These end with their method, but a user may keep the number of a lost phone.
        state.recent_logins.forget_user(user);
        state.burst_answers.forget_user(user);
        Ok(())
    }
}

impl Audited for EndOtherSessions {
    fn authorize(&self, _: &State, _: &Actor) -> Result<(), Refusal> {
        // Only users themselves do this.
        Err(Refusal::NoChange)
    }

    fn action(&self) -> &'static str {
        "session.end_others"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::person(state, self.user)
    }

    fn self_service(&self, _: &State, user: UserId, session: AccessId) -> Option<SelfService> {
        ((self.user, self.session) == (user, session)).then(|| SelfService::harmless(None))
    }
}
