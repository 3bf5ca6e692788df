//! What every page has, and how it is sent.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use askama::Template;
use axum::http::header::{CACHE_CONTROL, HeaderName, LOCATION};
use axum::http::{HeaderValue, StatusCode};
use axum::response::{Html, IntoResponse, Response};
use chrono::{DateTime, Local};
use tokio::time::timeout;
use watchword_api::{AccountView, BrowserView, PortalView, ShowPortal};
use watchword_base::language::Translation;
use watchword_base::{clock, output};

use crate::error_page::PageError;
use crate::form::FormNote;
use crate::visitor::Visitor;

/// How long the branding is cached.
const BRANDING_LIFETIME: Duration = Duration::from_secs(10);
/// How long a page waits for a newer one.
const BRANDING_TIMEOUT: Duration = Duration::from_secs(2);

/// Headers that protect a page. It runs only scripts of this site, loads nothing from elsewhere,
/// and nothing else can contain it. The browser keeps no copy.
pub(crate) const HEADERS: [(HeaderName, &str); 4] = [
    (
        HeaderName::from_static("content-security-policy"),
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; \
         form-action 'self'; base-uri 'none'; frame-ancestors 'none'",
    ),
    (HeaderName::from_static("x-content-type-options"), "nosniff"),
    // Without any referrer, browsers would not name the page that sends a form.
    (HeaderName::from_static("referrer-policy"), "same-origin"),
    (CACHE_CONTROL, "no-store"),
];

/// The name, colour and logo of the organisation, as the nodes said lately.
#[derive(Default)]
pub(crate) struct BrandingCache(Mutex<Option<(Duration, Arc<PortalView>)>>);

/// What every page has.
pub struct Page {
    /// The path of the site, or that of an application's request.
    pub root: String,
    /// The path of the site's files.
    pub files: &'static str,
    /// The name of the application for which somebody signs in.
    pub application: Option<Arc<str>>,
    /// Whether the person can return to it without a sign-in.
    pub may_cancel: bool,
    translation: &'static Translation,
    branding: Arc<PortalView>,
    /// When a node has told that, by the monotonic clock.
    fetched: Duration,
    files_version: Arc<str>,
    /// The name of the person who is signed in.
    pub person: Option<String>,
    /// Whether the visitor has come by the link of an invitation.
    pub is_invited: bool,
    /// What was wrong with the form that was sent.
    pub form_error: Option<String>,
    /// What has just been done.
    pub notice: Option<String>,
    form_note: Option<FormNote>,
}

impl Page {
    /// A text in the language of the page.
    pub fn say(&self, english: &str) -> String {
        self.translation.say(english)
    }

    /// The same for a node's prompt, which comes in the user's language.
    pub fn say_prompt(&self, prompt: &str) -> String {
        self.translation.say_prompt(prompt)
    }

    /// The same page in the language that its user has stored, if there is one.
    pub fn in_language(self, code: Option<&str>) -> Self {
        Self { translation: code.and_then(Translation::of).unwrap_or(self.translation), ..self }
    }

    /// The two letters of the page's language.
    pub fn language(&self) -> &'static str {
        self.translation.code
    }

    /// The organisation's name.
    pub fn name(&self) -> &str {
        &self.branding.name
    }

    /// Whom people turn to. May be empty.
    pub fn help(&self) -> &str {
        &self.branding.help
    }

    /// The organisation's colour. Empty: Watchword's own.
    pub fn colour(&self) -> &str {
        &self.branding.colour
    }

    /// The organisation's logo as a `data:` URI. Empty: Watchword's own.
    pub fn logo(&self) -> &str {
        &self.branding.logo
    }

    /// Tells browsers when a file has changed.
    pub fn version(&self) -> &str {
        &self.files_version
    }

    /// A moment in the time of this host. A script puts it into the time of the reader.
    pub fn time(&self, rfc3339: &str) -> String {
        let time = DateTime::parse_from_rfc3339(rfc3339).map(|time| time.with_timezone(&Local));
        time.map_or_else(|_| rfc3339.to_owned(), |time| time.format("%Y-%m-%d %H:%M").to_string())
    }

    /// A browser with its system, such as "Firefox on Windows".
    pub fn browser(&self, browser: &BrowserView) -> String {
        browser.joined_by(&self.say("on"))
    }

    /// Seconds until a moment, by the nodes' clock. That of this host may be minutes off.
    pub fn seconds_until(&self, rfc3339: &str) -> u64 {
        let [then, fetched] = [rfc3339, &self.branding.time].map(DateTime::parse_from_rfc3339);
        let left =
            then.ok().zip(fetched.ok()).and_then(|(then, fetched)| (then - fetched).to_std().ok());
        left.unwrap_or_default().saturating_sub(since(self.fetched)).as_secs()
    }

    /// Why the form that was sent last has changed nothing.
    pub fn form_note(&self) -> Option<String> {
        self.form_note.map(|note| self.say(note.0))
    }

    /// The same page, for a form that was not sent and is no longer needed. `english` says why.
    pub fn with_needless_form(self, english: &str) -> Self {
        Self { form_note: None, ..self.with_notice(Some(english)) }
    }

    /// The same page, with what was wrong with a form.
    pub fn with_error(self, english: &str) -> Self {
        Self { form_error: Some(self.say(english)), ..self }
    }

    /// The same page, with what has just been done.
    pub fn with_notice(self, english: Option<&str>) -> Self {
        Self { notice: english.map(|notice| self.say(notice)), ..self }
    }
}

