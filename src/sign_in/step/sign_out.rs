//! One sign-out ends the browser's sessions at all of our sites on this host.
//!
//! A session's cookie is for its own site's path, so no other site sees the secret. Each session therefore
//! has a second cookie for the whole host. It holds a [`SignOutToken`], which can only end that session.

use axum::http::HeaderMap;
use axum::response::Response;
use watchword_api::{SignOut, SignOutToken, SignOutWithToken};

use crate::error_page::PageError;
use crate::page::PageResult;
use crate::visitor::{SESSION, Visitor, all_cookies};

/// How the cookie's name begins. The site's path follows, without its slash.
const PREFIX: &str = "watchword-sign-out-";
/// Other hosts of the domain can set cookies, too, and each one costs a call.
const SITES_MAX: usize = 8;

/// The session that a browser has at one site.
pub(crate) struct SiteSession {
    root: String,
    token: SignOutToken,
}

impl SiteSession {
    /// Those at all sites but the one at `own_root`.
    pub(crate) fn others(headers: &HeaderMap, own_root: &str) -> Vec<Self> {
        let all = all_cookies(headers).filter_map(|(name, value)| {
            let site = name.strip_prefix(PREFIX)?;
            let is_name = !site.is_empty() && site.bytes().all(|it| it.is_ascii_alphanumeric());
            let token = SignOutToken { token: value.to_owned() };
            is_name.then(|| Self { root: format!("/{site}"), token })
        });
        all.filter(|session| session.root != own_root).take(SITES_MAX).collect()
    }
}

pub(crate) async fn sign_out(visitor: Visitor) -> PageResult {
    // The browser forgets the session in any case: the next person may sit down at it.
    warn_if_unavailable(visitor.call(SignOut {}).await);
    let response = visitor.clear_session(visitor.redirect(""));
    // "Not you?" only cancels the sign-in that is under way.
    if !visitor.has_session() && visitor.has_pending_login() {
        return Ok(response);
    }
    Ok(visitor.sign_out_of_other_sites(response).await)
}

impl Visitor {
    /// Ends the browser's sessions at the other sites, and has it forget them. The caller must know that
    /// the user wants to sign out, and not just a page of another site.
    pub async fn sign_out_of_other_sites(&self, mut response: Response) -> Response {
        for SiteSession { root, token } in &self.other_sessions {
            warn_if_unavailable(self.call(SignOutWithToken { body: token.clone() }).await);
            self.remove_session_cookies(&mut response, root);
        }
        response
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
}

fn cookie_name(root: &str) -> String {
    format!("{PREFIX}{}", root.trim_start_matches('/'))
}

/// Any other error says that there is no such session.
fn warn_if_unavailable(result: Result<(), PageError>) {
    if result == Err(PageError::Unavailable) {
        tracing::warn!("no node has ended a session; it ends when its time is over");
    }
}
