//! Withdraws an invitation.

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject};
use crate::command::{Apply, Moment, Refusal};
use crate::id::UserId;
use crate::state::State;

/// Ends the code of a user's invitation, if there is one. The phone that it would have replaced stays.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WithdrawInvitation {
    /// The user.
    pub user: UserId,
}

impl WithdrawInvitation {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::HelpUsers;
}

impl Apply for WithdrawInvitation {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        let Self { user } = *self;
        state.user(user).ok_or(Refusal::UserUnknown)?;
        state.activations.withdraw(user);
        state.guests.remove(&user);
        Ok(())
    }
}

impl Audited for WithdrawInvitation {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, Some(self.user))
    }

    fn action(&self) -> &'static str {
        "user.withdraw_invitation"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::user(state, self.user)
    }
}
