//! Microsoft Entra's External MFA: Entra checks the first factor, and sends the browser here for the
//! second. This is the implicit flow of OpenID Connect, with the rules of Microsoft's "external method
//! provider reference".
//!
//! Only a verified hint leads to a page. So nobody can ring a phone without having passed Entra.

mod answer;
mod authorize;
mod claims;
mod discovery;
mod hint;

use std::fmt::Display;

pub(crate) use answer::Request;
use axum::Router;
use axum::routing::get;
use serde::{Deserialize, Serialize};
use watchword_auth::web::WebRefusal;
use watchword_core::client::{Client, EntraClient, WebProtocol};
use watchword_core::id::ClientId;
use watchword_sign_in::Site;

use crate::Sso;
use crate::reply::Reply;

pub(crate) fn routes() -> Router<Site> {
    Router::new()
        .route("/entra/.well-known/openid-configuration", get(discovery::document))
        .route("/entra/keys", get(discovery::keys))
        .route("/entra/authorize", get(authorize::handle).post(authorize::handle))
}

/// What each answer to one request of Entra needs, also a refusal.
#[derive(Clone, Serialize, Deserialize)]
struct Exchange {
    state: Option<String>,
    /// Entra's `client-request-id`. Its sign-in log has the same.
    request_id: Option<String>,
    /// The address of the browser.
    from: String,
}

impl Exchange {
    fn reply(&self, entra: &EntraClient, field: (&'static str, String)) -> Reply {
        let state = self.state.clone().map(|state| ("state", state));
        Reply::Post { to: redirect_uri(entra), fields: [field].into_iter().chain(state).collect() }
    }

    /// Tells administrators why the request was refused.
    fn note(&self, sso: &Sso, client: Option<ClientId>, cause: &'static str, why: impl Display) {
        let id = self.request_id.as_ref().map(|id| format!(" (client-request-id {id})"));
        let (from, detail) = (self.from.clone(), format!("{why}{}", id.unwrap_or_default()));
        sso.web.refusals.note(WebRefusal { client, from, cause, detail });
    }
}

/// The only address that gets answers. Each of Microsoft's clouds has one.
fn redirect_uri(entra: &EntraClient) -> String {
    format!("{}/common/federation/externalauthprovider", entra.authority)
}

/// `None`: `app.url` is not set.
fn issuer(sso: &Sso) -> Option<String> {
    sso.base_url().map(|base| format!("{base}/entra"))
}

fn entra_of(client: &Client) -> Option<&EntraClient> {
    if let WebProtocol::Entra(entra) = &client.web()?.protocol { Some(entra) } else { None }
}
