//! The section `settings`. A record is one value, and only a setting that was set has one.

use serde_json::Value;
use watchword_admin_kit::{AdminError, Result};
use watchword_api::{self as api, DryRun, STORED_SECRET, SettingsEdit, without_secret};
use watchword_core::settings::{self, table};
use watchword_core::state::State;

use super::Put;
use crate::Admin;
use crate::configuration::document;

pub(super) fn names(state: &State) -> Vec<String> {
    let settings = state.settings();
    let general = table().map(|row| row.key).filter(|key| settings.explicit(key).is_some());
    let particular = settings.in_particular().map(|(key, _)| key.to_string());
    general.map(str::to_owned).chain(particular).collect()
}

/// Whether the upgrade set `key`, so that a cluster keeps its one retention period. Earlier files do not list it.
pub(super) fn is_from_upgrade(state: &State, key: &str) -> bool {
    let settings = state.settings();
    let mut changes = settings.history().iter().flat_map(|change| &change.changes);
    key == "audit.days"
        && settings.audit_days() == 0
        && changes.all(|(changed, ..)| **changed != *key)
}

pub(super) fn describe(state: &State, key: &str) -> Option<Value> {
    Some(match state.settings().explicit(key)? {
        settings::Value::Integer(number) => (*number).into(),
        settings::Value::Text(text) if without_secret(key, text) != **text => {
            document::secret(&**text)
        }
        settings::Value::Text(text) => (&**text).into(),
    })
}

pub(super) async fn put(admin: &Admin, put: Put<'_>) -> Result<()> {
    let text = match put.wanted {
        Value::String(text) if text == STORED_SECRET => {
            return Err(AdminError::invalid("there is no stored secret to keep; supply it"));
        }
        Value::String(text) => text,
        Value::Number(number) => number.to_string(),
        _ => return Err(AdminError::invalid("expected a number or a string")),
    };
    set(admin, put.name.to_owned(), Some(text)).await
}

/// `None` is the default.
pub(super) async fn set(admin: &Admin, key: String, value: Option<String>) -> Result<()> {
    let body = SettingsEdit { changes: [(key, value)].into(), if_revision: None };
    admin.call(api::EditSettings { query: DryRun::default(), body }).await.map(drop)
}
