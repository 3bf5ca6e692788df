//! Checks the response to each request of the script against the OpenAPI document that the node serves.

use serde_json::Value;

use super::script::{Script, lines};
use crate::harness::{Call, flow_of_three};

/// Keywords that restrict nothing, or only the characters of a text. tests/contract.sh checks patterns.
const ANNOTATIONS: &str =
    "description title format pattern default examples deprecated readOnly writeOnly";

/// Where `value` breaks `schema`. It panics at a keyword that it does not know.
fn violations(document: &Value, schema: &Value, value: &Value, at: &str) -> Vec<String> {
    let Some(keywords) = schema.as_object() else {
        return if *schema == true { Vec::new() } else { vec![format!("{at} is not allowed")] };
    };
    let check = |schema: &Value, value: &Value, at: &str| violations(document, schema, value, at);
    let items = value.as_array().map_or(&[][..], Vec::as_slice);
    let fields = || value.as_object().into_iter().flatten();
    let length = value.as_str().map(|text| text.chars().count() as u64);
    let mut found = Vec::new();
    for (keyword, rule) in keywords {
        let listed = rule.as_array().map_or(std::slice::from_ref(rule), Vec::as_slice);
        let fitting = || listed.iter().filter(|form| check(form, value, at).is_empty()).count();
        let holds = match keyword.as_str() {
            "$ref" => {
                let target = rule.as_str().and_then(|path| document.pointer(&path[1..]));
                found.extend(check(target.expect("a schema"), value, at));
                true
            }
            "properties" | "additionalProperties" => {
                for (name, field) in fields() {
                    let own = schema["properties"].get(name);
                    let applies =
                        if keyword == "properties" { own } else { own.is_none().then_some(rule) };
                    found.extend(
                        applies
                            .into_iter()
                            .flat_map(|it| check(it, field, &format!("{at}/{name}"))),
                    );
                }
                true
            }
            "items" => {
                found.extend(items.iter().flat_map(|item| check(rule, item, &format!("{at}/*"))));
                true
            }
            "type" => listed.iter().any(|kind| is_of_type(value, kind)),
            "required" => {
                !value.is_object() || listed.iter().all(|name| fields().any(|(own, _)| name == own))
            }
            "enum" => listed.contains(value),
            "const" => rule == value,
            "allOf" => fitting() == listed.len(),
            "anyOf" => fitting() > 0,
            "oneOf" => fitting() == 1,
            "minimum" => !value.is_number() || value.as_f64() >= rule.as_f64(),
            "maximum" => !value.is_number() || value.as_f64() <= rule.as_f64(),
            "minLength" => length.is_none() || length >= rule.as_u64(),
            "maxLength" => length <= rule.as_u64(),
            "minItems" => !value.is_array() || Some(items.len() as u64) >= rule.as_u64(),
            "maxItems" => Some(items.len() as u64) <= rule.as_u64(),
            "uniqueItems" => {
                items.iter().enumerate().all(|(place, item)| !items[..place].contains(item))
            }
            other => {
                ANNOTATIONS.split(' ').any(|known| known == other)
                    || panic!("unknown keyword {other}")
            }
        };
        if !holds {
            found.push(format!("{at}: {value:.200} breaks {keyword}: {rule}"));
        }
    }
    found
}

fn is_of_type(value: &Value, kind: &Value) -> bool {
    match value {
        Value::Null => kind == "null",
        Value::Bool(_) => kind == "boolean",
        Value::Number(number) => kind == "number" || (kind == "integer" && !number.is_f64()),
        Value::String(_) => kind == "string",
        Value::Array(_) => kind == "array",
        Value::Object(_) => kind == "object",
    }
}

#[test]
fn every_response_fits_the_served_openapi_document() {
    flow_of_three(async |at| {
        at.carrier().await;
        let mut script = Script::set_up(&at).await;
        let route = "GET /openapi.json".to_owned();
        let call =
            Call { secret: String::new(), key: "document".to_owned(), route, body: String::new() };
        let document = at.send(&call).await.body;
        let mut wrong = Vec::new();
        let mut checked = 0;
        for line in lines() {
            let call = script.call(&at, &line).await;
            let reply = at.send(&call).await;
            wrong.extend(script.take(&line, &reply));
            if line.operation.is_local() {
                continue;
            }
            let method = line.operation.method.as_str().to_lowercase();
            let responses = &document["paths"][line.operation.path][method]["responses"];
            let statuses = [reply.status.to_string(), format!("{}XX", reply.status / 100)];
            let Some(response) = statuses.iter().find_map(|status| responses.get(status)) else {
                wrong.push(format!("{}: status {} is not documented", call.route, reply.status));
                continue;
            };
            let forms = response["content"].as_object().into_iter().flatten();
            for (_, form) in forms.filter(|(kind, _)| kind.ends_with("json")) {
                wrong.extend(violations(&document, &form["schema"], &reply.body, &call.route));
                checked += 1;
            }
        }
        assert!(wrong.is_empty(), "{}", wrong.join("\n"));
        assert!(checked > 200, "only {checked} responses were checked");
    });
}
