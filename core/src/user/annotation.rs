//! Administrators' notes on users, and holds against deletion. Users never see either.

use std::sync::Arc;

use crate::id::UserId;
use crate::state::State;
use crate::time::Timestamp;
use crate::time_correction::Shift;

/// The notes and the hold of one user. They stay while a deleted user can be restored.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Annotations {
    /// The oldest first.
    pub(crate) notes: Vec<Note>,
    pub(crate) hold: Option<Note>,
}

/// A note, or the reason for a hold.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Note {
    /// Log index of its entry.
    pub number: u64,
    /// The text.
    pub text: Arc<str>,
    /// The administrator who wrote it.
    pub by: Arc<str>,
    /// When it was written.
    pub time: Timestamp,
}

impl Annotations {
    pub(crate) fn corrected(&self, shift: Shift) -> Self {
        let corrected = |note: &Note| Note { time: shift.moment(note.time), ..note.clone() };
        Self {
            notes: self.notes.iter().map(corrected).collect(),
            hold: self.hold.as_ref().map(corrected),
        }
    }
}

impl State {
    /// The notes on `user`, the oldest first.
    pub fn notes(&self, user: UserId) -> &[Note] {
        self.annotations.get(&user).map_or(&[], |it| &it.notes)
    }

    /// Why `user` must not be deleted.
    pub fn deletion_hold(&self, user: UserId) -> Option<&Note> {
        self.annotations.get(&user)?.hold.as_ref()
    }

    pub(crate) fn annotate(&mut self, user: UserId, change: impl FnOnce(&mut Annotations)) {
        let mut annotations = self.annotations.remove(&user).unwrap_or_default();
        change(Arc::make_mut(&mut annotations));
        if *annotations != Annotations::default() {
            self.annotations.insert(user, annotations);
        }
    }
}
