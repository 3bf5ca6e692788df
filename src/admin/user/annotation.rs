//! Notes on users, and holds against deletion.

use watchword_api::{self as api, NoteView, UserView};
use watchword_base::clock::rfc3339;
use watchword_base::compiled_here;
use watchword_core::command::{AddNote, HoldUser, Refusal, RemoveNote};
use watchword_core::user::annotation::Note;

use crate::{Admin, AdminError, Handler};

#[compiled_here]
impl Handler<api::AddNote> for Admin {
    async fn handle(&self, op: api::AddNote) -> Result<UserView, AdminError> {
        let state = self.state().await?;
        let (user, _) = self.find_visible(&state, api::AddNote::NEEDS, &op.user)?;
        let text = op.body.text.trim().into();
        self.propose(AddNote { user, text, by: self.caller_name(&state) }.into()).await?;
        self.user_by_id(user).await
    }
}

#[compiled_here]
impl Handler<api::RemoveNote> for Admin {
    async fn handle(&self, op: api::RemoveNote) -> Result<UserView, AdminError> {
        let state = self.state().await?;
        let (user, _) = self.find_visible(&state, api::RemoveNote::NEEDS, &op.user)?;
        let number = op.id.parse().map_err(|_| Refusal::NoteUnknown)?;
        self.propose(RemoveNote { user, number }.into()).await?;
        self.user_by_id(user).await
    }
}

#[compiled_here]
impl Handler<api::HoldUser> for Admin {
    async fn handle(&self, op: api::HoldUser) -> Result<UserView, AdminError> {
        let state = self.state().await?;
        let (user, _) = self.find_visible(&state, api::HoldUser::NEEDS, &op.user)?;
        let reason = Some(op.body.text.trim().into());
        self.propose(HoldUser { user, reason, by: self.caller_name(&state) }.into()).await?;
        self.user_by_id(user).await
    }
}

#[compiled_here]
impl Handler<api::ReleaseUser> for Admin {
    async fn handle(&self, op: api::ReleaseUser) -> Result<UserView, AdminError> {
        let state = self.state().await?;
        let (user, _) = self.find_visible(&state, api::ReleaseUser::NEEDS, &op.user)?;
        if state.deletion_hold(user).is_some() {
            self.propose(HoldUser { user, reason: None, by: self.caller_name(&state) }.into())
                .await?;
        }
        self.user_by_id(user).await
    }
}

pub(super) fn view(note: &Note) -> NoteView {
    NoteView {
        id: note.number.to_string(),
        text: note.text.to_string(),
        by: note.by.to_string(),
        time: rfc3339(note.time),
    }
}
