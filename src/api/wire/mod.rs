//! How requests and answers are encoded in HTTP, in both directions.
//!
//! A declaration names the format of its body and of its answer by the types of this module. They have
//! no values: callers and handlers see only what is inside.

mod answer;
mod json;
mod late;
mod limit;
mod merge;
mod request;
mod shape;

use std::marker::PhantomData;

pub(crate) use answer::entity_tag;
pub use answer::{
    AnswerFormat, Created, Download, Items, NoContent, UnexpectedAnswer, read_entity_tag,
    write_json,
};
pub use json::read_json;
pub use late::late_refusal;
pub use merge::{Blank, Patch, Put};
pub use request::{BodyFormat, FurtherError, InvalidRequest, RequestParts};
pub(crate) use request::{RequestWriter, percent_encoded};

/// A `T` in JSON, as a body or as an answer. In a body, `null` is the same as a field that is left
/// out.
pub struct Json<T>(PhantomData<T>);

/// A body in JSON whose field `configuration` may be as large as a cluster. Its handler must read each record
/// with [`read_json`], which has the limits of an ordinary request.
pub struct WholeConfiguration<T>(PhantomData<T>);

const JSON: http::HeaderValue = http::HeaderValue::from_static("application/json");
