//! Serves the operations of [`watchword_api`]: one handler for all of them, and a route for each.

use std::sync::Arc;

use axum::Router;
use axum::body::{Body, Bytes};
use axum::extract::{FromRequestParts, RawPathParams, Request, State};
use axum::http::{Method, Response, StatusCode};
use axum::routing::{MethodFilter, on};
use futures::future::BoxFuture;
use watchword_admin::cluster::lease::unaware::unaware_sites;
use watchword_admin::{Admin, Dispatch};
use watchword_api::{
    Declaration, InvalidRequest, Operation, RequestParts, UNAWARE, Visit, visit_all,
};
use watchword_base::connection_limit::ConnectionSlot;
use watchword_base::sender::Sender;

use super::error::{ApiError, ApiResult};
use super::request::{is_json, read_body};
use super::route::{Inputs, check};
use super::{caller, export, journal, precondition, slow_answer};

/// An operation that is being carried out.
pub(super) type Pending = BoxFuture<'static, ApiResult<Response<Bytes>>>;
/// Reads an operation from a request, and starts it.
type Start = fn(Admin, &RequestParts<'_>) -> Result<Pending, InvalidRequest>;

/// An operation at its declared path.
pub(super) struct OperationRoute {
    pub(super) declaration: Declaration,
    start: Start,
}

/// Collects the routes. This does not compile if [`Admin`] lacks the handler of an operation.
struct RouteTable(Vec<OperationRoute>);

impl<O: Operation> Visit<O> for RouteTable
where
    Admin: Dispatch<O>,
{
    fn visit(&mut self) {
        self.0.push(OperationRoute {
            declaration: O::DECLARATION,
            start: |admin, request| Ok(call(admin, O::read(request)?)),
        });
    }
}

/// The routes of the operations that `selects` takes, as they are declared.
pub(super) fn routes(
    selects: impl Fn(&Declaration) -> bool,
) -> impl Iterator<Item = OperationRoute> {
    let mut table = RouteTable(Vec::new());
    visit_all(&mut table);
    table.0.into_iter().filter(move |route| selects(&route.declaration))
}

/// Carries an operation out, and encodes its answer.
fn call<O: Operation>(admin: Admin, operation: O) -> Pending
where
    Admin: Dispatch<O>,
{
    Box::pin(async move { Ok(O::write_answer(admin.call(operation).await?)?) })
}

/// A router for these routes. A layer around it must read the bodies: see [`BodyLimits`](super::route::BodyLimits).
pub(super) fn router(admin: Admin, routes: impl Iterator<Item = OperationRoute>) -> Router {
    let router = routes.map(Arc::new).fold(Router::new(), |router, route| {
        #[expect(clippy::expect_used, reason = "axum knows every method that `http` names")]
        let method = MethodFilter::try_from(route.declaration.method.clone()).expect("a method");
        let path = route.declaration.path;
        router.route(path, on(method, move |State(admin), request| serve(route, admin, request)))
    });
    router.with_state(admin)
}

async fn serve(
    route: Arc<OperationRoute>,
    admin: Admin,
    request: Request,
) -> ApiResult<Response<Body>> {
    let Declaration { method, has_query, has_body, .. } = &route.declaration;
    let body = *has_body || method == Method::POST;
    check(&request, Inputs { query: *has_query, body, foreign: false })?;
    let (mut head, body) = request.into_parts();
    // A caller without the permission learns nothing from errors about the body.
    let admin = caller::authorize(&admin, &head, &route.declaration).await?;
    if *has_body && !is_json(&head.headers) {
        return Err(ApiError::not_json());
    }
    let path = RawPathParams::from_request_parts(&mut head, &()).await;
    let path = path.map_err(|error| ApiError::refused(error.status(), error.body_text()))?;
    let (path, body) = (Vec::from_iter(&path), read_body(&head.headers, body).await?);
    let request =
        RequestParts { path: &path, query: head.uri.query().unwrap_or_default(), body: &body };
    let demanded = precondition::read(method, &head.headers)?;
    let operation = (route.start)(admin.only_if(demanded.clone()), &request)?;
    let operation = export::audited(operation, &admin, &route.declaration, &head, &request);
    // No proxy stands before the socket, or between a node's pages and its API.
    let is_remote = head.extensions.get::<Sender>().is_some()
        && head.extensions.get::<Arc<ConnectionSlot>>().is_some();
    if is_remote && route.declaration.is_slow {
        return slow_answer::answer(operation).await;
    }
    let mut response = operation.await?;
    journal::record(&route, &head, &request);
    // A new record shuts nobody out.
    if journal::is_change(&route.declaration, &request) && response.status() != StatusCode::CREATED
    {
        let sites = unaware_sites(&admin, &route.declaration).await;
        let headers = sites.iter().filter_map(|site| Some((UNAWARE, site.header().ok()?)));
        response.headers_mut().extend(headers);
    }
    let response =
        if method.is_safe() { precondition::apply(&demanded, response)? } else { response };
    Ok(response.map(Body::from))
}
