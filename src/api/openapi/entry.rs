//! The entry of one operation in the OpenAPI document.

use std::collections::BTreeMap;

use http::{Method, StatusCode};
use schemars::JsonSchema;
use schemars::generate::{SchemaGenerator, SchemaSettings};
use serde_json::{Map, Value, json};

use super::simplify::be_plain;
use crate::{Audience, Declaration};

/// An operation that is being described. Its parameters, body and answer each add their part.
pub struct OperationEntry<'a> {
    /// Schemas of what is sent.
    sent: &'a mut SchemaGenerator,
    /// Schemas of what is answered.
    answered: &'a mut SchemaGenerator,
    /// Changes in which `null` takes a value away: the name of the schema, and the blank values.
    cleared: &'a mut BTreeMap<String, Value>,
    parameters: Vec<Value>,
    body: Option<Value>,
    status: StatusCode,
    /// The answer's fields in the document, apart from its description.
    answer: Map<String, Value>,
    is_versioned: bool,
}

/// What may stand in a path.
pub(crate) trait PathParameter {
    fn schema() -> Value;
}

impl PathParameter for String {
    fn schema() -> Value {
        json!({ "type": "string", "minLength": 1 })
    }
}

impl PathParameter for u64 {
    fn schema() -> Value {
        json!({ "type": "integer", "minimum": 0 })
    }
}

impl<'a> OperationEntry<'a> {
    pub(super) fn new(
        sent: &'a mut SchemaGenerator,
        answered: &'a mut SchemaGenerator,
        cleared: &'a mut BTreeMap<String, Value>,
    ) -> Self {
        let (parameters, body, status, answer, is_versioned) = Default::default();
        Self { sent, answered, cleared, parameters, body, status, answer, is_versioned }
    }

    /// The whole entry.
    pub(super) fn of(mut self, operation: &Declaration) -> Value {
        (operation.describe)(&mut self);
        self.add_headers(operation);
        let mut entry = Map::new();
        let mut add = |name: &str, value| entry.insert(name.to_owned(), value);
        add("operationId", json!(operation.id()));
        add("summary", json!(operation.summary));
        add("tags", json!([operation.tag]));
        add("parameters", json!(self.parameters));
        add("responses", responses(self.status, self.answer));
        if let Some(body) =
            self.body.or_else(|| (operation.method == Method::POST).then(empty_body))
        {
            add("requestBody", body);
        }
        if operation.audience == Audience::Anybody {
            add("security", json!([]));
        }
        if let Some(needs) = operation.needs() {
            let also: String = operation.also.iter().map(|also| format!(", `{also}`")).collect();
            add("description", json!(format!("Required permissions: `{needs}`{also}.")));
            add("x-permission", json!(needs.name()));
        }
        Value::Object(entry)
    }

    fn add_headers(&mut self, operation: &Declaration) {
        if self.is_versioned && !operation.is_safe() {
            self.parameters.push(json!({
                "name": "If-Match",
                "in": "header",
                "description": "The ETag returned by a previous GET request. If it does not match the current \
                 version of the resource, the request fails with status 412.",
                "required": false,
                "schema": { "type": "string", "pattern": "^(\\*|\"[0-9a-f]{32}\")$" },
            }));
        }
        if !operation.is_safe() && operation.needs().is_some() {
            self.parameters.push(json!({
                "name": "Watchword-Ticket",
                "in": "header",
                "description": "A ticket number or justification: one line of UTF-8, up to 256 bytes. The audit \
                 log stores it with each change that the request makes.",
                "required": false,
                "schema": { "type": "string", "maxLength": 256 },
            }));
        }
        // Each sign-in is a new one, also with the same key.
        if operation.method == Method::POST && operation.audience != Audience::Anybody {
            self.parameters.push(json!({
                "name": "Idempotency-Key",
                "in": "header",
                "description": "Identical requests with the same key within ten minutes are processed only \
                 once and return the same response from any node.",
                "required": false,
                "schema": { "type": "string", "minLength": 1, "maxLength": 255 },
            }));
        }
    }

