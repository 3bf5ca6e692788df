//! Codes by which users enrol apps.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_core::limits::ACTIVATION_MS;

use crate::UserView;
use crate::operation::operations;
use crate::wire::{Created, Json};

operations! {
    tag: "Methods";

    /// Invite a user to enrol an app.
    InviteUser: POST "/users/{user}/enrolments" {
        id: "invite",
        audience: Needs(HelpUsers),
        path: { user: String },
        body: Json<InvitationSpec>,
        answer: Created<Invitation>,
    }

    /// Withdraw the invitation.
    WithdrawInvitation: DELETE "/users/{user}/enrolments" {
        audience: Needs(HelpUsers),
        path: { user: String },
        answer: Json<UserView>,
    }
}

/// How long an activation code is valid, and how the user gets it.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct InvitationSpec {
    /// Seconds.
    #[serde(default = "InvitationSpec::seconds")]
    #[schemars(range(min = *ACTIVATION_MS.start() / 1000, max = *ACTIVATION_MS.end() / 1000))]
    pub seconds: u64,
    /// Whether the link goes to the user's mail address, too.
    #[serde(default)]
    pub mail: bool,
    /// The id of the user's old phone. It is switched off when the new one is there.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replaces: Option<String>,
}

impl InvitationSpec {
    fn seconds() -> u64 {
        600
    }
}

/// A code by which a user enrols an app: shown once.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
pub struct Invitation {
    /// The code.
    pub code: String,
    /// When it expires. It can be used once.
    pub expires: String,
    /// The link that opens the app on a phone and fills in the code. Absent if the settings do not
    /// say where phones reach the nodes.
    pub url: Option<String>,
    /// Why the mail was not sent, if the administrator asked for one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unsent: Option<String>,
}
