//! The methods of users: tokens, phones, recovery codes and questions.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_core::factor::{Algorithm, DIGITS_MAX, DIGITS_MIN, Factor};
use watchword_core::limits::{PHONE_DIGITS, QUESTIONS_MAX, RECOVERY_CODES_MAX};
use watchword_core::user::device::Contact;
use zeroize::Zeroizing;

use crate::openapi::schema;
use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::{Created, Items, Json, NoContent};
use crate::{NoFields, PasskeyView, ProviderReport};

/// Fewest letters and digits of an answer to a question.
pub const ANSWER_LETTERS_MIN: usize = 3;

operations! {
    tag: "Methods";
    service: Users;

    /// List a user's methods.
    ListMethods: GET "/users/{user}/methods" {
        audience: Needs(SeeUsers),
        path: { user: String },
        answer: Items<DeviceView>,
    }

    /// Enrol a token or an authenticator app.
    AddToken: POST "/users/{user}/methods" {
        audience: Needs(EditUsers),
        influence: NamedUsers,
        path: { user: String },
        body: Json<DeviceSpec>,
        answer: Created<Enrolled>,
    }

    /// Enrol a phone.
    AddPhone: POST "/users/{user}/phones" {
        audience: Needs(EditUsers),
        influence: NamedUsers,
        path: { user: String },
        body: Json<PhoneSpec>,
        answer: Created<DeviceView>,
    }

    /// Make recovery codes.
    AddCodes: POST "/users/{user}/codes" {
        audience: Needs(EditUsers),
        influence: NamedUsers,
        path: { user: String },
        body: Json<CodesSpec>,
        answer: Created<Sheet>,
    }

    /// Set security questions.
    AddQuestions: POST "/users/{user}/questions" {
        audience: Needs(EditUsers),
        influence: NamedUsers,
        path: { user: String },
        body: Json<QuestionsSpec>,
        answer: Created<DeviceView>,
    }

    /// Remove a method.
    RemoveMethod: DELETE "/methods/{id}" {
        audience: Needs(HelpUsers),
        influence: NamedUsers,
        path: { id: String },
        answer: NoContent,
    }

    /// Rename a method.
    RenameMethod: PATCH "/methods/{id}" {
        audience: Needs(HelpUsers),
        influence: NamedUsers,
        path: { id: String },
        body: Json<MethodName>,
        answer: Json<DeviceView>,
    }

    /// Resynchronise a token.
    ResyncToken: POST "/methods/{id}/resync" {
        audience: Needs(HelpUsers),
        influence: NamedUsers,
        path: { id: String },
        body: Json<ResyncSpec>,
        answer: Json<DeviceView>,
    }

    /// Send an SMS to a user's phone, or call it.
    TestPhone: POST "/methods/{id}/test" {
        service: Providers,
        audience: Needs(HelpUsers),
        influence: NamedUsers,
        slow: true,
        path: { id: String },
        body: Json<NoFields>,
        answer: Json<ProviderReport>,
    }
}

/// The new name of a method.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MethodName {
    /// A name for people. Empty: the method is named after its kind.
    #[schemars(transform = schema::line)]
    pub label: String,
}

/// The kind of an OATH token.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum DeviceKind {
    /// RFC 6238.
    Totp,
    /// RFC 4226.
    Hotp,
}

/// A device to enrol.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DeviceSpec {
    /// The kind.
    pub kind: DeviceKind,
    /// The serial number that is printed on it. No other device has the same.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schemars(transform = schema::line)]
    pub serial: String,
    /// A name for people.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schemars(transform = schema::line)]
    pub label: String,
    /// The shared key in base32 or hexadecimal, or an `otpauth://` URI, whose parameters
    /// then count. Absent: Watchword makes a new key.
    #[serde(default)]
    pub key: Option<String>,
    /// Hash function; absent: SHA-1, which every authenticator app knows.
    #[serde(default = "DeviceSpec::algorithm")]
    #[schemars(with = "schema::Algorithm")]
    pub algorithm: Algorithm,
    /// Digits of a passcode.
    #[serde(default = "DeviceSpec::digits")]
    #[schemars(range(min = DIGITS_MIN, max = DIGITS_MAX))]
    pub digits: u8,
    /// Seconds of a time step (TOTP).
    #[serde(default = "DeviceSpec::period_seconds")]
    pub period_seconds: u32,
    /// First counter to accept (HOTP).
    #[serde(default)]
    pub counter: u64,
    /// Steps by which its clock is known to be ahead (TOTP).
    #[serde(default, skip_serializing_if = "crate::common::is_zero")]
    pub drift_steps: i32,
    /// The last step whose passcode was accepted elsewhere (TOTP).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_step: Option<u64>,
    /// Adds it although a token with this key was revoked. Used passcodes stay used. An import of
    /// users ignores this.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub revive: bool,
}

