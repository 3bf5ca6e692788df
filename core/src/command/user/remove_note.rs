//! Removes a note from a user.

use crate::access::actor::Actor;
use crate::command::audit::{Audited, Subject};
use crate::command::{AddNote, Apply, Moment, Refusal};
use crate::id::UserId;
use crate::state::State;

/// Removes a note. The audit log keeps its text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RemoveNote {
    /// The user.
    pub user: UserId,
    /// The number of the note.
    pub number: u64,
}

impl Apply for RemoveNote {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        let Self { user, number } = *self;
        if state.notes(user).iter().all(|note| note.number != number) {
            return Err(Refusal::NoteUnknown);
        }
        state.annotate(user, |annotations| annotations.notes.retain(|note| note.number != number));
        Ok(())
    }
}

impl Audited for RemoveNote {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, AddNote::PERMISSION, Some(self.user))
    }

    fn action(&self) -> &'static str {
        "user.remove_note"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::annotations(state, self.user)
    }
}
