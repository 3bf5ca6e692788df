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

    fn ask_to_sign_in(&self, visitor: &Visitor, _: &FailedRequest) -> Response {
        visitor.redirect("?done=ended")
    }

    fn ask_to_step_up(&self, visitor: &Visitor, request: &FailedRequest) -> Response {
        visitor.redirect(&format!("confirm?then={}", request.page))
    }
}
