//! Keys with which programs call this API.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_core::limits::KEY_MS;

use crate::openapi::schema;
use crate::operation::operations;
use crate::wire::{Created, Items, Json, NoContent};

operations! {
    tag: "Applications";
    service: ApiKeys;

    /// Make a key, which is shown once.
    AddKey: POST "/applications/{name}/keys" {
        audience: Needs(EditClients),
        influence: Everybody,
        path: { name: String },
        body: Json<KeySpec>,
        answer: Created<MadeKey>,
    }

    /// List keys.
    ListKeys: GET "/keys" {
        audience: Needs(SeeClients),
        answer: Items<KeyView>,
    }

    /// Become the owner of a key, which ends its hold. The caller needs all permissions of the key.
    TakeOverKey: POST "/keys/{id}/owner" {
        audience: Needs(EditClients),
        influence: Everybody,
        path: { id: String },
        answer: Json<KeyView>,
    }

    /// Remove a key.
    RemoveKey: DELETE "/keys/{id}" {
        audience: Needs(EditClients),
        influence: Everybody,
        path: { id: String },
        answer: NoContent,
    }
}

/// A key for a program.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct KeySpec {
    /// A name for people.
    #[schemars(transform = schema::line)]
    pub label: String,
    /// What the program may do, such as `users.see`. Absent: have users authenticated.
    #[schemars(transform = schema::permissions)]
    pub permissions: Option<Vec<String>>,
    /// The groups whose users the key covers. Empty: it covers everybody.
    #[schemars(transform = schema::groups)]
    pub groups: Vec<String>,
    /// How long it counts, in seconds. Absent: until somebody removes it.
    #[schemars(range(min = *KEY_MS.start() / 1000, max = *KEY_MS.end() / 1000))]
    pub seconds: Option<u64>,
    /// A certificate, in PEM, that the program shows in place of a secret. This works at the address
    /// `sdk_listen` of a node.
    pub certificate: Option<String>,
    /// The key, in place of a generated one: `wwk_`, 32 hexadecimal digits, `_`, and at least 32 random
    /// letters or digits.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub secret: Option<String>,
}

/// A key that was made. The secret is shown once.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
pub struct MadeKey {
    /// The key.
    pub key: KeyView,
    /// What the program shows: as a bearer token, or as the password of HTTP Basic. Absent if it shows
    /// a certificate.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub secret: Option<String>,
    /// The path that a plug-in of the kind `privacyidea` needs. It contains the secret.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub path: Option<String>,
}

/// A key as shown.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct KeyView {
    /// Id.
    pub id: String,
    /// The client that has it.
    pub client: String,
    /// A name for people.
    pub label: String,
    /// What it allows.
    pub permissions: Vec<String>,
    /// The groups whose users it covers. Empty: it covers everybody.
    pub groups: Vec<String>,
    /// When it was made.
    pub created: String,
    /// When it ends.
    pub expires: Option<String>,
    /// When it was used last, to a day.
    pub used: Option<String>,
    /// The administrator who made it or took it over, unless that was a user of a node's host.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub owner: Option<String>,
    /// Whether its owner has lost the right to it. It then only authenticates and provisions users, until
    /// another administrator takes it over.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub held: bool,
}
