//! What the portal tells the shared sign-in about itself.

use askama::Template;
use axum::response::Response;
use watchword_sign_in::{
    FailedRequest, Page, PageResult, SiteProfile, Translation, Visitor, render,
};

use crate::portal::PORTAL_PATH;

/// Everybody may sign in, in any language, and confirms changes with a second factor.
pub(super) struct Portal;

#[derive(Template)]
#[template(path = "portal/sign_in.html")]
struct PortalSignIn<'a> {
    page: Page,
    username: &'a str,
    languages: &'static [Translation],
}

impl SiteProfile for Portal {
    fn root(&self) -> &'static str {
        PORTAL_PATH
    }

    fn is_self_service(&self) -> bool {
        true
    }

    fn sign_in_form(&self, page: Page, username: &str) -> PageResult {
        render(&PortalSignIn { page, username, languages: Translation::all() })
    }

    fn ask_to_sign_in(&self, visitor: &Visitor, request: &FailedRequest) -> Response {
        // Somebody who follows a bookmark has not been signed out.
        let sign_in = if visitor.has_session() || request.is_form { "?done=ended" } else { "" };
        // The trial of a method has ended with its session.
        let back = if request.back.starts_with("add/try/") { "add" } else { &request.back };
        visitor.set_return_to(visitor.redirect(sign_in), Some(back))
    }

    fn ask_to_step_up(&self, visitor: &Visitor, request: &FailedRequest) -> Response {
        visitor.redirect(&format!("confirm?then={}", request.back))
    }
}
