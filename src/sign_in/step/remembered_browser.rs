//! The browser's side of being remembered: the tick, and the cookie with the secrets.
//!
//! A page that waits for the app has asked the nodes before its visitor ticks the box. So a script
//! keeps the tick in a cookie, and a step after the sign-in reads it. Without script, the tick comes
//! with the last form of the sign-in.

use axum::http::HeaderMap;
use axum::response::Response;
use watchword_api::{LoginView, NoFields, RememberOwnBrowser};
use watchword_base::language::english;

use crate::error_page::PageError;
use crate::page::{MessagePage, Page, PageResult, render};
use crate::step::second_factor::PromptAnswer;
use crate::visitor::{Visitor, cookie};

/// The cookie with the secrets, the newest first. Several people may share a browser.
const SECRETS: &str = "watchword-browser";
/// The cookie with the tick. `files/sign_in.js` writes it.
const TICK: &str = "watchword-remember";
/// How long the tick of a form is kept, in seconds. It has to outlast one redirect.
const TICK_SECONDS: u32 = 60;
/// How many secrets a browser keeps.
const SECRETS_MAX: usize = 10;
/// How long it keeps them, in seconds. The nodes end each one earlier.
const SECRETS_SECONDS: u32 = 100 * 24 * 3_600;

/// What a browser keeps about being remembered.
pub(crate) struct BrowserCookies {
    pub(crate) secrets: Vec<String>,
    is_ticked: bool,
}

impl BrowserCookies {
    pub(crate) fn of(headers: &HeaderMap) -> Self {
        let all = cookie(headers, SECRETS).unwrap_or_default();
        let secrets = all.split_terminator('.').take(SECRETS_MAX).map(str::to_owned).collect();
        Self { secrets, is_ticked: cookie(headers, TICK).is_some() }
    }
}

impl Visitor {
    /// Whether the remembered browser with this id is the visitor's.
    pub fn is_browser(&self, id: &str) -> bool {
        self.browser.secrets.iter().any(|secret| secret.split('_').nth(1) == Some(id))
    }

    /// Passes the tick of the form that has ended a sign-in on to [`remember`].
    pub(crate) fn keep_tick(&self, mut response: Response, answer: &PromptAnswer) -> Response {
        if answer.is_ticked() && !self.browser.is_ticked {
            self.set_cookie(&mut response, TICK, "yes", Some(TICK_SECONDS));
        }
        response
    }

    /// Keeps the secret of the session that `login` has opened, and leads on.
    pub(crate) async fn enter_after(&self, login: &LoginView, secret: &str) -> Response {
        let way = login.progress.as_ref().and_then(|progress| progress.way.as_deref());
        if let Some(page) = self.site.profile.page_after_pass().filter(|_| way == Some("pass")) {
            return self.set_session(self.set_return_to(self.redirect(page), None), secret).await;
        }
        match login.remember_browser_seconds {
            Some(_) => self.set_session(self.redirect("sign-in/remember"), secret).await,
            None => self.enter(secret).await,
        }
    }
}

impl Page {
    /// The label of the tick, for a browser that is remembered for so many seconds.
    pub(crate) fn remember_label(&self, seconds: &u64) -> String {
        let (text, number) = match (seconds / 3_600, seconds / 86_400) {
            (0..2, _) => {
                (english("Remember this browser for {n} minutes"), seconds.div_ceil(60).max(2))
            }
            (hours, 0..2) => (english("Remember this browser for {n} hours"), hours),
            (_, days) => (english("Remember this browser for {n} days"), days),
        };
        self.say(text).replace("{n}", &number.to_string())
    }
}

/// The step after a sign-in. It has the browser remembered if the box was ticked.
pub(crate) async fn remember(visitor: Visitor) -> PageResult {
    let wanted = visitor.wanted();
    let mut response = visitor.redirect(wanted);
    if visitor.browser.is_ticked {
        match visitor.call(RememberOwnBrowser { body: NoFields {} }).await {
            Ok(new) => {
                let all = std::iter::once(&new.secret).chain(&visitor.browser.secrets);
                let all: Vec<_> = all.take(SECRETS_MAX).map(String::as_str).collect();
                visitor.set_site_cookie(
                    &mut response,
                    SECRETS,
                    &all.join("."),
                    Some(SECRETS_SECONDS),
                );
            }
            Err(PageError::Refused { .. }) => {
                let title = english("You are signed in");
                let text = english(
                    "This browser could not be remembered this time. You will be asked to verify your identity at your next sign-in.",
                );
                let page = MessagePage::new(visitor.page().await, title, text);
                response = render(&page.leading_to(wanted))?;
            }
            Err(error) => return Err(error),
        }
        visitor.set_cookie(&mut response, TICK, "", Some(0));
    }
    Ok(visitor.arrive(response))
}
