//! Writes requests for clients, and reads them for nodes.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::str::FromStr;

use bytes::Bytes;
use http::header::CONTENT_TYPE;
use http::{Method, Request};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use schemars::JsonSchema;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::json::{read_configuration, read_json};
use super::{JSON, Json, WholeConfiguration};
use crate::openapi::OperationEntry;
use crate::{Declaration, ProblemCode, SDK_PATH};

/// All but the unreserved characters of RFC 3986 section 2.3.
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

/// A request, or a value in it, is malformed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{reason}")]
pub struct InvalidRequest {
    /// What is wrong, in one line.
    pub reason: String,
    /// The field of the body, as a JSON pointer (RFC 6901). Empty if no single field is wrong.
    pub pointer: String,
    /// The cause, if a program can act on it.
    pub code: Option<ProblemCode>,
    /// The values that belong to the code, by their names.
    pub values: BTreeMap<&'static str, String>,
    /// The other errors of a request that is checked as a whole.
    pub further: Vec<FurtherError>,
}

/// One more error in the same request.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct FurtherError {
    /// What is wrong, in one line.
    pub detail: String,
    /// The field of the body, as a JSON pointer (RFC 6901).
    pub pointer: String,
}

impl InvalidRequest {
    /// An error that concerns no single field.
    pub fn new(reason: impl Into<String>) -> Self {
        Self {
            reason: reason.into(),
            pointer: String::new(),
            code: None,
            values: BTreeMap::new(),
            further: Vec::new(),
        }
    }

    /// The same error about the field that has this `path` in the body.
    #[must_use]
    pub fn at<'a>(self, path: impl IntoIterator<Item = &'a str>) -> Self {
        Self { pointer: path.into_iter().map(super::json::pointer).collect(), ..self }
    }

    /// The same error with its cause.
    #[must_use]
    pub fn with_code(self, code: ProblemCode) -> Self {
        Self { code: Some(code), ..self }
    }

    /// The same error with a value that its code describes.
    #[must_use]
    pub fn with_value(mut self, name: &'static str, value: impl Display) -> Self {
        self.values.insert(name, value.to_string());
        self
    }

    pub(super) fn unencodable(error: impl Display) -> Self {
        Self::new(format!("cannot encode the request: {error}"))
    }
}

/// How the body of a request is encoded: [`Json`], [`Patch`](super::Patch) or [`Put`](super::Put).
pub trait BodyFormat {
    /// What the body holds.
    type Value;

    /// Encodes a body.
    fn write(value: &Self::Value) -> serde_json::Result<Vec<u8>>;

    /// Decodes a body. Unknown fields are an error.
    fn read(body: &[u8]) -> Result<Self::Value, InvalidRequest>;

    /// Adds the body to the OpenAPI document.
    fn describe(entry: &mut OperationEntry<'_>);
}

impl<T: Serialize + DeserializeOwned + JsonSchema> BodyFormat for Json<T> {
    type Value = T;

    fn write(value: &T) -> serde_json::Result<Vec<u8>> {
        serde_json::to_vec(value)
    }

    fn read(body: &[u8]) -> Result<T, InvalidRequest> {
        read_json(body)
    }

    fn describe(entry: &mut OperationEntry<'_>) {
        entry.body::<T>("");
    }
}

impl<T: Serialize + DeserializeOwned + JsonSchema> BodyFormat for WholeConfiguration<T> {
    type Value = T;

    fn write(value: &T) -> serde_json::Result<Vec<u8>> {
        Json::write(value)
    }

    fn read(body: &[u8]) -> Result<T, InvalidRequest> {
        read_configuration(body)
    }

    fn describe(entry: &mut OperationEntry<'_>) {
        Json::<T>::describe(entry);
    }
}

/// A value for a path.
pub(crate) fn percent_encoded(value: &impl Display) -> String {
    utf8_percent_encode(&value.to_string(), RESERVED).to_string()
}

/// A request that a client is writing.
pub(crate) struct RequestWriter {
    method: Method,
    uri: String,
    body: Bytes,
}

impl RequestWriter {
    /// `path` is that of the declaration, with its parameters filled in.
    pub(crate) fn new(declaration: Declaration, path: String) -> Self {
        let uri = if declaration.is_local() { path } else { format!("{SDK_PATH}{path}") };
        // Nodes take a POST only in JSON, which a page of another site cannot send.
        let body = if declaration.method == Method::POST { "{}" } else { "" };
        Self { method: declaration.method, uri, body: body.into() }
    }

    pub(crate) fn query<T: Serialize>(mut self, query: &T) -> Result<Self, InvalidRequest> {
        let query = serde_urlencoded::to_string(query).map_err(InvalidRequest::unencodable)?;
        if !query.is_empty() {
            self.uri = format!("{}?{query}", self.uri);
        }
        Ok(self)
    }

    pub(crate) fn body<F: BodyFormat>(self, body: &F::Value) -> Result<Self, InvalidRequest> {
        Ok(Self { body: F::write(body).map_err(InvalidRequest::unencodable)?.into(), ..self })
    }

    pub(crate) fn finish(self) -> Result<Request<Bytes>, InvalidRequest> {
        let mut request = Request::builder().method(self.method).uri(self.uri);
        if !self.body.is_empty() {
            request = request.header(CONTENT_TYPE, JSON);
        }
        request.body(self.body).map_err(InvalidRequest::unencodable)
    }
}

/// A request that a node has received, and has matched with a route.
pub struct RequestParts<'a> {
    /// The parameters of the path by their names, decoded.
    pub path: &'a [(&'a str, &'a str)],
    /// What stands behind the question mark.
    pub query: &'a str,
    /// The whole body.
    pub body: &'a [u8],
}

impl RequestParts<'_> {
    /// The parameter of the path with this name.
    ///
    /// # Errors
    /// When it is no `T`.
    pub fn path_parameter<T: FromStr<Err: Display>>(
        &self,
        name: &str,
    ) -> Result<T, InvalidRequest> {
        let found = self.path.iter().find(|(known, _)| *known == name);
        let (_, text) =
            found.ok_or_else(|| InvalidRequest::new(format!("missing path parameter {name}")))?;
        text.parse().map_err(|error| {
            InvalidRequest::new(format!(
                "invalid value {text:?} for path parameter {name}: {error}"
            ))
        })
    }

    /// The query.
    ///
    /// # Errors
    /// When it is no `T`.
    pub fn query<T: DeserializeOwned>(&self) -> Result<T, InvalidRequest> {
        let pairs = form_urlencoded::parse(self.query.as_bytes());
        serde_path_to_error::deserialize(serde_urlencoded::Deserializer::new(pairs)).map_err(
            |error| InvalidRequest::new(format!("invalid query string {:?}: {error}", self.query)),
        )
    }

    /// An operation without a body takes only an empty one, `null` or `{}`.
    pub(crate) fn refuse_unread_body(
        &self,
        declaration: &Declaration,
    ) -> Result<(), InvalidRequest> {
        match self.body.trim_ascii() {
            b"" | b"null" | b"{}" => Ok(()),
            _ if declaration.has_body => Ok(()),
            _ => Err(InvalidRequest::new("this endpoint does not accept a request body")),
        }
    }
}
