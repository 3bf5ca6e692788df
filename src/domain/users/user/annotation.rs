//! Notes on users, and holds against deletion.

use watchword_admin_kit::{Caller, Handler, Result};
use watchword_api::{self as api, NoteView, UserView};
use watchword_base::clock::rfc3339;
use watchword_base::compiled_here;
use watchword_core::command::{AddNote, HoldUser, Refusal, RemoveNote};
use watchword_core::user::annotation::Note;

use super::user_by_id;
use crate::Users;

#[compiled_here]
impl Handler<api::AddNote> for Users {
    async fn handle(&self, caller: &Caller, op: api::AddNote) -> Result<UserView> {
        let state = caller.state().await?;
        let (user, _) = caller.find_visible(&state, api::AddNote::NEEDS, &op.user)?;
        let text = op.body.text.trim().into();
        caller.propose(AddNote { user, text, by: caller.caller_name(&state) }.into()).await?;
        user_by_id(caller, user).await
    }
}

#[compiled_here]
impl Handler<api::RemoveNote> for Users {
    async fn handle(&self, caller: &Caller, op: api::RemoveNote) -> Result<UserView> {
        let state = caller.state().await?;
        let (user, _) = caller.find_visible(&state, api::RemoveNote::NEEDS, &op.user)?;
        let number = op.id.parse().map_err(|_| Refusal::NoteUnknown)?;
        caller.propose(RemoveNote { user, number }.into()).await?;
        user_by_id(caller, user).await
    }
}

#[compiled_here]
impl Handler<api::HoldUser> for Users {
    async fn handle(&self, caller: &Caller, op: api::HoldUser) -> Result<UserView> {
        let state = caller.state().await?;
        let (user, _) = caller.find_visible(&state, api::HoldUser::NEEDS, &op.user)?;
        let reason = Some(op.body.text.trim().into());
        caller.propose(HoldUser { user, reason, by: caller.caller_name(&state) }.into()).await?;
        user_by_id(caller, user).await
    }
}

#[compiled_here]
impl Handler<api::ReleaseUser> for Users {
    async fn handle(&self, caller: &Caller, op: api::ReleaseUser) -> Result<UserView> {
        let state = caller.state().await?;
        let (user, _) = caller.find_visible(&state, api::ReleaseUser::NEEDS, &op.user)?;
        if state.deletion_hold(user).is_some() {
            caller
                .propose(HoldUser { user, reason: None, by: caller.caller_name(&state) }.into())
                .await?;
        }
        user_by_id(caller, user).await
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
