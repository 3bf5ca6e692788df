//! Invitations: codes by which users enrol an app, or add any method in the portal.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_core::limits::ACTIVATION_MS;

use crate::UserView;
use crate::operation::operations;
use crate::wire::{Created, Json, NoContent};

operations! {
    tag: "Methods";
    service: Users;

    /// Invite a user to set up a sign-in method.
    InviteUser: POST "/users/{user}/enrolments" {
        id: "invite",
        audience: Needs(HelpUsers),
        influence: NamedUsers,
        path: { user: String },
        body: Json<InvitationSpec>,
        answer: Created<Invitation>,
    }

    /// Withdraw the invitation, and end its reminders.
    WithdrawInvitation: DELETE "/users/{user}/enrolments" {
        audience: Needs(HelpUsers),
        influence: NamedUsers,
        path: { user: String },
        answer: Json<UserView>,
    }

    /// Look an invitation up by its code, without using it.
    LookUpInvitation: POST "/invitations/look-up" {
        audience: Anybody,
        influence: Nobody,
        body: Json<InvitationCode>,
        answer: Json<InvitationView>,
    }

    /// Email an invitation to a user who has entered the password in the portal, and has never enrolled.
    RequestInvitation: POST "/invitations/request" {
        service: SelfService,
        audience: Anybody,
        influence: Caller,
        body: Json<InvitationRequest>,
        answer: NoContent,
    }

    /// Choose a first password with a guest's invitation. The code stays valid for the sign-in.
    ChooseFirstPassword: POST "/invitations/password" {
        audience: Anybody,
        influence: Caller,
        body: Json<FirstPassword>,
        answer: NoContent,
    }
}

/// How long an activation code is valid, and how the user gets it.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct InvitationSpec {
    /// Seconds: from a minute to 30 days. 0: as long as the setting `invitation.days` says.
    #[serde(default = "InvitationSpec::seconds")]
    #[schemars(range(min = 0, max = *ACTIVATION_MS.end() / 1000))]
    pub seconds: u64,
    /// Whether the link goes to the user's mail address, too. If it lasts a day or longer, reminders
    /// follow.
    #[serde(default)]
    pub mail: bool,
    /// The id of the user's old phone. It is switched off when the new one is there.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replaces: Option<String>,
    /// Whether the invitation also lets a guest choose a local password. The code alone then gives access to
    /// the account, so this needs `users.edit`. A guest's later invitations allow the same, until one is withdrawn.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub choose_password: bool,
}

impl InvitationSpec {
    /// The `seconds` that leave the time to the setting `invitation.days`.
    pub const AS_SET: u64 = 0;

    fn seconds() -> u64 {
        600
    }
}

/// A code by which a user enrols an app: shown once.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
pub struct Invitation {
    /// The code. Empty if a caller without `users.edit` has had a guest's invitation emailed again.
    pub code: String,
    /// When it expires. It can be used once.
    pub expires: String,
    /// The link that opens the app on a phone and fills in the code; if the code needs the
    /// password (`invitation.needs_password`), the same as `portal_url`. Absent if the settings do not say where
    /// phones reach the nodes.
    pub url: Option<String>,
    /// The link that opens the portal, where the user signs in and adds any method. Absent if this user
    /// cannot do that; then a mail has `url`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub portal_url: Option<String>,
    /// Why the mail was not sent, if the administrator asked for one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unsent: Option<String>,
    /// Whether that was because a mail server has failed, so that a later attempt may work.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub mail_failed: bool,
    /// Whether the mail still waits in the outbox, which keeps retrying.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub queued: bool,
}

/// The code of an invitation.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct InvitationCode {
    /// With or without its hyphens.
    pub code: String,
}

/// A user's own request for an invitation.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct InvitationRequest {
    /// The ticket of the user's sign-in to the portal.
    pub ticket: String,
}

/// Whom an invitation is for.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct InvitationView {
    /// The user's name.
    pub username: String,
    /// The user's language, if one is stored.
    pub language: Option<String>,
    /// When the invitation expires.
    pub expires: String,
    /// The least length of the password that the user must choose first. Absent if there is none to choose.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub password_length_min: Option<u64>,
}

/// The password that a guest has chosen.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct FirstPassword {
    /// The code of the invitation.
    pub code: String,
    /// The password.
    pub password: String,
}
