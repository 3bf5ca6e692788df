//! Notes on users, and holds against deletion.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::UserView;
use crate::operation::operations;
use crate::wire::Json;

operations! {
    tag: "Users";
    service: Users;

    /// Add a note to a user. Only administrators see it.
    AddNote: POST "/users/{user}/notes" {
        audience: Needs(HelpUsers),
        influence: Nobody,
        path: { user: String },
        body: Json<NoteSpec>,
        answer: Json<UserView>,
    }

    /// Remove a note.
    RemoveNote: DELETE "/users/{user}/notes/{id}" {
        audience: Needs(HelpUsers),
        influence: Nobody,
        path: { user: String, id: String },
        answer: Json<UserView>,
    }

    /// Put a user on hold, so that neither an administrator nor a sync can delete them.
    HoldUser: POST "/users/{user}/hold" {
        audience: Needs(EditUsers),
        influence: Nobody,
        path: { user: String },
        body: Json<NoteSpec>,
        answer: Json<UserView>,
    }

    /// Release the hold. A deprovisioned user whose retention period is over is then deleted.
    ReleaseUser: DELETE "/users/{user}/hold" {
        audience: Needs(EditUsers),
        influence: NamedUsers,
        path: { user: String },
        answer: Json<UserView>,
    }
}

/// A note, or the reason for a hold.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NoteSpec {
    /// One line of up to 256 bytes.
    pub text: String,
}

/// A note or a hold as shown.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct NoteView {
    /// Id.
    pub id: String,
    /// The text.
    pub text: String,
    /// The administrator who wrote it.
    pub by: String,
    /// When it was written.
    pub time: String,
}
