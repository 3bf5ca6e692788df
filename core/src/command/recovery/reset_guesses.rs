//! Refills a guess budget.

use std::sync::Arc;

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject};
use crate::command::refusal::check_text;
use crate::command::{Apply, Moment, Refusal, Text};
use crate::id::UserId;
use crate::state::State;

/// Refills the [guess budget](crate::login::lockout::guess_budget) of a user whose password is no longer known to others.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ResetGuesses {
    /// The user.
    pub user: UserId,
    /// The reason.
    pub reason: Arc<str>,
}

impl ResetGuesses {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::HelpUsers;
}

impl Apply for ResetGuesses {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        check_text(&self.reason, true, Text::Reason)?;
        state.user(self.user).ok_or(Refusal::UserUnknown)?;
        state.guesses.remove(&self.user);
        Ok(())
    }
}

impl Audited for ResetGuesses {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, Some(self.user))
    }

    fn action(&self) -> &'static str {
        "user.reset_guesses"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::person(state, self.user)
    }

    fn reason(&self) -> Option<&Arc<str>> {
        Some(&self.reason)
    }
}
