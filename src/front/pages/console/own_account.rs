//! The way from the console to the administrator's own account in the portal, without a second sign-in.
//!
//! A session of the console may manage its own account anyway. Only its cookie is for another path.

use axum::response::{IntoResponse, Redirect};
use axum::{Extension, Router};
use watchword_sign_in::PageResult;

use crate::console::shared::request::ConsoleRequest;
use crate::portal::PORTAL_PATH;

/// Marks the requests to a console that has the same address as the portal.
#[derive(Clone, Copy)]
pub(super) struct BesidePortal;

/// Lets `console` lead to the portal. Leave this out if the console has an address of its own: cookies
/// ignore ports, so its session would travel to the public address, and perhaps through a DMZ host.
pub fn beside_portal(console: Router) -> Router {
    console.layer(Extension(BesidePortal))
}

pub(super) async fn open(cx: ConsoleRequest) -> PageResult {
    if !cx.has_own_account() {
        return Ok(cx.visitor.redirect(""));
    }
    let portal = Redirect::to(&format!("{PORTAL_PATH}/")).into_response();
    Ok(cx.visitor.share_session(portal, PORTAL_PATH))
}
