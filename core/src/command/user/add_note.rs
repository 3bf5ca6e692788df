//! Adds a note to a user.

use std::sync::Arc;

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject};
use crate::command::refusal::{check_count, check_text};
use crate::command::{Apply, Countable, Moment, Refusal, Text};
use crate::id::UserId;
use crate::limits::USER_NOTES_MAX;
use crate::state::State;
use crate::user::annotation::Note;

/// Adds a note to a user, such as the number of a ticket.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AddNote {
    /// The user.
    pub user: UserId,
    /// The text.
    pub text: Arc<str>,
    /// The administrator who writes it.
    pub by: Arc<str>,
}

impl AddNote {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::HelpUsers;
}

impl Apply for AddNote {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { user, text, by } = self.clone();
        state.user(user).ok_or(Refusal::UserUnknown)?;
        check_text(&text, true, Text::Note)?;
        check_count(state.notes(user).len() + 1, USER_NOTES_MAX, Countable::Notes)?;
        let note = Note { number: at.index, text, by, time: at.now };
        state.annotate(user, |annotations| annotations.notes.push(note));
        Ok(())
    }
}

impl Audited for AddNote {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, Some(self.user))
    }

    fn action(&self) -> &'static str {
        "user.note"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::annotations(state, self.user)
    }
}
