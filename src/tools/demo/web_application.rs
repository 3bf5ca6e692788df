//! The demo's web application: one page that shows who has signed in, and with what.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use axum::Router;
use axum::extract::{Query, State};
use axum::response::{Html, IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use hyper::StatusCode;
use hyper::header::{CACHE_CONTROL, COOKIE, HeaderMap, SET_COOKIE};
use quick_xml::escape::escape;
use serde::Deserialize;
use watchword_api::{
    AddApplication, ClientProtocol, ClientSpec, OidcClientChange, PolicyChange, SSO_PATH,
};
use watchword_base::clock;
use watchword_cli::Failure;
use watchword_cli::client::connection::Connection;
use watchword_core::time::Timestamp;
use watchword_delivery::HttpClient;

use super::relying_party::{Identity, RelyingParty, SignInSecrets, draw};

const NAME: &str = "demo-web";
/// What people see, here and on the pages of the nodes.
const TITLE: &str = "Demo wiki";
/// Browsers that it remembers. With more, it forgets any one.
const BROWSERS_MAX: usize = 1_000;
const STYLE: &str = ":root{color-scheme:light dark;font:1rem/1.5 system-ui,sans-serif}\
    main{max-width:40rem;margin:3rem auto;padding:0 1rem;overflow-wrap:anywhere}\
    dt{font-weight:600;margin-top:.75rem}dd{margin:0}form{display:inline-block;margin:1rem .5rem 0 0}\
    button{font:inherit;padding:.5rem 1rem}";

/// An application that signs its people in by OpenID Connect.
pub(super) struct WebApplication {
    party: RelyingParty,
    /// A browser sends a host's cookies to all its ports, so the name has the port.
    cookie: String,
    /// By the value of the cookie.
    browsers: Mutex<BTreeMap<String, BrowserState>>,
}

#[derive(Clone)]
enum BrowserState {
    SigningIn(SignInSecrets),
    SignedIn(Identity),
}

/// What the nodes send back by the browser.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Callback {
    state: String,
    code: Option<String>,
    error: String,
}

/// A page that says why a step has failed.
struct FailurePage(Failure);

impl WebApplication {
    /// Adds it to the nodes, which browsers find at `nodes_url`. It will be served at `address`.
    pub(super) fn add(
        node: &Connection,
        nodes_url: &str,
        address: SocketAddr,
        http: HttpClient,
    ) -> Result<Self, Failure> {
        let (logout_uri, redirect_uri) =
            (format!("http://{address}/"), format!("http://{address}/callback"));
        let protocol = ClientProtocol::Oidc(OidcClientChange {
            redirect_uris: Some(vec![redirect_uri.clone()]),
            logout_uris: Some(vec![logout_uri.clone()]),
            ..OidcClientChange::default()
        });
        let policy = PolicyChange {
            application: Some(TITLE.to_owned()),
            launch_url: Some(logout_uri.clone()),
            ..Default::default()
        };
        let body = ClientSpec { name: NAME.to_owned(), protocol, policy };
        let added = node.call(AddApplication { body })?.oidc;
        let (client_id, secret) = added
            .and_then(|oidc| Some((oidc.client_id, oidc.secret?)))
            .ok_or_else(|| Failure::new("no client secret was returned for the web application"))?;
        let issuer = format!("{nodes_url}{SSO_PATH}");
        let party = RelyingParty { http, issuer, client_id, secret, redirect_uri, logout_uri };
        Ok(Self { party, cookie: format!("demo-{}", address.port()), browsers: Mutex::default() })
    }

    /// The address of its page.
    pub(super) fn url(&self) -> &str {
        &self.party.logout_uri
    }

    pub(super) fn routes(self) -> Router {
        Router::new()
            .route("/", get(home))
            .route("/sign-in", post(sign_in))
            .route("/callback", get(callback))
            .route("/sign-out", post(sign_out))
            .with_state(Arc::new(self))
    }

    fn browsers(&self) -> MutexGuard<'_, BTreeMap<String, BrowserState>> {
        self.browsers.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn cookie_in<'a>(&self, headers: &'a HeaderMap) -> &'a str {
        let lines = headers.get_all(COOKIE).iter().filter_map(|line| line.to_str().ok());
        let mut pairs = lines.flat_map(|line| line.split("; ")).filter_map(|it| it.split_once('='));
        pairs.find(|(name, _)| *name == self.cookie).map_or("", |(_, value)| value)
    }

    /// Forgets the browser, and returns what was known about it.
    fn take(&self, headers: &HeaderMap) -> Option<BrowserState> {
        self.browsers().remove(self.cookie_in(headers))
    }

    /// Remembers the browser under a new cookie, and leads it on.
    fn remember(&self, state: BrowserState, next: &str) -> Result<Response, Failure> {
        let (value, mut browsers) = (draw()?, self.browsers());
        if browsers.len() >= BROWSERS_MAX {
            browsers.pop_first();
        }
        let cookie = format!("{}={value}; Path=/; HttpOnly; SameSite=Lax", self.cookie);
        browsers.insert(value, state);
        Ok(([(SET_COOKIE, cookie)], Redirect::to(next)).into_response())
    }
}

