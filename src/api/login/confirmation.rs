//! Events that programs have their users confirm, such as payments.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::openapi::schema;
use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::{Created, Json};
use crate::{LoginStep, ReasonCode, Wait};

operations! {
    tag: "Authentications";
    service: SignIns;

    /// Have a user confirm an event, such as a payment.
    RequestConfirmation: POST "/confirmations" {
        id: "confirm",
        audience: Needs(LogUsersIn),
        influence: SignIn,
        body: Json<ConfirmationSpec>,
        answer: Created<ConfirmationView>,
    }

    /// Show the state of a confirmation, and wait for the user.
    ShowConfirmation: GET "/confirmations/{id}" {
        id: "confirmation",
        audience: Needs(LogUsersIn),
        path: { id: String },
        query: Wait,
        answer: Json<ConfirmationView>,
    }

    /// Cancel a confirmation.
    CancelConfirmation: DELETE "/confirmations/{id}" {
        audience: Needs(LogUsersIn),
        influence: SignIn,
        path: { id: String },
        answer: Json<ConfirmationView>,
    }
}

/// An event to confirm.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ConfirmationSpec {
    /// The user's name.
    pub username: String,
    /// What the user confirms, such as `Pay 1,200.00 EUR to Miller Ltd`. The app shows it.
    #[schemars(transform = schema::name)]
    pub text: String,
    /// The address from which the user comes.
    #[serde(default)]
    pub remote: String,
}

/// The state of a confirmation.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ConfirmationView {
    /// `confirmed`, `refused` or `open`.
    pub status: ConfirmationState,
    /// Names an open confirmation in the next request.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub id: Option<String>,
    /// What the user must do, while a help desk verifies its caller by another method than the app.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub asks: Option<LoginStep>,
    /// The number that the user must enter in the app, if a help desk verifies its caller.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub number: Option<u8>,
    /// When it is too late to answer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expires: Option<String>,
    /// Why it was refused, for programs that may see logins.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// The same as a stable code, such as `denied_by_user`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason_code: Option<ReasonCode>,
    /// When it was decided.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time: Option<String>,
    /// Number in the record of logins.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub attempt: Option<u64>,
}

state_words! {
    /// Whether a confirmation is decided, and how.
    ConfirmationState {
        /// The user has confirmed the event.
        Confirmed = "confirmed",
        /// The user has declined, or could not be asked.
        Refused = "refused",
        /// The confirmation waits for its user.
        Open = "open",
    }
}
