//! Somebody who opens a page: the session, the sign-in that is under way, the address and the
//! language.

use std::net::Ipv4Addr;
use std::sync::Arc;

use axum::extract::FromRequestParts;
use axum::http::header::{ACCEPT_LANGUAGE, COOKIE, SET_COOKIE, USER_AGENT};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue};
use axum::response::Response;
use data_encoding::BASE64URL_NOPAD;
use watchword_api::{LoginView, SESSION_MARK};
use watchword_base::language::Translation;
use watchword_base::sender::{PlainHttp, Sender};
use watchword_base::weighted_list::by_preference;

use crate::application::ApplicationVisit;
use crate::form::{FormNote, SentForm};
use crate::page_calls::PageCalls;
use crate::site::Site;
use crate::step::invitation::INVITATION;
use crate::step::pending::Pending;
use crate::step::remembered_browser::BrowserCookies;
use crate::step::sign_out::SiteSession;

/// The cookie with the secret of the session. No script can read it.
pub(crate) const SESSION: &str = "watchword";
/// The cookie with the name of a login that waits for its second factor. It does not stand in the
/// address, because whoever has it gets the session when the user approves.
const LOGIN: &str = "watchword-login";
/// The cookie with what that login asks, in base64url. The nodes say it once, and this host keeps
/// nothing.
const QUESTION: &str = "watchword-question";
/// The cookies with the page that somebody has asked for before signing in, and with what the page
/// before has done. In an address, anybody could write that.
const RETURN_TO: &str = "watchword-wanted";
const NOTICE: &str = "watchword-news";
/// The cookie with the page to which a sign-in has just led. The second of two clicks leads there, too.
const ENTERED: &str = "watchword-entered";
const ENTERED_SECONDS: u32 = 60;
/// The cookie with the sign-in page of an application that has sent somebody here.
const WAY_BACK: &str = "watchword-back";
/// Longest text that is kept, in bytes. Browsers drop cookies above 4,096.
const TEXT_BYTES_MAX: usize = 2_048;
/// The cookie with the language that somebody has chosen in this browser, for all sites of the host.
const LANGUAGE: &str = "watchword-locale";
/// The same with the stored language of the user who signs in. A choice in the browser wins.
const USER_LANGUAGE: &str = "watchword-user-locale";
/// How long the cookies of a sign-in are kept, in seconds. The nodes end it earlier.
const LOGIN_SECONDS: u32 = 900;
pub(crate) const YEAR_SECONDS: u32 = 365 * 24 * 3_600;

/// Somebody who opens a page.
pub struct Visitor {
    pub(crate) site: Site,
    pub(crate) application: Option<ApplicationVisit>,
    pub(crate) calls: Arc<PageCalls>,
    /// The secret of the session.
    pub(crate) secret: Option<String>,
    /// The browser's sessions at all sites of this host.
    pub(crate) site_sessions: Vec<SiteSession>,
    /// The name of a login that waits.
    pub login: Option<String>,
    /// What it asks.
    prompt: Option<String>,
    pub(crate) pending: Pending,
    /// The page that was asked for before the sign-in, behind the path of the site.
    pub(crate) return_to: Option<String>,
    /// The page to which the latest sign-in has led.
    entered: Option<String>,
    /// What the page before has done.
    pub notice: Option<String>,
    /// The page of an application from which the visitor has come. It is not checked.
    pub way_back: Option<String>,
    /// The code of the invitation by which the visitor has come. It is not checked.
    pub(crate) invitation_code: Option<String>,
    /// The form that was sent, if it has an id.
    pub(crate) form: Option<SentForm>,
    /// What this page must say about an earlier form.
    pub(crate) form_note: Option<FormNote>,
    pub(crate) browser: BrowserCookies,
    pub(crate) from: Sender,
    /// What the browser says about itself. The nodes read it.
    pub(crate) user_agent: Option<HeaderValue>,
    /// The language, if the browser or the person says one that there is.
    pub(crate) translation: Option<&'static Translation>,
    /// The stored language of the user who has signed in last.
    user_language: Option<String>,
    /// Whether a page has sent the request by itself. Its calls do not keep a session from timing out.
    pub is_background: bool,
    /// Whether the answer is a file. Its calls are then recorded as an export.
    pub is_export: bool,
    /// The reason or ticket of the changes that this request makes.
    pub ticket: Option<String>,
    /// Whether htmx has sent the request.
    pub(crate) is_htmx: bool,
    /// Whether the browser uses no TLS, as at `http://localhost`. Some keep no cookie there that is
    /// marked `Secure`.
    is_plain: bool,
}

