//! Single users who need no second factor, such as service accounts.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::listed;
use crate::openapi::schema;
use crate::operation::operations;
use crate::wire::{Items, Json, NoContent};

operations! {
    tag: "Users";
    service: Users;

    /// List the exemptions of single users.
    ListUserExemptions: GET "/exemptions" {
        audience: Needs(SeeClients),
        also: SeeUsers,
        query: UserExemptionQuery,
        answer: Items<UserExemptionView>,
    }

    /// Exempt a user from the second factor, or replace the exemption.
    ExemptUser: POST "/users/{user}/exemptions" {
        audience: Needs(EditClients),
        also: EditUsers,
        influence: NamedUsers,
        path: { user: String },
        body: Json<UserExemptionSpec>,
        answer: Json<UserExemptionView>,
    }

    /// Remove an exemption of a user.
    UnexemptUser: DELETE "/users/{user}/exemptions" {
        audience: Needs(EditClients),
        also: EditUsers,
        influence: NamedUsers,
        path: { user: String },
        query: ExemptionTarget,
        answer: NoContent,
    }
}

/// A selection of exemptions.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct UserExemptionQuery {
    /// Only those of this user.
    pub user: Option<String>,
}

/// Where an exemption applies. Exactly one of the two is required.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct ExemptionTarget {
    /// The name of an application.
    pub application: Option<String>,
    /// The name of a shared policy.
    pub policy: Option<String>,
}

/// An exemption to grant. It names either an application or a policy.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct UserExemptionSpec {
    /// The application at which the user is exempt.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub application: Option<String>,
    /// The shared policy at whose applications the user is exempt.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub policy: Option<String>,
    /// Its last day in the time zone of the setting `user.time_zone`, such as `2027-01-31`; a time in RFC 3339;
    /// a duration from now, such as `2h`; or `never`.
    #[schemars(transform = schema::end)]
    pub until: String,
    /// The reason.
    #[schemars(transform = schema::name)]
    pub reason: String,
}

/// The exemption of one user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct UserExemptionView {
    /// The user.
    pub username: String,
    /// The application at which it applies. Absent if it is for a policy.
    pub application: Option<String>,
    /// The shared policy at whose applications it applies. Absent if it is for one application.
    pub policy: Option<String>,
    /// Its last day. Absent if it never expires.
    pub until: Option<String>,
    /// The reason.
    pub reason: String,
    /// The administrator who has granted it.
    pub granted_by: String,
    /// The applications that it covers, but that deny the user, who is in none of their allowed groups.
    #[serde(default)]
    pub not_in_group_at: Vec<String>,
}

impl UserExemptionView {
    /// Where it applies, in words.
    pub fn target_text(&self) -> String {
        match &self.policy {
            Some(policy) => format!("policy {policy}"),
            None => format!("application {}", self.application.as_deref().unwrap_or_default()),
        }
    }

    /// Says where the user still cannot sign in, if there is such an application.
    pub fn warning(&self) -> Option<String> {
        (!self.not_in_group_at.is_empty()).then(|| {
            format!(
                "the user is not in an allowed group of {}, and still cannot sign in there",
                listed(&self.not_in_group_at, "and")
            )
        })
    }
}
