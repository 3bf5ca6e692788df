//! Reads from a request how fresh its answer must be, and says in the answer if it is not.

use axum::extract::{Request, State};
use axum::http::Extensions;
use axum::middleware::Next;
use axum::response::Response;
use watchword_admin::{Admin, Freshness};
use watchword_api::{LAST_STATE, LAST_STATE_ALLOWED, PAGE, STATE_AGE};
use watchword_core::id::RequestId;

use crate::error::{ApiError, ApiResult};
use crate::route::discard;

/// Passes a request on with its [`Freshness`]. An error gets the age, too: a user who is unknown in
/// the last state may exist by now.
pub(super) async fn negotiate(
    State(admin): State<Admin>,
    mut request: Request,
    next: Next,
) -> ApiResult<Response> {
    let freshness = match read(&admin, &request) {
        Ok(freshness) => freshness,
        Err(error) => {
            discard(request).await;
            return Err(error);
        }
    };
    request.extensions_mut().insert(freshness.clone());
    let mut response = next.run(request).await;
    if let Some(age) = freshness.state_age() {
        response.headers_mut().insert(STATE_AGE, age.as_secs().into());
    }
    Ok(response)
}

/// Returns `admin` for the request with these extensions. Requests that have not passed
/// [`negotiate`] always get a fresh state.
pub(crate) fn applied(admin: &Admin, extensions: &Extensions) -> Admin {
    admin.with_freshness(extensions.get::<Freshness>().cloned().unwrap_or_default())
}

fn read(admin: &Admin, request: &Request) -> ApiResult<Freshness> {
    let page = request.headers().get(PAGE).map(|id| {
        let id = id.to_str().ok().and_then(|id| id.parse::<RequestId>().ok());
        id.ok_or_else(|| ApiError::invalid(format!("{PAGE} must be 32 hexadecimal digits")))
    });
    let last_state = request.headers().get(LAST_STATE);
    if last_state.is_some_and(|value| *value != LAST_STATE_ALLOWED) {
        return Err(ApiError::invalid(format!("{LAST_STATE} accepts only the value allow")));
    }
    Ok(admin.freshness(page.transpose()?, last_state.is_some(), request.method().is_safe())?)
}
