//! What a person gets at a site in place of its pages: the way to the sign-in, and the reserved paths.
//!
//! Each answer is a redirect. A ticket that does not count leads to a new one, and
//! [`pages`] ends the circle if that never helps.

use axum::http::request::Parts;
use data_encoding::HEXLOWER;
use watchword_auth::web::{Code, TokenRequest};
use watchword_base::{clock, random};
use watchword_core::id::ClientId;
use watchword_core::limits::WEB_SESSION_MS_MAX;
use watchword_core::sha256::sha256;
use watchword_core::web::Assurance;
use watchword_sign_in::{PageError, PageResult};

use super::address::Address;
use super::cookie::{self, SiteCookie};
use super::pages::{self, Report};
use super::problem::Problem;
use super::{Request, client_at, redirect, ticket_purpose};
use crate::Sso;
use crate::parameters::Parameters;

/// The paths at each site that never reach its application.
pub(super) const ROOT: &str = "/.watchword/";
pub(super) const RETURN: &str = "return";
const SIGN_IN: &str = "sign-in";
const SIGN_OUT: &str = "sign-out";
const CHECK: &str = "check";
const CHECK_COOKIE: &str = "check-cookie";
/// How long a cookie lasts at least, in milliseconds, however soon its second factor is too old.
const COOKIE_MS_MIN: u64 = 5 * 60 * 1000;

pub(super) fn is_reserved(address: &Address<'_>) -> bool {
    address.target.starts_with(ROOT.as_bytes())
}

/// A browser navigates to a known site.
pub(super) struct SiteVisit<'a> {
    sso: &'a Sso,
    head: &'a Parts,
    address: Address<'a>,
    client: ClientId,
    /// See [`Sso::base_url`].
    base: String,
}

impl<'a> SiteVisit<'a> {
    pub(super) fn new(
        sso: &'a Sso,
        head: &'a Parts,
        address: Address<'a>,
    ) -> Result<Self, Problem> {
        let origin = address.origin.as_str();
        let client = sso.web.decider.look(|state| {
            client_at(state, origin).ok_or_else(|| Problem::unknown_site(state, origin))
        })?;
        let base = sso.base_url().ok_or_else(|| {
            let detail = "The public URL (app.url) is not set, so browsers cannot be redirected to the \
             sign-in page.";
            Problem::new("app_url", detail).at(client)
        })?;
        Ok(Self { sso, head, address, client, base })
    }

    pub(super) async fn answer(&self) -> PageResult {
        let Some(rest) = self.address.target.strip_prefix(ROOT.as_bytes()) else {
            return self.lead_to_sign_in(self.address.page());
        };
        let rest = String::from_utf8_lossy(rest);
        let (path, query) = rest.split_once('?').unwrap_or((&*rest, ""));
        let query = Parameters::parse(query.as_bytes());
        if let (SIGN_IN, Some(wanted)) = (path, query.get("rd")) {
            return self.sign_in_for(wanted);
        }
        match (path, query.get("ticket")) {
            (RETURN, Some(ticket)) => self.take_ticket(ticket).await,
            (SIGN_OUT, _) => self.sign_out().await,
            (CHECK, _) => self.begin_check(),
            (CHECK_COOKIE, Some(_)) => self.end_check(),
            (RETURN | CHECK_COOKIE, None) => self.refuse(
                "proxy_query",
                "The proxy omitted the query string. It must send the full URL.",
            ),
            _ => self.refuse(
                "reserved_path",
                "The proxy requested an unknown page under /.watchword/. It must send the URL \
                 that the browser requested ($request_uri in nginx).",
            ),
        }
    }

    /// Anybody can write `wanted`, so it must be a page of this site.
    fn sign_in_for(&self, wanted: &str) -> PageResult {
        match self.address.at_same_site(wanted).filter(|address| !is_reserved(address)) {
            Some(address) => self.lead_to_sign_in(address.page()),
            None => self.refuse(
                "return_url",
                "The rd parameter is not a page of this site. Each site must use its own \
                 /.watchword/sign-in.",
            ),
        }
    }

    fn lead_to_sign_in(&self, page: String) -> PageResult {
        let (origin, browser) = (self.address.origin.clone(), self.browser_or_new()?);
        let request = Request { origin, page, browser: digest(&browser) };
        let response = pages::lead_to_start(self.sso, &self.base, self.client, &request)?;
        SiteCookie::Browser.set(response, &request.origin, &browser)
    }

