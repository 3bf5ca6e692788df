//! A SAML 2.0 identity provider, for the Web Browser SSO profile (SAML Profiles, section 4.1), and
//! for a sign-out that an application starts.
//!
//! The application starts each sign-in. Unless it has signing certificates, anybody may have written the
//! request. So a response goes only to a registered address.

mod authn_context;
mod authn_request;
mod check;
mod logout_request;
mod message;
mod metadata;
mod request;
mod request_signature;
mod response;
mod sign_in;
mod sign_out;
mod signature;
mod subject;
mod xml;

use axum::Router;
use axum::routing::{get, post};
use watchword_sign_in::Site;

pub use message::saml_request_issuer;
pub(crate) use request::Request;

/// Behind the base address, this is also our entity ID.
const METADATA_PATH: &str = "/saml/metadata";
const SIGN_IN_PATH: &str = "/saml/sign-in";
const SIGN_OUT_PATH: &str = "/saml/sign-out";
const CONFIRM_PATH: &str = "/saml/sign-out/confirm";

const POST_BINDING: &str = "urn:oasis:names:tc:SAML:2.0:bindings:HTTP-POST";
const REDIRECT_BINDING: &str = "urn:oasis:names:tc:SAML:2.0:bindings:HTTP-Redirect";

/// How a request has come.
#[derive(Clone, Copy)]
enum Binding {
    Redirect,
    Post,
}

pub(crate) fn routes() -> Router<Site> {
    Router::new()
        .route(METADATA_PATH, get(metadata::document))
        .route("/saml/metadata-with-logout", get(metadata::document_with_logout))
        .route("/saml/certificate.pem", get(metadata::certificate))
        .route(SIGN_IN_PATH, get(sign_in::redirected).post(sign_in::posted))
        .route(SIGN_OUT_PATH, get(sign_out::redirected).post(sign_out::posted))
}

/// Our own forms.
pub(crate) fn pages() -> Router<Site> {
    Router::new().route(CONFIRM_PATH, post(sign_out::confirm))
}