impl FromRequestParts<Site> for Visitor {
    type Rejection = std::convert::Infallible;

    async fn from_request_parts(parts: &mut Parts, site: &Site) -> Result<Self, Self::Rejection> {
        let calls = parts.extensions.get_or_insert_default::<Arc<PageCalls>>().clone();
        let headers = &parts.headers;
        let from = parts.extensions.get::<Sender>().copied();
        let chosen = cookie(headers, LANGUAGE).and_then(|code| Translation::of(&code));
        let user_language = cookie(headers, USER_LANGUAGE);
        let chosen = chosen.or_else(|| Translation::of(user_language.as_deref()?));
        let application = parts.extensions.get::<ApplicationVisit>().cloned();
        let chosen = chosen.or_else(|| Translation::of(application.as_ref()?.language.as_deref()?));
        Ok(Self {
            site: site.clone(),
            application,
            calls,
            secret: session_secret(headers),
            site_sessions: SiteSession::all(headers),
            login: cookie(headers, LOGIN),
            prompt: text_in(headers, QUESTION),
            pending: Pending::of(headers),
            return_to: text_in(headers, RETURN_TO),
            entered: text_in(headers, ENTERED),
            notice: text_in(headers, NOTICE),
            way_back: text_in(headers, WAY_BACK),
            invitation_code: cookie(headers, INVITATION),
            form: parts.extensions.get().cloned(),
            form_note: parts.extensions.get().copied(),
            browser: BrowserCookies::of(headers),
            from: from.unwrap_or(Sender::Behind(Ipv4Addr::LOCALHOST.into())),
            user_agent: headers.get(USER_AGENT).cloned(),
            translation: match site.profile.fixed_language() {
                Some(code) => Translation::of(code),
                None => chosen.or_else(|| accepted(headers)),
            },
            user_language,
            is_background: false,
            is_export: false,
            ticket: None,
            is_htmx: headers.contains_key("hx-request"),
            is_plain: parts.extensions.get::<PlainHttp>().is_some(),
        })
    }
}

/// The secret of the session that a browser shows. It is not checked.
pub fn session_secret(headers: &HeaderMap) -> Option<String> {
    cookies(headers, SESSION).find(|secret| secret.starts_with(SESSION_MARK)).map(str::to_owned)
}

/// The values of the cookies with this name.
pub fn cookies<'a>(headers: &'a HeaderMap, name: &'a str) -> impl Iterator<Item = &'a str> {
    all_cookies(headers).filter(move |(known, _)| *known == name).map(|(_, value)| value)
}

/// The names and values of all cookies. Other sites of the domain set cookies, too, with any
/// bytes. So each cookie is read by itself.
pub(crate) fn all_cookies(headers: &HeaderMap) -> impl Iterator<Item = (&str, &str)> {
    let lines = headers.get_all(COOKIE).into_iter().map(HeaderValue::as_bytes);
    let pairs = lines.flat_map(|line| line.split(|&byte| byte == b';'));
    let pairs = pairs.filter_map(|pair| str::from_utf8(pair).ok()?.trim().split_once('='));
    pairs.filter(|(_, value)| !value.is_empty())
}

/// The first cookie with this name.
pub fn cookie(headers: &HeaderMap, name: &str) -> Option<String> {
    cookies(headers, name).next().map(str::to_owned)
}

pub(crate) fn text_in(headers: &HeaderMap, name: &str) -> Option<String> {
    String::from_utf8(BASE64URL_NOPAD.decode(cookie(headers, name)?.as_bytes()).ok()?).ok()
}

/// The available language that the browser prefers.
fn accepted(headers: &HeaderMap) -> Option<&'static Translation> {
    let wanted = headers.get(ACCEPT_LANGUAGE)?.to_str().ok()?;
    let codes = by_preference(wanted).into_iter().filter_map(|tag| tag.split(['-', '_']).next());
    codes.map(str::to_ascii_lowercase).find_map(|code| Translation::of(&code))
}

