//! A site: the pages of one front below one path, with the sign-in around them.

use std::sync::Arc;

use axum::Router;
use axum::http::StatusCode;
use axum::middleware::{from_fn, from_fn_with_state};
use axum::response::Response;
use axum::routing::{get, post};
use watchword_base::language::english;

use crate::api_client::NodeApi;
use crate::error_page::FailedRequest;
use crate::form::csrf;
use crate::page::{BrandingCache, Page, PageResult};
use crate::static_file::StaticFile;
use crate::step::{
    invitation, new_password, passkey_first, pending, remembered_browser, session, sign_out,
};
use crate::visitor::Visitor;
use crate::{error_page, form, static_file};

/// What differs between sites.
pub trait SiteProfile: Sync {
    /// The path below which the site is served, without a slash at its end. Its cookies are for
    /// this path only.
    fn root(&self) -> &'static str;

    /// Whether people sign in to their own account, by the policy of the client `portal`. If not,
    /// they sign in to use their roles, by that of the client `console`.
    fn is_self_service(&self) -> bool;

    /// Whether they sign in to web applications instead: see [`crate::ApplicationVisit`].
    fn is_for_applications(&self) -> bool {
        false
    }

    /// The page that asks for name and password. Its template extends `templates/sign_in.html`.
    fn sign_in_form(&self, page: Page, username: &str) -> PageResult;

    /// Leads somebody without a session to that page.
    fn ask_to_sign_in(&self, visitor: &Visitor, request: &FailedRequest) -> Response;

    /// Leads somebody who must show a second factor again to a page that asks for it.
    fn ask_to_step_up(&self, visitor: &Visitor, request: &FailedRequest) -> Response {
        self.ask_to_sign_in(visitor, request)
    }

    /// The same if only a passkey will do.
    fn ask_for_passkey(&self, visitor: &Visitor, request: &FailedRequest) -> Response {
        self.ask_to_step_up(visitor, request)
    }

    /// The page for somebody who has signed in with a temporary access pass. `None`: the usual one.
    fn page_after_pass(&self) -> Option<&'static str> {
        None
    }

    /// Whether a node that is cut off may show its last state. Then each page must say so: see
    /// [`Visitor::state_age`].
    fn shows_last_state(&self) -> bool {
        false
    }

    /// The two letters of the site's only language. `None`: the visitor chooses.
    fn fixed_language(&self) -> Option<&'static str> {
        None
    }

    /// The files that its pages load, besides the shared ones.
    fn files(&self) -> &'static [StaticFile] {
        &[]
    }

    /// What to do when no node can decide, in English.
    fn unavailable_text(&self) -> &'static str {
        english("Try again in a minute.")
    }

    /// The text for a request that the nodes have refused for `reason`, and the page to go on with.
    fn refusal<'a>(&self, reason: &str, _request: &'a FailedRequest) -> (String, &'a str) {
        (reason.to_owned(), "")
    }
}

/// The state of a site's router.
#[derive(Clone)]
pub struct Site {
    pub(crate) profile: &'static dyn SiteProfile,
    pub(crate) nodes: NodeApi,
    pub(crate) branding: Arc<BrandingCache>,
    /// Differs as soon as a file differs, so browsers need not ask for files that they have.
    pub(crate) files_version: Arc<str>,
}

impl Site {
    /// A site that asks these nodes.
    pub fn new(profile: &'static dyn SiteProfile, nodes: NodeApi) -> Self {
        let files_version = static_file::version(profile).into();
        Self { profile, nodes, branding: Arc::default(), files_version }
    }

    /// These pages with the sign-in, the check of forms, the pages for errors and the files. Serve
    /// the result below [`SiteProfile::root`].
    pub fn serve(self, pages: Router<Self>) -> Router {
        let pages = pages
            .route("/sign-in", post(session::begin))
            .route("/sign-in/next", get(session::next).post(session::answer))
            .route("/sign-in/password", get(new_password::ask).post(new_password::change))
            .route("/sign-in/passkey", post(passkey_first::answer))
            .route("/sign-in/passkey/question", get(passkey_first::question))
            .route("/sign-in/request-invitation", post(invitation::request))
            .route("/sign-in/remember", get(remembered_browser::remember))
            .route("/sign-out", post(sign_out::sign_out))
            .route("/error/{status}", get(error_page::of_port))
            .fallback(StatusCode::NOT_FOUND)
            .layer(from_fn(csrf::check))
            .layer(from_fn_with_state(self.clone(), pending::give_key))
            .layer(from_fn_with_state(self.clone(), error_page::explain))
            .layer(from_fn_with_state(self.clone(), form::guard));
        pages.merge(static_file::router(self.profile)).with_state(self)
    }
}
