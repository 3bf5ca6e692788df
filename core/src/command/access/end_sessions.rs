//! Ends a user's sessions.

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject};
use crate::command::{Apply, Moment, Refusal};
use crate::id::{AccessId, UserId};
use crate::state::State;
use crate::user::self_service::SelfService;

/// Ends all sessions and remembered browsers of a user. The browser of a lost laptop may have saved
/// the password, too.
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
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { user } = *self;
        state.user(user).ok_or(Refusal::UserUnknown)?;
        state.accesses.end_all_of(user, at.now);
        state.browsers.end_all_of(user);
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

/// A password or a device of `user` has ended. The sessions that it may have opened end, too: a thief
/// could add another method there. Only the session that made the change stays. No remembered
/// browser does.
pub(in crate::command) fn end_other_sessions(
    state: &mut State,
    at: Moment,
    user: UserId,
    by: Option<AccessId>,
) {
    state.browsers.end_all_of(user);
    state.accesses.end_others_of(user, by, at.now);
}
