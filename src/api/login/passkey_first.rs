//! Sign-ins that begin with a passkey, before a name is typed.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::Json;
use crate::{PasskeyRequest, PasskeySignature, SignedIn};

operations! {
    tag: "Sessions";
    service: Sessions;

    /// Get a question with which a sign-in page offers passkeys.
    ShowPasskeyOffer: GET "/sessions/passkey" {
        audience: Anybody,
        query: SignInSite,
        answer: Json<PasskeyOffer>,
    }

    /// Sign in with a passkey alone, or learn whose password is needed with it.
    SignInWithPasskey: POST "/sessions/passkey" {
        audience: Anybody,
        influence: SignIn,
        body: Json<PasskeySignIn>,
        answer: Json<PasskeySignedIn>,
    }
}

/// Where somebody signs in.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct SignInSite {
    /// At the portal. If not, at the console.
    pub portal: bool,
    /// At the web application with this id.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub application: Option<String>,
}

/// What a sign-in page needs to offer passkeys. The nodes store nothing of it.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct PasskeyOffer {
    /// What to ask the browser. Absent if passkeys cannot work, because `app.url` has no name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub passkey: Option<PasskeyRequest>,
    /// The name of the question. Send it with the signature, within ten minutes.
    pub question: String,
    /// Whether the policy lets a passkey sign in alone.
    pub alone: bool,
}

/// The first step of a sign-in, with a passkey.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PasskeySignIn {
    /// Signs in to the portal. If not, to the console.
    #[serde(default)]
    pub portal: bool,
    /// Signs in to the web application with this id. Only the nodes' own pages do that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub application: Option<String>,
    /// With `application`: the secret of the session that the browser has. The new one replaces it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub session: Option<String>,
    /// `userHandle`, in base64url.
    pub user_handle: String,
    /// The signature.
    pub passkey: EarlySignature,
    /// A secret that all copies of a page's form have. They get the same session.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub key: String,
}

/// A signature that answers the question of a sign-in page.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct EarlySignature {
    /// The name of the question.
    pub question: String,
    /// The signature.
    pub answer: PasskeySignature,
}

/// The result of that step.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
pub struct PasskeySignedIn {
    /// `accepted`, `password`, `unknown`, `expired` or `refused`.
    pub result: PasskeyResult,
    /// With `password`: the name with which to sign in. Send the signature again, as `first_passkey`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub username: Option<String>,
    /// With `accepted`: the session.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub session: Option<SignedIn>,
}

state_words! {
    /// What has become of a sign-in that began with a passkey.
    PasskeyResult {
        /// The person is signed in.
        Accepted = "accepted",
        /// The passkey is right, but the password is needed, too.
        Password = "password",
        /// Nobody has this passkey.
        Unknown = "unknown",
        /// The signature answers no question that is still open.
        Expired = "expired",
        /// The passkey is right, but the person may not sign in.
        Refused = "refused",
    }
}
