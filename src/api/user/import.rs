//! Users from a table.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::operation::operations;
use crate::wire::{Items, Json};
use crate::{DeviceSpec, PhoneSpec, UserSpec};

/// Rows that one request may carry.
pub const BATCH_ROWS_MAX: usize = 1_000;

operations! {
    tag: "Users";
    service: Users;

    /// Add up to 1,000 users, each with a result.
    ImportUsers: POST "/import" {
        audience: Needs(EditUsers),
        influence: NamedUsers,
        query: ImportQuery,
        body: Json<Vec<ImportRow>>,
        answer: Items<RowOutcome>,
    }

    /// Compare users with a table.
    CompareUsers: POST "/import/differences" {
        audience: Needs(EditUsers),
        influence: Nobody,
        body: Json<Comparison>,
        answer: Items<Vec<String>>,
    }
}

/// How users are imported.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct ImportQuery {
    /// Only find out what the result would be.
    pub dry_run: bool,
    /// Also add users who were deleted.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub overwrite: bool,
}

/// The result for one row.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum RowOutcome {
    /// The user was added.
    Added,
    /// There is a user of this name; nothing was changed.
    Exists,
    /// The row was refused; nothing was changed.
    Refused(String),
}

/// One row: a user with at most one token and one phone.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ImportRow {
    /// The user.
    pub user: UserSpec,
    /// A token to enrol.
    pub device: Option<DeviceSpec>,
    /// A phone to enrol.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub phone: Option<PhoneSpec>,
}

impl ImportRow {
    /// Whether it holds a secret.
    pub fn is_secret(&self) -> bool {
        let UserSpec { password, password_hash, nt_hash, .. } = &self.user;
        [password, password_hash, nt_hash].into_iter().any(Option::is_some) || self.device.is_some()
    }
}

/// Rows of a table whose users are there already.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Comparison {
    /// Our names of the columns that the table has. The rows say nothing about others.
    pub columns: Vec<String>,
    /// The rows.
    #[schemars(length(max = BATCH_ROWS_MAX))]
    pub rows: Vec<ImportRow>,
}

#[cfg(test)]
mod tests {
    use super::RowOutcome;

    #[test]
    fn programs_of_the_first_release_can_read_the_answer() {
        let outcomes =
            [RowOutcome::Added, RowOutcome::Exists, RowOutcome::Refused("why".to_owned())];
        let text = serde_json::to_string(&outcomes).expect("JSON");
        assert_eq!(text, r#"["added","exists",{"refused":"why"}]"#);
    }
}
