//! Somebody who opens a page: the session, the sign-in that is under way, the address and the language.

use std::net::{IpAddr, Ipv4Addr};

use axum::extract::FromRequestParts;
use axum::http::header::{ACCEPT_LANGUAGE, COOKIE, HOST, SET_COOKIE};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue};
use axum::response::Response;
use data_encoding::BASE64URL_NOPAD;
use watchword_admin::LoginView;

use super::Site;
use super::nodes::Api;
use super::words::Words;

/// The cookie with the secret of the session. No script can read it.
const SESSION: &str = "watchword";
/// The cookie with the name of a login that waits for its second factor. It does not stand in the
/// address, because whoever has it gets the session when the user approves.
const LOGIN: &str = "watchword-login";
/// The cookie with what that login asks, in base64url. The nodes say it once, and this host keeps nothing.
const QUESTION: &str = "watchword-question";
/// The cookies with the page that somebody has asked for before signing in, and with what the page
/// before has done. In an address, anybody could write that.
const WANTED: &str = "watchword-wanted";
const NEWS: &str = "watchword-news";
/// Longest text that is kept, in bytes. Browsers drop cookies above 4,096.
const TEXT_BYTES_MAX: usize = 2_048;
/// The cookie with the language that somebody has chosen before signing in.
const LANGUAGE: &str = "watchword-language";
/// How long the cookies of a sign-in are kept, in seconds. The nodes end it earlier.
const LOGIN_SECONDS: u32 = 900;
const YEAR_SECONDS: u32 = 365 * 24 * 3_600;

/// Somebody who opens a page.
pub(crate) struct Visitor {
    site: Site,
    secret: Option<String>,
    /// The name of a login that waits.
    pub(crate) login: Option<String>,
    /// What it asks.
    prompt: Option<String>,
    /// The page that was asked for before the sign-in, behind the path of the site.
    pub(crate) wanted: Option<String>,
    /// What the page before has done.
    pub(crate) news: Option<String>,
    from: IpAddr,
    /// The language, if the browser or the person says one that there is.
    pub(crate) words: Option<&'static Words>,
    /// Whether htmx has sent the request.
    pub(crate) is_htmx: bool,
    /// Whether the page is at `localhost`, where some browsers keep no cookie that is marked `Secure`.
    is_local: bool,
}

impl FromRequestParts<Site> for Visitor {
    type Rejection = std::convert::Infallible;

    async fn from_request_parts(parts: &mut Parts, site: &Site) -> Result<Self, Self::Rejection> {
        let headers = &parts.headers;
        let from = parts.extensions.get::<IpAddr>().copied();
        let host = headers.get(HOST).and_then(|host| host.to_str().ok()).unwrap_or_default();
        let chosen = cookie(headers, LANGUAGE).and_then(|code| Words::of(&code));
        Ok(Self {
            site: site.clone(),
            secret: cookie(headers, SESSION),
            login: cookie(headers, LOGIN),
            prompt: text_in(headers, QUESTION),
            wanted: text_in(headers, WANTED),
            news: text_in(headers, NEWS),
            from: from.unwrap_or(Ipv4Addr::LOCALHOST.into()),
            // The console speaks English.
            words: if site.is_portal() {
                chosen.or_else(|| accepted(headers))
            } else {
                Words::of("en")
            },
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

fn text_in(headers: &HeaderMap, name: &str) -> Option<String> {
    String::from_utf8(BASE64URL_NOPAD.decode(cookie(headers, name)?.as_bytes()).ok()?).ok()
}

/// The first language that the browser asks for and that there is.
fn accepted(headers: &HeaderMap) -> Option<&'static Words> {
    let wanted = headers.get(ACCEPT_LANGUAGE)?.to_str().ok()?;
    let codes = wanted.split(',').filter_map(|one| one.trim().get(..2));
    codes.map(str::to_ascii_lowercase).find_map(|code| Words::of(&code))
}

impl Visitor {
    /// Asks the nodes in the name of the visitor.
    pub(crate) fn api(&self) -> Api<'_> {
        let secret = self.secret.as_deref();
        Api { nodes: &self.site.nodes, secret, from: self.from }
    }

    pub(crate) fn site(&self) -> &Site {
        &self.site
    }

    /// Whether somebody may be signed in.
    pub(crate) fn has_session(&self) -> bool {
        self.secret.is_some()
    }

    fn set(&self, response: &mut Response, name: &str, value: &str, seconds: Option<u32>) {
        let lasts = seconds.map(|seconds| format!("; Max-Age={seconds}")).unwrap_or_default();
        let safe = if self.is_local { "" } else { "; Secure" };
        let root = self.site.root;
        let cookie = format!("{name}={value}; Path={root}{lasts}; HttpOnly; SameSite=Lax{safe}");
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
        self.keep(&mut response, QUESTION, login.prompt.as_deref());
        response
    }

    /// Keeps a text for some minutes, or forgets it.
    fn keep(&self, response: &mut Response, name: &str, text: Option<&str>) {
        match text.filter(|text| text.len() <= TEXT_BYTES_MAX) {
            Some(text) => self.set(
                response,
                name,
                &BASE64URL_NOPAD.encode(text.as_bytes()),
                Some(LOGIN_SECONDS),
            ),
            None => self.set(response, name, "", Some(0)),
        }
    }

    /// Keeps the page to which the sign-in leads, or forgets it.
    pub(crate) fn wanting(&self, mut response: Response, page: Option<&str>) -> Response {
        if page.is_some() || self.wanted.is_some() {
            self.keep(&mut response, WANTED, page);
        }
        response
    }

    /// Keeps what the next page says first, or forgets it.
    pub(crate) fn telling(&self, mut response: Response, news: Option<&str>) -> Response {
        if news.is_some() || self.news.is_some() {
            self.keep(&mut response, NEWS, news);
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
