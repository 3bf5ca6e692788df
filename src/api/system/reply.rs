//! The attributes that a RADIUS application gets with an accept, one by one.
//!
//! A change of the application replaces all of them, and so needs the secret values again.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::operation::operations;
use crate::wire::{Items, Json, NoContent};

operations! {
    tag: "Applications";
    service: Applications;

    /// List the reply attributes of an application.
    ListReplyAttributes: GET "/applications/{name}/reply" {
        audience: Needs(SeeClients),
        path: { name: String },
        answer: Items<ReplyAttribute>,
    }

    /// Add or remove a reply attribute, and leave the others as they are.
    EditReplyAttributes: PATCH "/applications/{name}/reply" {
        audience: Needs(EditClients),
        influence: Everybody,
        path: { name: String },
        body: Json<ReplyEdit>,
        answer: NoContent,
    }
}

/// An attribute that an accept carries.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ReplyAttribute {
    /// The group whose users get it. Absent: everybody.
    #[serde(default)]
    pub group: Option<String>,
    /// Its name. A tag follows a colon: `Tunnel-Type:1`.
    pub name: String,
    /// Its value, as FreeRADIUS writes it. A list shows `(secret)` for one that is hidden on the wire.
    pub value: String,
}

/// A change of the reply attributes.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct ReplyEdit {
    /// An attribute to remove, as the list shows it.
    pub remove: Option<ReplyAttribute>,
    /// An attribute to add behind the others.
    pub add: Option<ReplyAttribute>,
}