impl Visitor {
    /// Whether the browser is that of a phone, which cannot scan its own screen.
    pub fn is_on_phone(&self) -> bool {
        self.user_agent().contains("Mobile")
    }

    /// The path of the site, or that of an application's request.
    pub(crate) fn root(&self) -> &str {
        self.application.as_ref().map_or(self.site.profile.root(), |visit| &visit.root)
    }

    /// Whether somebody may be signed in.
    pub fn has_session(&self) -> bool {
        self.secret.is_some()
    }

    /// Sets a cookie for the sign-in that is under way.
    pub(crate) fn set_cookie(
        &self,
        response: &mut Response,
        name: &str,
        value: &str,
        seconds: Option<u32>,
    ) {
        // Each request of an application has its own, and they must not pile up.
        let seconds = seconds.or(self.application.as_ref().map(|_| 4 * LOGIN_SECONDS));
        self.set_cookie_at(response, self.root(), (name, value), seconds);
    }

    /// Sets a cookie that all requests of applications share.
    pub(crate) fn set_site_cookie(
        &self,
        response: &mut Response,
        name: &str,
        value: &str,
        seconds: Option<u32>,
    ) {
        self.set_cookie_at(response, self.site.profile.root(), (name, value), seconds);
    }

    /// Sets a cookie for the path `root`. Without `seconds`, it lasts until the browser closes.
    pub fn set_cookie_at(
        &self,
        response: &mut Response,
        root: &str,
        (name, value): (&str, &str),
        seconds: Option<u32>,
    ) {
        let lasts = seconds.map(|seconds| format!("; Max-Age={seconds}")).unwrap_or_default();
        let safe = if self.is_plain { "" } else { "; Secure" };
        let cookie = format!("{name}={value}; Path={root}{lasts}; HttpOnly; SameSite=Lax{safe}");
        // A name or secret from a node holds only letters that a header can hold.
        if let Ok(cookie) = HeaderValue::from_str(&cookie) {
            response.headers_mut().append(SET_COOKIE, cookie);
        }
    }

    /// Keeps the secret of a new session until the browser closes, in place of any that was there
    /// before, and of another user's sessions at the other sites.
    pub(crate) async fn set_session(&self, mut response: Response, secret: &str) -> Response {
        self.sign_out_previous_user(&mut response, secret).await;
        self.set_session_cookies(&mut response, self.site.profile.root(), secret);
        self.clear_pending_login(response)
    }

    /// Gives the browser a session for the site at `root` on the same host.
    pub fn set_session_at(&self, mut response: Response, root: &str, secret: &str) -> Response {
        self.set_session_cookies(&mut response, root, secret);
        response
    }

    /// Keeps the name of a login that waits, and what it asks.
    pub fn set_pending_login(&self, mut response: Response, login: &LoginView) -> Response {
        if let Some(name) = &login.id {
            self.set_cookie(&mut response, LOGIN, name, Some(4 * LOGIN_SECONDS));
        }
        self.keep_progress(&mut response, login);
        self.set_text(&mut response, QUESTION, login.prompt.as_deref());
        response
    }

    /// Keeps the name by which a login goes on.
    pub(crate) fn set_login_id(&self, mut response: Response, name: &str) -> Response {
        self.set_cookie(&mut response, LOGIN, name, Some(LOGIN_SECONDS));
        response
    }

    /// Keeps a text for some minutes, or forgets it.
    pub(crate) fn set_text(&self, response: &mut Response, name: &str, text: Option<&str>) {
        match text.filter(|text| text.len() <= TEXT_BYTES_MAX) {
            Some(text) => self.set_cookie(
                response,
                name,
                &BASE64URL_NOPAD.encode(text.as_bytes()),
                Some(LOGIN_SECONDS),
            ),
            None => self.set_cookie(response, name, "", Some(0)),
        }
    }

    /// Keeps the page to which the sign-in leads, or forgets it.
    pub fn set_return_to(&self, mut response: Response, page: Option<&str>) -> Response {
        if page.is_some() || self.return_to.is_some() {
            self.set_text(&mut response, RETURN_TO, page);
        }
        response
    }

