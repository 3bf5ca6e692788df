//! Opens and ends a session: name and password, the second factor, and signing out.

use axum::Form;
use axum::extract::Query;
use axum::response::Response;
use serde::Deserialize;
use watchword_api::{CreateSession, LoginState, LoginStep, ShowCaller, SignIn, SignOut, SignedIn};

use crate::error_page::PageError;
use crate::new_password;
use crate::page::{Page, PageResult};
use crate::second_factor::{PromptAnswer, PromptQuery, SecondFactorPrompt};
use crate::translation::english;
use crate::visitor::Visitor;

/// The page that asks for the second factor.
pub(crate) const NEXT: &str = "sign-in/next";

/// What somebody has typed on the first page.
#[derive(Deserialize)]
pub(crate) struct PasswordForm {
    username: String,
    password: String,
}

pub(crate) async fn begin(visitor: Visitor, Form(typed): Form<PasswordForm>) -> PageResult {
    let (username, password) = (typed.username.clone(), Some(typed.password));
    let again = |page| visitor.site.profile.sign_in_form(page, &typed.username);
    begin_with(&visitor, SignIn { username, password, ..SignIn::default() }, again).await
}

/// Sends the step with the password. If that is refused, shows its form `again`.
pub(crate) async fn begin_with(
    visitor: &Visitor,
    step: SignIn,
    again: impl FnOnce(Page) -> PageResult,
) -> PageResult {
    let step = SignIn { browsers: visitor.browser.secrets.clone(), ..step };
    let form_error = match send(visitor, step).await {
        Ok(signed_in)
            if signed_in.login.status != LoginState::Refused
                || new_password::is_due(&signed_in.login) =>
        {
            return next_page(visitor, Some(signed_in), &PromptAnswer::default()).await;
        }
        Ok(_) => english("The name or the password is wrong, or you cannot sign in at the moment.")
            .to_owned(),
        Err(error) => error.into_form_error()?,
    };
    again(visitor.page().await.with_error(&form_error))
}

/// The page for the second factor. It shows what is asked now, at any node.
pub(crate) async fn next(visitor: Visitor, Query(step): Query<PromptQuery>) -> PageResult {
    let poll = SignIn { wait_seconds: step.wait_seconds(), ..SignIn::default() };
    match continue_sign_in(&visitor, poll).await? {
        Some(SignedIn { login, secret: None, .. }) if step.wait => {
            Ok(step.after_waiting(&visitor, login.asks.map(LoginStep::as_str), NEXT))
        }
        None if step.wait => Ok(visitor.redirect(NEXT)),
        Some(SignedIn { login, .. })
            if login.status == LoginState::Open && !new_password::is_due(&login) =>
        {
            let (login, way) = (&visitor.with_prompt(login), &step.way);
            SecondFactorPrompt { login, way, at: NEXT, trial: None }.show(visitor.page().await)
        }
        ended => next_page(&visitor, ended, &PromptAnswer::default()).await,
    }
}

pub(crate) async fn answer(visitor: Visitor, Form(answer): Form<PromptAnswer>) -> PageResult {
    let step = SignIn { passcode: answer.typed(), passkey: answer.passkey(), ..SignIn::default() };
    next_page(&visitor, continue_sign_in(&visitor, step).await?, &answer).await
}

/// Goes on with the visitor's sign-in. `None`: there is none any more.
async fn continue_sign_in(visitor: &Visitor, step: SignIn) -> Result<Option<SignedIn>, PageError> {
    let Some(login) = visitor.login.clone() else { return Ok(None) };
    PageError::optional(send(visitor, SignIn { login: Some(login), ..step }).await)
}

/// Sends one step of a sign-in. What the person has typed goes to one node only: at a second one, a
/// wrong password would count twice.
async fn send(visitor: &Visitor, step: SignIn) -> Result<SignedIn, PageError> {
    let has_secret = step.password.is_some() || step.passcode.is_some() || step.passkey.is_some();
    let body = SignIn { portal: visitor.site.profile.is_self_service(), ..step };
    match has_secret {
        true => visitor.call_once(CreateSession { body }).await,
        false => visitor.call(CreateSession { body }).await,
    }
}

/// Leads to the account, to the next step of a sign-in, or back to the first.
async fn next_page(
    visitor: &Visitor,
    signed_in: Option<SignedIn>,
    answer: &PromptAnswer,
) -> PageResult {
    match signed_in {
        Some(SignedIn { secret: Some(secret), login, .. }) => {
            Ok(visitor.enter_after(&login, &secret))
        }
        Some(SignedIn { login, .. }) if new_password::is_due(&login) => {
            new_password::lead_to(visitor, &login).await
        }
        Some(SignedIn { login, .. }) if login.status == LoginState::Open => {
            Ok(visitor.set_pending_login(visitor.redirect(NEXT), &login))
        }
        // The back button, or another tab has finished the sign-in.
        None if visitor.has_session() => Ok(visitor.redirect("")),
        _ => {
            let page = visitor.page().await.with_error(answer.refusal());
            Ok(visitor.clear_pending_login(visitor.site.profile.sign_in_form(page, "")?))
        }
    }
}

impl Visitor {
    /// Signs in with a secret that the visitor has got in another way.
    ///
    /// # Errors
    /// [`PageError::SignedOut`] if the node does not accept it.
    pub async fn sign_in_with(&mut self, secret: &str) -> PageResult {
        self.secret = Some(secret.to_owned());
        self.call(ShowCaller {}).await?;
        Ok(self.enter(secret))
    }

    /// Keeps the secret, and leads to the page that the visitor has asked for.
    pub(crate) fn enter(&self, secret: &str) -> Response {
        let wanted = self.redirect(self.return_to.as_deref().unwrap_or_default());
        self.set_session(self.set_return_to(wanted, None), secret)
    }
}

pub(crate) async fn sign_out(visitor: Visitor) -> PageResult {
    // The browser forgets the session in any case: the next person may sit down at it.
    if visitor.call(SignOut {}).await == Err(PageError::Unavailable) {
        tracing::warn!("no node has ended a session; it ends when its time is over");
    }
    Ok(visitor.clear_session(visitor.redirect("")))
}
