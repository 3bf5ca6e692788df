//! The portal: pages on which people look after their own sign-in methods.
//!
//! With script, htmx waits until somebody has answered elsewhere, and leads to the next page.

mod activity;
pub(crate) mod add;
mod confirm;
mod fallback;
mod home;
mod method;
mod new_phone;
mod person;
mod preference;
mod trial;

use axum::Router;
use axum::routing::{get, post};

use crate::{Nodes, Site};

/// Where the portal is, at each node and in the perimeter.
pub const PORTAL_PATH: &str = "/MultiFactorAuth";

/// Longest form, in bytes. What browsers say about passkeys takes some kilobytes.
pub const PORTAL_FORM_BYTES_MAX: usize = 16 * 1024;

/// The pages, to be served below [`PORTAL_PATH`].
pub fn portal(nodes: Nodes) -> Router {
    let pages = Router::new()
        .route("/", get(home::home))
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
        .route("/not-me/{link}", get(activity::objection).post(activity::object));
    Site::new(PORTAL_PATH, nodes).serve(pages)
}
