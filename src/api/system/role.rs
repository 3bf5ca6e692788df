//! Roles, and who has them.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_base::output::csv::Cell;
use watchword_core::access::permission::Permission;
use watchword_core::access::role::suits_groups;

use crate::openapi::schema;
use crate::operation::operations;
use crate::wire::{Items, Json, NoContent};

operations! {
    tag: "Administrators";
    service: Roles;

    /// List roles and what they allow.
    ListRoles: GET "/roles" {
        audience: Needs(SeeAdministrators),
        answer: Items<RoleView>,
    }

    /// Add or replace a role.
    PutRole: POST "/roles" {
        audience: Needs(EditAdministrators),
        influence: Everybody,
        body: Json<RoleSpec>,
        answer: NoContent,
    }

    /// Remove a role.
    RemoveRole: DELETE "/roles/{name}" {
        audience: Needs(EditAdministrators),
        influence: Everybody,
        path: { name: String },
        answer: NoContent,
    }

    /// List who has a role.
    ListAdministrators: GET "/administrators" {
        audience: Needs(SeeAdministrators),
        answer: Items<AdministratorView>,
    }

    /// Give a user a role.
    AddAdministrator: POST "/administrators/{user}" {
        audience: Needs(EditAdministrators),
        influence: NamedUsers,
        path: { user: String },
        body: Json<GrantView>,
        answer: Json<AdministratorView>,
    }

    /// Take a user's role, or all roles.
    RemoveAdministrator: DELETE "/administrators/{user}" {
        audience: Needs(EditAdministrators),
        influence: NamedUsers,
        path: { user: String },
        query: RoleFilter,
        answer: NoContent,
    }
}

/// A role to add or replace.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RoleSpec {
    /// Its name.
    #[schemars(transform = schema::name)]
    pub name: String,
    /// What it allows, such as `users.see`.
    #[schemars(transform = schema::permissions)]
    pub permissions: Vec<String>,
}

/// A role as shown.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct RoleView {
    /// Its name.
    pub name: String,
    /// What it is for. Empty for a role that an administrator has made.
    pub purpose: String,
    /// Whether every cluster has it.
    pub built_in: bool,
    /// What it allows.
    pub permissions: Vec<String>,
}

/// A role that a user has.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct GrantView {
    /// The name of the role.
    pub role: String,
    /// The groups whose users it covers. Empty: everybody.
    #[serde(default)]
    pub groups: Vec<String>,
}

/// An administrator as shown.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct AdministratorView {
    /// The user's name.
    pub username: String,
    /// The user's full name.
    pub full_name: String,
    /// The roles that are assigned directly.
    pub roles: Vec<GrantView>,
    /// The roles that the user has as a member of a group.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub group_roles: Vec<GroupRoleView>,
    /// Whether the role that was just assigned has revoked the user's pending invitation.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub invitation_revoked: bool,
}

/// A role that a user has as a member of a group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct GroupRoleView {
    /// The name of the group.
    pub via: String,
    /// The role, and whom it covers.
    pub grant: GrantView,
}

/// One role, or all.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct RoleFilter {
    /// The role to take away. Absent: all.
    pub role: Option<String>,
}

impl RoleView {
    /// Whether a group can have it.
    pub fn suits_groups(&self) -> bool {
        let permissions = self.permissions.iter().filter_map(|name| Permission::parse(name));
        suits_groups(&permissions.collect::<Vec<_>>())
    }

    /// What a built-in role is for. Its `purpose` keeps the wording of earlier releases.
    pub fn description(&self) -> &str {
        match self.name.as_str() {
            _ if self.purpose.is_empty() => "",
            "owner" => "has full access",
            "administrator" => {
                "has full access, but cannot read secret keys, create backups or manage \
                 administrators"
            }
            "helpdesk" => {
                "can perform help desk tasks, but cannot view or set secrets or modify administrators"
            }
            "auditor" => "has read-only access",
            _ => &self.purpose,
        }
    }
}

impl AdministratorView {
    /// The headings of [`Self::csv_rows`].
    pub const CSV_HEADINGS: [&str; 5] = ["username", "full_name", "role", "scope", "via_group"];

    /// A row for each role.
    pub fn csv_rows(&self) -> impl Iterator<Item = [Cell; 5]> {
        let direct = self.roles.iter().map(|grant| (grant, ""));
        let inherited = self.group_roles.iter().map(|it| (&it.grant, it.via.as_str()));
        direct.chain(inherited).map(|(grant, via)| {
            let scope = if grant.groups.is_empty() {
                "all users".to_owned()
            } else {
                grant.groups.join(", ")
            };
            [
                self.username.clone(),
                self.full_name.clone(),
                grant.role.clone(),
                scope,
                via.to_owned(),
            ]
            .map(Cell::Text)
        })
    }
}
