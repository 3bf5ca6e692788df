//! Has the rejected messages tried again.

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, Refusal};
use crate::state::State;

/// Makes each message due again that was rejected so far, as after the mail server was repaired.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RetryMessages {}

impl RetryMessages {
    /// The permission that it needs, for all users.
    pub const PERMISSION: Permission = Permission::HelpUsers;
}

impl Apply for RetryMessages {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        state.outbox.retried = Some(at.now);
        Ok(())
    }
}

impl Audited for RetryMessages {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "outbox.retry"
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::new("", Target::None)
    }
}
