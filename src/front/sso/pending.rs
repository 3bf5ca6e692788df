//! Keeps a request while its user signs in.
//!
//! It is sealed, in cookies for a path of its own: `/sso/r/{id}`. So any node goes on with it, it costs no
//! memory, and a link to that path opens nothing in another browser.

use std::sync::Arc;

use axum::Extension;
use axum::extract::Request;
use axum::http::StatusCode;
use axum::middleware::Next;
use axum::response::{IntoResponse, Redirect, Response};
use data_encoding::HEXLOWER;
use watchword_api::SSO_PATH;
use watchword_base::random;
use watchword_sign_in::{ApplicationVisit, PageError, Visitor, cookie, english};

use crate::Sso;
use crate::reply::error_page;
use crate::request::SignInRequest;

/// The path of all requests, behind that of the front.
pub(crate) const PATH: &str = "/r";
/// Browsers drop a cookie above 4,096 bytes, and proxies a header above 8,192.
const COOKIES: [&str; 2] = ["watchword-request", "watchword-request-2"];
const COOKIE_BYTES: usize = 3_200;
/// How long a request waits, in seconds. Setting up a phone on the way takes its time.
const SECONDS: u32 = 3_600;
/// How long it stays after its answer, in seconds. The second of two clicks gets an answer, too.
const ANSWERED_SECONDS: u32 = 30;

/// The request of the page that is opened, as an extension.
#[derive(Clone)]
pub(crate) struct Pending {
    pub(crate) request: Arc<SignInRequest>,
    root: Arc<str>,
    sealed: Arc<str>,
}

/// Leads to the pages of `request`. `None`: it is too long for a browser to keep.
pub(crate) fn store(
    sso: &Sso,
    visitor: &Visitor,
    request: &SignInRequest,
) -> Result<Option<Response>, PageError> {
    let id = HEXLOWER.encode(&random::bytes::<8>().map_err(PageError::internal)?);
    let root = format!("{SSO_PATH}{PATH}/{id}");
    let sealed = sso.web.seal_for_web(&root, request, u64::from(SECONDS) * 1000);
    let sealed = sealed.map_err(PageError::internal)?;
    let response = Redirect::to(&format!("{root}/")).into_response();
    let fits = sealed.len() <= COOKIES.len() * COOKIE_BYTES;
    Ok(fits.then(|| keep(visitor, response, (&root, &sealed), SECONDS)))
}

impl Pending {
    /// Has the browser forget the request soon, because `response` answers it.
    pub(crate) fn close(&self, visitor: &Visitor, response: Response) -> Response {
        keep(visitor, response, (&self.root, &self.sealed), ANSWERED_SECONDS)
    }
}

fn keep(
    visitor: &Visitor,
    mut response: Response,
    (root, sealed): (&str, &str),
    seconds: u32,
) -> Response {
    let parts = sealed.as_bytes().chunks(COOKIE_BYTES).map(String::from_utf8_lossy);
    for (name, part) in COOKIES.into_iter().zip(parts) {
        visitor.set_cookie_at(&mut response, root, (name, &part), Some(seconds));
    }
    response
}

/// Finds the request whose id begins the path, and passes the rest of the path on to the sign-in.
pub(crate) async fn open(
    Extension(sso): Extension<Sso>,
    visitor: Visitor,
    mut request: Request,
    next: Next,
) -> Response {
    let address = request.uri().path_and_query().map_or("", |address| address.as_str());
    let address = address.trim_start_matches('/');
    let (id, rest) = address.split_once('/').unwrap_or((address, ""));
    let root: Arc<str> = format!("{SSO_PATH}{PATH}/{id}").into();
    let sealed: String =
        COOKIES.iter().filter_map(|name| cookie(request.headers(), name)).collect();
    let found = sso.web.open_from_web::<SignInRequest>(&root, &sealed).and_then(|request| {
        let name = sso.web.decider.look(|state| {
            let client = state.client(request.client)?;
            let name = Some(&client.policy.application).filter(|name| !name.is_empty());
            Some(name.unwrap_or(&client.name).clone())
        });
        Some((name?, request, format!("/{rest}").parse().ok()?))
    });
    let is_poll = request.headers().contains_key("hx-request");
    let Some((name, found, uri)) = found else { return over(&visitor, is_poll).await };
    let (id, language) =
        (found.client.to_string().into(), found.language.as_deref().map(Arc::from));
    *request.uri_mut() = uri;
    let takes_refusal = found.takes_refusal();
    let visit = ApplicationVisit { root: root.clone(), id, name, takes_refusal, language };
    request.extensions_mut().insert(visit);
    request.extensions_mut().insert(Pending { request: found.into(), root, sealed: sealed.into() });
    next.run(request).await
}

/// The answer for a bookmark, the back button, a long pause, or a browser that keeps no cookies.
async fn over(visitor: &Visitor, is_poll: bool) -> Response {
    if is_poll {
        return [("hx-refresh", "true")].into_response();
    }
    let title = english("This sign-in has ended");
    let text = english(
        "Go back to the application and sign in again. If this keeps happening, allow cookies for this site.",
    );
    error_page(visitor, StatusCode::GONE, title, text).await
}
