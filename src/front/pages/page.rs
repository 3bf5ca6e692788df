//! What every page has, and how it is sent.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use askama::Template;
use axum::http::header::{CACHE_CONTROL, HeaderName, LOCATION};
use axum::http::{HeaderValue, StatusCode};
use axum::response::{Html, IntoResponse, Response};
use chrono::{DateTime, Local};
use tokio::time::timeout;
use watchword_admin::{AccountView, PortalView};
use watchword_base::clock;

use super::PORTAL_PATH;
use super::file::version;
use super::nodes::Problem;
use super::visitor::Visitor;
use super::words::Words;

/// How long the look of the pages is remembered.
const LOOK_LASTS: Duration = Duration::from_secs(10);
/// How long a page waits for a newer one.
const LOOK_TIMEOUT: Duration = Duration::from_secs(2);

/// Headers that protect a page. It runs only scripts of this site, loads nothing from elsewhere, and
/// nothing else can contain it. The browser keeps no copy.
const HEADERS: [(HeaderName, &str); 4] = [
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

/// How the pages look, as the nodes said lately.
#[derive(Default)]
pub(crate) struct Look(Mutex<Option<(Duration, Arc<PortalView>)>>);

/// What every page has.
pub(crate) struct Page {
    /// The path of the portal or the console.
    pub(crate) root: &'static str,
    words: &'static Words,
    look: Arc<PortalView>,
    /// When a node has told that, by the monotonic clock.
    seen: Duration,
    /// The name of the person who is signed in.
    pub(crate) person: Option<String>,
    /// What was wrong with the form that was sent.
    pub(crate) flaw: Option<String>,
    /// What has just been done.
    pub(crate) news: Option<String>,
}

impl Page {
    /// A text in the language of the page.
    pub(crate) fn say(&self, english: &str) -> String {
        self.words.say(english)
    }

    pub(crate) fn is_portal(&self) -> bool {
        self.root == PORTAL_PATH
    }

    pub(crate) fn language(&self) -> &'static str {
        self.words.code
    }

    /// The organisation's name.
    pub(crate) fn name(&self) -> &str {
        &self.look.name
    }

    /// Whom people turn to. May be empty.
    pub(crate) fn help(&self) -> &str {
        &self.look.help
    }

    /// The organisation's colour. Empty: Watchword's own.
    pub(crate) fn colour(&self) -> &str {
        &self.look.colour
    }

    /// The organisation's logo as a `data:` URI. Empty: Watchword's own.
    pub(crate) fn logo(&self) -> &str {
        &self.look.logo
    }

    /// Tells browsers when a file has changed.
    pub(crate) fn version(&self) -> &'static str {
        version()
    }

    /// A moment in the time of this host. A script puts it into the time of the reader.
    pub(crate) fn time(&self, rfc3339: &str) -> String {
        let time = DateTime::parse_from_rfc3339(rfc3339).map(|time| time.with_timezone(&Local));
        time.map_or_else(|_| rfc3339.to_owned(), |time| time.format("%Y-%m-%d %H:%M").to_string())
    }

    /// Seconds until a moment, by the nodes' clock. That of this host may be minutes off.
    pub(crate) fn seconds_until(&self, rfc3339: &str) -> u64 {
        let [then, seen] = [rfc3339, &self.look.time].map(DateTime::parse_from_rfc3339);
        let left = then.ok().zip(seen.ok()).and_then(|(then, seen)| (then - seen).to_std().ok());
        left.unwrap_or_default().saturating_sub(since(self.seen)).as_secs()
    }

    /// The same page, with what was wrong with a form.
    pub(crate) fn flawed(self, english: &str) -> Self {
        Self { flaw: Some(self.say(english)), ..self }
    }

    /// The same page, with what has just been done.
    pub(crate) fn telling(self, english: Option<&str>) -> Self {
        Self { news: english.map(|news| self.say(news)), ..self }
    }
}

fn since(seen: Duration) -> Duration {
    clock::monotonic().saturating_sub(seen)
}

