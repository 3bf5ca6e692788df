//! Forward-auth: a reverse proxy asks about each request for a site, and passes on what we answer.
//!
//! ```text
//!   site/page ──► /sso/proxy/start ──► the sign-in ──► site/.watchword/return ──► site/page
//!   (no cookie)   (sealed request)                     (ticket for a cookie)      (200, identity)
//! ```
//!
//! A site may be in any domain, so it gets a cookie of its own. Its reserved paths need no route at the
//! proxy: they come here as checks, and the answer is never 200. Only ingress-nginx routes them here,
//! because it drops the `Location` of a check.

mod address;
mod check;
mod cookie;
mod identity;
mod pages;
mod problem;
mod reserved;

use axum::Router;
use axum::http::header::{CACHE_CONTROL, LOCATION};
use axum::http::{HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use serde::{Deserialize, Serialize};
use watchword_auth::web::Admission;
use watchword_core::client::{Client, ClientKey, ProxyClient, WebProtocol};
use watchword_core::id::ClientId;
use watchword_core::state::State;
use watchword_sign_in::{PageError, PageResult, Site};

use crate::Sso;
use crate::reply::{NOT_SET_UP, Reply};

const NO_STORE: HeaderValue = HeaderValue::from_static("no-store");

pub(crate) fn routes() -> Router<Site> {
    check::routes().merge(pages::routes())
}

/// A browser wants a page of a site, and has no cookie for it.
#[derive(Serialize, Deserialize)]
pub(crate) struct Request {
    origin: String,
    /// The path and query to return to.
    page: String,
    /// The digest of a cookie that this browser has at the site.
    browser: [u8; 32],
}

impl Request {
    /// Leads back to the site with a ticket.
    pub(crate) async fn accept(&self, sso: &Sso, admission: Admission) -> Result<Reply, PageError> {
        if !guards(sso, admission.client, &self.origin) {
            return Err(PageError::refused(NOT_SET_UP));
        }
        let ticket = sso.web.issue_code(&ticket_purpose(&self.origin), admission, self);
        let address = format!("{}{}{}", self.origin, reserved::ROOT, reserved::RETURN);
        Ok(Reply::with_query(&address, &[("ticket", ticket.map_err(PageError::internal)?)]))
    }
}

/// A ticket opens only at the site for which it was issued.
fn ticket_purpose(origin: &str) -> String {
    format!("proxy ticket {origin}")
}

/// The origins of `client`, if it is behind a proxy.
fn sites(client: &Client) -> impl Iterator<Item = &str> {
    let origins = client.web().and_then(|web| match &web.protocol {
        WebProtocol::Proxy(proxy) => Some(&proxy.origins),
        WebProtocol::Oidc(_) | WebProtocol::Entra(_) | WebProtocol::Saml(_) => None,
    });
    origins.into_iter().flat_map(|origins| origins.iter().map(|origin| &**origin))
}

/// The application that has the site `origin`.
fn client_at(state: &State, origin: &str) -> Option<ClientId> {
    let mut on_host = state.clients_with(ClientKey::SiteHost(ProxyClient::host_of(origin).into()));
    on_host.find(|(_, it)| sites(it).any(|site| site == origin)).map(|(id, _)| id)
}

/// Whether `origin` is still a site of `client`.
fn guards(sso: &Sso, client: ClientId, origin: &str) -> bool {
    sso.web.decider.look(|state| {
        state.client(client).is_some_and(|client| sites(client).any(|site| site == origin))
    })
}

fn redirect(to: String) -> PageResult {
    let to = HeaderValue::from_bytes(to.as_bytes()).map_err(PageError::internal)?;
    Ok((StatusCode::SEE_OTHER, [(LOCATION, to), (CACHE_CONTROL, NO_STORE)]).into_response())
}

/// An answer that the proxy shows at the site's address, where our pages would lack their files.
fn plain_text(status: StatusCode, text: &str) -> Response {
    (status, [(CACHE_CONTROL, NO_STORE)], format!("{text}\n")).into_response()
}
