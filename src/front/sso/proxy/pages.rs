//! The pages at our own address to which a site sends a browser. Each takes a sealed query.

use askama::Template;
use axum::extract::RawQuery;
use axum::http::header::LOCATION;
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use axum::routing::get;
use axum::{Extension, Router};
use data_encoding::HEXLOWER;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use watchword_api::SSO_PATH;
use watchword_auth::web::Demands;
use watchword_core::id::{AccessId, ClientId};
use watchword_core::sha256::sha256;
use watchword_sign_in::{Page, PageError, PageResult, Site, Visitor, cookie, english, render_as};

use super::{Request, guards, redirect};
use crate::parameters::Parameters;
use crate::reply::{NOT_SET_UP, bad_request, error_page, or_unavailable};
use crate::request::{Protocol, SignInRequest};
use crate::{Sso, flow};

const START: &str = "/proxy/start";
const SIGN_OUT: &str = "/proxy/sign-out";
const REPORT: &str = "/proxy/report";
/// How long a link to one of them works, in milliseconds.
const LINK_MS: u64 = 60 * 60 * 1000;
/// How many tickets a browser gets for one page in a row. Each takes three redirects, and browsers
/// give up after twenty.
const ROUNDS_MAX: u8 = 4;
/// After this pause, the count begins again.
const ROUND_SECONDS: u32 = 10;

const ENDED: &str = english("This sign-in has ended");
const TRY_AGAIN: &str = english(
    "Go back to the application and sign in again. If this keeps happening, allow cookies for this site.",
);

pub(super) fn routes() -> Router<Site> {
    Router::new().route(START, get(start)).route(SIGN_OUT, get(sign_out)).route(REPORT, get(report))
}

pub(super) fn lead_to_start(
    sso: &Sso,
    base: &str,
    client: ClientId,
    request: &Request,
) -> PageResult {
    lead_to(sso, base, START, &(client, request))
}

/// Leads to the end of the session with this `sid`.
pub(super) fn lead_to_sign_out(sso: &Sso, base: &str, sid: AccessId) -> PageResult {
    lead_to(sso, base, SIGN_OUT, &sid)
}

/// What we have found out about a proxy.
#[derive(Serialize, Deserialize)]
pub(super) enum Report {
    /// Nothing is wrong at this origin.
    Works(String),
    /// This is wrong.
    Refused(String),
}

impl Report {
    pub(super) fn lead_to(&self, sso: &Sso, base: &str) -> PageResult {
        lead_to(sso, base, REPORT, self)
    }
}

fn lead_to(sso: &Sso, base: &str, path: &str, value: &impl Serialize) -> PageResult {
    let sealed = sso.web.seal_for_web(path, value, LINK_MS).map_err(PageError::internal)?;
    redirect(format!("{base}{path}?request={sealed}"))
}

fn open<T: DeserializeOwned>(sso: &Sso, path: &str, RawQuery(query): RawQuery) -> Option<T> {
    sso.web.open_from_web(path, Parameters::parse(query?.as_bytes()).get("request")?)
}