impl DeviceSpec {
    fn algorithm() -> Algorithm {
        Algorithm::Sha1
    }

    fn digits() -> u8 {
        DIGITS_MIN
    }

    fn period_seconds() -> u32 {
        30
    }

    /// A device of `kind` with a new key and the parameters that every authenticator app knows.
    pub fn new(kind: DeviceKind) -> Self {
        Self {
            kind,
            serial: String::new(),
            label: String::new(),
            key: None,
            algorithm: Self::algorithm(),
            digits: Self::digits(),
            period_seconds: Self::period_seconds(),
            counter: 0,
            drift_steps: 0,
            last_step: None,
            revive: false,
        }
    }
}

/// A device that was enrolled, with its key: shown once.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
pub struct Enrolled {
    /// The device.
    pub device: DeviceView,
    /// The shared key in base32.
    pub key: String,
    /// The key and all parameters as an `otpauth://` URI, for a QR code.
    pub uri: String,
}

/// A phone to enrol.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PhoneSpec {
    /// The number with its country's code, in any spelling. An extension may follow it.
    #[schemars(length(min = *PHONE_DIGITS.start()))]
    pub number: String,
    /// The digits to dial when somebody has answered a call.
    #[serde(default)]
    #[schemars(regex(pattern = "^[0-9*#, ]*$"))]
    pub extension: String,
    /// `text` or `call`.
    #[schemars(with = "schema::Contact")]
    pub contact: Contact,
    /// A name for people.
    #[serde(default)]
    #[schemars(transform = schema::line)]
    pub label: String,
}

/// Questions that only the user can answer.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct QuestionsSpec {
    /// Each with its answer.
    #[schemars(length(min = 1, max = QUESTIONS_MAX))]
    pub questions: Vec<QuestionSpec>,
}

/// One of them.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct QuestionSpec {
    /// As the user is asked.
    #[schemars(transform = schema::name)]
    pub text: String,
    /// The answer. Letters and digits count, whatever their case.
    #[schemars(with = "String", length(min = ANSWER_LETTERS_MIN))]
    pub answer: Zeroizing<String>,
}

/// Recovery codes to make.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CodesSpec {
    /// How many.
    #[schemars(range(min = 1, max = RECOVERY_CODES_MAX))]
    pub count: usize,
}

/// Recovery codes that were made: shown once.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
pub struct Sheet {
    /// The device that they are.
    pub device: DeviceView,
    /// The codes.
    pub codes: Vec<String>,
}

/// Two consecutive passcodes of a device.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ResyncSpec {
    /// The first.
    #[schemars(length(min = DIGITS_MIN))]
    pub first: String,
    /// The one right after it.
    #[schemars(length(min = DIGITS_MIN))]
    pub second: String,
}

