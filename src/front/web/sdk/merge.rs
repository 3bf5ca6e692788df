//! Changes of records: `PATCH` merges (RFC 7396), and `PUT` replaces.
//!
//! In a `PATCH`, `null` takes a value away. In a `PUT`, so does a field that is missing. Secrets stay in
//! both cases, because nobody can read them and send them back. So does what decides how safe a login
//! is, such as who checks the password.

use axum::extract::{FromRequest, Request};
use schemars::JsonSchema;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};
use watchword_admin::{ClientEdit, UserEdit};

use super::super::error::ApiError;
use super::super::request::{read_json, read_value};
use super::super::route::Reads;
use super::describe::{Argument, Sketch};

/// What a `PATCH` sends.
pub(super) struct Patch<T>(pub(super) T);

/// What a `PUT` sends.
pub(super) struct Put<T>(pub(super) T);

/// A change whose values can be taken away.
pub(super) trait Blank: Serialize + DeserializeOwned {
    /// The change that takes away all that can be.
    fn blank() -> Self;
}

impl Blank for UserEdit {
    fn blank() -> Self {
        watchword_api::Blank::blank()
    }
}

impl Blank for ClientEdit {
    fn blank() -> Self {
        watchword_api::Blank::blank()
    }
}

/// The fields of a blank record that have a value.
fn blank<T: Blank>() -> Result<Value, ApiError> {
    let blank = serde_json::to_value(T::blank());
    blank.map(without_nulls).map_err(|error| ApiError::invalid(error.to_string()))
}

/// The same without the fields that are `null`.
pub fn without_nulls(value: Value) -> Value {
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

/// Reads a change. With `fills`, it takes away what it does not name.
fn change<T: Blank>(mut sent: Value, fills: bool) -> Result<T, ApiError> {
    let mut cleared = Ok(());
    if let Value::Object(fields) = &mut sent {
        let blank = blank::<T>()?;
        cleared = clear(fields, &blank, "");
        if fills {
            fill(fields, blank);
        }
    }
    // This refuses fields that do not exist, also those that are `null`.
    let read = read_value(&sent)?;
    cleared.map(|()| read).map_err(|at| {
        let name = at.rsplit('/').next().unwrap_or_default();
        let reason = format!("{name} cannot be taken away; leave it out to keep it");
        ApiError::invalid(reason).at(at)
    })
}

impl<T: Blank, S: Send + Sync> FromRequest<S> for Patch<T> {
    type Rejection = ApiError;

    async fn from_request(request: Request, _: &S) -> Result<Self, ApiError> {
        change(read_json(request).await?, false).map(Self)
    }
}

impl<T: Blank, S: Send + Sync> FromRequest<S> for Put<T> {
    type Rejection = ApiError;

    async fn from_request(request: Request, _: &S) -> Result<Self, ApiError> {
        change(read_json(request).await?, true).map(Self)
    }
}

impl<T> Reads for Patch<T> {
    const BODY: bool = true;
}

impl<T> Reads for Put<T> {
    const BODY: bool = true;
}

impl<T: Blank + JsonSchema> Argument for Patch<T> {
    fn sketch(sketch: &mut Sketch<'_>) {
        sketch.clears::<T>(blank::<T>().unwrap_or_default());
        sketch.takes_json::<T>("Fields that are left out stay. `null` takes a value away.");
    }
}

impl<T: Blank + JsonSchema> Argument for Put<T> {
    fn sketch(sketch: &mut Sketch<'_>) {
        sketch.clears::<T>(blank::<T>().unwrap_or_default());
        sketch
            .takes_json::<T>("Values that are left out are taken away, except names, secrets and what decides how safe a login is.");
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn cleared(mut sent: Value) -> Result<Value, Option<String>> {
        change::<UserEdit>(sent.clone(), false).map_err(|error| error.pointer())?;
        let blank = blank::<UserEdit>().unwrap_or_else(|_| panic!("a blank record"));
        clear(sent.as_object_mut().expect("an object"), &blank, "").map_err(Some)?;
        Ok(sent)
    }

    #[test]
    fn null_takes_a_value_away_where_there_can_be_none() {
        let sent = json!({ "mail": null, "groups": null, "full_name": "Jo" });
        let meant = json!({ "mail": "", "groups": [], "full_name": "Jo" });
        assert_eq!(cleared(sent), Ok(meant));
        assert_eq!(cleared(json!({ "enabled": null })), Err(Some("/enabled".to_owned())));
        let unknown = read_value::<UserEdit>(&json!({ "size": {} })).map(|_| ());
        assert!(unknown.is_err_and(|error| error.message().contains("unknown field")));
        assert_eq!(cleared(json!({ "size": null })), Err(Some("/size".to_owned())));
    }

    #[test]
    fn a_put_takes_away_what_it_does_not_name() {
        let Ok(Value::Object(mut sent)) = cleared(json!({ "mail": "jo@example.org" })) else {
            panic!("an object")
        };
        fill(&mut sent, blank::<UserEdit>().unwrap_or_else(|_| panic!("a blank record")));
        assert_eq!((&sent["mail"], &sent["full_name"]), (&json!("jo@example.org"), &json!("")));
        assert!(!sent.contains_key("password") && !sent.contains_key("username"));
    }
}
