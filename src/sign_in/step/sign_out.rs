//! A browser has one user: a sign-out, or another user's sign-in, ends its sessions at all of our sites.
//!
//! A session's cookie is for its own site's path, so no other site sees the secret. Each session therefore
//! has a second cookie for the whole host. It holds a [`SignOutToken`], which can only end that session.
//! If no node confirms the end, the browser forgets the secret, because the next person may sit down at it.
//! It keeps the token for another try.

use askama::Template;
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use watchword_api::{BrowserSessions, SignOutPreviousUser, SignOutToken, SignOutWithToken};

use crate::page::{Page, render_as};
use crate::visitor::{SESSION, Visitor, all_cookies};

/// How the cookie's name begins. The site's path follows, without its slash.
const PREFIX: &str = "watchword-sign-out-";
/// Other hosts of the domain can set cookies, too, and each one costs a call.
const SITES_MAX: usize = 8;

/// The session that a browser has at one site.
#[derive(Clone, PartialEq)]
pub(crate) struct SiteSession {
    root: String,
    token: SignOutToken,
}

impl SiteSession {
    /// Those at all sites.
    pub(crate) fn all(headers: &HeaderMap) -> Vec<Self> {
        let all = all_cookies(headers).filter_map(|(name, value)| {
            let site = name.strip_prefix(PREFIX)?;
            let is_name = !site.is_empty() && site.bytes().all(|it| it.is_ascii_alphanumeric());
            let token = SignOutToken { token: value.to_owned() };
            token.session()?;
            is_name.then(|| Self { root: format!("/{site}"), token })
        });
        all.take(SITES_MAX).collect()
    }
}

#[derive(Template)]
#[template(path = "sign_out_failed.html")]
struct SignOutFailedPage {
    page: Page,
}

pub(crate) async fn sign_out(visitor: Visitor) -> Response {
    let response = visitor.redirect("");
    // "Not you?" only cancels the sign-in that is under way.
    if !visitor.has_session() && visitor.has_pending_login() && !visitor.has_failed_sign_out() {
        return visitor.clear_session(response);
    }
    visitor.sign_out(response).await
}

impl Visitor {
    /// Ends the browser's sessions at all sites, and has it forget them. Answers with `signed_out` only if
    /// the nodes confirm that. The caller must know that the user wants to sign out, and not just a page of
    /// another site.
    pub async fn sign_out(&self, signed_out: Response) -> Response {
        let sessions = self.sessions_to_end();
        let mut ended = 0;
        for SiteSession { token, .. } in &sessions {
            if self.call(SignOutWithToken { body: token.clone() }).await.is_err() {
                break;
            }
            ended += 1;
        }
        let response = if ended == sessions.len() { signed_out } else { self.failure_page().await };
        let mut response = self.clear_session(response);
        for SiteSession { root, .. } in &sessions {
            self.remove_session_cookies(&mut response, root);
        }
        for SiteSession { root, token } in sessions.iter().skip(ended) {
            self.set_cookie_at(&mut response, "/", (&cookie_name(root), &token.token), None);
        }
        response
    }

    /// Whether a sign-out has left this site's session open.
    pub fn has_failed_sign_out(&self) -> bool {
        let root = self.site.profile.root();
        !self.has_session() && self.site_sessions.iter().any(|session| session.root == root)
    }

    /// Ends the browser's sessions that do not belong to the user of the new session with this `secret`.
    pub(crate) async fn sign_out_previous_user(&self, response: &mut Response, secret: &str) {
        let Some(current) = SignOutToken::of_secret(secret) else { return };
        // The nodes have replaced that one when they opened the new one.
        let replaced = self.replaced_session().and_then(|it| SignOutToken::of_secret(&it));
        for SiteSession { root, token } in &self.site_sessions {
            if Some(token) == replaced.as_ref() {
                continue;
            }
            let body = BrowserSessions { previous: token.clone(), current: current.clone() };
            if self.call(SignOutPreviousUser { body }).await.is_err() {
                self.set_cookie_at(response, root, (SESSION, ""), Some(0));
            }
        }
    }

    /// Keeps the session of the site at `root` until the browser closes.
    pub(crate) fn set_session_cookies(&self, response: &mut Response, root: &str, secret: &str) {
        self.set_cookie_at(response, root, (SESSION, secret), None);
        if let Some(SignOutToken { token }) = SignOutToken::of_secret(secret) {
            self.set_cookie_at(response, "/", (&cookie_name(root), &token), None);
        }
    }

    pub(crate) fn remove_session_cookies(&self, response: &mut Response, root: &str) {
        self.set_cookie_at(response, root, (SESSION, ""), Some(0));
        self.set_cookie_at(response, "/", (&cookie_name(root), ""), Some(0));
    }

    /// This site's session, also if the browser has lost its token, and those at the other sites.
    fn sessions_to_end(&self) -> Vec<SiteSession> {
        let mut sessions = self.site_sessions.clone();
        if let Some(token) = self.session().and_then(SignOutToken::of_secret) {
            let own = SiteSession { root: self.site.profile.root().to_owned(), token };
            sessions.retain(|session| *session != own);
            sessions.push(own);
        }
        sessions
    }

    async fn failure_page(&self) -> Response {
        let page = SignOutFailedPage { page: self.page().await };
        render_as(StatusCode::SERVICE_UNAVAILABLE, &page)
    }
}

fn cookie_name(root: &str) -> String {
    format!("{PREFIX}{}", root.trim_start_matches('/'))
}
