//! The way from the console to the administrator's own account in the portal, without a second sign-in.

use axum::response::{IntoResponse, Redirect};
use axum::{Extension, Router};
use watchword_api::AddPortalSession;
use watchword_sign_in::{PageError, PageResult};

use crate::console::shared::request::ConsoleRequest;
use crate::portal::PORTAL_PATH;

/// Marks the requests to a console that has the same address as the portal.
#[derive(Clone, Copy)]
pub(super) struct BesidePortal;

/// Lets `console` lead to the portal. Leave this out if the console has an address of its own, because
/// it cannot set a cookie for the portal's.
pub fn beside_portal(console: Router) -> Router {
    console.layer(Extension(BesidePortal))
}

pub(super) async fn open(cx: ConsoleRequest) -> PageResult {
    if !cx.has_own_account() {
        return Ok(cx.visitor.redirect(""));
    }
    let portal = Redirect::to(&format!("{PORTAL_PATH}/")).into_response();
    match cx.call(AddPortalSession {}).await {
        Ok(session) => Ok(cx.visitor.set_session_at(portal, PORTAL_PATH, &session.secret)),
        // The portal's own sign-in works during an upgrade, and says why it is closed to a user.
        Err(PageError::Refused { .. }) => Ok(portal),
        Err(error) => Err(error),
    }
}
