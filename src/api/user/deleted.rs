//! Deleted users, who can be restored for 30 days.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::UserView;
use crate::openapi::schema;
use crate::operation::operations;
use crate::wire::{Items, Json};

operations! {
    tag: "Users";
    service: Users;

    /// List the deleted users who can be restored, the latest first.
    ListDeletedUsers: GET "/deleted-users" {
        audience: Needs(SeeUsers),
        query: DeletedUserQuery,
        answer: Items<DeletedUserView>,
    }

    /// Restore a deleted user, by name or ID, with methods and counters, and without sessions.
    RestoreUser: POST "/deleted-users/{user}/restore" {
        audience: Needs(EditUsers),
        influence: NamedUsers,
        path: { user: String },
        body: Json<RestoreSpec>,
        answer: Json<RestoredUser>,
    }
}

/// A selection of deleted users.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct DeletedUserQuery {
    /// Only those whose username, full name or email address contains this text.
    pub search: Option<String>,
    /// At most so many.
    pub limit: Option<usize>,
}

/// A deleted user.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct DeletedUserView {
    /// The ID, which a restore keeps.
    pub id: String,
    /// The former username. Another user may have it by now.
    pub username: String,
    /// The full name.
    pub full_name: String,
    /// The email address.
    pub mail: String,
    /// The groups.
    pub groups: Vec<String>,
    /// How many methods the user had.
    pub methods: u64,
    /// The roles that were assigned directly.
    pub roles: Vec<String>,
    /// When the user was deleted.
    pub deleted: String,
    /// Until when the user can be restored.
    pub restorable_until: String,
}

/// How to restore a user.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct RestoreSpec {
    /// A new username, if another user has the former one.
    #[schemars(transform = schema::user_name)]
    pub username: Option<String>,
}

/// The result of a restore.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct RestoredUser {
    /// The user.
    pub user: UserView,
    /// What was deleted or given to somebody else meanwhile, such as `the alias jo`.
    pub not_restored: Vec<String>,
}