fn since(fetched: Duration) -> Duration {
    clock::monotonic().saturating_sub(fetched)
}

impl BrandingCache {
    async fn get(&self, visitor: &Visitor) -> (Duration, Arc<PortalView>) {
        let lock = || self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let is_fresh =
            lock().as_ref().is_some_and(|(fetched, _)| since(*fetched) < BRANDING_LIFETIME);
        // If no node answers, the pages still look as before.
        if !is_fresh
            && let Ok(Ok(branding)) = timeout(BRANDING_TIMEOUT, visitor.call(ShowPortal {})).await
        {
            *lock() = Some((clock::monotonic(), Arc::new(branding)));
        }
        let plain = || PortalView { name: "Watchword".to_owned(), ..PortalView::default() };
        lock().clone().unwrap_or_else(|| (clock::monotonic(), Arc::new(plain())))
    }
}

impl Visitor {
    /// A page for somebody who is not signed in.
    pub async fn page(&self) -> Page {
        let (fetched, branding) = self.site.branding.get(self).await;
        let translation =
            self.translation.unwrap_or_else(|| Translation::or_english(&branding.language));
        let (root, files_version) = (self.root().to_owned(), self.site.files_version.clone());
        Page {
            root,
            files: self.site.profile.root(),
            application: self.application.as_ref().map(|visit| visit.name.clone()),
            may_cancel: self.application.as_ref().is_some_and(|visit| visit.takes_refusal),
            translation,
            branding,
            fetched,
            files_version,
            person: None,
            is_invited: self.invitation_code.is_some(),
            form_error: None,
            notice: None,
            form_note: self.form_note,
        }
    }

    /// A page for the owner of `account`.
    pub async fn page_of(&self, account: &AccountView) -> Page {
        let page = self.page().await.in_language(account.language.as_deref());
        let name = match account.full_name.as_str() {
            "" => account.username.as_str(),
            name => name,
        };
        Page { person: Some(name.to_owned()), ..page }
    }

    /// The language of the browser, for somebody who has none yet. `None` also if the pages do not
    /// speak the organisation's language: then the browser's is probably only a second choice.
    pub async fn language_to_adopt(&self) -> Option<&'static str> {
        let (_, branding) = self.site.branding.get(self).await;
        Translation::of(&branding.language).and(self.translation).map(|wanted| wanted.code)
    }

    /// Leads to another page of the site. `to` begins behind its path.
    pub fn redirect(&self, to: &str) -> Response {
        let to = HeaderValue::from_bytes(format!("{}/{to}", self.root()).as_bytes());
        let to = to.unwrap_or(HeaderValue::from_static(self.site.profile.root()));
        match self.is_htmx {
            // The browser loads the page, so that its address and title are right.
            true => [(HeaderName::from_static("hx-redirect"), to)].into_response(),
            false => (StatusCode::SEE_OTHER, [(LOCATION, to)]).into_response(),
        }
    }
}

/// What a handler answers. The site makes a page of the error.
pub type PageResult = Result<Response, PageError>;

/// Sends a page.
pub fn render(template: &impl Template) -> PageResult {
    Ok(render_as(StatusCode::OK, template))
}

/// Sends a page with another status.
pub fn render_as(status: StatusCode, template: &impl Template) -> Response {
    match template.render() {
        Ok(page) => (status, HEADERS, Html(output::html(&page).into_owned())).into_response(),
        // Only the memory could be missing.
        Err(_) => StatusCode::INTERNAL_SERVER_ERROR.into_response(),
    }
}

/// A page that says something. Its texts are in English, and the template translates them.
#[derive(Template)]
#[template(path = "message.html")]
pub struct MessagePage<'a> {
    page: Page,
    title: &'a str,
    text: &'a str,
    button: Option<&'a str>,
    next: Option<&'a str>,
}

impl<'a> MessagePage<'a> {
    /// With a link to the first page of the site.
    pub fn new(page: Page, title: &'a str, text: &'a str) -> Self {
        Self { page, title, text, button: None, next: Some("") }
    }

    /// With a button that sends an empty form to the same address.
    pub fn with_button(self, button: &'a str) -> Self {
        Self { button: Some(button), ..self }
    }

    /// Continues at this page of the site, not at the first.
    pub fn leading_to(self, next: &'a str) -> Self {
        Self { next: Some(next), ..self }
    }

    /// Leads nowhere, because the first page would lead back here.
    pub fn last(self) -> Self {
        Self { next: None, ..self }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_time_that_is_left_does_not_depend_on_the_clock_of_this_host() {
        let branding =
            Arc::new(PortalView { time: "2001-01-01T10:00:00Z".into(), ..Default::default() });
        let (translation, fetched) = (Translation::of("en").expect("English"), clock::monotonic());
        let page = Page {
            root: String::new(),
            files: "",
            application: None,
            may_cancel: false,
            translation,
            branding,
            fetched,
            files_version: "".into(),
            person: None,
            is_invited: false,
            form_error: None,
            notice: None,
            form_note: None,
        };
        assert!((3_000..=3_600).contains(&page.seconds_until("2001-01-01T11:00:00Z")));
        assert_eq!(page.seconds_until("2001-01-01T09:59:00Z"), 0);
    }
}
