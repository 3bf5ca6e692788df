//! Refuses new authentications before their key is checked or their body is parsed, while the cluster is
//! too busy. In a storm most requests end here, so each must cost as little as possible.

use std::sync::{Arc, LazyLock};
use std::time::Duration;

use axum::body::Bytes;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::middleware::Next;
use axum::response::Response;
use watchword_admin::AdminError;
use watchword_api::{Authenticate, Operation};
use watchword_auth::{Admission, Error};
use watchword_base::connection_limit::ConnectionSlot;

use super::problem;
use crate::error::ApiError;
use crate::route::drain;

/// A client with a pool of connections sends its next request as soon as it has an answer, so instant
/// refusals would multiply the load. A RADIUS gateway waits as long before it retransmits.
const REFUSAL_DELAY: Duration = Duration::from_secs(1);

static DOCUMENT: LazyLock<Bytes> = LazyLock::new(|| {
    let error = ApiError::from(AdminError::Authenticate(Error::Busy));
    problem::document(StatusCode::SERVICE_UNAVAILABLE, error.into_details()).into()
});

/// Passes a request on, unless it begins an authentication that the cluster has no room for.
pub(crate) async fn shed(
    State(admission): State<Arc<Admission>>,
    request: Request,
    next: Next,
) -> Response {
    let begins_sign_in = request.method() == Authenticate::DECLARATION.method
        && request.uri().path() == Authenticate::DECLARATION.path;
    // Polls and answers to challenges have other paths. A retry of this request can wait like a new one.
    if !begins_sign_in || admission.admit(|| false).is_ok() {
        return next.run(request).await;
    }
    let slot = request.extensions().get::<Arc<ConnectionSlot>>().cloned();
    // An unread body would close the connection, and the next request would cost a TLS handshake.
    drain(request).await;
    // For the same reason, it becomes the last in line for eviction. It must not stay busy, or refused
    // requests could take all slots.
    drop(slot.and_then(|slot| slot.mark_busy()));
    tokio::time::sleep(REFUSAL_DELAY).await;
    problem::answer(StatusCode::SERVICE_UNAVAILABLE, DOCUMENT.clone())
}
