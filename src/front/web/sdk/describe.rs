//! Describes operations for the document of the API, from the types of their handlers.
//!
//! A handler's arguments say what it reads, and its result says what it answers. So the document
//! cannot say anything else than the code does.

use std::collections::BTreeMap;

use axum::http::StatusCode;
use schemars::generate::{SchemaGenerator, SchemaSettings};
use schemars::{JsonSchema, Schema};
use serde_json::{Value, json};

use super::super::asked::{Asked, Stranger};
use super::super::error::ApiError;
use super::super::request::{Json, Nothing, Path, Query};
use super::list::{Created, List, Tagged};
use super::plain::be_plain;

/// An operation that is being described.
pub(super) struct Sketch<'a> {
    /// The path, with its names in braces.
    pub(super) path: &'a str,
    /// Schemas of what is sent.
    pub(super) sent: &'a mut SchemaGenerator,
    /// Schemas of what is answered.
    pub(super) answered: &'a mut SchemaGenerator,
    /// Records whose values can be taken away by `null`: the name of the schema, and the blank values.
    pub(super) cleared: &'a mut BTreeMap<String, Value>,
    pub(super) parameters: Vec<Value>,
    pub(super) body: Option<Value>,
    pub(super) answer: Option<(StatusCode, Value)>,
    /// Whether the answer names the version of the record.
    pub(super) is_versioned: bool,
}

impl Sketch<'_> {
    /// In the body, `null` takes the values away that `blank` has.
    pub(super) fn clears<T: JsonSchema>(&mut self, blank: Value) {
        self.cleared.insert(T::schema_name().into_owned(), blank);
    }

    /// The operation takes a body in JSON. `note` says what its fields mean.
    pub(super) fn takes_json<T: JsonSchema>(&mut self, note: &str) {
        let schema = self.sent.subschema_for::<T>();
        let mut body = json!({
            "required": true,
            "content": { "application/json": { "schema": schema } },
        });
        if let Some(fields) = body.as_object_mut().filter(|_| !note.is_empty()) {
            fields.insert("description".to_owned(), json!(note));
        }
        self.body = Some(body);
    }
}

/// An argument of a handler.
pub(crate) trait Argument {
    fn sketch(_: &mut Sketch<'_>) {}
}

impl Argument for Asked {}

impl Argument for Stranger {}

impl Argument for Nothing {
    fn sketch(sketch: &mut Sketch<'_>) {
        // A request that changes something must say that it is JSON, and clients say so only about a
        // body.
        sketch.body = Some(json!({
            "required": true,
            "content": { "application/json": { "schema": { "type": "object", "maxProperties": 0 } } },
        }));
    }
}

impl<T: JsonSchema> Argument for Json<T> {
    fn sketch(sketch: &mut Sketch<'_>) {
        sketch.takes_json::<T>("");
    }
}

impl<T: JsonSchema> Argument for Query<T> {
    fn sketch(sketch: &mut Sketch<'_>) {
        // Parameters stand by themselves, so nothing may refer to a shared schema.
        let inline = SchemaSettings::draft2020_12().with(|settings| {
            settings.meta_schema = None;
            settings.inline_subschemas = true;
            be_plain(settings);
        });
        let schema = inline.into_generator().into_root_schema_for::<T>();
        let required = schema.get("required").and_then(Value::as_array).cloned();
        let required = required.unwrap_or_default();
        let fields = schema.get("properties").and_then(Value::as_object);
        for (name, field) in fields.into_iter().flatten() {
            let mut field = field.as_object().cloned().unwrap_or_default();
            let description = field.remove("description").unwrap_or_default();
            sketch.parameters.push(json!({
                "name": name,
                "in": "query",
                "description": description,
                "required": required.iter().any(|one| one == name),
                "schema": field,
            }));
        }
    }
}

impl<T: InPath> Argument for Path<T> {
    fn sketch(sketch: &mut Sketch<'_>) {
        let names = sketch.path.split('{').skip(1).filter_map(|rest| rest.split('}').next());
        for name in names {
            let schema = match name {
                "language" => json!({ "type": "string", "pattern": "^[a-z]{2}$" }),
                _ => T::schema(),
            };
            sketch.parameters.push(json!({
                "name": name,
                "in": "path",
                "required": true,
                "schema": schema,
            }));
        }
    }
}

/// What may stand in a path.
pub(crate) trait InPath {
    fn schema() -> Value;
}

impl InPath for String {
    fn schema() -> Value {
        json!({ "type": "string", "minLength": 1 })
    }
}

impl InPath for (String, String) {
    fn schema() -> Value {
        String::schema()
    }
}

impl InPath for u64 {
    fn schema() -> Value {
        json!({ "type": "integer", "minimum": 0 })
    }
}

/// What a handler answers.
pub(crate) trait DescribedResponse {
    fn sketch(sketch: &mut Sketch<'_>);
}

fn answers<T: JsonSchema>(sketch: &mut Sketch<'_>, status: StatusCode) {
    let schema: Schema = sketch.answered.subschema_for::<T>();
    sketch.answer = Some((status, json!({ "application/json": { "schema": schema } })));
}

impl<T: JsonSchema> DescribedResponse for Json<T> {
    fn sketch(sketch: &mut Sketch<'_>) {
        answers::<T>(sketch, StatusCode::OK);
    }
}

impl<T: JsonSchema> DescribedResponse for List<T> {
    fn sketch(sketch: &mut Sketch<'_>) {
        answers::<List<T>>(sketch, StatusCode::OK);
    }
}

impl<T: JsonSchema> DescribedResponse for Created<T> {
    fn sketch(sketch: &mut Sketch<'_>) {
        answers::<T>(sketch, StatusCode::CREATED);
    }
}

impl<T: JsonSchema> DescribedResponse for Tagged<T> {
    fn sketch(sketch: &mut Sketch<'_>) {
        answers::<T>(sketch, StatusCode::OK);
        sketch.is_versioned = true;
    }
}

impl DescribedResponse for StatusCode {
    fn sketch(sketch: &mut Sketch<'_>) {
        sketch.answer = Some((Self::NO_CONTENT, Value::Null));
    }
}

impl DescribedResponse for Vec<u8> {
    fn sketch(sketch: &mut Sketch<'_>) {
        let bytes = json!({ "schema": { "type": "string", "format": "binary" } });
        sketch.answer = Some((StatusCode::OK, json!({ "application/octet-stream": bytes })));
    }
}

impl<T: DescribedResponse> DescribedResponse for Result<T, ApiError> {
    fn sketch(sketch: &mut Sketch<'_>) {
        T::sketch(sketch);
    }
}

/// A handler whose types describe it.
pub(crate) trait Described<Arguments> {
    fn sketch(sketch: &mut Sketch<'_>);
}

macro_rules! described {
    ($($argument:ident)*) => {
        impl<F, Fut, $($argument: Argument),*> Described<($($argument,)*)> for F
        where
            F: Fn($($argument),*) -> Fut,
            Fut: Future,
            Fut::Output: DescribedResponse,
        {
            fn sketch(sketch: &mut Sketch<'_>) {
                $($argument::sketch(sketch);)*
                Fut::Output::sketch(sketch);
            }
        }
    };
}
described!(A);
described!(A B);
described!(A B C);
described!(A B C D);