async fn start(
    Extension(sso): Extension<Sso>,
    visitor: Visitor,
    headers: HeaderMap,
    query: RawQuery,
) -> Response {
    let Some((client, request)) = open::<(ClientId, Request)>(&sso, START, query) else {
        return error_page(&visitor, StatusCode::GONE, ENDED, TRY_AGAIN).await;
    };
    let home = format!("{}/", request.origin);
    if !guards(&sso, client, &request.origin) {
        let detail = format!("The site {} was removed from the application.", request.origin);
        sso.note_refusal(Some(client), visitor.sender(), "unknown_site", detail);
        return bad_request(&visitor).await;
    }
    // The site's cookies may be what fails, so the count is kept here. Each page has its own, because
    // many tabs are no circle.
    let page = sha256(format!("{}{}", request.origin, request.page));
    let counter = format!("watchword-round-{}", HEXLOWER.encode(page.get(..6).unwrap_or_default()));
    let rounds: u8 = cookie(&headers, &counter).and_then(|it| it.parse().ok()).unwrap_or(0);
    let root = format!("{SSO_PATH}{START}");
    if rounds >= ROUNDS_MAX {
        let mut response = end_circle(&sso, &visitor, client, &request.origin).await;
        visitor.set_cookie_at(&mut response, &root, (&counter, ""), Some(0));
        return response;
    }
    let request = SignInRequest {
        client,
        demands: Demands::default(),
        is_passive: false,
        username: String::new(),
        language: None,
        protocol: Protocol::Proxy(request),
    };
    let mut response = flow::begin(&sso, &visitor, request).await;
    if response.headers().get(LOCATION).is_some_and(|to| to.as_bytes().starts_with(home.as_bytes()))
    {
        let rounds = (rounds + 1).to_string();
        visitor.set_cookie_at(&mut response, &root, (&counter, &rounds), Some(ROUND_SECONDS));
    }
    response
}

async fn end_circle(sso: &Sso, visitor: &Visitor, client: ClientId, origin: &str) -> Response {
    let detail = format!(
        "A browser signed in to {origin} {ROUNDS_MAX} times in a row without getting a session \
         cookie. Either the browser blocks cookies, or the proxy drops the Cookie or Set-Cookie \
         header. To test the proxy, open {origin}/.watchword/check."
    );
    sso.note_refusal(Some(client), visitor.sender(), "redirect_loop", detail.as_str());
    let page = ReportPage::refusal(visitor.page().await, TRY_AGAIN, &detail);
    render_as(StatusCode::BAD_REQUEST, &ReportPage { site: Some(origin), ..page })
}

/// Ends the session from which a site's cookie came. If the browser has another one by now, the next
/// page says whose it is.
async fn sign_out(Extension(sso): Extension<Sso>, visitor: Visitor, query: RawQuery) -> Response {
    let sid = open::<AccessId>(&sso, SIGN_OUT, query);
    or_unavailable(&visitor, end_session(&sso, &visitor, sid).await).await
}

async fn end_session(sso: &Sso, visitor: &Visitor, sid: Option<AccessId>) -> PageResult {
    let home = visitor.redirect("");
    let Some((secret, sid)) = visitor.session().zip(sid) else { return Ok(home) };
    let session = sso.web.web_session(secret).await.map_err(PageError::internal)?;
    if session.and_then(|(_, access)| access.web.as_ref().map(|web| web.sid)) != Some(sid) {
        return Ok(home);
    }
    Ok(visitor.sign_out(home).await)
}

/// Its `detail` is for administrators, so it is in English, as the console is.
#[derive(Template)]
#[template(path = "proxy_report.html")]
struct ReportPage<'a> {
    page: Page,
    /// What the visitor can do. `None`: nothing is wrong.
    advice: Option<&'a str>,
    detail: &'a str,
    /// The origin to go back to.
    site: Option<&'a str>,
}

impl<'a> ReportPage<'a> {
    fn refusal(page: Page, advice: &'a str, detail: &'a str) -> Self {
        Self { page, advice: Some(advice), detail, site: None }
    }
}

async fn report(Extension(sso): Extension<Sso>, visitor: Visitor, query: RawQuery) -> Response {
    match open::<Report>(&sso, REPORT, query) {
        Some(Report::Works(origin)) => {
            let detail = &format!(
                "The proxy is configured correctly for {origin}: it forwards URLs, redirects \
                 and cookies."
            );
            let (page, site) = (visitor.page().await, Some(origin.as_str()));
            render_as(StatusCode::OK, &ReportPage { page, advice: None, detail, site })
        }
        Some(Report::Refused(detail)) => {
            let page = ReportPage::refusal(visitor.page().await, NOT_SET_UP, &detail);
            render_as(StatusCode::BAD_REQUEST, &page)
        }
        None => error_page(&visitor, StatusCode::GONE, ENDED, TRY_AGAIN).await,
    }
}