impl Look {
    async fn seen_by(&self, visitor: &Visitor) -> (Duration, Arc<PortalView>) {
        let lock = || self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let is_fresh = lock().as_ref().is_some_and(|(seen, _)| since(*seen) < LOOK_LASTS);
        // If no node answers, the pages still look as before.
        if !is_fresh && let Ok(Ok(look)) = timeout(LOOK_TIMEOUT, visitor.api().get("/portal")).await
        {
            *lock() = Some((clock::monotonic(), Arc::new(look)));
        }
        let plain = || PortalView { name: "Watchword".to_owned(), ..PortalView::default() };
        lock().clone().unwrap_or_else(|| (clock::monotonic(), Arc::new(plain())))
    }
}

impl Visitor {
    /// A page for somebody who is not signed in.
    pub(crate) async fn page(&self) -> Page {
        let (seen, look) = self.site().look.seen_by(self).await;
        let words = self.words.unwrap_or_else(|| Words::or_english(&look.language));
        Page { root: self.site().root, words, look, seen, person: None, flaw: None, news: None }
    }

    /// A page for the owner of `account`.
    pub(crate) async fn page_of(&self, account: &AccountView) -> Page {
        let page = self.page().await;
        let words = account.language.as_deref().and_then(Words::of).unwrap_or(page.words);
        let name = match account.full_name.as_str() {
            "" => account.username.as_str(),
            name => name,
        };
        Page { words, person: Some(name.to_owned()), ..page }
    }

    /// Leads to another page of the site. `to` begins behind its path.
    pub(crate) fn go(&self, to: &str) -> Response {
        let to = HeaderValue::from_str(&format!("{}/{to}", self.site().root));
        let to = to.unwrap_or(HeaderValue::from_static(self.site().root));
        match self.is_htmx {
            // The browser loads the page, so that its address and title are right.
            true => [(HeaderName::from_static("hx-redirect"), to)].into_response(),
            false => (StatusCode::SEE_OTHER, [(LOCATION, to)]).into_response(),
        }
    }
}

/// What a handler answers. [`super::trouble`] makes a page of the problem.
pub(crate) type Shown = Result<Response, Problem>;

/// Sends a page.
pub(crate) fn show(template: &impl Template) -> Shown {
    Ok(show_as(StatusCode::OK, template))
}

pub(crate) fn show_as(status: StatusCode, template: &impl Template) -> Response {
    match template.render() {
        Ok(html) => (status, HEADERS, Html(html)).into_response(),
        // Only the memory could be missing.
        Err(_) => StatusCode::INTERNAL_SERVER_ERROR.into_response(),
    }
}

/// A page that says something. Its texts are in English, and the template translates them.
#[derive(Template)]
#[template(path = "message.html")]
pub(crate) struct Message<'a> {
    page: Page,
    title: &'a str,
    text: &'a str,
    button: Option<&'a str>,
    next: Option<&'a str>,
}

impl<'a> Message<'a> {
    pub(crate) fn new(page: Page, title: &'a str, text: &'a str) -> Self {
        Self { page, title, text, button: None, next: Some("") }
    }

    /// With a button that sends an empty form to the same address.
    pub(crate) fn with_button(self, button: &'a str) -> Self {
        Self { button: Some(button), ..self }
    }

    /// Continues at this page of the portal, not at the first.
    pub(crate) fn leading_to(self, next: &'a str) -> Self {
        Self { next: Some(next), ..self }
    }

    /// Leads nowhere, because the first page would lead back here.
    pub(crate) fn last(self) -> Self {
        Self { next: None, ..self }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_time_that_is_left_does_not_depend_on_the_clock_of_this_host() {
        let look =
            Arc::new(PortalView { time: "2001-01-01T10:00:00Z".into(), ..Default::default() });
        let (words, seen) = (Words::of("en").expect("English"), clock::monotonic());
        let page =
            Page { root: PORTAL_PATH, words, look, seen, person: None, flaw: None, news: None };
        assert!((3_000..=3_600).contains(&page.seconds_until("2001-01-01T11:00:00Z")));
        assert_eq!(page.seconds_until("2001-01-01T09:59:00Z"), 0);
    }
}
