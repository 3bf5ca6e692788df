//! Configuration as code: one document with the records that other operations change one at a time.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::{Json, WholeConfiguration};
use crate::{DryRun, FieldView};

/// In place of a secret in a [`Configuration`]: the one that is stored.
pub const STORED_SECRET: &str = watchword_core::history::secret::HIDDEN;

/// The largest configuration file, in bytes. The cluster's limit of 100,000 groups takes a tenth of it.
pub const CONFIGURATION_BYTES_MAX: usize = 128 * 1024 * 1024;
/// The bytes of all files and variables that such a file refers to.
pub const REFERENCED_BYTES_MAX: usize = 64 * 1024 * 1024;

/// For each section, such as `applications`, its records by name. A record has the fields of the
/// operation that adds it.
pub type Configuration = BTreeMap<String, BTreeMap<String, Value>>;

operations! {
    tag: "Settings";
    service: Overall;

    /// Export the configuration, without its secrets.
    ExportConfiguration: GET "/configuration" {
        audience: Needs(SeeSettings),
        answer: Json<ConfigurationExport>,
    }

    /// Make the cluster match a configuration.
    ApplyConfiguration: POST "/configuration" {
        audience: Needs(EditSettings),
        influence: Everybody,
        slow: true,
        query: DryRun,
        body: WholeConfiguration<ConfigurationSpec>,
        answer: Json<ConfigurationPlan>,
    }
}

/// The configuration of a cluster.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ConfigurationExport {
    /// Records by section and name, without the fields that have their defaults. Each secret is
    /// `(secret)`.
    pub configuration: Configuration,
    /// The sections that the caller may not see.
    pub omitted: Vec<String>,
}

/// A configuration to apply. The caller needs the permissions to view and edit each of its sections.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ConfigurationSpec {
    /// Records by section and name. Absent sections stay as they are, and absent fields get their
    /// defaults. `(secret)` keeps a stored secret.
    pub configuration: Configuration,
    /// Whether to delete the records of these sections that it does not list.
    #[serde(default)]
    pub delete: bool,
    /// The records, each as `SECTION.NAME`, that are applied although this gives back access that
    /// was taken away later.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub overwrite: Vec<String>,
    /// The `digest` of a plan. Nothing is applied unless the changes are exactly those.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub plan: Option<String>,
}

/// What a configuration changes, or would change.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct ConfigurationPlan {
    /// The changes, in their order.
    pub changes: Vec<ConfigurationChange>,
    /// The records that only `delete` would remove.
    pub unlisted: Vec<ConfigurationRecord>,
    /// Consequences that the changes do not show, such as users who would be disabled.
    pub warnings: Vec<String>,
    /// Whether the changes delete password hashes that an active emergency uses. The command line then asks
    /// for a confirmation.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub needs_confirmation: bool,
    /// Identifies the configuration, its changes, and the records before them.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub digest: String,
}

/// A record of a configuration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ConfigurationRecord {
    /// Its section, such as `applications`.
    pub section: String,
    /// Its name.
    pub name: String,
}

/// The change of one record.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ConfigurationChange {
    /// `create`, `update` or `delete`.
    pub action: ConfigurationAction,
    /// The record.
    pub record: ConfigurationRecord,
    /// The fields that change, with their values in JSON. A setting has one field, without a name.
    pub fields: Vec<FieldView>,
    /// How it widens access, such as by allowing more users or a weaker method.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub widens_access: Vec<String>,
    /// Which later restriction it would undo. The configuration is then refused, unless `overwrite`
    /// names the record.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub conflict: Option<String>,
}

state_words! {
    /// What happens to a record.
    ConfigurationAction {
        /// It is added.
        Create = "create",
        /// It is changed.
        Update = "update",
        /// It is removed. A setting returns to its default.
        Delete = "delete",
    }
}