    /// The page to which a sign-in leads. None of its own steps: they would lead in a circle.
    pub(crate) fn wanted(&self) -> &str {
        let page = self.return_to.as_deref().or(self.entered.as_deref());
        page.filter(|page| !page.starts_with("sign-in/")).unwrap_or_default()
    }

    /// Takes note that `response` leads to [`Self::wanted`]. Only a copy of the form goes there again.
    pub(crate) fn arrive(&self, mut response: Response) -> Response {
        if let Some(page) = &self.return_to {
            let page = BASE64URL_NOPAD.encode(page.as_bytes());
            self.set_cookie(&mut response, ENTERED, &page, Some(ENTERED_SECONDS));
        }
        self.set_return_to(response, None)
    }

    /// Keeps what the next page says first, or forgets it.
    pub fn set_notice(&self, mut response: Response, notice: Option<&str>) -> Response {
        if notice.is_some() || self.notice.is_some() {
            self.set_text(&mut response, NOTICE, notice);
        }
        response
    }

    /// Keeps the page of an application from which the visitor has come, or forgets it. Setting up
    /// a phone takes its time, so this lasts longer than a sign-in.
    pub fn set_way_back(&self, mut response: Response, url: Option<&str>) -> Response {
        let url = url.filter(|url| url.len() <= TEXT_BYTES_MAX).unwrap_or_default();
        let seconds = if url.is_empty() { 0 } else { 4 * LOGIN_SECONDS };
        self.set_cookie(
            &mut response,
            WAY_BACK,
            &BASE64URL_NOPAD.encode(url.as_bytes()),
            Some(seconds),
        );
        response
    }

    /// Forgets the login.
    pub fn clear_pending_login(&self, mut response: Response) -> Response {
        self.forget_question(&mut response);
        self.forget_progress(&mut response);
        response
    }

    pub(crate) fn forget_question(&self, response: &mut Response) {
        self.set_cookie(response, LOGIN, "", Some(0));
        self.set_cookie(response, QUESTION, "", Some(0));
    }

    /// The login with its question, which the nodes do not repeat.
    pub(crate) fn with_prompt(&self, login: LoginView) -> LoginView {
        let prompt = login.prompt.clone().or_else(|| self.prompt.clone());
        LoginView { prompt: prompt.filter(|_| login.typed), ..login }
    }

    /// Forgets everything about a session.
    pub fn clear_session(&self, mut response: Response) -> Response {
        self.remove_session_cookies(&mut response, self.site.profile.root());
        self.set_cookie(&mut response, ENTERED, "", Some(0));
        self.forget_key(&mut response);
        self.keep_user_language(&mut response, None);
        self.clear_pending_login(response)
    }

    /// Keeps the language.
    pub fn set_language(&self, mut response: Response, language: &str) -> Response {
        self.set_cookie_at(&mut response, "/", (LANGUAGE, language), Some(YEAR_SECONDS));
        response
    }

    /// Keeps the stored language of the user who signs in, or forgets that of the one before.
    pub(crate) fn keep_user_language(&self, response: &mut Response, language: Option<&str>) {
        if language != self.user_language.as_deref() {
            let seconds = language.is_none().then_some(0);
            self.set_cookie_at(
                response,
                "/",
                (USER_LANGUAGE, language.unwrap_or_default()),
                seconds,
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_language_with_the_highest_weight_is_chosen() {
        for (wanted, code) in [
            ("en; q=0.7, fr; q=0.9", "fr"),
            ("DE-ch, fr", "de"),
            ("de;q=0, es;q=0.1", "es"),
            ("frr, de;q=0.5", "de"),
        ] {
            let mut headers = HeaderMap::new();
            headers.insert(ACCEPT_LANGUAGE, HeaderValue::from_static(wanted));
            assert_eq!(accepted(&headers).map(|language| language.code), Some(code), "{wanted}");
        }
    }

    #[test]
    fn the_cookies_of_other_sites_hide_none_of_ours() {
        let mut headers = HeaderMap::new();
        for line in [&b"city=K\xf8benhavn; bare"[..], "a=\"ø; watchword-login=7; b={}".as_bytes()]
        {
            headers.append(COOKIE, HeaderValue::from_bytes(line).expect("a header"));
        }
        assert_eq!(cookie(&headers, LOGIN).as_deref(), Some("7"));
        assert_eq!(cookie(&headers, SESSION), None);
    }
}
