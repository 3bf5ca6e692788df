//! What somebody sees before objecting to a change.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::operation::operations;
use crate::wire::Json;

operations! {
    tag: "Own account";
    service: SelfService;

    /// Show what the link in a notice is about, and what an objection would do.
    PreviewDispute: POST "/objections/preview" {
        audience: Anybody,
        influence: Nobody,
        body: Json<DisputeQuery>,
        answer: Json<DisputePreview>,
    }
}

/// The link in a notice.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DisputeQuery {
    /// The end of the link.
    pub link: String,
    /// The language of the answer, as two letters.
    pub language: String,
}

/// What a link is about.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct DisputePreview {
    /// Absent if the link is wrong, was used, or has expired.
    pub change: Option<DisputedChange>,
}

/// A change, in the words of its mail.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct DisputedChange {
    /// What happened to which account.
    pub summary: String,
    /// What was changed, when, and by whom.
    pub facts: Vec<ChangeFact>,
    /// The methods that an objection removes: those of this change and of later ones.
    pub removes: Vec<String>,
    /// Whether an objection blocks the account. That of the last owner stays open.
    pub blocks: bool,
    /// Whether the notice warns of guessed passcodes, and nothing was changed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub guessing: bool,
}

/// One fact about a change.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ChangeFact {
    /// Such as "Added".
    pub name: String,
    /// Such as "Passkey".
    pub value: String,
}
