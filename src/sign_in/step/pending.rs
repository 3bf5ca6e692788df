//! What a browser keeps between the steps of a sign-in, and how the copies of a form are recognised.
//!
//! Each page gives its forms a new `step`. With a secret of the browser, that is the key by which the
//! nodes take the step once. A form that somebody else sends again has another key, so it gets neither
//! the question nor the session of the first.

use axum::extract::Request;
use axum::http::HeaderMap;
use axum::http::header::CONTENT_SECURITY_POLICY;
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use data_encoding::BASE64URL_NOPAD;
use watchword_api::{LoginCause, LoginState, LoginStep, LoginView, PageProgress, PageStep};
use watchword_base::random::RandomError;

use crate::error_page::PageError;
use crate::form::id::{digest, drawn};
use crate::page::Page;
use crate::step::second_factor::PromptAnswer;
use crate::visitor::{Visitor, YEAR_SECONDS, cookie, text_in};

/// The cookie with the secret of the browser. It is there before the first form is sent.
const BROWSER: &str = "watchword-key";
/// The cookie with the ticket and what belongs to it. It outlasts the sign-in, so that a page can say
/// whose time is up.
const PROGRESS: &str = "watchword-progress";
/// The cookie with the way of the last sign-in.
const LAST_WAY: &str = "watchword-way";

/// The cookies of this file.
#[derive(Default)]
pub(crate) struct Pending {
    browser: Option<String>,
    last_way: Option<String>,
    ticket: Option<String>,
    way: Option<String>,
    /// See [`mark_of`].
    mark: String,
    /// Whether the question stands in for a text or a call that has not reached the phone.
    is_fallback: bool,
    pub(crate) username: String,
}

impl Pending {
    pub(crate) fn of(headers: &HeaderMap) -> Self {
        let kept = text_in(headers, PROGRESS).unwrap_or_default();
        let mut parts = kept.splitn(5, ' ').map(str::to_owned);
        let mut next = || parts.next().filter(|part| !part.is_empty());
        Self {
            browser: cookie(headers, BROWSER),
            last_way: cookie(headers, LAST_WAY),
            ticket: next(),
            way: next(),
            mark: next().unwrap_or_default(),
            is_fallback: next().is_some(),
            username: next().unwrap_or_default(),
        }
    }
}

/// Gives the browser its secret together with the first page.
pub(crate) async fn give_key(visitor: Visitor, request: Request, next: Next) -> Response {
    let lacks_key = visitor.pending.browser.is_none() && request.method().is_safe();
    let mut response = next.run(request).await;
    if lacks_key && response.headers().contains_key(CONTENT_SECURITY_POLICY) {
        match drawn() {
            Ok(key) => visitor.set_site_cookie(&mut response, BROWSER, &key, None),
            Err(error) => return PageError::internal(error).into_response(),
        }
    }
    response
}

/// Tells which answers fit the question of `login`. A code fits wherever one is taken. A signature, a
/// PIN and the answer to a security question fit only their own question.
pub(crate) fn mark_of(login: &LoginView) -> String {
    let way = login.progress.as_ref().and_then(|progress| progress.way.as_deref());
    let takes_code = match login.asks {
        Some(LoginStep::Passcode) => way != Some("passkey"),
        Some(LoginStep::App | LoginStep::Call | LoginStep::Reply | LoginStep::Text) | None => true,
        Some(_) => false,
    };
    let question = login.id.as_deref().unwrap_or_default();
    if takes_code { "code".to_owned() } else { digest(&[question.as_bytes()]) }
}

impl Page {
    /// The value of the field `step`.
    ///
    /// # Errors
    /// When no random bytes can be drawn.
    pub fn new_step(&self) -> Result<String, RandomError> {
        drawn()
    }
}

impl Visitor {
    /// Whether a sign-in, or a second factor before a change, is under way.
    pub fn has_pending_login(&self) -> bool {
        self.login.is_some() || !self.pending.mark.is_empty()
    }

