//! Refuses new authentications before their key is checked or their body is parsed, while the cluster is
//! too busy. In a storm most requests end here, so each must cost as little as possible.

use std::sync::LazyLock;

use axum::body::Bytes;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::middleware::Next;
use axum::response::Response;
use watchword_admin::AdminError;
use watchword_api::{Authenticate, Operation};
use watchword_auth::{Error, Logins};

use super::problem;
use crate::error::ApiError;
use crate::route::drain;

static DOCUMENT: LazyLock<Bytes> = LazyLock::new(|| {
    let error = ApiError::from(AdminError::Authenticate(Error::Busy));
    problem::document(StatusCode::SERVICE_UNAVAILABLE, error.into_details()).into()
});

/// Passes a request on, unless it begins an authentication that the cluster has no room for.
pub(crate) async fn shed(State(logins): State<Logins>, request: Request, next: Next) -> Response {
    let begins_sign_in = request.method() == Authenticate::DECLARATION.method
        && request.uri().path() == Authenticate::DECLARATION.path;
    if !begins_sign_in || logins.admit_new().is_ok() {
        return next.run(request).await;
    }
    // An unread body would close the connection, and the next request would cost a TLS handshake.
    drain(request).await;
    problem::answer(StatusCode::SERVICE_UNAVAILABLE, DOCUMENT.clone())
}
