//! What the nodes' own pages add to a sign-in, so that a mistake costs one step.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::state_word::state_words;

/// What a page says about its step. With it, the step may be sent again, to any node.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct PageStep {
    /// A secret that all copies of one form have, and nothing else. Empty if the page only looks.
    pub key: String,
    /// The ticket of the sign-in.
    pub ticket: Option<String>,
    /// The way of the latest question: one of a login's `ways`.
    pub way: Option<String>,
    /// The way in which the person wants to be asked now.
    pub ask: Option<String>,
    /// If the step begins a sign-in: the id of an open one that the person has left.
    pub replaces: Option<String>,
    /// What the browser has kept of its last sign-in.
    pub last_way: Option<String>,
    /// Whether this is the first step, although there is a ticket already.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub begins: bool,
}

/// How far a sign-in at a page has got.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct PageProgress {
    /// Stands for the password in the next steps. It is as secret.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ticket: Option<String>,
    /// The person's name. Empty until the password was right.
    pub username: String,
    /// The way of the latest question.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub way: Option<String>,
    /// What has gone wrong: `wrong`, `wrong_code_or_pin`, `wrong_pin`, `wrong_number`, `used`, `denied`,
    /// `reported`, `unanswered`, `unsent`, `expired`, `locked`, `crowded`, `not_allowed`, `no_method`,
    /// `two_codes`, `guessed` or `help_desk`. A question may be open all the same. Somebody without the
    /// password learns no cause.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cause: Option<LoginCause>,
    /// With the cause `no_method`: stands for the password at the portal, if that would have taken it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub portal_ticket: Option<String>,
    /// With the cause `no_method`: what the application requires.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub need: Option<MethodNeed>,
    /// Whether the user has nothing that could be shown as the second factor (portal).
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_no_usable_method: bool,
    /// The language that the user has chosen. Absent until the password was right.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub language: Option<String>,
    /// Whether the user can have an invitation emailed to the address on file.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub may_request_invitation: bool,
    /// Whether the guess budget is used up, so that a token must show two consecutive passcodes.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub needs_two_passcodes: bool,
    /// With that: whether the PIN follows them.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub needs_pin: bool,
    /// Whether the person can be asked again without the password.
    pub may_retry: bool,
    /// When a lock ends.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub locked_until: Option<String>,
    /// What the browser keeps after an accept, so that its next sign-in asks in the same way.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_way: Option<String>,
}

/// What an application requires of a user who has no method that it accepts.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct MethodNeed {
    /// Some of `app`, `passkey`, `text`, `call`, `authenticator` and `token`. Empty: any method.
    pub takes: Vec<String>,
    /// What a passkey must be: `device_bound` or `approved`. Absent: any, or none is accepted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub passkey: Option<PasskeyNeed>,
    /// When it will accept a passkey that the user has.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub waits_until: Option<String>,
    /// Whether the user has other methods.
    pub has_methods: bool,
    /// Whether the user is an administrator who needs a temporary access pass to add a method.
    pub needs_access_pass: bool,
}

state_words! {
    /// Which passkeys an application accepts, as far as a user needs to know.
    PasskeyNeed {
        /// Those that cannot be synced.
        DeviceBound = "device_bound",
        /// Those of certain makers or models.
        Approved = "approved",
    }

    /// Why a second factor has not worked.
    LoginCause {
        /// The code, the passkey or an answer was wrong.
        Wrong = "wrong",
        /// The code or the PIN behind it was wrong. Nobody learns which.
        WrongCodeOrPin = "wrong_code_or_pin",
        /// The PIN was wrong.
        WrongPin = "wrong_pin",
        /// The app got another number than the page has shown.
        WrongNumber = "wrong_number",
        /// The code was used before.
        Used = "used",
        /// A site is cut off, and the code is the other side's. The next one works.
        NextCode = "next_code",
        /// The person has denied the request.
        Denied = "denied",
        /// The person has reported it as a fraud.
        Reported = "reported",
        /// Nobody has answered.
        Unanswered = "unanswered",
        /// The SMS or the call could not be sent.
        Unsent = "unsent",
        /// The time is up.
        Expired = "expired",
        /// There were too many failures.
        Locked = "locked",
        /// Too many other requests wait for the person.
        Crowded = "crowded",
        /// The person is in none of the groups that may use the application.
        NotAllowed = "not_allowed",
        /// The person has no method that the web application or the console takes, and can add one in the portal.
        NoMethod = "no_method",
        /// The guess budget is used up, and the answer was not two consecutive passcodes.
        TwoCodes = "two_codes",
        /// The guess budget is used up, so this method no longer works.
        Guessed = "guessed",
        /// The passkey is now synced, and the application requires a device-bound one.
        SyncedPasskey = "synced_passkey",
        /// Only the help desk can help.
        HelpDesk = "help_desk",
    }
}
