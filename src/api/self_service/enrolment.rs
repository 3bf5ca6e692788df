//! Methods that people add themselves.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::openapi::schema;
use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::{Created, Json, NoContent};
use crate::{LoginView, PasskeySignature, ReasonCode, Wait};

operations! {
    tag: "Own account";
    service: SelfService;

    /// Begin to add a method.
    BeginEnrolment: POST "/account/enrolments" {
        id: "enrol",
        audience: SignedIn,
        influence: Caller,
        body: Json<EnrolmentSpec>,
        answer: Created<EnrolmentView>,
    }

    /// Show the state of an enrolment, and wait for a change.
    ShowEnrolment: GET "/account/enrolments/{id}" {
        id: "enrolment",
        audience: SignedIn,
        path: { id: String },
        query: Wait,
        answer: Json<EnrolmentView>,
    }

    /// Try the new method.
    AnswerEnrolment: POST "/account/enrolments/{id}/answers" {
        audience: SignedIn,
        influence: Caller,
        path: { id: String },
        body: Json<EnrolmentAnswer>,
        answer: Json<EnrolmentView>,
    }

    /// Cancel an enrolment.
    CancelEnrolment: DELETE "/account/enrolments/{id}" {
        audience: SignedIn,
        influence: Caller,
        path: { id: String },
        answer: NoContent,
    }

    /// Read what a browser needs to make a passkey.
    ShowPasskeyOptions: GET "/account/passkey" {
        id: "passkey",
        audience: SignedIn,
        answer: Json<PasskeyOptions>,
    }
}

/// A method to add.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[schemars(extend("required" = ["kind"]))]
pub struct EnrolmentSpec {
    /// `app`, `passkey`, `text`, `call`, `authenticator` or `token`.
    #[schemars(regex(pattern = "^(app|passkey|text|call|authenticator|token)$"))]
    pub kind: String,
    /// The phone's number, or the serial number on a token.
    pub number: String,
    /// The digits to dial when somebody has answered a call.
    pub extension: String,
    /// The country of a number that does not name its own, by two letters. Absent: `portal.country`.
    pub country: String,
    /// A name for people.
    #[schemars(transform = schema::line)]
    pub label: String,
    /// The ids of methods that it replaces, as soon as it has worked.
    pub replaces: Vec<String>,
    /// The passkey that the browser has made.
    pub passkey: Option<CreatedPasskey>,
}

/// A passkey, as a browser has made it. All fields are in base64url.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CreatedPasskey {
    /// `clientDataJSON`.
    pub client_data: String,
    /// `attestationObject`.
    pub attestation: String,
    /// What `getTransports()` returns, as it is.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub transports: Vec<String>,
}

/// The state of the enrolment of a method.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct EnrolmentView {
    /// Names it in the next request.
    pub id: String,
    /// What comes next: `connect` the app by the code, `type` a passcode that the device shows, `try` it as
    /// `login` says; or `done`.
    pub next: EnrolmentStep,
    /// The trial, if one is open. Answer it here.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub login: Option<LoginView>,
    /// Whether the last answer was wrong, or nobody has answered.
    pub failed: bool,
    /// Why the last try has failed, as for a sign-in at a page.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cause: Option<crate::LoginCause>,
    /// Why the user could not be asked, such as `the phone was busy`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// The same as a stable code, such as `call_busy`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason_code: Option<ReasonCode>,
    /// The code that connects the app. Shown once.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub code: Option<String>,
    /// The link that opens the app on a phone, with the code. Shown once.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,
    /// The key of an authenticator app in base32. Shown once.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
    /// The same as an `otpauth://` URI, for a QR code. Shown once.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub uri: Option<String>,
    /// The ids of the methods that it will replace.
    pub replaces: Vec<String>,
    /// When it is forgotten.
    pub expires: String,
}

state_words! {
    /// What comes next in an enrolment.
    #[derive(Default)]
    EnrolmentStep {
        /// Connect the app by the code.
        #[default]
        Connect = "connect",
        /// Type a passcode that the device shows.
        Type = "type",
        /// Try the method, as the login says.
        Try = "try",
        /// The method was added.
        Done = "done",
    }
}

/// An answer to the trial of a method.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct EnrolmentAnswer {
    /// The login that asks for it, as the enrolment names it. Without an answer, a new SMS replaces that
    /// of this login.
    pub login: Option<String>,
    /// The passcode.
    pub answer: Option<String>,
    /// A signature of the passkey.
    pub passkey: Option<PasskeySignature>,
}

/// What a browser needs to make a passkey.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct PasskeyOptions {
    /// The domain to which it will belong.
    pub domain: String,
    /// What the browser must repeat, in base64url.
    pub challenge: String,
    /// The id of the user, in base64url.
    pub user: String,
    /// The user's name.
    pub username: String,
    /// The passkeys that the user has already, in base64url.
    pub known: Vec<String>,
    /// The origins of the pages that may make it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub origins: Vec<String>,
    /// Always true: the new passkey may come with `transports`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub keeps_transports: bool,
    /// Whether to ask for `direct` attestation. Browsers then ask the user for consent, so this is set only
    /// while there are attestation roots.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub wants_attestation: bool,
}
