//! The API for programs: everything that the command line can do, as JSON over HTTPS.
//!
//! Each operation calls one function of [`watchword_admin`], which checks what the caller may do.
//! The document of the API is made from the same table and the same types. The node's own socket
//! has the same routes, without a key.

mod account;
mod caller;
mod describe;
mod document;
mod list;
mod merge;
mod operations;
pub(crate) mod people;
mod plain;
mod problem;
pub(crate) mod records;
mod reference;
pub(crate) mod system;

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Request, State};
use axum::middleware::{Next, from_fn, from_fn_with_state};
use axum::response::{Html, IntoResponse, Response};
use axum::routing::get;
use axum::{Json, Router};
pub(crate) use caller::Known;
use document::Version;
use futures::future::BoxFuture;
pub use merge::without_nulls;
use operations::Table;
use tower_service::Service;
use watchword_admin::Admin;
pub use watchword_api::SDK_PATH;

use super::error::ApiError;
use super::route::{Bodies, discard};
use super::server::Source;

/// Bodies of callers who are known: a batch of imported rows is the largest.
const BODIES: Bodies =
    Bodies { bytes_max: 8 * 1024 * 1024, timeout: Some(Duration::from_secs(30)) };
/// Bodies of everybody else.
const OPEN_BODIES: Bodies = Bodies { bytes_max: 4_096, timeout: Some(Duration::from_secs(5)) };

/// The API, as a service below [`SDK_PATH`].
pub(super) fn router(admin: Admin) -> Router {
    let open = account::open(people::open());
    let known = people::add(Table::default());
    let known = system::add(records::add(account::add(known)));
    let operations: Arc<[_]> =
        open.operations().iter().chain(known.operations()).cloned().collect();
    let known = known.into_router().with_state(admin.clone());
    let known = known.layer(from_fn_with_state(admin.clone(), admit));
    let open = OPEN_BODIES.limit(open.into_router().with_state(admin));
    let described = |version| {
        let operations = operations.clone();
        get(move || async move { Json(document::document(version, &operations)) })
    };
    let all = operations.clone();
    let pages = Router::new()
        .route("/openapi.json", described(Version::V3_1))
        .route("/openapi-3.0.json", described(Version::V3_0))
        .route("/", get(move || async move { page(reference::page(&all)) }))
        .route("/problems", get(|| async { page(reference::problems()) }));
    Bodies::otherwise(pages.merge(open).merge(known)).layer(from_fn(problem::translate))
}

/// Calls the API inside of this process, for somebody at this address.
pub type Inside = dyn Fn(Request, IpAddr) -> BoxFuture<'static, Response> + Send + Sync;

/// The API for pages of this node. They have no rights but those of the person who is signed in.
pub fn inside(admin: Admin) -> Arc<Inside> {
    let router = Router::new().nest_service(SDK_PATH, router(admin));
    Arc::new(move |mut request, from| {
        request.extensions_mut().insert(Source(from));
        let mut router = router.clone();
        Box::pin(async move {
            match router.call(request).await {
                Ok(response) => response,
                Err(never) => match never {},
            }
        })
    })
}

/// Passes a request on if its sender is known. Only then its body is read.
async fn admit(
    State(admin): State<Admin>,
    mut request: Request,
    next: Next,
) -> Result<Response, ApiError> {
    match caller::identify(&admin, &mut request).await {
        Ok(()) => BODIES.take(request, next).await,
        Err(error) => {
            discard(request).await;
            Err(error)
        }
    }
}

/// A page that loads nothing and runs nothing.
fn page(html: String) -> Response {
    let policy =
        "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'; base-uri 'none'";
    ([("content-security-policy", policy)], Html(html)).into_response()
}
