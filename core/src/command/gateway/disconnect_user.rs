//! Disconnects a user from all gateways.

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, Refusal};
use crate::gateway::SessionStatus;
use crate::id::UserId;
use crate::state::State;

/// Disconnects each session of a user that may still be connected. It needs no approval, and it also retries
/// disconnects that have failed or are unanswered, without waiting for their next try.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DisconnectUser {
    /// The user.
    pub user: UserId,
}

impl DisconnectUser {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::HelpUsers;
}

impl Apply for DisconnectUser {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        state.user(self.user).ok_or(Refusal::UserUnknown)?;
        let all = state.gateways.sessions.of(self.user);
        let unanswered = all.filter(|session| session.status == SessionStatus::Pending);
        let sessions = state.open_gateway_sessions(self.user).chain(unanswered);
        let keys: Vec<_> = sessions.map(|session| session.key).collect();
        for key in keys {
            state.set_session_status(key, SessionStatus::Pending);
        }
        Ok(())
    }
}

impl Audited for DisconnectUser {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, Some(self.user))
    }

    fn action(&self) -> &'static str {
        "user.disconnect"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject { target: Target::GatewaySessions(self.user), ..Subject::user(state, self.user) }
    }
}
