//! The API below [`SDK_PATH`]: the operations, their OpenAPI document, and a reference for people.
//!
//! The HTTPS ports, the node's own socket and the pages inside a node all use this router.

pub(super) mod freshness;
pub(super) mod overload;
pub(crate) mod problem;
mod reference;

use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Request, State};
use axum::http::header::{AUTHORIZATION, CACHE_CONTROL, CONTENT_TYPE, USER_AGENT};
use axum::http::request::Parts;
use axum::http::{HeaderValue, StatusCode};
use axum::middleware::{Next, from_fn, from_fn_with_state, map_response};
use axum::response::{Html, IntoResponse, Response};
use axum::routing::get;
use axum::{Json, Router};
use futures::future::BoxFuture;
use tower_service::Service;
use watchword_admin::Admin;
use watchword_api::{
    ApplyConfiguration, Audience, CONFIGURATION_BYTES_MAX, Declaration, ImportTokenFiles,
    OpenApiVersion, Operation, PrepareImport, REFERENCED_BYTES_MAX, SDK_PATH, openapi,
};
use watchword_base::sender::Sender;

use super::error::{ApiResult, ErrorDetails};
use super::export::FromOwnPages;
use super::route::{BodyLimits, discard};
use super::server::CertificateDigest;
use super::{caller, dispatch};

/// Bodies of callers who have shown a key or a session: a batch of imported rows is the largest.
const BODIES: BodyLimits =
    BodyLimits { bytes_max: 8 * 1024 * 1024, timeout: Some(Duration::from_secs(30)) };
/// The body with the whole file of an import, in base64.
const IMPORT_BODIES: BodyLimits =
    BodyLimits { bytes_max: watchword_api::IMPORT_BYTES_MAX / 2 * 3, ..BODIES };
const IMPORTS: [Declaration; 2] = [PrepareImport::DECLARATION, ImportTokenFiles::DECLARATION];
/// The body with a configuration file and all that it refers to, with room for the punctuation of JSON.
const CONFIGURATION_BODIES: BodyLimits = BodyLimits {
    bytes_max: (CONFIGURATION_BYTES_MAX + REFERENCED_BYTES_MAX) / 3 * 4,
    timeout: Some(Duration::from_secs(300)),
};
/// Bodies of everybody else.
const OPEN_BODIES: BodyLimits =
    BodyLimits { bytes_max: 4_096, timeout: Some(Duration::from_secs(5)) };

/// The API, as a service below [`SDK_PATH`].
pub(super) fn router(admin: Admin) -> Router {
    let open = dispatch::routes(|one| one.audience == Audience::Anybody);
    let open = OPEN_BODIES.limit(dispatch::router(admin.clone(), open));
    let guarded =
        dispatch::routes(|one| matches!(one.audience, Audience::SignedIn | Audience::Needs(_)));
    let guarded = dispatch::router(admin.clone(), guarded);
    let guarded = guarded.layer(from_fn_with_state(admin.clone(), admit));
    let documents = Router::new()
        .route("/openapi.json", get(async || Json(openapi(OpenApiVersion::V3_1))))
        .route("/openapi-3.0.json", get(async || Json(openapi(OpenApiVersion::V3_0))))
        .route("/", get(async || page(reference::page())))
        .route("/problems", get(async || page(reference::problems())));
    let all = BodyLimits::otherwise(documents.merge(open).merge(guarded));
    let all = all.layer(from_fn_with_state(admin.clone(), freshness::negotiate));
    let all = all.layer(from_fn_with_state(admin, explain_cut));
    all.layer(from_fn(problem::translate)).layer(from_fn(label))
}

/// Says why a node that passes its health check is unavailable for this request.
async fn explain_cut(State(admin): State<Admin>, request: Request, next: Next) -> Response {
    let mut response = next.run(request).await;
    if response.status() == StatusCode::SERVICE_UNAVAILABLE
        && admin.lacks_cluster()
        && let Some(details) = response.extensions_mut().get_mut::<ErrorDetails>()
    {
        details.message += "; this node's site is disconnected from the cluster and processes only offline sign-ins";
    }
    response
}

