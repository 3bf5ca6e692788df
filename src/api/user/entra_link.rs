//! The accounts that users have in Microsoft Entra.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::operation::operations;
use crate::wire::{Items, Json, NoContent};

operations! {
    tag: "Users";
    service: Users;

    /// List the accounts in Entra for which a user shows the second factor.
    ListEntraAccounts: GET "/users/{user}/entra-accounts" {
        audience: Needs(SeeUsers),
        path: { user: String },
        answer: Items<EntraAccountView>,
    }

    /// Link an account in Entra to a user. A role for some groups may not.
    LinkEntraAccount: POST "/users/{user}/entra-accounts" {
        audience: Needs(EditUsers),
        influence: NamedUsers,
        path: { user: String },
        body: Json<EntraAccountSpec>,
        answer: NoContent,
    }

    /// Remove the link between an account in Entra and a user.
    UnlinkEntraAccount: DELETE "/users/{user}/entra-accounts/{object}" {
        audience: Needs(EditUsers),
        influence: NamedUsers,
        path: { user: String, object: String },
        answer: NoContent,
    }
}

/// An account in Entra.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct EntraAccountSpec {
    /// The ID of its tenant.
    pub tenant: String,
    /// Its object ID.
    pub object: String,
}

/// An account in Entra that belongs to a user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct EntraAccountView {
    /// The ID of its tenant. Absent if a SCIM source has sent the account.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tenant: Option<String>,
    /// Its object ID.
    pub object: String,
    /// How it came to the user.
    pub origin: EntraAccountOrigin,
}

/// How an account in Entra came to its user.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum EntraAccountOrigin {
    /// An administrator has linked it.
    Administrator,
    /// The first sign-in has linked it by its name.
    Name,
    /// A SCIM source has sent its object ID. Only that source can change it.
    Scim,
}

impl EntraAccountOrigin {
    /// The same for people.
    pub fn in_words(self) -> &'static str {
        match self {
            Self::Administrator => "linked by an administrator",
            Self::Name => "matched by username at first sign-in",
            Self::Scim => "provisioned by SCIM",
        }
    }
}