async fn home(State(site): State<Arc<WebApplication>>, headers: HeaderMap) -> Response {
    let known = site.browsers().get(site.cookie_in(&headers)).cloned();
    let Some(BrowserState::SignedIn(Identity { claims, user_info, .. })) = known else {
        let text =
            "You are not signed in. This application uses Watchword for OpenID Connect sign-in.";
        return page(&format!("<p>{text}</p>{}", button("/sign-in", "Sign in")));
    };
    let facts = [
        ("Authentication methods (amr)", claims.amr.join(", ")),
        (
            "Authentication time (auth_time)",
            clock::rfc3339(Timestamp(claims.auth_time.saturating_mul(1_000))),
        ),
        ("Authentication context (acr)", claims.acr),
        ("Groups", user_info.groups.join(", ")),
        ("Subject ID (sub)", claims.sub),
    ];
    let facts = facts.iter().filter(|(_, value)| !value.is_empty());
    let facts: Vec<_> = facts
        .map(|(name, value)| format!("<dt>{name}</dt><dd>{}</dd>", escape(value.as_str())))
        .collect();
    page(&format!(
        "<p>You are signed in as <strong>{}</strong>.</p><dl>{}</dl>{}{}",
        escape(user_info.preferred_username.as_str()),
        facts.concat(),
        button("/sign-out", "Sign out"),
        button("/sign-in", "Sign in again"),
    ))
}

async fn sign_in(
    State(site): State<Arc<WebApplication>>,
    headers: HeaderMap,
) -> Result<Response, FailurePage> {
    let is_again = matches!(site.take(&headers), Some(BrowserState::SignedIn(_)));
    let (next, secrets) = site.party.begin(is_again).await?;
    Ok(site.remember(BrowserState::SigningIn(secrets), &next)?)
}

async fn callback(
    State(site): State<Arc<WebApplication>>,
    headers: HeaderMap,
    Query(Callback { state, code, error }): Query<Callback>,
) -> Result<Response, FailurePage> {
    let known = site.browsers().get(site.cookie_in(&headers)).cloned();
    let secrets = match known {
        Some(BrowserState::SigningIn(secrets)) if secrets.state == state => secrets,
        _ => return Err(Failure::new("this sign-in was not started in this browser").into()),
    };
    site.take(&headers);
    let code = code.ok_or_else(|| Failure::new(format!("Watchword returned {error}")))?;
    let identity = site.party.finish(&code, &secrets).await?;
    Ok(site.remember(BrowserState::SignedIn(identity), "/")?)
}

async fn sign_out(
    State(site): State<Arc<WebApplication>>,
    headers: HeaderMap,
) -> Result<Redirect, FailurePage> {
    Ok(match site.take(&headers) {
        Some(BrowserState::SignedIn(who)) => Redirect::to(&site.party.sign_out(&who).await?),
        Some(BrowserState::SigningIn(_)) | None => Redirect::to("/"),
    })
}

fn button(action: &str, label: &str) -> String {
    format!("<form method=\"post\" action=\"{action}\"><button>{label}</button></form>")
}

fn page(content: &str) -> Response {
    let html = format!(
        "<!doctype html><html lang=\"en\"><meta charset=\"utf-8\">\
         <meta name=\"viewport\" content=\"width=device-width\"><title>{TITLE}</title>\
         <style>{STYLE}</style><main><h1>{TITLE}</h1>{content}</main></html>"
    );
    ([(CACHE_CONTROL, "no-store")], Html(html)).into_response()
}

impl From<Failure> for FailurePage {
    fn from(failure: Failure) -> Self {
        Self(failure)
    }
}

impl IntoResponse for FailurePage {
    fn into_response(self) -> Response {
        let (why, again) = (escape(self.0.0.as_str()), button("/sign-in", "Sign in"));
        let content = format!("<p>You are not signed in: {why}.</p>{again}");
        (StatusCode::BAD_REQUEST, page(&content)).into_response()
    }
}
