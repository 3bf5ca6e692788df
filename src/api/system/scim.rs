//! SCIM sources, and the operations into which the front at [`SCIM_PATH`] translates their requests.
//!
//! The caller of the latter is the token of a source, and reaches only the users and groups of that source.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::Page;
use crate::openapi::schema;
use crate::operation::operations;
use crate::wire::{Created, Json, NoContent};

/// Where SCIM clients send their requests, at the HTTPS ports of a node.
pub const SCIM_PATH: &str = "/scim/v2";
/// Users who join a group in one operation, and users who leave it.
pub const SCIM_MEMBERS_MAX: usize = 5_000;
/// The paths of the texts that the nodes keep of a user (RFC 7643 section 4.1). A source can make each of
/// them a user attribute.
pub const SCIM_USER_PATHS: &[&str] = &[
    "externalId",
    "userName",
    "name.formatted",
    "name.familyName",
    "name.givenName",
    "name.middleName",
    "name.honorificPrefix",
    "name.honorificSuffix",
    "displayName",
    "nickName",
    "profileUrl",
    "title",
    "userType",
    "preferredLanguage",
    "locale",
    "timezone",
    "emails.value",
    "phoneNumbers.value",
    "addresses.formatted",
    "addresses.streetAddress",
    "addresses.locality",
    "addresses.region",
    "addresses.postalCode",
    "addresses.country",
];
/// The schema of the enterprise extension (RFC 7643 section 4.3).
pub const SCIM_ENTERPRISE: &str = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User";
/// Like [`SCIM_USER_PATHS`], within that extension.
pub const SCIM_ENTERPRISE_PATHS: &[&str] =
    &["employeeNumber", "costCenter", "organization", "division", "department", "manager.value"];

operations! {
    tag: "SCIM";
    service: Scim;

    /// Add a source whose people a SCIM client sends; its token is shown once.
    AddScimSource: POST "/scim/sources" {
        audience: Needs(EditDirectories),
        also: EditUsers,
        influence: Everybody,
        body: Json<ScimSourceSpec>,
        answer: Created<ScimConnection>,
    }

    /// Replace the token of a SCIM source; the new one is shown once.
    RenewScimToken: POST "/scim/sources/{name}/token" {
        audience: Needs(EditDirectories),
        also: EditUsers,
        influence: Everybody,
        path: { name: String },
        answer: Created<ScimConnection>,
    }

    /// List the users of the caller's SCIM source.
    ListScimUsers: GET "/scim/users" {
        audience: Needs(Provision),
        query: ScimUserQuery,
        answer: Page<ScimUserView>,
    }

    /// Add a user to the caller's SCIM source.
    AddScimUser: POST "/scim/users" {
        audience: Needs(Provision),
        influence: Everybody,
        body: Json<ScimUserSpec>,
        answer: Created<ScimUserView>,
    }

    /// Replace the attributes of a user of the caller's SCIM source.
    EditScimUser: PUT "/scim/users/{id}" {
        audience: Needs(Provision),
        influence: Everybody,
        path: { id: String },
        body: Json<ScimUserEdit>,
        answer: Json<ScimUserView>,
    }

    /// Remove a user from the caller's SCIM source, which makes the user a leaver.
    RemoveScimUser: DELETE "/scim/users/{id}" {
        audience: Needs(Provision),
        influence: Everybody,
        path: { id: String },
        answer: NoContent,
    }

    /// List the groups of the caller's SCIM source.
    ListScimGroups: GET "/scim/groups" {
        audience: Needs(Provision),
        query: ScimGroupQuery,
        answer: Page<ScimGroupView>,
    }

    /// Add a group to the caller's SCIM source.
    AddScimGroup: POST "/scim/groups" {
        audience: Needs(Provision),
        influence: Everybody,
        body: Json<ScimGroupSpec>,
        answer: Created<ScimGroupView>,
    }

    /// Change a group of the caller's SCIM source, or its members.
    EditScimGroup: PATCH "/scim/groups/{id}" {
        audience: Needs(Provision),
        influence: Everybody,
        path: { id: String },
        body: Json<ScimGroupEdit>,
        answer: NoContent,
    }

    /// Remove a group from the caller's SCIM source.
    RemoveScimGroup: DELETE "/scim/groups/{id}" {
        audience: Needs(Provision),
        influence: Everybody,
        path: { id: String },
        answer: NoContent,
    }
}

/// A new SCIM source. It has one rule, which matches everybody.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ScimSourceSpec {
    /// Its name, such as `entra`.
    #[schemars(transform = schema::name)]
    pub name: String,
    /// What its client may claim for its people. Absent: anything.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limits: Option<crate::SourceLimitsSpec>,
}

