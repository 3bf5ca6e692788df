//! Logins that programs ask for.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::PageProgress;
use crate::ReasonCode;
use crate::Wait;
use crate::openapi::schema;
use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::{Created, Json};

operations! {
    tag: "Authentications";
    service: SignIns;

    /// Authenticate a user.
    Authenticate: POST "/authentications" {
        audience: Needs(LogUsersIn),
        influence: SignIn,
        body: Json<LoginSpec>,
        answer: Created<LoginView>,
    }

    /// Show the state of an authentication, and wait for the user.
    ShowAuthentication: GET "/authentications/{id}" {
        id: "authentication",
        audience: Needs(LogUsersIn),
        path: { id: String },
        query: Wait,
        answer: Json<LoginView>,
    }

    /// Send what the user has typed.
    AnswerAuthentication: POST "/authentications/{id}/answers" {
        audience: Needs(LogUsersIn),
        influence: SignIn,
        path: { id: String },
        body: Json<LoginAnswer>,
        answer: Json<LoginView>,
    }

    /// Cancel an authentication.
    CancelAuthentication: DELETE "/authentications/{id}" {
        audience: Needs(LogUsersIn),
        influence: SignIn,
        path: { id: String },
        answer: Json<LoginView>,
    }
}

/// A user to authenticate.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LoginSpec {
    /// The user's name, as it was typed.
    pub username: String,
    /// The password. Leave it out if the program has checked it itself, and the client's first
    /// factor is `none`.
    #[serde(default)]
    pub password: Option<String>,
    /// A passcode, or how the user wants to be asked: `app`, `call` or `text`. If it is absent, the
    /// nodes ask the user.
    #[serde(default)]
    pub passcode: Option<String>,
    /// The address from which the user comes. Without it, denied networks apply to the caller's own.
    #[serde(default)]
    pub remote: String,
    /// What the app tells the user about this login, such as `Change the address of delivery`.
    #[serde(default)]
    #[schemars(transform = schema::line)]
    pub text: String,
    /// Refuse an unknown user, even if the client's policy would let one in.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub require_user_match: bool,
}

/// What a user has typed to go on with a login.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LoginAnswer {
    /// The passcode, the new PIN, the answer, or how the user wants to be asked instead: `app`,
    /// `call` or `text`.
    pub answer: String,
}

/// The state of a login.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct LoginView {
    /// `accepted`, `refused` or `open`.
    pub status: LoginState,
    /// Names an open login in the next request.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub id: Option<String>,
    /// What the user of an open login must do: approve it in the `app`, in a `call` or by a `reply`
    /// to a text; or type a `text` that was sent, a `passcode`, a new `pin` or the answer to a
    /// `question`. After a passkey, a sign-in may ask for the present PIN: `passkey_pin`. And it
    /// may ask for a new `password`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub asks: Option<LoginStep>,
    /// Whether the user types the answer into the program.
    #[serde(default)]
    pub typed: bool,
    /// The question, in the user's language. Keep it: later answers about the same step leave it out.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub prompt: Option<String>,
    /// Show this number: the user repeats it in the app.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub number: Option<u8>,
    /// When it is too late to answer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expires: Option<String>,
    /// How a page of the nodes can ask for a passkey instead. Passkeys belong to the nodes' address, so
    /// other programs get none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub passkey: Option<PasskeyRequest>,
    /// By what else the user of an open login can answer: `app`, `call`, `text`, `passcode`, `codes`,
    /// `questions`, `passkey` or `invitation`. Type the first three, or `?` for questions, to be asked so.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ways: Vec<String>,
    /// For how many seconds the browser can be remembered after this sign-in. Only the nodes' own pages
    /// get it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub remember_browser_seconds: Option<u64>,
    /// Why the user was accepted or refused, for programs that may see logins. Never show it to the
    /// user.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// The same as a stable code, such as `wrong_passcode`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason_code: Option<ReasonCode>,
    /// What to tell a refused user. Only an AD FS adapter gets it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub advice: Option<LoginAdvice>,
    /// How far the sign-in has got. Only a step of a page gets it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub progress: Option<PageProgress>,
    /// Number of the attempt in the record. A login that a site has decided alone has none yet.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub attempt: Option<u64>,
}

state_words! {
    /// Whether a login is decided, and how.
    LoginState {
        /// The user is let in.
        Accepted = "accepted",
        /// The user is not let in.
        Refused = "refused",
        /// The login waits for its user.
        Open = "open",
    }

    /// What a refused user may know.
    LoginAdvice {
        /// The code, the PIN, the number or an answer was wrong.
        Wrong = "wrong",
        /// A site is cut off, and the code is the other side's. The next one works.
        NextCode = "next_code",
        /// The question took too long, or has ended.
        Expired = "expired",
        /// The user has declined.
        Declined = "declined",
        /// The SMS or the call has not reached the user.
        Unreached = "unreached",
        /// There were too many tries.
        Wait = "wait",
        /// The user must add a method.
        Enrol = "enrol",
        /// Only the help desk can help.
        HelpDesk = "help_desk",
        /// The password is right, but the user must change it somewhere else.
        ChangePassword = "change_password",
    }

    /// What the user of an open login must do.
    LoginStep {
        /// Approve it in the app.
        App = "app",
        /// Approve it in a call.
        Call = "call",
        /// Reply to an SMS.
        Reply = "reply",
        /// Type the passcode from an SMS.
        Text = "text",
        /// Type a passcode.
        Passcode = "passcode",
        /// Type the present PIN, after a passkey that has not verified its user.
        PasskeyPin = "passkey_pin",
        /// Choose a new PIN.
        Pin = "pin",
        /// Answer a question.
        Question = "question",
        /// Choose a new password, in place of one that has expired.
        Password = "password",
    }
}

/// What a page of the nodes needs to ask for a passkey.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct PasskeyRequest {
    /// The domain to which the passkeys belong.
    pub domain: String,
    /// What they sign, in base64url.
    pub challenge: String,
    /// Their ids, in base64url.
    pub credentials: Vec<String>,
    /// How a browser reaches each of them, by its id.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub transports: BTreeMap<String, Vec<String>>,
    /// The origins of the pages whose signatures count.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub origins: Vec<String>,
    /// The origin of the previous public URL. A page there asks for the passkeys of its own host name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub previous_origin: Option<String>,
    /// Whether the passkey should verify its user. If it does not, the sign-in asks for the user's PIN.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub verify_user: bool,
}

/// A signature of a passkey, as `navigator.credentials.get` gives it to a page. All fields are in
/// base64url.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PasskeySignature {
    /// `id`.
    pub credential: String,
    /// `clientDataJSON`.
    pub client_data: String,
    /// `authenticatorData`.
    pub authenticator_data: String,
    /// `signature`.
    pub signature: String,
}
