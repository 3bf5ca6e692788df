//! The OpenAPI document, in versions 3.1 and 3.0. It is made from the declarations and their types,
//! so it cannot say anything else than the code does.

#[cfg(test)]
mod compatibility;
mod entry;
pub(crate) mod schema;
mod simplify;

use std::collections::{BTreeMap, BTreeSet};

pub(crate) use entry::OperationEntry;
use schemars::generate::SchemaSettings;
use serde_json::{Map, Value, json};
use simplify::{be_plain, name_choices};

use crate::{Declaration, SDK_PATH, declarations};

/// Ends the name of a schema for what is sent, if what is answered has another.
const SENT: &str = "Sent";

/// The version of OpenAPI. Some generators of clients read only the older one.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum OpenApiVersion {
    /// 3.0.3.
    V3_0,
    /// 3.1.0.
    V3_1,
}

impl OpenApiVersion {
    fn settings(self) -> SchemaSettings {
        match self {
            Self::V3_0 => SchemaSettings::openapi3(),
            Self::V3_1 => SchemaSettings::draft2020_12(),
        }
        .with(|settings| {
            settings.definitions_path = "/components/schemas".into();
            settings.meta_schema = None;
            be_plain(settings);
        })
    }

    fn name(self) -> &'static str {
        match self {
            Self::V3_0 => "3.0.3",
            Self::V3_1 => "3.1.0",
        }
    }
}

/// The OpenAPI document of all operations but the local ones.
pub fn openapi(version: OpenApiVersion) -> Value {
    let operations: Vec<_> = declarations().into_iter().filter(|one| !one.is_local()).collect();
    let mut sent = version.settings().for_deserialize().into_generator();
    let mut answered = version.settings().for_serialize().into_generator();
    let (mut paths, mut cleared) = (Map::new(), BTreeMap::new());
    for operation in &operations {
        let described = OperationEntry::new(&mut sent, &mut answered, &mut cleared).of(operation);
        let path = paths.entry(operation.path).or_insert_with(|| json!({}));
        if let Some(path) = path.as_object_mut() {
            path.insert(operation.method.as_str().to_ascii_lowercase(), described);
        }
    }
    let mut schemas = answered.take_definitions(true);
    let mut sent = sent.take_definitions(true);
    cleared.iter().for_each(|(name, blank)| allow_null(&mut sent, name, blank, version));
    sent.values_mut().for_each(close);
    // What is answered always has all fields; what is sent need not. Such a record has two schemas.
    let differs = |(name, schema): (&String, &Value)| {
        schemas.get(name).is_some_and(|other| other != schema).then(|| name.clone())
    };
    let twice: BTreeSet<_> = sent.iter().filter_map(differs).collect();
    let bodies = paths.values_mut().filter_map(Value::as_object_mut).flat_map(Map::values_mut);
    bodies.filter_map(|one| one.get_mut("requestBody")).for_each(|body| rename(body, &twice));
    sent.values_mut().for_each(|schema| rename(schema, &twice));
    for (name, schema) in sent {
        let name = if twice.contains(&name) { format!("{name}{SENT}") } else { name };
        schemas.insert(name, schema);
    }
    name_choices(&mut schemas);
    schemas.insert("Problem".to_owned(), problem());
    json!({
        "openapi": version.name(),
        "info": {
            "title": "Watchword",
            "version": "1",
            "description": "The Watchword REST API supports the same operations as the command line. You can \
             send requests to any node.",
        },
        "servers": [{ "url": SDK_PATH }],
        "security": [{ "key": [] }, { "basic": [] }],
        "tags": tags(&operations),
        "paths": paths,
        "components": {
            "schemas": schemas,
            "securitySchemes": {
                "key": {
                    "type": "http",
                    "scheme": "bearer",
                    "description": "An API key created with `watchword key add`, or a session token.",
                },
                "basic": {
                    "type": "http",
                    "scheme": "basic",
                    "description": "Use an API key as the password. The username is ignored.",
                },
            },
        },
    })
}