/// A device as shown.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct DeviceView {
    /// Id.
    pub id: String,
    /// `totp`, `hotp`, `app`, `text`, `call`, `recovery`, `questions` or `passkey`.
    pub kind: DeviceType,
    /// The serial number that is printed on it, if known.
    pub serial: Option<String>,
    /// Name for people.
    pub label: String,
    /// Hash function (OATH).
    #[schemars(with = "Option<schema::Algorithm>")]
    pub algorithm: Option<Algorithm>,
    /// Digits of a passcode (OATH).
    pub digits: Option<u8>,
    /// Seconds of a time step (TOTP).
    pub period_seconds: Option<u32>,
    /// Steps by which its clock is ahead (TOTP).
    pub drift_steps: Option<i32>,
    /// The next counter (HOTP).
    pub next_counter: Option<u64>,
    /// Whether a passcode of it has been used (OATH).
    pub used: Option<bool>,
    /// Its number (phone).
    pub number: Option<String>,
    /// The digits to dial when somebody has answered (phone).
    pub extension: Option<String>,
    /// How its user is asked (phone).
    #[schemars(with = "Option<schema::Contact>")]
    pub contact: Option<Contact>,
    /// Where its number comes from, if that is known: `source` or `proved` (phone).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub origin: Option<NumberOrigin>,
    /// Codes that are left (recovery codes).
    pub codes_left: Option<usize>,
    /// The questions, without the answers.
    pub questions: Option<Vec<String>>,
    /// When its key was last handed out.
    pub exported: Option<String>,
    /// The administrator who got it.
    pub exported_to: Option<String>,
    /// When it was enrolled.
    pub created: String,
    /// When it was last accepted, to within about an hour. Absent: not since the totals began.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_used: Option<String>,
    /// Who or what has vouched for it: `administrator`, `import`, `source`, or the user with `password`,
    /// `invitation`, `later-invitation`, `access-pass` or `method`. Absent: that is not known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub enrolled_by: Option<EnrolledBy>,
    /// The kind of that method.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub enrolled_with: Option<DeviceType>,
    /// Its model, sync flags and grade (passkey).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub passkey: Option<PasskeyView>,
    /// Until when an application of its user that requires a passkey does not accept it, because it was
    /// added with a weaker factor.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waits_until: Option<String>,
}

impl DeviceView {
    /// By whom it was enrolled, in words.
    pub fn enrolled_by_label(&self) -> Option<&'static str> {
        Some(match self.enrolled_by? {
            EnrolledBy::Administrator => "an administrator",
            EnrolledBy::Import => "an import",
            EnrolledBy::Source => "directory sync",
            EnrolledBy::Password => "the user, with only a password",
            EnrolledBy::Invitation => "the user, with an invitation",
            EnrolledBy::LaterInvitation => "the user, with a later invitation",
            EnrolledBy::AccessPass => "the user, with a temporary access pass",
            EnrolledBy::Method => match self.enrolled_with? {
                DeviceType::Totp | DeviceType::Hotp => "the user, with a passcode",
                DeviceType::App => "the user, with the Watchword app",
                DeviceType::Text => "the user, with an SMS",
                DeviceType::Call => "the user, with a voice call",
                DeviceType::Recovery => "the user, with a recovery code",
                DeviceType::Questions => "the user, with security questions",
                DeviceType::Passkey => "the user, with a passkey",
            },
        })
    }
}

state_words! {
    /// Who or what has vouched for a method.
    EnrolledBy {
        /// An administrator, or a program with an API key.
        Administrator = "administrator",
        /// An import from a file.
        Import = "import",
        /// The user's source.
        Source = "source",
        /// The user, with the password alone.
        Password = "password",
        /// The user, with the invitation to add a first method.
        Invitation = "invitation",
        /// The user, with an invitation after that.
        LaterInvitation = "later-invitation",
        /// The user, with a temporary access pass.
        AccessPass = "access-pass",
        /// The user, with another method.
        Method = "method",
    }

    /// The factor of a device.
    DeviceType {
        /// A time-based token (RFC 6238).
        Totp = "totp",
        /// An event-based token (RFC 4226).
        Hotp = "hotp",
        /// An app that approves logins.
        App = "app",
        /// A phone that gets SMS.
        Text = "text",
        /// A phone that is called.
        Call = "call",
        /// Recovery codes.
        Recovery = "recovery",
        /// Security questions.
        Questions = "questions",
        /// A passkey or a security key.
        Passkey = "passkey",
    }

    /// Where the number of a phone comes from.
    NumberOrigin {
        /// The user's source has given it, and replaces it when it changes there.
        Source = "source",
        /// The user has proved it in the portal. No source replaces it.
        Proved = "proved",
    }
}

impl From<Factor> for DeviceType {
    fn from(factor: Factor) -> Self {
        match factor {
            Factor::Totp => Self::Totp,
            Factor::Hotp => Self::Hotp,
            Factor::App => Self::App,
            Factor::Text => Self::Text,
            Factor::Call => Self::Call,
            Factor::Recovery => Self::Recovery,
            Factor::Questions => Self::Questions,
            Factor::Passkey => Self::Passkey,
        }
    }
}
