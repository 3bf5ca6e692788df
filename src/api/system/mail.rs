//! The mails that people get.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::Advice;
use crate::operation::operations;
use crate::wire::Json;

/// The kinds of mail, each with when it goes out.
pub const MAIL_KINDS: [(&str, &str); 16] = [
    ("invitation", "Invitation"),
    ("reminder", "Enrolment reminder"),
    ("new-phone", "Phone replacement invitation"),
    ("refused", "Enrolment required (LDAP sign-in denied)"),
    ("added", "Method replaced"),
    ("removed", "Method removed"),
    ("password", "Password changed"),
    ("pin", "PIN changed"),
    ("pin-removed", "PIN removed"),
    ("bypass", "One-time bypass granted"),
    ("access-pass", "Temporary access pass issued"),
    ("guessing", "Passcode guessing detected"),
    ("guess-budget", "Guess budget used up"),
    ("address", "Email address changed"),
    ("renamed", "Username changed"),
    ("fraud", "Fraud report (to administrators)"),
];

operations! {
    tag: "Settings";
    service: Emails;

    /// Show a mail, such as `invitation`, as it would go out now.
    PreviewMail: GET "/mails/{kind}" {
        audience: Needs(SeeSettings),
        path: { kind: String },
        query: MailReader,
        answer: Json<MailView>,
    }
}

/// Who would read a mail.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct MailReader {
    /// A user whom the caller may see. Absent: an example.
    pub user: Option<String>,
    /// Two letters. Absent: the user's language, or else the setting `user.language`.
    pub language: Option<String>,
}

/// A mail. Its link and its code do not work.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct MailView {
    /// The subject.
    pub subject: String,
    /// The version in plain text.
    pub text: String,
    /// The version in HTML, with the logo inside.
    pub html: String,
    /// The SMS that goes out with it, if there is one.
    pub sms: Option<String>,
    /// What would make it better, or keeps it from going out.
    pub advice: Vec<String>,
    /// The same, each with its next step as a value.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub findings: Vec<Advice>,
}
