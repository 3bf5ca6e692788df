//! Recovery codes that count only when their user has saved them.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::operation::operations;
use crate::wire::{Created, Json, NoContent};

operations! {
    tag: "Own account";
    service: SelfService;

    /// Make recovery codes that do not count yet.
    DraftOwnCodes: POST "/account/code-drafts" {
        audience: SignedIn,
        influence: Caller,
        answer: Created<CodeDraft>,
    }

    /// Show these codes again, in the same session.
    ShowCodeDraft: GET "/account/code-drafts/{id}" {
        audience: SignedIn,
        path: { id: String },
        answer: Json<CodeDraft>,
    }

    /// Let these codes count, in place of the earlier ones.
    KeepCodeDraft: POST "/account/code-drafts/{id}/keep" {
        audience: SignedIn,
        influence: Caller,
        path: { id: String },
        answer: NoContent,
    }
}

/// New recovery codes. They end with the session, or when other codes are kept first.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
pub struct CodeDraft {
    /// Names them in the next request.
    pub id: String,
    /// The codes. Empty as soon as they count.
    pub codes: Vec<String>,
}
