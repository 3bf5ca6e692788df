//! Programs were generated from the document of the last release. The present one may only add to it.

use serde_json::{Value, json};

use super::{OpenApiVersion, openapi};

const RELEASED: &str = include_str!("../../../tests/it/released/d1a78b4/openapi.json");

/// What `new` has lost or changed of `old`, as JSON pointers below `at`. Texts for people may change.
fn breaks(old: &Value, new: &Value, at: &str) -> Vec<String> {
    let parent = at.rsplit('/').next().unwrap_or_default();
    match (old, new) {
        (Value::Object(old), Value::Object(new)) => {
            let is_text =
                |name: &str| parent != "properties" && ["description", "summary"].contains(&name);
            let changed = old.iter().filter(|(name, _)| !is_text(name)).flat_map(|(name, old)| {
                breaks(old, new.get(name).unwrap_or(&json!("is gone")), &format!("{at}/{name}"))
            });
            // Anything else that is added to a schema would restrict it.
            let takes_more = ["properties", "schemas", "paths"].contains(&parent) || is_path(at);
            // An object without fields gets `properties` with its first one.
            let is_harmless = |name: &str| takes_more || is_text(name) || name == "properties";
            let added = new.keys().filter(|name| !is_harmless(name) && !old.contains_key(*name));
            changed.chain(added.map(|name| format!("{at}/{name}"))).collect()
        }
        (Value::Array(old), Value::Array(new)) => {
            let is_kept = |old: &&Value| new.iter().any(|new| breaks(old, new, at).is_empty());
            let is_demanded = |new: &Value| new["required"] == true;
            let demands_more = match parent {
                "parameters" => {
                    let count = |all: &[Value]| all.iter().filter(|one| is_demanded(one)).count();
                    count(new) > count(old)
                }
                "required" => new.len() > old.len(),
                _ => false,
            };
            let lost = old.iter().filter(|old| !is_kept(old)).map(|old| format!("{at}: {old}"));
            lost.chain(demands_more.then(|| at.to_owned())).collect()
        }
        (old, new) if old == new => Vec::new(),
        (Value::String(old), Value::String(new)) if parent == "pattern" && has_more(old, new) => {
            Vec::new()
        }
        // A wider range still takes every request of an old program.
        (Value::Number(old), Value::Number(new))
            if (at.contains("Spec/") || at.contains("Edit/"))
                && (parent == "minimum" && new.as_f64() < old.as_f64()
                    || ["maximum", "maxItems"].contains(&parent)
                        && new.as_f64() > old.as_f64()) =>
        {
            Vec::new()
        }
        _ => vec![at.to_owned()],
    }
}

/// Whether both patterns are lists of words, and `new` has all those of `old`.
fn has_more(old: &str, new: &str) -> bool {
    let words = |pattern: &str| {
        let words = pattern.strip_prefix("^(")?.strip_suffix(")$")?.split('|');
        Some(words.map(str::to_owned).collect::<Vec<_>>())
    };
    words(old).zip(words(new)).is_some_and(|(old, new)| old.iter().all(|word| new.contains(word)))
}

/// Whether `at` holds the methods of one path.
fn is_path(at: &str) -> bool {
    let methods = ["/get", "/post", "/put", "/patch", "/delete"];
    let is_method = |method: &&str| at.ends_with(method) || at.contains(&format!("{method}/"));
    at.starts_with("/paths/") && !methods.iter().any(is_method)
}

#[test]
fn the_document_only_adds_to_that_of_the_last_release() {
    let released: Value = serde_json::from_str(RELEASED).expect("JSON");
    assert_eq!(breaks(&released, &openapi(OpenApiVersion::V3_1), ""), Vec::<String>::new());
}

#[test]
fn a_renamed_operation_a_lost_field_and_a_new_demand_are_noticed() {
    let released: Value = serde_json::from_str(RELEASED).expect("JSON");
    let changed = |pointer: &str, value: Value| {
        let mut new = released.clone();
        *new.pointer_mut(pointer).expect("a part of the document") = value;
        breaks(&released, &new, "").len()
    };
    assert_eq!(changed("/paths/~1users/get/operationId", json!("find_users")), 1);
    assert_eq!(changed("/components/schemas/PinView/properties", json!({})), 1);
    assert_eq!(changed("/components/schemas/BlockSpec/required", json!(["reason", "seconds"])), 1);
    let restricted = json!({ "type": "string", "maxLength": 4 });
    assert_eq!(changed("/components/schemas/PinView/properties/pin", restricted), 1);
    let method = "/components/schemas/AccountEdit/properties/method/pattern";
    assert_eq!(changed(method, json!("^(app|call|text|any)$")), 1);
    assert_eq!(
        changed("/components/schemas/InvitationSpec/properties/seconds/maximum", json!(61)),
        1
    );
    assert_eq!(changed("/paths/~1users/get/summary", json!("Find users")), 0);
}
