//! The portal: pages on which people look after their own sign-in methods.
//!
//! It is a client of the API for programs, and has no rights but those of the person who is signed in.
//! Inside a node it calls the API in the process. In a perimeter network it calls it over HTTPS, so that
//! host needs no key and keeps no data.
//!
//! Everything works without script. With script, htmx waits until somebody has answered elsewhere, and
//! leads to the next page.

mod activity;
mod add;
mod answer;
mod colour;
mod confirm;
mod fallback;
mod file;
mod guard;
mod home;
mod method;
mod new_phone;
mod nodes;
mod page;
mod person;
mod preference;
mod qr;
mod remote;
mod sign_in;
mod trial;
mod trouble;
mod visitor;
mod words;

use std::sync::Arc;

use axum::Router;
use axum::extract::DefaultBodyLimit;
use axum::http::StatusCode;
use axum::middleware::{from_fn, from_fn_with_state};
use axum::routing::{get, post};
pub use nodes::{Ask, Nodes};
pub use remote::Remote;

/// Where the portal is, at each node and in the perimeter.
pub const PORTAL_PATH: &str = "/MultiFactorAuth";

/// Longest form, in bytes. What browsers say about passkeys takes some kilobytes.
const FORM_BYTES_MAX: usize = 16 * 1024;

/// What all pages share.
#[derive(Clone)]
pub(crate) struct Portal {
    nodes: Nodes,
    look: Arc<page::Look>,
}

/// The pages, to be served below [`PORTAL_PATH`].
pub fn router(nodes: Nodes) -> Router {
    let portal = Portal { nodes, look: Arc::default() };
    let pages = Router::new()
        .route("/", get(home::home))
        .route("/sign-in", post(sign_in::begin))
        .route("/sign-in/next", get(sign_in::next).post(sign_in::answer))
        .route("/sign-out", post(sign_in::sign_out))
        .route("/confirm", get(confirm::ask).post(confirm::begin))
        .route("/confirm/next", get(confirm::next).post(confirm::answer))
        .route("/add", get(add::choose).post(add::begin))
        .route("/add/{kind}", get(add::describe))
        .route("/add/try/{id}", get(trial::next).post(trial::answer))
        .route("/new-phone", get(new_phone::ask).post(new_phone::begin))
        .route("/methods/{id}", get(method::choices).post(method::change))
        .route("/codes", get(fallback::codes).post(fallback::make_codes))
        .route("/questions", get(fallback::questions).post(fallback::set_questions))
        .route("/bypass", get(fallback::bypass).post(fallback::grant_bypass))
        .route("/bypass/end", post(fallback::end_bypass))
        .route("/pin", get(preference::pin).post(preference::set_pin))
        .route("/language", get(preference::language).post(preference::set_language))
        .route("/sign-ins", get(activity::sign_ins))
        .route("/sign-ins/{number}", get(activity::suspicion).post(activity::disown))
        .route("/sessions", get(activity::sessions))
        .route("/sessions/{id}", post(activity::end_session))
        .route("/not-me/{link}", get(activity::objection).post(activity::object))
        .fallback(StatusCode::NOT_FOUND)
        .layer(from_fn(guard::check))
        .layer(from_fn_with_state(portal.clone(), trouble::explain))
        .layer(DefaultBodyLimit::max(FORM_BYTES_MAX))
        .with_state(portal.clone());
    pages.merge(file::router().with_state(portal))
}
