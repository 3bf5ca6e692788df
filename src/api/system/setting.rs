//! The settings of the cluster.

use std::collections::BTreeMap;

use data_encoding::BASE64;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_core::settings::PICTURES;

use crate::DryRun;
use crate::operation::operations;
use crate::wire::{Items, Json};

operations! {
    tag: "Settings";
    service: ClusterSettings;

    /// List settings.
    ListSettings: GET "/settings" {
        audience: Needs(SeeSettings),
        answer: Json<SettingsView>,
    }

    /// Change settings, all or none.
    EditSettings: PATCH "/settings" {
        id: "try_or_edit_settings",
        audience: Needs(EditSettings),
        influence: Everybody,
        query: DryRun,
        body: Json<SettingsEdit>,
        answer: Json<SettingsView>,
    }

    /// List the latest changes of settings.
    ListSettingsHistory: GET "/settings/history" {
        audience: Needs(SeeSettings),
        answer: Items<SettingsChangeView>,
    }

    /// Go back to earlier settings.
    RollBackSettings: POST "/settings/rollback/{revision}" {
        audience: Needs(EditSettings),
        influence: Everybody,
        path: { revision: u64 },
        answer: Json<SettingsView>,
    }
}

/// Changes to settings: key and text of the new value; `None` goes back to the default.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SettingsEdit {
    /// The changes, by key. `None` restores the default.
    pub changes: BTreeMap<String, Option<String>>,
    /// Only if the settings still have this revision.
    #[serde(default)]
    pub if_revision: Option<u64>,
}

/// All settings.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct SettingsView {
    /// Log index of the last change.
    pub revision: u64,
    /// One row per setting.
    pub settings: Vec<SettingView>,
    /// In the answer to a change or its dry run: what stops working because of it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    /// The log retention that is still in effect, if the settings were shortened in the last 7 days.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retention_hold: Option<RetentionHoldView>,
}

/// A log retention that stays in effect although the settings are shorter.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct RetentionHoldView {
    /// For the sign-in log, in days.
    pub sign_in_days: u64,
    /// For the audit log, in days.
    pub audit_days: u64,
    /// When the settings take effect.
    pub until: String,
}

impl RetentionHoldView {
    /// In words.
    pub fn summary(&self) -> String {
        let Self { sign_in_days, audit_days, until } = self;
        format!(
            "Log retention was shortened. Until {until}, the sign-in log is still kept for \
             {sign_in_days} days and the audit log for {audit_days} days."
        )
    }
}

/// One setting as shown.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct SettingView {
    /// Dotted name.
    pub key: String,
    /// Its value. Only callers who may change settings get the whole of a secret URL.
    pub value: String,
    /// Whether that is the default.
    pub is_default: bool,
    /// The possible values.
    pub range: String,
    /// Its effect.
    pub doc: String,
}

/// One change as shown.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct SettingsChangeView {
    /// The revision that it made.
    pub revision: u64,
    /// The time.
    pub time: String,
    /// The administrator.
    pub by: String,
    /// `key: before -> after`.
    pub changes: Vec<String>,
}

/// The picture in a file, as a setting holds it. `None`: it is neither a PNG nor an SVG picture.
pub fn picture_uri(content: &[u8]) -> Option<String> {
    let [png, svg] = PICTURES;
    let kind = match content.starts_with(b"\x89PNG\r\n") {
        true => png,
        false if String::from_utf8_lossy(content).contains("<svg") => svg,
        false => return None,
    };
    Some(format!("{kind}{}", BASE64.encode(content)))
}
