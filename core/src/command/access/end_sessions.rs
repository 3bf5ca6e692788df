//! Ends a user's sessions.

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::access::revocation::AccountEvent;
use crate::command::audit::{Audited, Subject};
use crate::command::{Apply, Moment, Refusal};
use crate::id::{AccessId, UserId};
use crate::state::State;
use crate::user::self_service::SelfService;

/// Signs a user out everywhere: see [`crate::access::revocation`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EndSessions {
    /// The user.
    pub user: UserId,
}

impl EndSessions {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::HelpUsers;
}

impl Apply for EndSessions {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        let Self { user } = *self;
        state.user(user).ok_or(Refusal::UserUnknown)?;
        state.revoke(user, AccountEvent::SignedOutEverywhere);
        Ok(())
    }
}

impl Audited for EndSessions {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, Some(self.user))
    }

    fn action(&self) -> &'static str {
        "session.end"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::person(state, self.user)
    }

    fn self_service(&self, _: &State, user: UserId, _: AccessId) -> Option<SelfService> {
        (self.user == user).then(|| SelfService::harmless(None))
    }
}
