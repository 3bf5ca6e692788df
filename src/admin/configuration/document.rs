//! Records as JSON: defaults, comparison and differences.
//!
//! The description of a stored record has a digest in place of each secret. It never leaves this module's
//! parent: callers see only [`STORED_SECRET`].

use std::collections::BTreeMap;

use data_encoding::HEXLOWER;
use schemars::JsonSchema;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value, json};
use watchword_admin_kit::{AdminError, Result};
use watchword_api::wire::read_json;
use watchword_api::{FieldView, InvalidRequest, STORED_SECRET};
use watchword_core::sha256::sha256;

/// The only key of an object that stands for a secret. No name of a record or field can be like it.
const DIGEST: &str = "\0digest";

/// `fields` without those that are absent.
pub(super) fn of(fields: &impl Serialize) -> Result<Value> {
    let mut value = serde_json::to_value(fields).map_err(|_| AdminError::UnexpectedResult)?;
    prune(&mut value, &Value::is_null);
    Ok(value)
}

/// Reads a record as strictly as the body of a request.
pub(super) fn read<T: DeserializeOwned + JsonSchema>(record: &Value) -> Result<T> {
    read_json(record.to_string().as_bytes()).map_err(|error| {
        let reason = error.reason.trim_start_matches("invalid request body: ");
        // That position is in a text which the caller has never seen.
        let reason =
            reason.rsplit_once(" at line 1 column ").map_or(reason, |(it, _)| it).to_owned();
        InvalidRequest { reason, ..error }.into()
    })
}

/// The same for a request that has the record's name among its fields.
pub(super) fn read_named<T: DeserializeOwned + JsonSchema>(
    name: &str,
    record: &Value,
) -> Result<T> {
    let mut fields: Map<String, Value> = read(record)?;
    if fields.insert("name".to_owned(), name.into()).is_some() {
        return Err(AdminError::field("name", "unknown field `name`; the name is in the heading"));
    }
    read(&fields.into())
}

/// Removes the fields for which `is_absent`, at any depth.
pub(super) fn prune(value: &mut Value, is_absent: &dyn Fn(&Value) -> bool) {
    match value {
        Value::Object(fields) => {
            fields.retain(|_, value| !is_absent(value));
            fields.values_mut().for_each(|value| prune(value, is_absent));
        }
        Value::Array(items) => items.iter_mut().for_each(|item| prune(item, is_absent)),
        _ => {}
    }
}

/// Whether it is an empty list or text.
pub(super) fn is_empty(value: &Value) -> bool {
    value.as_array().is_some_and(Vec::is_empty) || value == ""
}

/// Sets the field `name` of the object at `pointer`, if there is one.
pub(super) fn set(record: &mut Value, pointer: &str, name: &str, value: Value) {
    if let Some(Value::Object(fields)) = record.pointer_mut(pointer) {
        fields.insert(name.to_owned(), value);
    }
}

/// Takes that field out.
pub(super) fn take(record: &mut Value, pointer: &str, name: &str) -> Option<Value> {
    record.pointer_mut(pointer)?.as_object_mut()?.remove(name)
}

/// Stands for a stored secret.
pub(super) fn secret(content: impl AsRef<[u8]>) -> Value {
    secret_with_digest(sha256(content))
}

/// The same for a secret of which only the SHA-256 digest is stored.
pub(super) fn secret_with_digest(digest: [u8; 32]) -> Value {
    json!({ DIGEST: HEXLOWER.encode(&digest) })
}

pub(super) fn is_secret(value: &Value) -> bool {
    value.get(DIGEST).is_some()
}

/// A description as callers may see it.
pub(super) fn without_secrets(value: Value) -> Value {
    match value {
        value if is_secret(&value) => STORED_SECRET.into(),
        Value::Object(fields) => {
            fields.into_iter().map(|(name, value)| (name, without_secrets(value))).collect()
        }
        Value::Array(items) => items.into_iter().map(without_secrets).collect(),
        other => other,
    }
}