/// Allows `null` in the fields whose values `blank` has.
fn allow_null(
    schemas: &mut Map<String, Value>,
    name: &str,
    blank: &Value,
    version: OpenApiVersion,
) {
    for (field, blank) in blank.as_object().into_iter().flatten() {
        let field = schemas.get_mut(name).and_then(|one| one.get_mut("properties")?.get_mut(field));
        let Some(field) = field else { continue };
        let inner = field.get("$ref").or_else(|| field.get("allOf")?.get(0)?.get("$ref"));
        let inner = inner.and_then(Value::as_str).and_then(|path| path.rsplit('/').next());
        match inner.map(str::to_owned) {
            Some(inner) if blank.is_object() => allow_null(schemas, &inner, blank, version),
            _ => be_nullable(field, version),
        }
    }
}

fn be_nullable(schema: &mut Value, version: OpenApiVersion) {
    let Some(fields) = schema.as_object_mut() else { return };
    if let Some(Value::Array(words)) = fields.get_mut("enum") {
        words.push(Value::Null);
    }
    if version == OpenApiVersion::V3_0 {
        fields.insert("nullable".to_owned(), json!(true));
    } else if let Some(Value::String(kind)) = fields.get("type") {
        let kinds = json!([kind, "null"]);
        fields.insert("type".to_owned(), kinds);
    } else if fields.contains_key("$ref") {
        let description = fields.remove("description");
        *schema = json!({ "anyOf": [schema.take(), { "type": "null" }] });
        if let Some((fields, description)) = schema.as_object_mut().zip(description) {
            fields.insert("description".to_owned(), description);
        }
    }
}

/// Says that a record has no other fields. A node refuses them, whatever the type says.
fn close(schema: &mut Value) {
    if let Some(record) = schema.as_object_mut().filter(|one| one.contains_key("properties")) {
        record.entry("additionalProperties").or_insert(Value::Bool(false));
    }
}

/// Makes references to the schemas of these names refer to those of what is sent.
fn rename(value: &mut Value, names: &BTreeSet<String>) {
    match value {
        Value::Object(fields) => {
            for (key, field) in fields {
                match field {
                    Value::String(path) if key == "$ref" => {
                        let name = path.rsplit('/').next().unwrap_or_default();
                        if names.contains(name) {
                            path.push_str(SENT);
                        }
                    }
                    field => rename(field, names),
                }
            }
        }
        Value::Array(items) => items.iter_mut().for_each(|item| rename(item, names)),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}

fn tags(operations: &[Declaration]) -> Vec<Value> {
    let mut names: Vec<&str> = Vec::new();
    for operation in operations {
        if !names.contains(&operation.tag) {
            names.push(operation.tag);
        }
    }
    names.into_iter().map(|name| json!({ "name": name })).collect()
}

/// The body of every answer that is no success (RFC 9457).
fn problem() -> Value {
    json!({
        "type": "object",
        "required": ["type", "title", "status", "detail"],
        "properties": {
            "type": {
                "type": "string",
                "description": "A stable, machine-readable identifier of the error type.",
            },
            "title": { "type": "string", "description": "A human-readable summary of the error type." },
            "code": {
                "type": "string",
                "description": "A stable code for the specific cause, such as `no_quorum`. Present if the \
                 error type has several causes.",
            },
            "values": {
                "type": "object",
                "additionalProperties": { "type": "string" },
                "description": "Parameters of `code`, such as `min` for `pin_length`.",
            },
            "status": { "type": "integer", "description": "The HTTP status code." },
            "detail": { "type": "string", "description": "A description of the error and how to resolve it." },
            "pointer": {
                "type": "string",
                "description": "A JSON pointer to the invalid field in the request body.",
            },
            "further_errors": {
                "type": "array",
                "items": {
                    "type": "object",
                    "properties": { "detail": { "type": "string" }, "pointer": { "type": "string" } },
                },
                "description": "The other errors in a configuration.",
            },
        },
    })
}
