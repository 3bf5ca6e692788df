//! Revokes a temporary access pass.

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::access::revocation::AccountEvent;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, Refusal};
use crate::id::UserId;
use crate::state::State;

/// Revokes the temporary access pass of a user, and ends the sessions that it may have opened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RevokeAccessPass {
    /// The user.
    pub user: UserId,
}

impl RevokeAccessPass {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::HelpUsers;
}

impl Apply for RevokeAccessPass {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        state.unexpired_pass(self.user, at.now).ok_or(Refusal::AccessPassUnknown)?;
        state.access_passes.remove(&self.user);
        state.revoke(self.user, AccountEvent::MethodRemoved);
        Ok(())
    }
}

impl Audited for RevokeAccessPass {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, Some(self.user))
    }

    fn action(&self) -> &'static str {
        "user.revoke_pass"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject { target: Target::AccessPass(self.user), ..Subject::user(state, self.user) }
    }
}
