//! Changes of records: `PATCH` merges (RFC 7396), and `PUT` replaces.
//!
//! In a `PATCH`, `null` takes a value away. In a `PUT`, so does a field that is missing. Secrets stay in
//! both cases, because nobody can read them and send them back. So does what decides how safe a login
//! is, such as who checks the password.

use std::marker::PhantomData;

use schemars::JsonSchema;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

use super::json::decode;
use super::{BodyFormat, InvalidRequest, limit, shape};
use crate::openapi::OperationEntry;

/// A change in JSON. Fields that are left out stay, and `null` takes a value away.
pub struct Patch<T>(PhantomData<T>);

/// A change in JSON that takes away the values that it leaves out.
pub struct Put<T>(PhantomData<T>);

/// A change whose values can be taken away. In Rust, `None` always leaves a field out.
pub trait Blank: Serialize + DeserializeOwned + JsonSchema {
    /// The change that takes away all that can be taken away.
    fn blank() -> Self;
}

impl<T: Blank> BodyFormat for Patch<T> {
    type Value = T;

    fn write(change: &T) -> serde_json::Result<Vec<u8>> {
        serde_json::to_vec(&named_fields(change)?)
    }

    fn read(body: &[u8]) -> Result<T, InvalidRequest> {
        read_change(body, false)
    }

    fn describe(entry: &mut OperationEntry<'_>) {
        entry.nullable::<T>(named_fields(&T::blank()).unwrap_or_default());
        entry.body::<T>("Omitted fields are unchanged. Set a field to `null` to clear it.");
    }
}

impl<T: Blank> BodyFormat for Put<T> {
    type Value = T;

    fn write(change: &T) -> serde_json::Result<Vec<u8>> {
        Patch::write(change)
    }

    fn read(body: &[u8]) -> Result<T, InvalidRequest> {
        read_change(body, true)
    }

    fn describe(entry: &mut OperationEntry<'_>) {
        entry.nullable::<T>(named_fields(&T::blank()).unwrap_or_default());
        entry.body::<T>(
            "Omitted fields are cleared, except for names, secrets and settings that affect \
             sign-in security.",
        );
    }
}

/// Reads a change. If it `replaces`, it takes away what it does not name.
fn read_change<T: Blank>(body: &[u8], replaces: bool) -> Result<T, InvalidRequest> {
    limit::check(body)?;
    let (mut sent, mut cleared) = (decode::<Value>(body)?, Ok(()));
    shape::check::<T>(&sent)?;
    if let Value::Object(fields) = &mut sent {
        let blank = named_fields(&T::blank()).map_err(InvalidRequest::unencodable)?;
        cleared = clear(fields, &blank, "");
        if replaces {
            fill(fields, blank);
        }
    }
    // This refuses fields that do not exist, also those that are `null`.
    let change = decode(sent.to_string().as_bytes())?;
    cleared.map(|()| change).map_err(|pointer| {
        let name = pointer.rsplit('/').next().unwrap_or_default();
        let reason = format!("{name} cannot be cleared; omit it to keep the current value");
        InvalidRequest { pointer, ..InvalidRequest::new(reason) }
    })
}

/// The fields of a change that have a value.
fn named_fields(change: &impl Serialize) -> serde_json::Result<Value> {
    serde_json::to_value(change).map(without_nulls)
}

/// The same without the fields that are `null`.
fn without_nulls(value: Value) -> Value {
    match value {
        Value::Object(fields) => {
            let kept = fields.into_iter().filter(|(_, value)| !value.is_null());
            Value::Object(kept.map(|(name, value)| (name, without_nulls(value))).collect())
        }
        Value::Array(items) => Value::Array(items.into_iter().map(without_nulls).collect()),
        other => other,
    }
}

/// Puts the blank value in place of each `null`. Returns where there can be none, as a JSON pointer.
fn clear(sent: &mut Map<String, Value>, blank: &Value, at: &str) -> Result<(), String> {
    for (name, value) in sent {
        let (blank, at) = (blank.get(name), format!("{at}/{name}"));
        match (value, blank) {
            (value @ Value::Null, Some(blank)) => *value = blank.clone(),
            (Value::Null, None) => return Err(at),
            (Value::Object(fields), Some(blank)) => clear(fields, blank, &at)?,
            _ => {}
        }
    }
    Ok(())
}

/// Adds the blank values of fields that are missing.
fn fill(sent: &mut Map<String, Value>, blank: Value) {
    let Value::Object(blank) = blank else { return };
    for (name, blank) in blank {
        match sent.get_mut(&name) {
            Some(Value::Object(fields)) => fill(fields, blank),
            Some(_) => {}
            None => drop(sent.insert(name, blank)),
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::UserEdit;

    /// The fields that a handler gets for this body.
    fn meant<F: BodyFormat<Value = UserEdit>>(sent: Value) -> Result<Value, InvalidRequest> {
        Ok(named_fields(&F::read(sent.to_string().as_bytes())?).expect("JSON"))
    }

    #[test]
    fn null_takes_a_value_away_where_there_can_be_none() {
        let patch = meant::<Patch<UserEdit>>;
        let sent = json!({ "mail": null, "groups": null, "full_name": "Jo" });
        assert_eq!(patch(sent), Ok(json!({ "mail": "", "groups": [], "full_name": "Jo" })));
        assert_eq!(patch(json!({ "enabled": null })).expect_err("refused").pointer, "/enabled");
        assert!(
            patch(json!({ "size": {} })).is_err_and(|error| error.reason.contains("unknown field"))
        );
        assert_eq!(patch(json!({ "size": null })).expect_err("refused").pointer, "/size");
    }

    #[test]
    fn the_items_of_a_list_are_not_taken_for_fields() {
        let refused = meant::<Patch<UserEdit>>(json!(["mo", "Mo"])).expect_err("refused");
        assert_eq!(refused.reason, "invalid request body: expected an object, found an array");
        assert!(meant::<crate::wire::Json<UserEdit>>(json!(["mo"])).is_err());
        assert_eq!(meant::<Patch<UserEdit>>(json!([])), Ok(json!({})));
    }

    #[test]
    fn a_put_takes_away_what_it_does_not_name() {
        let put = meant::<Put<UserEdit>>(json!({ "mail": "jo@example.org" })).expect("a change");
        assert_eq!((&put["mail"], &put["full_name"]), (&json!("jo@example.org"), &json!("")));
        assert!(put.get("password").is_none() && put.get("username").is_none());
    }
}
