//! The parts of a request that handlers read, and how malformed ones are refused.
//!
//! `null` means the same as a field that is left out, and is allowed only where a field may be left
//! out. Released programs send it.

use axum::body::{Body, Bytes};
use axum::extract::{FromRequest, FromRequestParts, OriginalUri, Request};
use axum::http::header::CONTENT_TYPE;
use axum::http::request::Parts;
use axum::http::{HeaderMap, Uri};
use axum::response::{IntoResponse, Response};
use http_body_util::{BodyExt, Collected};
use schemars::JsonSchema;
use serde::Serialize;
use serde::de::DeserializeOwned;
use watchword_api::wire::read_json;
use watchword_base::text;

use super::error::ApiError;

/// The media types of JSON. The second is that of a `PATCH` (RFC 7396).
const JSON_TYPES: [&str; 2] = ["application/json", "application/merge-patch+json"];

/// A body in JSON.
pub(super) struct Json<T>(pub(super) T);

/// The names in the path.
pub(super) struct Path<T>(pub(super) T);

/// A form, and the path to which it was sent.
pub(super) struct ProviderForm {
    pub(super) path: String,
    pub(super) fields: Vec<(String, String)>,
    pub(super) headers: HeaderMap,
}

/// Any query and any body. A provider that gets an address from this node may add its own.
pub(super) struct AnyInput;

impl<T: Serialize> IntoResponse for Json<T> {
    fn into_response(self) -> Response {
        axum::Json(self.0).into_response()
    }
}

/// Whether the content type is JSON. Before a browser sends JSON from a page of another site, it
/// asks the node for permission, which it does not get.
pub(super) fn is_json(headers: &HeaderMap) -> bool {
    let kind = content_type(headers).next().unwrap_or_default();
    JSON_TYPES.iter().any(|known| kind.eq_ignore_ascii_case(known))
}

/// The media type, followed by its parameters.
fn content_type(headers: &HeaderMap) -> impl Iterator<Item = &str> {
    let value = headers.get(CONTENT_TYPE).and_then(|value| value.to_str().ok());
    value.unwrap_or_default().split(';').map(str::trim)
}

/// The body, which has arrived already, in UTF-8.
pub(super) async fn read_body(headers: &HeaderMap, body: Body) -> Result<Bytes, ApiError> {
    let read = body.collect().await.map(Collected::to_bytes);
    let bytes = read.map_err(|error| ApiError::invalid(error.to_string()))?;
    // Libraries declare Latin-1 and send UTF-8. True Latin-1 hardly ever reads as UTF-8.
    if str::from_utf8(&bytes)
        .is_ok_and(|text| !text.starts_with('\u{feff}') && !text.contains('\0'))
    {
        return Ok(bytes);
    }
    let mut parameters = content_type(headers).filter_map(|parameter| parameter.split_once('='));
    let charset = parameters.find(|(name, _)| name.eq_ignore_ascii_case("charset"));
    let declared = || text::labelled(&bytes, charset?.1.trim_matches('"'));
    text::certain(&bytes).or_else(declared).map(Bytes::from).ok_or_else(|| {
        let reason = "the request body is not valid UTF-8; send UTF-8, or specify the encoding, such as \
         Content-Type: application/json; charset=ISO-8859-1";
        ApiError::invalid(reason.to_owned())
    })
}

impl<T: DeserializeOwned + JsonSchema, S: Send + Sync> FromRequest<S> for Json<T> {
    type Rejection = ApiError;

    async fn from_request(request: Request, _: &S) -> Result<Self, ApiError> {
        if !is_json(request.headers()) {
            return Err(ApiError::not_json());
        }
        let (head, body) = request.into_parts();
        Ok(Self(read_json(&read_body(&head.headers, body).await?)?))
    }
}

impl<T: DeserializeOwned + Send, S: Send + Sync> FromRequestParts<S> for Path<T> {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, ApiError> {
        let read = axum::extract::Path::from_request_parts(parts, state).await;
        read.map(|axum::extract::Path(read)| Self(read))
            .map_err(|error| ApiError::refused(error.status(), error.body_text()))
    }
}

impl<S: Send + Sync> FromRequest<S> for ProviderForm {
    type Rejection = ApiError;

    async fn from_request(request: Request, state: &S) -> Result<Self, ApiError> {
        let headers = request.headers().clone();
        let sent_to =
            request.extensions().get::<OriginalUri>().and_then(|uri| uri.path_and_query());
        let path = sent_to.map(ToString::to_string).unwrap_or_default();
        let form = axum::Form::from_request(request, state).await;
        let axum::Form(fields) =
            form.map_err(|error| ApiError::refused(error.status(), error.body_text()))?;
        Ok(Self { path, fields, headers })
    }
}

impl<S: Send + Sync> FromRequestParts<S> for AnyInput {
    type Rejection = ApiError;

    async fn from_request_parts(_: &mut Parts, _: &S) -> Result<Self, ApiError> {
        Ok(Self)
    }
}

/// The query of the address, if it is not empty.
pub(super) fn query(uri: &Uri) -> Option<&str> {
    uri.query().filter(|query| !query.is_empty())
}

#[cfg(test)]
mod tests {
    use axum::http::{HeaderValue, StatusCode};

    use super::*;
    use crate::error::ErrorDetails;

    async fn read(kind: &'static str, body: &'static [u8]) -> Result<String, (StatusCode, String)> {
        let mut request = Request::new(Body::from(body));
        request.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(kind));
        let read = Json::<String>::from_request(request, &()).await;
        read.map(|Json(text)| text).map_err(|error| {
            let response = error.into_response();
            let details = response.extensions().get::<ErrorDetails>().expect("details");
            (response.status(), details.message.clone())
        })
    }

    #[tokio::test]
    async fn json_is_read_as_windows_sends_it() {
        for (kind, body) in [
            ("application/json", "\"ü\"".as_bytes()),
            ("application/merge-patch+json", "\"ü\"".as_bytes()),
            ("application/json", "\u{feff}\"ü\"".as_bytes()),
            ("application/json", b"\xff\xfe\"\0\xfc\0\"\0"),
            ("application/json; charset=utf-16", b"\"\0\xfc\0\"\0"),
            ("Application/JSON;Charset=\"ISO-8859-1\"", b"\"\xfc\""),
            ("application/json; charset=ISO-8859-1", "\"ü\"".as_bytes()),
        ] {
            assert_eq!(read(kind, body).await.as_deref(), Ok("ü"), "{kind} {body:?}");
        }
    }

    #[tokio::test]
    async fn no_encoding_is_guessed() {
        for kind in ["application/json", "application/json; charset=utf-8"] {
            let (status, reason) = read(kind, b"\"\xfc\"").await.expect_err("refused");
            assert!(status == StatusCode::BAD_REQUEST && reason.contains("UTF-8"), "{reason}");
        }
        let (status, _) = read("application/json-patch+json", b"[]").await.expect_err("refused");
        assert_eq!(status, StatusCode::UNSUPPORTED_MEDIA_TYPE);
    }
}