    pub(crate) fn path_parameter<T: PathParameter>(&mut self, name: &str) {
        let schema = match name {
            "language" => json!({ "type": "string", "pattern": "^[a-z]{2}$" }),
            _ => T::schema(),
        };
        self.parameters
            .push(json!({ "name": name, "in": "path", "required": true, "schema": schema }));
    }

    pub(crate) fn query<T: JsonSchema>(&mut self) {
        // Parameters stand by themselves, so nothing may refer to a shared schema.
        let inline = SchemaSettings::draft2020_12().with(|settings| {
            settings.meta_schema = None;
            settings.inline_subschemas = true;
            be_plain(settings);
        });
        self.add_query(inline.into_generator().into_root_schema_for::<T>().as_value());
    }

    fn add_query(&mut self, schema: &Value) {
        let required = schema["required"].as_array();
        for (name, field) in schema["properties"].as_object().into_iter().flatten() {
            let mut field = field.as_object().cloned().unwrap_or_default();
            let description = field.remove("description").unwrap_or_default();
            self.parameters.push(json!({
                "name": name,
                "in": "query",
                "description": description,
                "required": required.is_some_and(|all| all.iter().any(|one| one == name)),
                "schema": field,
            }));
        }
    }

    /// The operation takes a `T` in JSON. `note` says what its fields mean.
    pub(crate) fn body<T: JsonSchema>(&mut self, note: &str) {
        let schema = self.sent.subschema_for::<T>();
        self.body = Some(json_body(schema.to_value(), note));
    }

    /// In a `T`, `null` takes away the values that `blank` has.
    pub(crate) fn nullable<T: JsonSchema>(&mut self, blank: Value) {
        self.cleared.insert(T::schema_name().into_owned(), blank);
    }

    /// The operation answers with a `T` in JSON.
    pub(crate) fn answer<T: JsonSchema>(&mut self, status: StatusCode) {
        let schema = self.answered.subschema_for::<T>();
        self.status = status;
        self.content("application/json", schema.to_value());
    }

    /// The answer names the version of its record.
    pub(crate) fn versioned(&mut self) {
        let tag = json!({ "description": "The version of the resource.", "schema": { "type": "string" } });
        self.answer.insert("headers".to_owned(), json!({ "ETag": tag }));
        self.is_versioned = true;
    }

    pub(crate) fn no_content(&mut self) {
        self.status = StatusCode::NO_CONTENT;
    }

    pub(crate) fn download(&mut self) {
        self.content("application/octet-stream", json!({ "type": "string", "format": "binary" }));
    }

    fn content(&mut self, media_type: &str, schema: Value) {
        self.answer.insert("content".to_owned(), json!({ media_type: { "schema": schema } }));
    }
}

fn json_body(schema: Value, note: &str) -> Value {
    let mut body =
        json!({ "required": true, "content": { "application/json": { "schema": schema } } });
    if let Some(fields) = body.as_object_mut().filter(|_| !note.is_empty()) {
        fields.insert("description".to_owned(), json!(note));
    }
    body
}

/// A POST must say that it is JSON, and generated clients say so only about a body.
fn empty_body() -> Value {
    json_body(json!({ "type": "object", "maxProperties": 0 }), "")
}

fn responses(status: StatusCode, mut success: Map<String, Value>) -> Value {
    success.insert("description".to_owned(), json!(status.canonical_reason()));
    let problem = json!({
        "application/problem+json": { "schema": { "$ref": "#/components/schemas/Problem" } },
    });
    json!({
        status.as_str(): success,
        "4XX": { "description": "The request was rejected. No changes were made.", "content": problem },
        "5XX": {
            "description": "The node is temporarily unavailable. Retry on another node with the same \
             Idempotency-Key.",
            "content": problem,
        },
    })
}
