//! What people type into browsers: an address in any case leads to its page, as it did on IIS, and an
//! error is a page, never JSON.

use axum::Router;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::header::{ACCEPT, ACCESS_CONTROL_ALLOW_ORIGIN, CONTENT_LENGTH, CONTENT_TYPE};
use axum::http::{HeaderMap, StatusCode, Uri};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse, Redirect, Response};
use tower_service::Service;
use watchword_api::{FORWARD_AUTH_PATH, PRIVACYIDEA_PATH, SCIM_PATH, SDK_PATH};
use watchword_auth::APP_PAGE;
use watchword_base::sender::Sender;

use super::error::ErrorDetails;
use super::route::discard;

/// The routes of a port, and the paths of the sites among them.
#[derive(Clone)]
struct Port {
    router: Router,
    sites: &'static [&'static str],
}

/// `router` with the rules for browsers. `sites` are the paths of its pages; the first one shows the
/// errors. Without any, an error is plain text.
pub fn for_browsers(router: Router, sites: &'static [&'static str]) -> Router {
    router.clone().layer(from_fn_with_state(Port { router, sites }, answer))
}

async fn answer(State(port): State<Port>, request: Request, next: Next) -> Response {
    // A proxy sends its visitor's headers, but wants no page of ours.
    if request.uri().path().starts_with(FORWARD_AUTH_PATH) {
        return next.run(request).await;
    }
    if let Some(address) = port.corrected(request.uri()) {
        discard(request).await;
        return Redirect::permanent(&address).into_response();
    }
    if !is_navigation(request.uri(), request.headers()) {
        return next.run(request).await;
    }
    // The page is in the visitor's language.
    let (headers, sender) =
        (request.headers().clone(), request.extensions().get::<Sender>().copied());
    let response = next.run(request).await;
    let kind = response.headers().get(CONTENT_TYPE);
    let is_readable = kind.is_some_and(|kind| kind.as_bytes().starts_with(b"text/"));
    // The OAuth endpoints allow scripts, and their errors are JSON whatever the client accepts.
    let is_for_programs = response.headers().contains_key(ACCESS_CONTROL_ALLOW_ORIGIN);
    if is_readable || is_for_programs || response.status() < StatusCode::BAD_REQUEST {
        return response;
    }
    let (mut head, _) = response.into_parts();
    let page = port.error_page(head.status, headers, sender).await.unwrap_or_else(|| {
        let details = head.extensions.remove::<ErrorDetails>();
        details.map_or_else(|| head.status.to_string(), |details| details.message).into_response()
    });
    let (page, body) = page.into_parts();
    head.headers.remove(CONTENT_LENGTH);
    head.headers.extend(page.headers);
    Response::from_parts(head, body)
}

impl Port {
    /// The address in its true spelling, if it has another. Cookies and the app's worker count only there.
    fn corrected(&self, uri: &Uri) -> Option<String> {
        let mut roots =
            self.sites.iter().copied().chain([APP_PAGE.trim_end_matches('/'), SDK_PATH]);
        let (root, rest) = roots.find_map(|root| {
            let (typed, rest) = uri.path().split_at_checked(root.len())?;
            let is_misspelt = typed != root && typed.eq_ignore_ascii_case(root);
            (is_misspelt && (rest.is_empty() || rest.starts_with('/'))).then_some((root, rest))
        })?;
        let query = uri.query().map(|query| format!("?{query}")).unwrap_or_default();
        Some(format!("{root}/{}{query}", rest.trim_start_matches('/')))
    }

    /// The page of the first site for an error with this status.
    async fn error_page(
        mut self,
        status: StatusCode,
        headers: HeaderMap,
        sender: Option<Sender>,
    ) -> Option<Response> {
        let mut request = Request::new(Body::empty());
        *request.uri_mut() =
            format!("{}/error/{}", self.sites.first()?, status.as_u16()).parse().ok()?;
        *request.headers_mut() = headers;
        sender.map(|sender| request.extensions_mut().insert(sender));
        let Ok(page) = self.router.call(request).await;
        Some(page)
    }
}

/// Whether a browser will show the answer to a person.
fn is_navigation(uri: &Uri, headers: &HeaderMap) -> bool {
    let accepted = headers.get(ACCEPT).and_then(|accepted| accepted.to_str().ok());
    let accepts = |kind| accepted.is_some_and(|accepted| accepted.contains(kind));
    // Java's HTTP client accepts HTML by default, but no XHTML.
    let is_api = uri.path().contains("/v1/")
        || [SCIM_PATH, PRIVACYIDEA_PATH].iter().any(|root| uri.path().starts_with(root));
    accepts("text/html") && (accepts("application/xhtml+xml") || !is_api)
}
