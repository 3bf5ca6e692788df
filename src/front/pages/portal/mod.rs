//! The portal: pages on which people look after their own sign-in methods.
//!
//! With script, htmx waits until somebody has answered elsewhere, and leads to the next page.

mod activity;
pub(crate) mod add_method;
mod application;
mod browsers;
mod codes;
mod dispute;
mod hex_id;
mod home;
mod invitation;
mod lost_methods;
mod method;
mod new_phone;
mod password;
mod preference;
mod profile;
mod recovery;
mod setup_cookie;
mod signed_in_user;
mod step_up;
mod try_method;
mod verify;
mod way_back;

use axum::Router;
use axum::routing::{get, post};
use watchword_sign_in::{NodeApi, Site};

use crate::portal::profile::Portal;

/// Where the portal is, at each node and in a DMZ.
pub const PORTAL_PATH: &str = "/MultiFactorAuth";

/// Longest form, in bytes. What browsers say about passkeys takes some kilobytes.
pub const PORTAL_FORM_BYTES_MAX: usize = 16 * 1024;

/// The pages, to be served below [`PORTAL_PATH`].
pub fn portal(nodes: NodeApi) -> Router {
    let pages = Router::new()
        .route("/", get(home::home))
        .route("/invitation", get(invitation::ask))
        .route("/invitation/sign-in", get(invitation::sign_in))
        .route("/sign-in/invitation", get(invitation::ask).post(invitation::take))
        .route(
            "/sign-in/first-password",
            get(invitation::sign_in).post(invitation::choose_password),
        )
        .route("/enrol", get(way_back::arrive))
        .route("/sign-in/enrol", get(way_back::arrive).post(way_back::enrol))
        .route("/confirm", get(step_up::ask).post(step_up::begin))
        .route("/confirm/next", get(step_up::next).post(step_up::answer))
        .route("/add", get(add_method::choose).post(add_method::begin))
        .route("/add/{kind}", get(add_method::describe))
        .route("/add/try/{id}", get(try_method::next).post(try_method::answer))
        .route("/new-phone", get(new_phone::ask).post(new_phone::begin))
        .route("/lost", get(lost_methods::ask).post(lost_methods::remove))
        .route("/verify", get(verify::ask).post(verify::answer))
        .route("/methods/{id}", get(method::choices).post(method::change))
        .route("/codes", get(codes::explain).post(codes::begin))
        .route("/codes/{id}", get(codes::show).post(codes::keep))
        .route("/questions", get(recovery::questions).post(recovery::set_questions))
        .route("/bypass", get(recovery::bypass).post(recovery::grant_bypass))
        .route("/bypass/end", post(recovery::end_bypass))
        .route("/password", get(password::ask).post(password::change))
        .route("/pin", get(preference::pin).post(preference::set_pin))
        .route("/language", get(preference::language).post(preference::set_language))
        .route("/sign-ins", get(activity::sign_ins))
        .route("/sign-ins/{number}", get(activity::confirm_disown).post(activity::disown))
        .route("/reported", get(activity::reported))
        .route("/browsers", get(browsers::list))
        .route("/browsers/{id}", post(browsers::forget))
        .route("/sessions", get(activity::sessions).post(activity::sign_out_everywhere))
        .route("/sessions/{id}", post(activity::end_session))
        .route("/not-me/{link}", get(dispute::ask).post(dispute::object))
        .route("/secured", get(dispute::secured));
    Site::new(&Portal, nodes).serve(pages)
}
