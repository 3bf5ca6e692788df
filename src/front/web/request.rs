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
use serde::Serialize;
use serde::de::DeserializeOwned;
use watchword_api::wire::read_json;

use super::error::ApiError;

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
    let kind = headers.get(CONTENT_TYPE).and_then(|kind| kind.to_str().ok()).unwrap_or_default();
    let kind = kind.split(';').next().unwrap_or_default().trim();
    kind.eq_ignore_ascii_case("application/json")
}

/// The body, which has arrived already.
pub(super) async fn read_body(body: Body) -> Result<Bytes, ApiError> {
    let read = body.collect().await;
    read.map(Collected::to_bytes).map_err(|error| ApiError::invalid(error.to_string()))
}

impl<T: DeserializeOwned, S: Send + Sync> FromRequest<S> for Json<T> {
    type Rejection = ApiError;

    async fn from_request(request: Request, _: &S) -> Result<Self, ApiError> {
        if !is_json(request.headers()) {
            return Err(ApiError::not_json());
        }
        Ok(Self(read_json(&read_body(request.into_body()).await?)?))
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
