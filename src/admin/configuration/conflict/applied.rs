//! A record as a file has last left it: a digest of each value, and of each item of its lists.
//!
//! The digests have a key, because some values are secrets. They name groups and users by their ids, so that a
//! rename hides no change.

use serde_json::{Value, json};
use watchword_admin_kit::find::find_user;
use watchword_admin_kit::{AdminError, Result};
use watchword_core::command::AppliedRecord;
use watchword_core::settings::Settings;
use watchword_keys::FingerprintKey;

use crate::configuration::document;
use crate::configuration::reference::rename_groups;
use crate::configuration::section::{Records, Section};

type Digest = [u8; 8];

/// How many earlier versions of a record are recognised.
const VERSIONS_MAX: usize = 16;
/// A record must fit into one entry. No record has nearly as many values.
const VALUES_MAX: usize = 10_000;
/// Lists of what is allowed. Removing an item gives nothing back, unless it is the last.
const ALLOW_LISTS: [&str; 6] =
    ["allowed_groups", "trusted_networks", "addresses", "permissions", "roles", "lookup_accounts"];

/// Makes the digests of one section.
pub(super) struct Digests<'a> {
    pub(super) key: &'a FingerprintKey,
    pub(super) records: &'a Records<'a>,
    pub(super) section: Section,
}

impl Digests<'_> {
    /// The keys under which the state keeps the record `name`, the most exact one first.
    pub(super) fn places(&self, name: &str) -> Result<Vec<[u8; 16]>> {
        let names = match self.section {
            // A deleted group has only its name.
            Section::Groups => self.group_id(name).into_iter().chain([name.to_owned()]).collect(),
            Section::Administrators => vec![find_user(&self.records.state, name)?.0.to_string()],
            Section::Settings => {
                vec![self.setting_with_group_id(name).unwrap_or_else(|| name.to_owned())]
            }
            _ => vec![self.records.stored_name(self.section, name)],
        };
        let section = self.section.name().as_bytes();
        let place =
            |name: &String| Ok(self.key.fingerprint("record", &[section, name.as_bytes()])?.0);
        names.iter().map(place).collect()
    }

    /// The record `name` as it is, after a file that has `given` for it.
    pub(super) fn applied(
        &self,
        name: &str,
        given: Option<&Value>,
        earlier: Option<&AppliedRecord>,
    ) -> Result<AppliedRecord> {
        let record = self.described(self.records, name)?;
        let mut values = Vec::new();
        for (field, value) in document::fields(record.as_ref()) {
            for item in items(Some(&value)) {
                values.push(self.digest(&field, item)?);
            }
            if value.as_array().is_some_and(|list| list.len() > 1) {
                values.push(self.digest(&field, value)?);
            }
        }
        values.sort_unstable();
        values.truncate(VALUES_MAX);
        let version = self.version(given)?;
        let others =
            earlier.iter().flat_map(|it| it.versions.iter().copied()).filter(|it| *it != version);
        let versions = std::iter::once(version).chain(others).take(VERSIONS_MAX).collect();
        Ok(AppliedRecord { values: values.into(), versions })
    }

    /// Whether a file has said `given` before, and another one has said something else since.
    pub(super) fn is_superseded(
        &self,
        given: Option<&Value>,
        applied: &AppliedRecord,
    ) -> Result<bool> {
        let version = self.version(given)?;
        Ok(applied.versions.iter().skip(1).any(|earlier| *earlier == version))
    }

    /// Those of `fields` in which the plan undoes what has happened since the record was `applied`.
    pub(super) fn undone_fields(
        &self,
        before: &Records<'_>,
        name: &str,
        fields: &[String],
        applied: &AppliedRecord,
    ) -> Result<Vec<String>> {
        let old = self.described(before, name)?;
        let new = self.described(self.records, name)?;
        let old = document::fields(old.as_ref());
        let new = document::fields(new.as_ref());
        let mut undone = Vec::new();
        for field in fields {
            if self.undoes(field, old.get(field), new.get(field), applied)? {
                undone.push(field.clone());
            }
        }
        Ok(undone)
    }

    /// Whether going from `old` to `new` brings back what a file had applied, or drops what came later.
    fn undoes(
        &self,
        field: &str,
        old: Option<&&Value>,
        new: Option<&&Value>,
        applied: &AppliedRecord,
    ) -> Result<bool> {
        let was_applied = |item: &Value| {
            self.digest(field, item).map(|digest| applied.values.binary_search(&digest).is_ok())
        };
        let old_items = items(old);
        let new_items = items(new);
        for added in new_items.iter().filter(|item| !old_items.contains(item)) {
            if was_applied(added)? {
                return Ok(true);
            }
        }
        let is_allow_list = field.rsplit('.').next().is_some_and(|it| ALLOW_LISTS.contains(&it));
        let is_new_secret = new.is_some_and(|value| document::is_secret(value));
        if is_new_secret || (is_allow_list && !new_items.is_empty()) {
            return Ok(false);
        }
        for dropped in old_items.iter().filter(|item| !new_items.contains(item)) {
            if !was_applied(dropped)? {
                return Ok(true);
            }
        }
        // In some lists, the first match counts.
        let is_reordered = old_items.len() > 1
            && old_items.len() == new_items.len()
            && old_items.iter().all(|item| new_items.contains(item));
        match old {
            Some(list) if is_reordered => Ok(!was_applied(list)?),
            _ => Ok(false),
        }
    }

    fn described(&self, records: &Records<'_>, name: &str) -> Result<Option<Value>> {
        let named = Digests { key: self.key, records, section: self.section };
        Ok(records.full(self.section, name)?.map(|record| named.with_group_ids(record)))
    }

    fn version(&self, given: Option<&Value>) -> Result<Digest> {
        self.digest("", &json!(given.cloned().map(|record| self.with_group_ids(record))))
    }

    fn with_group_ids(&self, mut record: Value) -> Value {
        rename_groups(self.section, &mut record, self.records.dictionary, &mut |it| {
            self.group_id(it)
        });
        record
    }

    fn setting_with_group_id(&self, key: &str) -> Option<String> {
        let group = Settings::group_of(key)?;
        Some(format!("{}{}", key.strip_suffix(group)?, self.group_id(group)?))
    }

    fn group_id(&self, name: &str) -> Option<String> {
        self.records.state.group_by_name(name).map(|(id, _)| id.to_string())
    }

    fn digest(&self, field: &str, value: &Value) -> Result<Digest> {
        let text = value.to_string();
        let fingerprint = self.key.fingerprint("value", &[field.as_bytes(), text.as_bytes()])?;
        fingerprint.0.first_chunk().copied().ok_or(AdminError::UnexpectedResult)
    }
}

/// The items of a list, or the one value.
fn items<'a>(value: Option<&&'a Value>) -> Vec<&'a Value> {
    match value.copied() {
        Some(Value::Array(items)) => items.iter().collect(),
        other => Vec::from_iter(other),
    }
}
