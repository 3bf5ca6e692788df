//! The cookies that a browser keeps at a site. They are for that host only.

use std::sync::Arc;

use axum::http::header::SET_COOKIE;
use axum::http::{HeaderMap, HeaderValue};
use axum::response::Response;
use watchword_core::web::ClientSession;
use watchword_sign_in::{PageError, PageResult, cookie, cookies};

use super::guards;
use crate::Sso;

/// A cookie at a site. It lasts until the browser closes.
#[derive(Clone, Copy)]
pub(super) enum SiteCookie {
    /// Lets its holder in.
    Session,
    /// A random value that ties a ticket to the browser. All tabs share it.
    Browser,
}

impl SiteCookie {
    pub(super) fn read(self, headers: &HeaderMap, origin: &str) -> Option<String> {
        cookie(headers, &self.name(origin))
    }

    /// Has `response` set it. An empty `value` removes it.
    pub(super) fn set(self, mut response: Response, origin: &str, value: &str) -> PageResult {
        let name = self.name(origin);
        let secure = if is_secure(origin) { "; Secure" } else { "" };
        let end = if value.is_empty() { "; Max-Age=0" } else { "" };
        let line = format!("{name}={value}; Path=/; HttpOnly; SameSite=Lax{secure}{end}");
        let line = HeaderValue::try_from(line).map_err(PageError::internal)?;
        response.headers_mut().append(SET_COOKIE, line);
        Ok(response)
    }

    /// With the prefix, no other host of the domain can set it. All ports of a host share their
    /// cookies, so the port is part of the name.
    fn name(self, origin: &str) -> String {
        let prefix = if is_secure(origin) { "__Host-" } else { "" };
        let name = match self {
            Self::Session => "watchword-site",
            Self::Browser => "watchword-site-browser",
        };
        let port = origin.rsplit(':').next().filter(|port| port.parse::<u16>().is_ok());
        [prefix, name, port.map_or("", |_| "-"), port.unwrap_or_default()].concat()
    }
}

fn is_secure(origin: &str) -> bool {
    origin.starts_with("https:")
}

/// The sign-in that the browser has at `origin`. A malformed cookie counts as none.
pub(super) async fn session(
    sso: &Sso,
    headers: &HeaderMap,
    origin: &str,
) -> Result<Option<Arc<ClientSession>>, PageError> {
    let name = SiteCookie::Session.name(origin);
    let Some(token) = cookies(headers, &name).next() else { return Ok(None) };
    let session = sso.web.session_of_access_token(token).await.map_err(PageError::internal)?;
    // Each site sees its visitors' cookies, and must not be able to use them elsewhere.
    Ok(session.filter(|session| *session.scope == *origin && guards(sso, session.client, origin)))
}
