//! Refuses new authentications before their key is checked or their body is parsed, while the cluster is
//! too busy. In a storm most requests end here, so each must cost as little as possible.

use std::sync::{Arc, LazyLock};

use axum::body::Bytes;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::middleware::Next;
use axum::response::Response;
use watchword_admin::AdminError;
use watchword_api::{Authenticate, Operation};
use watchword_auth::{Error, Logins};
use watchword_base::connection_limit::ConnectionSlot;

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
    // Polls and answers to challenges have other paths. A retry of this request can wait like a new one.
    if !begins_sign_in || logins.admission.admit(|| false).is_ok() {
        return next.run(request).await;
    }
    let slot = request.extensions().get::<Arc<ConnectionSlot>>().cloned();
    // An unread body would close the connection, and the next request would cost a TLS handshake.
    drain(request).await;
    // For the same reason, the connection must not look idle, which would get it evicted.
    let _busy = slot.and_then(|slot| slot.mark_busy());
    problem::answer(StatusCode::SERVICE_UNAVAILABLE, DOCUMENT.clone())
}
