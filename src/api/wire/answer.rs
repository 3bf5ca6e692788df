//! Writes answers for nodes, and reads them for clients.

use std::marker::PhantomData;

use bytes::Bytes;
use http::header::{CONTENT_TYPE, ETAG};
use http::{HeaderValue, Response, StatusCode};
use schemars::JsonSchema;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde::ser::Error as _;

use super::{JSON, Json};
use crate::openapi::OperationEntry;
use crate::{Page, Versioned};

/// An answer is not what its operation declares.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the node returned {status}: {text}")]
pub struct UnexpectedAnswer {
    /// The HTTP status.
    pub status: StatusCode,
    /// The body of an error, or what is wrong with that of a success.
    pub text: String,
}

/// How the answer of an operation is encoded: [`Json`], [`Created`], [`Items`], [`Page`],
/// [`Versioned`], [`NoContent`] or [`Download`].
pub trait AnswerFormat {
    /// What the answer holds.
    type Value;

    /// Encodes a success.
    fn write(value: Self::Value) -> serde_json::Result<Response<Bytes>>;

    /// Decodes a success. Unknown fields are ignored: a newer node may send more.
    fn read(response: Response<Bytes>) -> Result<Self::Value, UnexpectedAnswer>;

    /// The value of every success, if a success says nothing else.
    fn constant() -> Option<Self::Value> {
        None
    }

    /// Adds the answer to the OpenAPI document.
    fn describe(entry: &mut OperationEntry<'_>);
}

/// A new record in JSON, with the status 201.
pub struct Created<T>(PhantomData<T>);

/// A list that is never long: a [`Page`] in JSON, and a `Vec<T>` in Rust.
pub struct Items<T>(PhantomData<T>);

/// The status 204.
pub struct NoContent;

/// A file.
pub struct Download;

impl<T: Serialize + DeserializeOwned + JsonSchema> AnswerFormat for Json<T> {
    type Value = T;

    fn write(value: T) -> serde_json::Result<Response<Bytes>> {
        write_json(&value)
    }

    fn read(response: Response<Bytes>) -> Result<T, UnexpectedAnswer> {
        serde_json::from_slice(response.body()).map_err(|error| UnexpectedAnswer {
            status: response.status(),
            text: format!("cannot read the response body: {error}"),
        })
    }

    fn describe(entry: &mut OperationEntry<'_>) {
        entry.answer::<T>(StatusCode::OK);
    }
}

impl<T: Serialize + DeserializeOwned + JsonSchema> AnswerFormat for Created<T> {
    type Value = T;

    fn write(value: T) -> serde_json::Result<Response<Bytes>> {
        let mut response = Json::write(value)?;
        *response.status_mut() = StatusCode::CREATED;
        Ok(response)
    }

    fn read(response: Response<Bytes>) -> Result<T, UnexpectedAnswer> {
        Json::read(response)
    }

    fn describe(entry: &mut OperationEntry<'_>) {
        entry.answer::<T>(StatusCode::CREATED);
    }
}

impl<T: Serialize + DeserializeOwned + JsonSchema> AnswerFormat for Page<T> {
    type Value = Self;

    fn write(page: Self) -> serde_json::Result<Response<Bytes>> {
        Json::write(page)
    }

    fn read(response: Response<Bytes>) -> Result<Self, UnexpectedAnswer> {
        Json::read(response)
    }

    fn describe(entry: &mut OperationEntry<'_>) {
        Json::<Self>::describe(entry);
    }
}

impl<T: Serialize + DeserializeOwned + JsonSchema> AnswerFormat for Items<T> {
    type Value = Vec<T>;

    fn write(items: Vec<T>) -> serde_json::Result<Response<Bytes>> {
        Page::write(Page { items, next: None, total: None })
    }

    fn read(response: Response<Bytes>) -> Result<Vec<T>, UnexpectedAnswer> {
        Ok(Page::read(response)?.items)
    }

    fn describe(entry: &mut OperationEntry<'_>) {
        Page::<T>::describe(entry);
    }
}

impl<T: Serialize + DeserializeOwned + JsonSchema> AnswerFormat for Versioned<T> {
    type Value = Self;

    fn write(Self { version, record }: Self) -> serde_json::Result<Response<Bytes>> {
        let tag = HeaderValue::try_from(entity_tag(&version)).map_err(serde_json::Error::custom)?;
        let mut response = Json::write(record)?;
        response.headers_mut().insert(ETAG, tag);
        Ok(response)
    }

    fn read(response: Response<Bytes>) -> Result<Self, UnexpectedAnswer> {
        let tag = response.headers().get(ETAG).and_then(|tag| tag.to_str().ok());
        let tag = tag.ok_or_else(|| UnexpectedAnswer {
            status: response.status(),
            text: "the ETag header is missing".to_owned(),
        })?;
        let version = read_entity_tag(tag).unwrap_or(tag).to_owned();
        Ok(Self { version, record: Json::read(response)? })
    }

    fn describe(entry: &mut OperationEntry<'_>) {
        Json::<T>::describe(entry);
        entry.versioned();
    }
}

impl AnswerFormat for NoContent {
    type Value = ();

    fn write((): ()) -> serde_json::Result<Response<Bytes>> {
        let mut response = Response::default();
        *response.status_mut() = StatusCode::NO_CONTENT;
        Ok(response)
    }

    fn read(_: Response<Bytes>) -> Result<(), UnexpectedAnswer> {
        Ok(())
    }

    fn constant() -> Option<()> {
        Some(())
    }

    fn describe(entry: &mut OperationEntry<'_>) {
        entry.no_content();
    }
}

impl AnswerFormat for Download {
    type Value = Vec<u8>;

    fn write(file: Vec<u8>) -> serde_json::Result<Response<Bytes>> {
        Ok(with_body(HeaderValue::from_static("application/octet-stream"), file))
    }

    fn read(response: Response<Bytes>) -> Result<Vec<u8>, UnexpectedAnswer> {
        Ok(response.into_body().into())
    }

    fn describe(entry: &mut OperationEntry<'_>) {
        entry.download();
    }
}

/// An answer in JSON, with the status 200.
///
/// # Errors
/// When `value` has no form in JSON.
pub fn write_json(value: &impl Serialize) -> serde_json::Result<Response<Bytes>> {
    Ok(with_body(JSON, serde_json::to_vec(value)?))
}

/// A version as the headers `ETag` and `If-Match` have it.
pub(crate) fn entity_tag(version: &str) -> String {
    format!("\"{version}\"")
}

/// The version in one entity tag, also after a proxy has compressed the answer. Released programs may
/// leave out the quotation marks.
pub fn read_entity_tag(tag: &str) -> Option<&str> {
    let quoted = tag.trim_start_matches("W/").strip_prefix('"');
    let Some(quoted) = quoted.and_then(|rest| rest.strip_suffix('"')) else {
        return tag.bytes().all(|byte| byte.is_ascii_hexdigit()).then_some(tag);
    };
    // Apache appends the name of its compression.
    Some(quoted.trim_end_matches("-gzip").trim_end_matches("-br")).filter(|text| *text != "*")
}

fn with_body(content_type: HeaderValue, body: Vec<u8>) -> Response<Bytes> {
    let mut response = Response::new(body.into());
    response.headers_mut().insert(CONTENT_TYPE, content_type);
    response
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn a_version_is_a_part_of_its_tag_and_never_stands_for_all(tag in "(W/|\"|-gzip|[*0a]|\\PC){0,8}") {
            let version = read_entity_tag(&tag);
            prop_assert!(version.is_none_or(|version| tag.contains(version) && version != "*"));
        }
    }
}
