//! Protects a user from deletion.

use std::sync::Arc;

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject};
use crate::command::refusal::check_text;
use crate::command::{Apply, Moment, Refusal, Text};
use crate::id::UserId;
use crate::state::State;
use crate::user::annotation::Note;

/// Places or releases a hold. While it lasts, neither an administrator nor a sync deletes the user.
/// It lets nobody in: a held user can still be disabled.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HoldUser {
    /// The user.
    pub user: UserId,
    /// The reason. `None` releases the hold.
    pub reason: Option<Arc<str>>,
    /// The administrator who does it.
    pub by: Arc<str>,
}

impl HoldUser {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditUsers;
}

impl Apply for HoldUser {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { user, reason, by } = self.clone();
        state.user(user).ok_or(Refusal::UserUnknown)?;
        reason.iter().try_for_each(|reason| check_text(reason, true, Text::Reason))?;
        let hold = reason.map(|text| Note { number: at.index, text, by, time: at.now });
        state.annotate(user, |annotations| annotations.hold = hold);
        Ok(())
    }
}

impl Audited for HoldUser {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, Some(self.user))
    }

    fn action(&self) -> &'static str {
        if self.reason.is_some() { "user.hold" } else { "user.release" }
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::annotations(state, self.user)
    }
}
