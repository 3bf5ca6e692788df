//! Passwords that people change themselves: an expired one in the sign-in, a local one afterwards.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::operation::operations;
use crate::wire::{Json, NoContent};

operations! {
    tag: "Own account";
    service: SelfService;

    /// Replace an expired password, in a sign-in that asks for a new one.
    RenewPassword: POST "/sessions/password" {
        audience: Anybody,
        influence: SignIn,
        body: Json<PasswordRenewal>,
        answer: Json<RenewalView>,
    }

    /// Change one's local password.
    ChangeOwnPassword: POST "/account/password" {
        audience: SignedIn,
        influence: Caller,
        body: Json<OwnPasswordChange>,
        answer: NoContent,
    }
}

/// A new password for a sign-in.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct PasswordRenewal {
    /// The id of the sign-in.
    pub login: String,
    /// Whether it is a sign-in to the portal.
    pub portal: bool,
    /// The id of the web application, if it is a sign-in to one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub application: Option<String>,
    /// The new password. Without one, the answer only says what the sign-in asks for.
    pub password: Option<String>,
}

/// A sign-in that asks for a new password, or has got it.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct RenewalView {
    /// The id with which the sign-in goes on.
    pub login: String,
    /// What it asks for. Absent: the password is changed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub asks: Option<PasswordRequest>,
}

/// What a page says when it asks for a new password.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct PasswordRequest {
    /// The user's name.
    pub username: String,
    /// Whether an administrator has set the old password. If not, it has expired.
    pub is_reset: bool,
    /// The fewest characters of a local password. Absent: a directory has the rules.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub length_min: Option<u64>,
}

/// A change of one's own local password.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OwnPasswordChange {
    /// The current password. A wrong one counts as a failure.
    pub current: String,
    /// The new one.
    pub password: String,
}