    /// Gives the browser its cookie for a ticket.
    async fn take_ticket(&self, ticket: &str) -> PageResult {
        let (web, origin) = (&self.sso.web, self.address.origin.as_str());
        let held = cookie::session(self.sso, &self.head.headers, origin).await?;
        let code: Option<Code<Request>> = web.open_code(&ticket_purpose(origin), ticket);
        let code = code.filter(|code| code.admission.client == self.client);
        let page = code.as_ref().map_or("/", |code| code.request.page.as_str()).to_owned();
        let back = redirect(format!("{origin}{page}"))?;
        let mistake = match code {
            None => "expired or was not issued for this site".to_owned(),
            Some(code) if !self.has_begun(&code.request) => {
                // Somebody may have sent this visitor a link, and may read the ticket in a log.
                let _used =
                    web.redeem_admission(code.admission).await.map_err(PageError::internal)?;
                "was presented without the cookie that was set when the sign-in started".to_owned()
            }
            // Another tab was quicker, or this is the back button.
            Some(code) if held.as_ref().is_some_and(|it| it.user == code.admission.user) => {
                return Ok(back);
            }
            Some(code) => {
                let access_ms = self.cookie_ms(code.admission.assurance);
                let wanted = TokenRequest {
                    scope: origin,
                    access_ms,
                    has_refresh: false,
                    wants_offline: false,
                };
                match web.redeem_code(&code, wanted).await.map_err(PageError::internal)? {
                    Ok(tokens) => return SiteCookie::Session.set(back, origin, &tokens.access),
                    Err(error) => format!("was rejected: {error}"),
                }
            }
        };
        if held.is_some() {
            return Ok(back);
        }
        let detail = format!(
            "A ticket for {origin} {mistake}. The browser was redirected to get a new one."
        );
        Problem::new("ticket", detail).at(self.client).note(self.sso, self.head);
        self.lead_to_sign_in(page)
    }

    /// Whether this is the browser that has made `request`.
    fn has_begun(&self, request: &Request) -> bool {
        self.browser().is_some_and(|browser| digest(&browser) == request.browser)
    }

    /// A site has no session of its own, so its cookie ends when the second factor is too old.
    fn cookie_ms(&self, assurance: Assurance) -> u64 {
        let limit =
            self.sso.web.decider.look(|state| state.client(self.client)?.web()?.second_factor_ms);
        let age = clock::now().ms_since(assurance.time);
        limit.map_or(WEB_SESSION_MS_MAX, |ms| ms.saturating_sub(age).max(COOKIE_MS_MIN))
    }

    /// Ends the cookie, and then the session: that would sign the person in again at once. After a
    /// link on another site, our own page asks first.
    async fn sign_out(&self) -> PageResult {
        let (headers, origin) = (&self.head.headers, self.address.origin.as_str());
        let is_own =
            headers.get("sec-fetch-site").is_none_or(|it| it == "same-origin" || it == "none");
        let Some(held) = cookie::session(self.sso, headers, origin).await?.filter(|_| is_own)
        else {
            return redirect(format!("{}/", self.base));
        };
        self.sso.web.end_client_session(held.id).await.map_err(PageError::internal)?;
        let response = pages::lead_to_sign_out(self.sso, &self.base, held.assurance.sid)?;
        SiteCookie::Session.set(response, origin, "")
    }

    /// Tries whether a cookie and a query get through the proxy, as a sign-in needs it.
    fn begin_check(&self) -> PageResult {
        let origin = &self.address.origin;
        let response = redirect(format!("{origin}{ROOT}{CHECK_COOKIE}?ticket=none"))?;
        SiteCookie::Browser.set(response, origin, &self.browser_or_new()?)
    }

    fn end_check(&self) -> PageResult {
        match self.browser() {
            Some(_) => Report::Works(self.address.origin.clone()).lead_to(self.sso, &self.base),
            None => self.refuse(
                "proxy_cookie",
                "A cookie was not returned. The proxy must forward Set-Cookie to the browser \
                 and Cookie to the nodes.",
            ),
        }
    }

    fn refuse(&self, cause: &'static str, detail: &str) -> PageResult {
        Problem::new(cause, detail).at(self.client).answer(self.sso, self.head)
    }

    fn browser(&self) -> Option<String> {
        let value = SiteCookie::Browser.read(&self.head.headers, &self.address.origin);
        value.filter(|it| it.len() == 32 && it.bytes().all(|byte| byte.is_ascii_hexdigit()))
    }

    fn browser_or_new(&self) -> Result<String, PageError> {
        let new = || random::bytes::<16>().map(|bytes| HEXLOWER.encode(&bytes));
        self.browser().map_or_else(new, Ok).map_err(PageError::internal)
    }
}

fn digest(browser: &str) -> [u8; 32] {
    sha256(browser)
}
