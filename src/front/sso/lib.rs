//! Single sign-on for web applications.
//!
//! ```text
//!   oidc, entra, saml, proxy ──► SignInRequest ──► flow ──► Admission ──► the protocol's Reply
//!                                                   │ ▲
//!                                 the pages of watchword_sign_in, at /sso/r/{id}
//! ```
//!
//! A protocol reads a request and writes an answer. It shows no sign-in page and keeps nothing. `flow`
//! asks `auth` what the browser must still show, and decides nothing either.

mod campaign;
mod entra;
mod flow;
mod home;
mod jwt;
mod oidc;
mod parameters;
mod pending;
mod profile;
mod proxy;
mod reply;
mod request;
mod saml;
mod sign_out;

use std::sync::Arc;

use axum::Router;
use axum::extract::{Request, State};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::Response;
use watchword_auth::web::{WebRefusal, WebTokens};
use watchword_base::sender::{self, Sender};
use watchword_core::id::ClientId;
use watchword_sign_in::{NodeApi, Site};

pub use saml::saml_request_issuer;

/// Longest body of a request, in bytes.
pub const BODY_BYTES_MAX: usize = 64 * 1024;

/// The routes below [`watchword_api::SSO_PATH`]. The sign-in pages call the API by `nodes`.
pub fn router(web: Arc<WebTokens>, nodes: NodeApi) -> Router {
    let site = Site::new(&profile::Applications, nodes);
    // Other sites and programs call these, so the rules for the site's own forms do not apply.
    let open = [oidc::routes(), entra::routes(), saml::routes(), proxy::routes()];
    let open = open.into_iter().fold(Router::new(), Router::merge).with_state(site.clone());
    let requests = Router::new()
        .fallback_service(site.clone().serve(flow::pages()))
        .layer(from_fn_with_state(site.clone(), pending::open));
    site.serve(home::pages().merge(oidc::pages()).merge(saml::pages()))
        .merge(open)
        .nest_service(pending::PATH, requests)
        .layer(from_fn_with_state(web, add_sso))
}

/// The routes below [`watchword_api::OAUTH_METADATA_PATH`].
pub fn metadata_router(web: Arc<WebTokens>) -> Router {
    oidc::metadata().layer(from_fn_with_state(web, add_sso))
}

async fn add_sso(State(web): State<Arc<WebTokens>>, request: Request, next: Next) -> Response {
    let (mut head, body) = request.into_parts();
    let previous = web.decider.look(|state| state.settings().previous_url());
    let previous_url = previous.filter(|url| url.eq_ignore_ascii_case(&sender::origin(&head)));
    head.extensions.insert(Sso { web, previous_url });
    next.run(Request::from_parts(head, body)).await
}

/// What each handler gets as an extension.
#[derive(Clone)]
struct Sso {
    web: Arc<WebTokens>,
    /// The setting `app.previous_url`, if the request was sent there. An application that was set up with
    /// it expects it as the issuer.
    previous_url: Option<Arc<str>>,
}

impl Sso {
    /// The address of this front as applications know it, without a slash at its end. It always comes
    /// from a setting: a forged `Host` must not get into a token. `None`: `app.url` is not set.
    fn base_url(&self) -> Option<String> {
        let current = || self.web.decider.look(|state| state.settings().app_url());
        watchword_api::sso_url(&self.previous_url.clone().unwrap_or_else(current))
    }

    /// Tells administrators why a request was refused: see [`WebRefusal`].
    fn note_refusal(
        &self,
        client: Option<ClientId>,
        from: Sender,
        cause: &'static str,
        detail: impl Into<String>,
    ) {
        let (from, detail) = (from.to_string(), detail.into());
        self.web.refusals.note(WebRefusal { client, from, cause, detail });
    }
}