/// `given`, with the fields of `defaults` that it lacks.
pub(super) fn with_defaults(given: &Value, defaults: Value) -> Value {
    // `read` takes an empty array for an empty object.
    if defaults.is_object() && given.as_array().is_some_and(Vec::is_empty) {
        return defaults;
    }
    let (Value::Object(given), Value::Object(mut fields)) = (given, defaults) else {
        return given.clone();
    };
    for (name, value) in given.iter().filter(|(_, value)| !value.is_null()) {
        let default = fields.remove(name).unwrap_or_default();
        fields.insert(name.clone(), with_defaults(value, default));
    }
    fields.into()
}

/// The inverse of [`with_defaults`].
pub(super) fn without_defaults(record: Value, defaults: &Value) -> Value {
    let Value::Object(fields) = record else { return record };
    let differing = fields.into_iter().filter_map(|(name, value)| match defaults.get(&name) {
        Some(default) if *default == value => None,
        Some(default) => Some((name, without_defaults(value, default))),
        None => Some((name, value)),
    });
    differing.collect()
}

/// Whether `wanted` says exactly what is `stored`. If not, it may still mean the same.
pub(super) fn matches(wanted: &Value, stored: &Value) -> bool {
    match (wanted, stored) {
        (Value::String(text), _) if is_secret(stored) => {
            text == STORED_SECRET || secret(text) == *stored
        }
        (Value::Object(wanted), Value::Object(stored)) => {
            let is_stored =
                |(name, value)| stored.get::<String>(name).is_some_and(|it| matches(value, it));
            wanted.len() == stored.len() && wanted.iter().all(is_stored)
        }
        (Value::Array(wanted), Value::Array(stored)) => {
            wanted.len() == stored.len()
                && wanted.iter().zip(stored).all(|(one, it)| matches(one, it))
        }
        _ => wanted == stored,
    }
}

/// `wanted` without the fields that keep a secret of `stored`: an edit keeps what it leaves out.
pub(super) fn without_kept(wanted: Value, stored: &Value) -> Result<Value> {
    let Value::Object(fields) = wanted else { return Ok(wanted) };
    let mut rest = Map::new();
    for (name, value) in fields {
        let stored = stored.get(&name).unwrap_or(&Value::Null);
        let is_in_list =
            value.as_array().is_some_and(|all| all.iter().any(|it| it == STORED_SECRET));
        if value != STORED_SECRET && !is_in_list {
            rest.insert(name, without_kept(value, stored)?);
        } else if !matches(&value, stored) {
            let reason =
                format!("{name}: there is no stored secret that can be kept here; supply it");
            return Err(AdminError::field(&name, reason));
        }
    }
    Ok(rest.into())
}

/// The fields that differ, with dots between the parts of their names.
pub(super) fn differences(before: Option<&Value>, after: Option<&Value>) -> Vec<FieldView> {
    let [before, after] = [before, after].map(fields);
    let shown = |value: Option<&&Value>| value.map(|it| without_secrets((*it).clone()).to_string());
    let names = before.keys().chain(after.keys().filter(|name| !before.contains_key(*name)));
    let changed = names.filter(|name| before.get(*name) != after.get(*name));
    let view = |name: &String| FieldView {
        field: name.clone(),
        before: shown(before.get(name)),
        after: shown(after.get(name)),
    };
    changed.map(view).collect()
}

/// The fields of `record`, with dots between the parts of their names. A setting has one, without a name.
pub(super) fn fields(record: Option<&Value>) -> BTreeMap<String, &Value> {
    let mut found = BTreeMap::new();
    if let Some(record) = record {
        flatten(String::new(), record, &mut found);
    }
    found
}

fn flatten<'a>(path: String, value: &'a Value, found: &mut BTreeMap<String, &'a Value>) {
    match value.as_object().filter(|it| !is_secret(value) && (path.is_empty() || !it.is_empty())) {
        Some(fields) => {
            let dot = if path.is_empty() { "" } else { "." };
            fields.iter().for_each(|(name, it)| flatten(format!("{path}{dot}{name}"), it, found));
        }
        None => drop(found.insert(path, value)),
    }
}
