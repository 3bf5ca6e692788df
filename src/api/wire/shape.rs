//! Refuses an array in place of an object, at any depth. serde would take its items for the
//! object's fields, in their order.

use schemars::generate::SchemaSettings;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde_json::Value;

use super::InvalidRequest;
use super::json::{invalid, pointer};

/// Checks the body of a `T`. Its reader reports all other faults.
pub(super) fn check<T: JsonSchema>(sent: &Value) -> Result<(), InvalidRequest> {
    check_against(sent, T::json_schema)
}

fn check_against(
    sent: &Value,
    schema_of: fn(&mut SchemaGenerator) -> Schema,
) -> Result<(), InvalidRequest> {
    // Sign-ins have no arrays, and should not pay for a schema.
    if !has_array(sent) {
        return Ok(());
    }
    let settings = SchemaSettings::default().with(|settings| settings.inline_subschemas = true);
    let schema = schema_of(&mut settings.into_generator());
    misplaced_array(sent, schema.as_value())
        .map_or(Ok(()), |at| Err(invalid("expected an object, found an array", at)))
}

fn has_array(sent: &Value) -> bool {
    sent.is_array() || sent.as_object().is_some_and(|fields| fields.values().any(has_array))
}

/// Returns the JSON pointer of the first one.
fn misplaced_array(sent: &Value, schema: &Value) -> Option<String> {
    let found = match sent {
        // PHP sends an empty object as an empty array.
        Value::Array(items) if !items.is_empty() && is_object(schema) => Some(String::new()),
        Value::Array(items) => items.iter().enumerate().find_map(|(index, item)| {
            misplaced_array(item, schema.get("items")?).map(|rest| format!("/{index}{rest}"))
        }),
        Value::Object(fields) => fields.iter().find_map(|(name, field)| {
            let named = schema.get("properties").and_then(|all| all.get(name));
            let schema = named.or_else(|| schema.get("additionalProperties"))?;
            misplaced_array(field, schema).map(|rest| pointer(name) + &rest)
        }),
        _ => return None,
    };
    let forms = ["oneOf", "anyOf", "allOf"].iter().filter_map(|key| schema.get(key)?.as_array());
    found.or_else(|| forms.flatten().find_map(|form| misplaced_array(sent, form)))
}

fn is_object(schema: &Value) -> bool {
    match &schema["type"] {
        Value::Array(kinds) => kinds.iter().any(|kind| kind == "object"),
        kind => kind == "object",
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{ClientEdit, SharedPolicyEdit, SourceEdit};

    fn refused_at<T: JsonSchema>(body: &str) -> Option<String> {
        check::<T>(&body.parse().expect("JSON")).err().map(|refusal| refusal.pointer)
    }

    #[test]
    fn an_array_for_an_object_is_refused_at_any_depth() {
        for (found, expected) in [
            (refused_at::<SharedPolicyEdit>(r#"["name"]"#), ""),
            (refused_at::<SharedPolicyEdit>(r#"{"rules": [false]}"#), "/rules"),
            (refused_at::<SourceEdit>(r#"{"rules": [{}, [null]]}"#), "/rules/1"),
            (refused_at::<ClientEdit>(r#"{"protocol": {"radius": [null]}}"#), "/protocol/radius"),
        ] {
            assert_eq!(found.as_deref(), Some(expected));
        }
    }

    #[test]
    fn expected_and_empty_arrays_pass() {
        for body in ["[]", r#"{"rules": []}"#, r#"{"rules": {"trusted_networks": ["::1"]}}"#] {
            assert_eq!(refused_at::<SharedPolicyEdit>(body), None, "{body}");
        }
    }
}