    /// The first step, by a form with this `step`.
    ///
    /// # Errors
    /// When no random bytes can be drawn.
    pub fn first_step(&self, step: &str) -> Result<PageStep, PageError> {
        let (replaces, last_way) = (self.login.clone(), self.pending.last_way.clone());
        Ok(PageStep { key: self.key_of(step)?, replaces, last_way, ..PageStep::default() })
    }

    /// The `step` of a form that has no such field, on a page for somebody who is signed in.
    pub fn form_id(&self) -> &str {
        self.form.as_ref().map_or("", |form| &form.id)
    }

    /// A step that only looks at the question.
    pub fn look_step(&self) -> PageStep {
        let Pending { ticket, way, .. } = &self.pending;
        PageStep { ticket: ticket.clone(), way: way.clone(), ..PageStep::default() }
    }

    /// The step that brings `answer`. `None`: it answers an earlier question. Another tab has gone on,
    /// or the first click of two.
    ///
    /// # Errors
    /// When no random bytes can be drawn.
    pub fn answer_step(&self, answer: &PromptAnswer) -> Result<Option<PageStep>, PageError> {
        let ask = answer.chosen_way().map(str::to_owned);
        if ask.is_none() && !answer.mark.is_empty() && answer.mark != self.pending.mark {
            return Ok(None);
        }
        Ok(Some(PageStep { key: self.key_of(&answer.step)?, ask, ..self.look_step() }))
    }

    fn key_of(&self, step: &str) -> Result<String, PageError> {
        match self.pending.browser.as_deref().or(self.secret.as_deref()) {
            Some(browser) if !step.is_empty() => Ok(digest(&[browser.as_bytes(), step.as_bytes()])),
            _ => drawn().map_err(PageError::internal),
        }
    }

    /// `login`, with what the nodes have said about it before and do not repeat.
    pub(crate) fn with_progress(&self, mut login: LoginView) -> LoginView {
        let is_same = login.status == LoginState::Open && login.id == self.login;
        let progress = login.progress.get_or_insert_default();
        if is_same && progress.way.is_none() {
            progress.way.clone_from(&self.pending.way);
        }
        if is_same && self.pending.is_fallback {
            progress.cause.get_or_insert(LoginCause::Unsent);
        }
        login
    }

    pub(crate) fn keep_progress(&self, response: &mut Response, login: &LoginView) {
        let PageProgress { ticket, way, cause, username, .. } =
            login.progress.clone().unwrap_or_default();
        let is_fallback = login.status == LoginState::Open
            && matches!(cause, Some(LoginCause::Unsent | LoginCause::Unanswered));
        let parts = [
            ticket.unwrap_or_default(),
            way.unwrap_or_default(),
            mark_of(login),
            if is_fallback { "fallback".to_owned() } else { String::new() },
            username,
        ];
        let kept = BASE64URL_NOPAD.encode(parts.join(" ").as_bytes());
        self.set_cookie(response, PROGRESS, &kept, None);
    }

    pub(crate) fn keep_only_username(&self, response: &mut Response) {
        let parts = ["", "", "", "", self.pending.username.as_str()];
        let kept = BASE64URL_NOPAD.encode(parts.join(" ").as_bytes());
        self.set_cookie(response, PROGRESS, &kept, None);
    }

    pub(crate) fn forget_progress(&self, response: &mut Response) {
        self.set_cookie(response, PROGRESS, "", Some(0));
    }

    /// After this, no form that the browser has sent before counts as a copy.
    pub(crate) fn forget_key(&self, response: &mut Response) {
        self.set_site_cookie(response, BROWSER, "", Some(0));
    }

    /// Keeps the way by which `login` was accepted, so that the next one asks for the same.
    pub fn keep_last_way(&self, mut response: Response, login: &LoginView) -> Response {
        if let Some(way) = login.progress.as_ref().and_then(|it| it.last_way.as_deref()) {
            self.set_site_cookie(&mut response, LAST_WAY, way, Some(YEAR_SECONDS));
        }
        response
    }
}
