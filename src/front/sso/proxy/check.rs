//! The endpoints that proxies ask. Only 200 lets a request through.
//!
//! They run for each request of a site. With a valid cookie they write nothing, ask no other node, and
//! look at no client but the cookie's own. Only that of ingress-nginx reads its own query: Caddy and
//! Envoy append the visitor's.

use axum::extract::{FromRequestParts, Request, State};
use axum::http::StatusCode;
use axum::http::request::Parts;
use axum::response::Response;
use axum::routing::{MethodRouter, any};
use axum::{Extension, Router};
use watchword_sign_in::{PageResult, Site, Visitor, english};

use super::address::{Address, ENVOY_PATH, Family, INGRESS_PATH, is_navigation};
use super::problem::Problem;
use super::reserved::{self, ROOT, SiteVisit};
use super::{client_at, cookie, identity, plain_text};
use crate::Sso;

pub(super) fn routes() -> Router<Site> {
    Router::new()
        .route("/proxy/nginx/auth", any(auth_request))
        .route("/proxy/nginx/{*page}", endpoint(Family::Nginx))
        .route("/proxy/haproxy", endpoint(Family::Haproxy))
        .route("/proxy/forward-auth", endpoint(Family::ForwardAuth))
        .route(&format!("{ENVOY_PATH}/"), endpoint(Family::Envoy))
        .route(&format!("{ENVOY_PATH}/{{*page}}"), endpoint(Family::Envoy))
        .route(INGRESS_PATH, any(ingress_request))
        .route(&format!("{INGRESS_PATH}{ROOT}{{*page}}"), endpoint(Family::IngressPage))
}

/// nginx takes nothing but yes or no from this check. After a no, it asks again for the whole answer.
async fn auth_request(Extension(sso): Extension<Sso>, request: Request) -> (StatusCode, Response) {
    let (head, _) = request.into_parts();
    // nginx reads no body here, and would close the connection if there were one.
    match admit(&sso, Family::Nginx, &head).await {
        Some(Ok(admitted)) => (StatusCode::OK, admitted),
        Some(Err(_)) => (StatusCode::SERVICE_UNAVAILABLE, Response::default()),
        None => (StatusCode::UNAUTHORIZED, Response::default()),
    }
}

/// After a 401, ingress-nginx redirects to the sign-in address. Where that would only go round in
/// circles, the answer is 403.
async fn ingress_request(
    Extension(sso): Extension<Sso>,
    request: Request,
) -> (StatusCode, Response) {
    let (head, _) = request.into_parts();
    let status = match admit(&sso, Family::IngressCheck, &head).await {
        Some(Ok(admitted)) => return (StatusCode::OK, admitted),
        Some(Err(_)) => StatusCode::SERVICE_UNAVAILABLE,
        None => match check_ingress(&sso, &head) {
            Ok(()) => StatusCode::UNAUTHORIZED,
            Err(problem) => {
                problem.note(&sso, &head);
                StatusCode::FORBIDDEN
            }
        },
    };
    (status, Response::default())
}

fn check_ingress(sso: &Sso, head: &Parts) -> Result<(), Problem> {
    let address = checked_address(sso, Family::IngressCheck, head)?;
    if reserved::is_reserved(&address) {
        let detail = "ingress-nginx asked about a page under /.watchword/. Add an Ingress without \
                      auth-url that routes these pages to the nodes.";
        return Err(Problem::new("reserved_path", detail));
    }
    SiteVisit::new(sso, head, address).map(drop)
}

/// An endpoint whose answer the visitor gets, unless it is 200.
fn endpoint(family: Family) -> MethodRouter<Site> {
    any(move |State(site): State<Site>, Extension(sso): Extension<Sso>, request: Request| {
        answer(family, site, sso, request.into_parts().0)
    })
}

async fn answer(family: Family, site: Site, sso: Sso, head: Parts) -> Response {
    let admitted = match family {
        Family::Nginx | Family::IngressCheck | Family::IngressPage => None,
        Family::Haproxy | Family::ForwardAuth | Family::Envoy => admit(&sso, family, &head).await,
    };
    // Boxed, so that a request that is admitted does not pay for the size of the rest.
    let answer = match admitted {
        Some(answer) => answer,
        None => Box::pin(turn_away(&sso, family, &head)).await,
    };
    match answer {
        Ok(response) => response,
        Err(_) => Box::pin(unavailable(site, head)).await,
    }
}

/// The answer that lets a request through, or the error that keeps this node from knowing. `None`: the
/// request must not pass.
async fn admit(sso: &Sso, family: Family, head: &Parts) -> Option<PageResult> {
    let address = family.address(head).ok()?;
    if reserved::is_reserved(&address) {
        return None;
    }
    match cookie::session(sso, &head.headers, &address.origin).await {
        Ok(session) => {
            let session = session?;
            sso.web.decider.look(|state| {
                let user = state.identity(session.user, session.client, &sso.web.identifiers)?;
                let mapping = user.application.protocol.attributes();
                // The caller finds the problem again, and reports it.
                let is_clean = identity::refuse_lookalikes(&head.headers, mapping).is_ok();
                is_clean.then(|| identity::admit(&user))
            })
        }
        Err(error) => Some(Err(error)),
    }
}

async fn turn_away(sso: &Sso, family: Family, head: &Parts) -> PageResult {
    let address = match checked_address(sso, family, head) {
        Ok(address) => address,
        Err(problem) => return problem.answer(sso, head),
    };
    if !is_navigation(&head.headers) {
        let text = "You are not signed in. Open the site in a browser to sign in.";
        return Ok(plain_text(StatusCode::UNAUTHORIZED, text));
    }
    match SiteVisit::new(sso, head, address) {
        Ok(visit) => visit.answer().await,
        Err(problem) => problem.answer(sso, head),
    }
}

/// The address of a request that has no header like one that its site gets from us.
fn checked_address<'a>(sso: &Sso, family: Family, head: &'a Parts) -> Result<Address<'a>, Problem> {
    let address = family.address(head)?;
    sso.web.decider.look(|state| {
        let web = client_at(state, &address.origin).and_then(|id| state.client(id)?.web());
        let mapping = web.map(|web| web.protocol.attributes()).unwrap_or_default();
        identity::refuse_lookalikes(&head.headers, mapping)
    })?;
    Ok(address)
}

async fn unavailable(site: Site, mut head: Parts) -> Response {
    let (title, text) = (english("Temporarily unavailable"), english("Try again in a minute."));
    let text = if is_navigation(&head.headers) {
        let Ok(visitor) = Visitor::from_request_parts(&mut head, &site).await;
        let page = visitor.page().await;
        format!("{}\n{}", page.say(title), page.say(text))
    } else {
        format!("{title}\n{text}")
    };
    plain_text(StatusCode::SERVICE_UNAVAILABLE, &text)
}
