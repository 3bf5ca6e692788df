//! The keys with which the nodes sign what they tell web applications.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::{Created, Items, Json, NoContent};

operations! {
    tag: "Applications";
    service: Applications;

    /// List the keys that sign for web applications.
    ListSigningKeys: GET "/signing-keys" {
        audience: Needs(SeeClients),
        answer: Items<SigningKeyView>,
    }

    /// Make a signing key, and publish it. One for tokens takes over after two days, and one for SAML
    /// when it is activated.
    AddSigningKey: POST "/signing-keys" {
        audience: Needs(EditClients),
        influence: Everybody,
        body: Json<SigningKeySpec>,
        answer: Created<SigningKeyView>,
    }

    /// Let a signing key take over now.
    ActivateSigningKey: POST "/signing-keys/{id}/activation" {
        audience: Needs(EditClients),
        influence: Everybody,
        path: { id: String },
        answer: Json<SigningKeyView>,
    }

    /// Remove a signing key that is not in use.
    RemoveSigningKey: DELETE "/signing-keys/{id}" {
        audience: Needs(EditClients),
        influence: Everybody,
        path: { id: String },
        answer: NoContent,
    }
}

/// A signing key to make.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SigningKeySpec {
    /// What it signs: `tokens` for OpenID Connect and Entra, or `saml`.
    pub purpose: SigningPurpose,
}

/// A signing key as shown.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct SigningKeyView {
    /// Id.
    pub id: String,
    /// What it signs: `tokens` or `saml`.
    pub purpose: SigningPurpose,
    /// `active`, `waiting` or `replaced`. Keys are published in each state.
    pub state: SigningKeyState,
    /// When it was made and published.
    pub created: String,
    /// When it has taken over, or will. Absent: when it is activated.
    pub signs_from: Option<String>,
    /// The SHA-256 digest of its certificate, in hexadecimal.
    pub fingerprint: String,
    /// The SHA-1 digest, which some SAML applications ask for.
    pub sha1_fingerprint: String,
    /// Its certificate, in PEM.
    pub certificate: String,
    /// Which sign-ins could fail if it were activated now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub activation_warning: Option<String>,
}

state_words! {
    /// What a key signs.
    SigningPurpose {
        /// ID tokens, for OpenID Connect and Entra.
        Tokens = "tokens",
        /// SAML responses and assertions.
        Saml = "saml",
    }

    /// Whether a key signs.
    SigningKeyState {
        /// It does.
        Active = "active",
        /// It has not taken over yet.
        Waiting = "waiting",
        /// Another key has taken over from it.
        Replaced = "replaced",
    }
}
