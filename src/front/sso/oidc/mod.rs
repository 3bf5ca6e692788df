//! OpenID Connect, with the code flow only.
//!
//! ```text
//!   browser:      authorize ──► flow ──► request ──► code          logout
//!   application:  discovery     code ──► token ──► user_info, introspection
//! ```

mod access_token;
mod assurance;
mod authorize;
mod claims;
mod client;
mod discovery;
mod id_token;
mod introspection;
mod logout;
mod own_token;
mod refusal;
mod request;
mod token;
mod user_info;

use axum::Router;
use axum::extract::Request as HttpRequest;
use axum::http::header::{
    ACCESS_CONTROL_ALLOW_HEADERS, ACCESS_CONTROL_ALLOW_ORIGIN, ACCESS_CONTROL_EXPOSE_HEADERS,
    ACCESS_CONTROL_MAX_AGE, CACHE_CONTROL, PRAGMA,
};
use axum::http::{Method, StatusCode};
use axum::middleware::{Next, from_fn};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use watchword_api::{OAUTH_METADATA_PATH, SSO_PATH};
use watchword_sign_in::Site;

pub(crate) use request::Request;

/// Paths below the issuer.
const AUTHORIZE: &str = "/oidc/authorize";
const TOKEN: &str = "/oidc/token";
const USER_INFO: &str = "/oidc/userinfo";
const KEYS: &str = "/oidc/keys";
const LOGOUT: &str = "/oidc/logout";
const REVOKE: &str = "/oidc/revoke";
const INTROSPECT: &str = "/oidc/introspect";

/// What applications call, and where they send browsers.
pub(crate) fn routes() -> Router<Site> {
    let calls = Router::new()
        .route("/.well-known/openid-configuration", get(discovery::configuration))
        .route(OAUTH_METADATA_PATH, get(discovery::configuration))
        .route(KEYS, get(discovery::keys))
        .route(TOKEN, post(token::grant))
        .route(REVOKE, post(token::revoke))
        .route(INTROSPECT, post(token::introspect))
        .route(USER_INFO, get(user_info::show).post(user_info::show))
        .layer(from_fn(allow_scripts));
    calls
        .route(AUTHORIZE, get(authorize::by_link).post(authorize::by_form))
        .route(LOGOUT, get(logout::by_link).post(logout::by_form))
}

/// The routes below [`OAUTH_METADATA_PATH`].
pub(crate) fn metadata() -> Router {
    Router::new()
        .route("/", get(discovery::configuration))
        .route(SSO_PATH, get(discovery::configuration))
        .layer(from_fn(allow_scripts))
}

/// Our own forms.
pub(crate) fn pages() -> Router<Site> {
    Router::new().route("/oidc/sign-out", post(logout::confirm))
}

/// Lets the scripts of any site read the answer (CORS), and no cache keep it. These calls read no
/// cookie, so a script gets nothing that a program could not get.
async fn allow_scripts(request: HttpRequest, next: Next) -> Response {
    let headers = [
        (ACCESS_CONTROL_ALLOW_ORIGIN, "*"),
        (ACCESS_CONTROL_EXPOSE_HEADERS, "www-authenticate"),
        (CACHE_CONTROL, "no-store"),
        (PRAGMA, "no-cache"),
    ];
    if request.method() == Method::OPTIONS {
        let allowed =
            [(ACCESS_CONTROL_ALLOW_HEADERS, "authorization, *"), (ACCESS_CONTROL_MAX_AGE, "3600")];
        return (StatusCode::NO_CONTENT, headers, allowed).into_response();
    }
    (headers, next.run(request).await).into_response()
}