/// Tells caches and clients how to treat an answer.
async fn label(request: Request, next: Next) -> Response {
    let agent = request.headers().get(USER_AGENT).and_then(|agent| agent.to_str().ok());
    // Windows PowerShell 5.1 reads JSON as Latin-1, unless the type names a charset.
    let needs_charset = agent.is_some_and(|agent| agent.contains("WindowsPowerShell/"));
    let mut response = next.run(request).await;
    let headers = response.headers_mut();
    // Answers hold secrets, and parts that change without a new version, such as a lock.
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    if needs_charset && headers.get(CONTENT_TYPE).is_some_and(|kind| kind == "application/json") {
        headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json; charset=utf-8"));
    }
    response
}

/// Calls the API inside of this process, for this sender.
pub type InProcessApi = dyn Fn(Request, Sender) -> BoxFuture<'static, Response> + Send + Sync;

/// The API for pages of this node. They have no rights but those of the person who is signed in.
pub fn in_process_api(admin: Admin) -> Arc<InProcessApi> {
    let router = Router::new().nest_service(SDK_PATH, router(admin));
    Arc::new(move |mut request, from| {
        request.extensions_mut().insert(from);
        request.extensions_mut().insert(FromOwnPages);
        let mut router = router.clone();
        Box::pin(async move {
            let Ok(response) = router.call(request).await;
            response
        })
    })
}

/// Calls the API inside of this process, on behalf of the sender of another request.
pub type ForwardingApi = dyn Fn(Request, &Parts) -> BoxFuture<'static, Response> + Send + Sync;

/// The API for a front that translates. Each call has the key or certificate of the original request, and
/// comes from its address.
pub fn forwarding_api(admin: Admin) -> Arc<ForwardingApi> {
    let router = Router::new().nest_service(SDK_PATH, router(admin));
    Arc::new(move |mut request: Request, original: &Parts| -> BoxFuture<'static, Response> {
        if let Some(key) = original.headers.get(AUTHORIZATION) {
            request.headers_mut().insert(AUTHORIZATION, key.clone());
        }
        if let Some(&certificate) = original.extensions.get::<CertificateDigest>() {
            request.extensions_mut().insert(certificate);
        }
        if let Some(&sender) = original.extensions.get::<Sender>() {
            request.extensions_mut().insert(sender);
        }
        let mut router = router.clone();
        Box::pin(async move {
            let Ok(response) = router.call(request).await;
            response
        })
    })
}

/// The routes of another front for programs. They get only requests that show a key, with their whole
/// bodies. `refuse` writes the answers to the others in that front's own form.
pub fn for_programs(
    routes: Router,
    admin: Admin,
    refuse: fn(StatusCode, String) -> Response,
) -> Router {
    let translate = move |mut response: Response| async move {
        match response.extensions_mut().remove::<ErrorDetails>() {
            Some(details) => refuse(response.status(), details.message),
            None => response,
        }
    };
    routes.layer(from_fn_with_state(admin, admit)).layer(map_response(translate))
}

/// The same below `path`, beside the routes of `router`.
pub fn with_programs(
    router: Router,
    path: &str,
    routes: Router,
    admin: Admin,
    refuse: fn(StatusCode, String) -> Response,
) -> Router {
    router.nest_service(path, for_programs(routes, admin, refuse))
}

/// Passes a request on if its sender is known. Only then its body is read.
async fn admit(
    State(admin): State<Admin>,
    mut request: Request,
    next: Next,
) -> ApiResult<Response> {
    match caller::authenticate(&admin, &mut request).await {
        Ok(()) if IMPORTS.iter().any(|import| import.path == request.uri().path()) => {
            IMPORT_BODIES.take(request, next).await
        }
        Ok(()) if is_configuration(&request) => take_configuration(&admin, request, next).await,
        Ok(()) => BODIES.take(request, next).await,
        Err(error) => {
            discard(request).await;
            Err(error)
        }
    }
}

fn is_configuration(request: &Request) -> bool {
    let Declaration { method, path, .. } = ApplyConfiguration::DECLARATION;
    request.method() == method && request.uri().path() == path
}

/// Only somebody who may apply a configuration can make a node hold one.
async fn take_configuration(admin: &Admin, request: Request, next: Next) -> ApiResult<Response> {
    let (head, body) = request.into_parts();
    let refusal = caller::authorize(admin, &head, &ApplyConfiguration::DECLARATION).await.err();
    let request = Request::from_parts(head, body);
    if let Some(error) = refusal {
        discard(request).await;
        return Err(error);
    }
    CONFIGURATION_BODIES.take(request, next).await
}

/// A page that loads nothing and runs nothing.
fn page(html: String) -> Response {
    let policy =
        "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'; base-uri 'none'";
    ([("content-security-policy", policy)], Html(html)).into_response()
}