/// What an administrator enters at the SCIM client.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
pub struct ScimConnection {
    /// The name of the source.
    pub name: String,
    /// The base URL. It is only a path while the setting `app.url` is empty.
    pub url: String,
    /// The bearer token. It is shown once.
    pub token: String,
}

/// Selects users. The list is in the order of their ids, and says its total.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct ScimUserQuery {
    /// Only the user with this id.
    pub id: Option<String>,
    /// Only users who sign in with this name.
    pub username: Option<String>,
    /// Only users with this `externalId`.
    pub external_id: Option<String>,
    /// Only users whose attributes contain this mail address, in any case.
    pub mail: Option<String>,
    /// How many users to leave out at the start.
    pub skip: usize,
    /// How many users at most: 1 to 1,000. Another number counts as the nearest of these.
    pub limit: Option<usize>,
}

/// A new user.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ScimUserSpec {
    /// The attributes of RFC 7643 section 4.1, as the text of a JSON object. It needs a `userName`.
    pub attributes: String,
    /// Why the caller has left out parts of the SCIM request. The source lists this as skipped.
    #[serde(default)]
    pub skipped: Vec<String>,
}

/// New attributes for a user.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ScimUserEdit {
    /// All attributes, as for a new user.
    pub attributes: String,
    /// The attributes that the caller has read. If the user has others by now, nothing is changed.
    pub previous: Option<String>,
    /// Why the caller has left out parts of the SCIM request. The source lists this as skipped.
    #[serde(default)]
    pub skipped: Vec<String>,
}

/// A user as its SCIM client sees it.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ScimUserView {
    /// The SCIM id.
    pub id: String,
    /// The attributes, as the client has sent them.
    pub attributes: String,
    /// The SCIM groups that the user is in.
    pub groups: Vec<ScimReference>,
    /// When the user was added.
    pub created: String,
    /// When the client last changed the user.
    pub modified: String,
}

/// A user or a group of a SCIM source.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ScimReference {
    /// The SCIM id.
    pub id: String,
    /// Name.
    pub name: String,
}

/// Selects groups. The list is in the order of their ids, and says its total.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct ScimGroupQuery {
    /// Only the group with this id.
    pub id: Option<String>,
    /// Only the group with this name, in any case.
    pub name: Option<String>,
    /// Only groups with this `externalId`.
    pub external_id: Option<String>,
    /// Whether the answer lists their members.
    pub members: bool,
    /// How many groups to leave out at the start.
    pub skip: usize,
    /// How many groups at most: 1 to 1,000. Another number counts as the nearest of these.
    pub limit: Option<usize>,
}

/// A new group.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ScimGroupSpec {
    /// Its name. Its members get the group of this name in Watchword.
    pub name: String,
    /// The client's own id for it.
    #[serde(default)]
    pub external_id: String,
    /// The SCIM ids of its members. One that cannot be added is skipped.
    #[serde(default)]
    #[schemars(length(max = SCIM_MEMBERS_MAX))]
    pub members: Vec<String>,
}

/// Changes to a group. Absent fields stay as they are.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct ScimGroupEdit {
    /// A new name. If it is invalid or taken, and `leave` is not empty, it is skipped.
    pub name: Option<String>,
    /// The client's own id for it. Empty removes it.
    pub external_id: Option<String>,
    /// The SCIM ids of users who join it. One that cannot be added is skipped.
    #[schemars(length(max = SCIM_MEMBERS_MAX))]
    pub join: Vec<String>,
    /// The SCIM ids of users who leave it. An id of somebody who is no member is ignored.
    #[schemars(length(max = SCIM_MEMBERS_MAX))]
    pub leave: Vec<String>,
    /// If a SCIM request takes several operations: how many users join in the later ones.
    pub later_joins: u32,
    /// The same for those who leave. Whether members wait for an approval depends on the whole request.
    pub later_leaves: u32,
    /// Why the caller has left out parts of the SCIM request. The source lists this as skipped.
    pub skipped: Vec<String>,
}

/// A group as its SCIM client sees it.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ScimGroupView {
    /// The SCIM id.
    pub id: String,
    /// Name.
    pub name: String,
    /// The client's own id for it. May be empty.
    pub external_id: String,
    /// Its members, if the query has asked for them.
    pub members: Vec<ScimReference>,
    /// When it was added.
    pub created: String,
    /// When its name or external id last changed.
    pub modified: String,
}
