//! Somebody who opens a page: the session, the sign-in that is under way, the address and the language.

use std::net::{IpAddr, Ipv4Addr};

use axum::extract::FromRequestParts;
use axum::http::header::{ACCEPT_LANGUAGE, COOKIE, HOST, SET_COOKIE};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue};
use axum::response::Response;
use data_encoding::BASE64URL_NOPAD;
use watchword_admin::LoginView;

use super::nodes::Caller;
use super::words::Words;
use super::{PORTAL_PATH, Portal};

/// The cookie with the secret of the session. No script can read it.
const SESSION: &str = "watchword";
/// The cookie with the name of a login that waits for its second factor. It does not stand in the
/// address, because whoever has it gets the session when the user approves.
const LOGIN: &str = "watchword-login";
/// The cookie with what that login asks, in base64url. The nodes say it once, and this host keeps nothing.
const QUESTION: &str = "watchword-question";
/// Longest question that is kept, in bytes. Browsers drop cookies above 4,096.
const QUESTION_BYTES_MAX: usize = 2_048;
/// The cookie with the language that somebody has chosen before signing in.
const LANGUAGE: &str = "watchword-language";
/// How long the cookies of a sign-in are kept, in seconds. The nodes end it earlier.
const LOGIN_SECONDS: u32 = 900;
const YEAR_SECONDS: u32 = 365 * 24 * 3_600;

/// Somebody who opens a page.
pub(crate) struct Visitor {
    portal: Portal,
    secret: Option<String>,
    /// The name of a login that waits.
    pub(crate) login: Option<String>,
    /// What it asks.
    prompt: Option<String>,
    from: IpAddr,
    /// The language, if the browser or the person says one that there is.
    pub(crate) words: Option<&'static Words>,
    /// Whether htmx has sent the request.
    pub(crate) is_htmx: bool,
    /// Whether the page is at `localhost`, where some browsers keep no cookie that is marked `Secure`.
    is_local: bool,
}

impl FromRequestParts<Portal> for Visitor {
    type Rejection = std::convert::Infallible;

    async fn from_request_parts(
        parts: &mut Parts,
        portal: &Portal,
    ) -> Result<Self, Self::Rejection> {
        let headers = &parts.headers;
        let from = parts.extensions.get::<IpAddr>().copied();
        let host = headers.get(HOST).and_then(|host| host.to_str().ok()).unwrap_or_default();
        let chosen = cookie(headers, LANGUAGE).and_then(|code| Words::of(&code));
        Ok(Self {
            portal: portal.clone(),
            secret: cookie(headers, SESSION),
            login: cookie(headers, LOGIN),
            prompt: cookie(headers, QUESTION).and_then(|text| {
                String::from_utf8(BASE64URL_NOPAD.decode(text.as_bytes()).ok()?).ok()
            }),
            from: from.unwrap_or(Ipv4Addr::LOCALHOST.into()),
            words: chosen.or_else(|| accepted(headers)),
            is_htmx: headers.contains_key("hx-request"),
            is_local: host.split(':').next() == Some("localhost"),
        })
    }
}

fn cookie(headers: &HeaderMap, name: &str) -> Option<String> {
    let all = headers.get_all(COOKIE).iter().filter_map(|value| value.to_str().ok());
    let mut pairs =
        all.flat_map(|all| all.split(';')).filter_map(|pair| pair.trim().split_once('='));
    let found = pairs.find(|(known, _)| *known == name).map(|(_, value)| value.to_owned());
    found.filter(|value| !value.is_empty())
}

/// The first language that the browser asks for and that there is.
fn accepted(headers: &HeaderMap) -> Option<&'static Words> {
    let wanted = headers.get(ACCEPT_LANGUAGE)?.to_str().ok()?;
    let codes = wanted.split(',').filter_map(|one| one.trim().get(..2));
    codes.map(str::to_ascii_lowercase).find_map(|code| Words::of(&code))
}

impl Visitor {
    /// Asks the nodes in the name of the visitor.
    pub(crate) fn api(&self) -> Caller<'_> {
        let secret = self.secret.as_deref();
        Caller { nodes: &self.portal.nodes, secret, from: self.from }
    }

    pub(crate) fn portal(&self) -> &Portal {
        &self.portal
    }

    /// Whether somebody may be signed in.
    pub(crate) fn has_session(&self) -> bool {
        self.secret.is_some()
    }

    fn set(&self, response: &mut Response, name: &str, value: &str, seconds: Option<u32>) {
        let lasts = seconds.map(|seconds| format!("; Max-Age={seconds}")).unwrap_or_default();
        let safe = if self.is_local { "" } else { "; Secure" };
        let cookie =
            format!("{name}={value}; Path={PORTAL_PATH}{lasts}; HttpOnly; SameSite=Lax{safe}");
        // A name or secret from a node holds only letters that a header can hold.
        if let Ok(cookie) = HeaderValue::from_str(&cookie) {
            response.headers_mut().append(SET_COOKIE, cookie);
        }
    }

    /// Keeps the secret of a new session until the browser closes, in place of any that was there before.
    pub(crate) fn signed_in(&self, mut response: Response, secret: &str) -> Response {
        self.set(&mut response, SESSION, secret, None);
        self.done_waiting(response)
    }

    /// Keeps the name of a login that waits, and what it asks.
    pub(crate) fn waiting(&self, mut response: Response, login: &LoginView) -> Response {
        let name = login.id.as_deref().unwrap_or_default();
        self.set(&mut response, LOGIN, name, Some(LOGIN_SECONDS));
        let prompt = login.prompt.as_deref().filter(|text| text.len() <= QUESTION_BYTES_MAX);
        match prompt.map(|text| BASE64URL_NOPAD.encode(text.as_bytes())) {
            Some(text) => self.set(&mut response, QUESTION, &text, Some(LOGIN_SECONDS)),
            None => self.set(&mut response, QUESTION, "", Some(0)),
        }
        response
    }

    /// Forgets the login.
    pub(crate) fn done_waiting(&self, mut response: Response) -> Response {
        self.set(&mut response, LOGIN, "", Some(0));
        self.set(&mut response, QUESTION, "", Some(0));
        response
    }

    /// The login with its question, which the nodes do not repeat.
    pub(crate) fn with_question(&self, login: LoginView) -> LoginView {
        let prompt = login.prompt.clone().or_else(|| self.prompt.clone());
        LoginView { prompt: prompt.filter(|_| login.typed), ..login }
    }

    /// Forgets everything about a session.
    pub(crate) fn signed_out(&self, mut response: Response) -> Response {
        self.set(&mut response, SESSION, "", Some(0));
        self.done_waiting(response)
    }

    /// Keeps the language.
    pub(crate) fn speaking(&self, mut response: Response, language: &str) -> Response {
        self.set(&mut response, LANGUAGE, language, Some(YEAR_SECONDS));
        response
    }
}
