//! Opens a session: name and password, and the second factor.

use axum::Form;
use axum::extract::Query;
use axum::response::Response;
use serde::Deserialize;
use watchword_api::{
    CreateSession, LoginCause, LoginState, LoginView, ShowCaller, SignIn, SignedIn,
};
use watchword_base::language::english;

use crate::error_page::PageError;
use crate::page::{Page, PageResult};
use crate::step::new_password;
use crate::step::second_factor::{PromptAnswer, PromptQuery};
use crate::step::setback::Setback;
use crate::visitor::Visitor;

/// The page that asks for the second factor.
pub(crate) const NEXT: &str = "sign-in/next";
/// One text for all refusals of a password, so that a stranger does not learn who exists.
const NOT_LET_IN: &str =
    english("Your username or password is incorrect, or you cannot sign in right now.");
const ENDED: &str = english("This sign-in has ended. Sign in again.");
const TIMED_OUT: &str = english("Your sign-in has timed out. Enter your password again.");

/// What somebody has typed on the first page.
#[derive(Deserialize)]
pub(crate) struct PasswordForm {
    username: String,
    password: String,
    /// Equal for all copies of this form: see [`crate::step::pending`].
    #[serde(default)]
    step: String,
}

pub(crate) async fn begin(visitor: Visitor, Form(typed): Form<PasswordForm>) -> PageResult {
    let (username, password) = (typed.username.clone(), Some(typed.password));
    let again = |page| visitor.site.profile.sign_in_form(page, &typed.username);
    let page = Some(visitor.first_step(&typed.step)?);
    begin_with(&visitor, SignIn { username, password, page, ..SignIn::default() }, again).await
}

/// Sends the step with the password. If that is refused, shows its form `again`.
pub(crate) async fn begin_with(
    visitor: &Visitor,
    step: SignIn,
    again: impl FnOnce(Page) -> PageResult,
) -> PageResult {
    let refusal = match step.first_passkey {
        // The passkey has named the person.
        Some(_) => english("Your password is incorrect, or you cannot sign in right now."),
        None => NOT_LET_IN,
    };
    let step = SignIn { browsers: visitor.browser.secrets.clone(), ..step };
    let form_error = match send_first(visitor, step).await {
        Ok(signed_in)
            if signed_in.secret.is_some()
                || goes_on(&signed_in.login)
                || new_password::is_due(&signed_in.login) =>
        {
            return next_page(visitor, Some(signed_in), &PromptAnswer::default()).await;
        }
        Ok(SignedIn { login, .. }) => why_over(&login).unwrap_or(refusal).to_owned(),
        Err(error) => error.into_form_error()?,
    };
    again(visitor.page().await.with_error(&form_error))
}

/// The page for the second factor. It shows what is asked now, at any node.
pub(crate) async fn next(visitor: Visitor, Query(query): Query<PromptQuery>) -> PageResult {
    let (page, wait_seconds) = (Some(visitor.look_step()), query.wait_seconds());
    match continue_sign_in(&visitor, SignIn { page, wait_seconds, ..SignIn::default() }).await? {
        Some(SignedIn { login, secret: None, .. }) if query.wait => {
            Ok(query.after_waiting(&visitor, PromptQuery::shown_of(&login).as_deref(), NEXT))
        }
        None if query.wait => Ok(visitor.redirect(NEXT)),
        Some(SignedIn { login, .. }) if goes_on(&login) && !new_password::is_due(&login) => {
            visitor.show_question(visitor.page().await, login, NEXT, &query)
        }
        ended => next_page(&visitor, ended, &query.answer()).await,
    }
}

pub(crate) async fn answer(visitor: Visitor, Form(answer): Form<PromptAnswer>) -> PageResult {
    let page @ Some(_) = visitor.answer_step(&answer)? else { return Ok(visitor.redirect(NEXT)) };
    let (passcode, passkey) = (answer.typed(), answer.passkey());
    let step = SignIn { passcode, passkey, page, ..SignIn::default() };
    next_page(&visitor, continue_sign_in(&visitor, step).await?, &answer).await
}

/// Goes on with the visitor's sign-in. `None`: there is none any more.
async fn continue_sign_in(visitor: &Visitor, step: SignIn) -> Result<Option<SignedIn>, PageError> {
    let has_ticket = step.page.as_ref().is_some_and(|page| page.ticket.is_some());
    if visitor.login.is_none() && !has_ticket {
        return Ok(None);
    }
    PageError::optional(send(visitor, SignIn { login: visitor.login.clone(), ..step }).await)
}

/// Sends the password, and then the code of the visitor's invitation if that is asked for.
async fn send_first(visitor: &Visitor, step: SignIn) -> Result<SignedIn, PageError> {
    let begun = send(visitor, step.clone()).await?;
    match visitor.invitation_step(&step, &begun.login).await? {
        Some(next) => send(visitor, next).await,
        None => Ok(begun),
    }
}

/// Sends one step of a sign-in.
pub(crate) async fn send(visitor: &Visitor, step: SignIn) -> Result<SignedIn, PageError> {
    let (application, session) = (visitor.application_id(), visitor.replaced_session());
    let body =
        SignIn { portal: visitor.site.profile.is_self_service(), application, session, ..step };
    visitor.call(CreateSession { body }).await
}

/// Whether the person can go on without typing the password again.
fn goes_on(login: &LoginView) -> bool {
    let may_retry = login.progress.as_ref().is_some_and(|progress| progress.may_retry);
    login.status == LoginState::Open || (login.status == LoginState::Refused && may_retry)
}

/// What the first page says about a sign-in that is over, if the nodes name a cause.
fn why_over(login: &LoginView) -> Option<&'static str> {
    let progress = login.progress.as_ref()?;
    Some(match progress.cause? {
        LoginCause::Expired | LoginCause::Unanswered => TIMED_OUT,
        cause => Setback { cause, way: progress.way.as_deref().unwrap_or_default() }.text(),
    })
}

/// Leads to the account, to the next step of a sign-in, or back to the first.
pub(crate) async fn next_page(
    visitor: &Visitor,
    signed_in: Option<SignedIn>,
    answer: &PromptAnswer,
) -> PageResult {
    let progress = signed_in.as_ref().and_then(|it| it.login.progress.clone());
    let mut response = page_after(visitor, signed_in, answer).await?;
    if let Some(progress) = progress {
        visitor.keep_user_language(&mut response, progress.language.as_deref());
    }
    Ok(response)
}

async fn page_after(
    visitor: &Visitor,
    signed_in: Option<SignedIn>,
    answer: &PromptAnswer,
) -> PageResult {
    let is_for_application = visitor.site.profile.is_for_applications();
    match signed_in {
        Some(SignedIn { secret: Some(secret), login, .. }) => {
            let entered = visitor.keep_tick(visitor.enter_after(&login, &secret).await, answer);
            Ok(visitor.keep_last_way(entered, &login))
        }
        Some(SignedIn { login, .. }) if new_password::is_due(&login) => {
            new_password::lead_to(visitor, &login).await
        }
        Some(SignedIn { login, .. }) if goes_on(&login) => {
            visitor.after_answer(visitor.page(), login, NEXT, answer).await
        }
        // The back button, or another tab or the first of two clicks has finished the sign-in.
        // A session for applications is also there while it is stepped up.
        None if visitor.has_session() && !(is_for_application && visitor.has_pending_login()) => {
            Ok(visitor.lead_on())
        }
        ended => {
            let why = ended.and_then(|ended| why_over(&ended.login)).unwrap_or(ENDED);
            if is_for_application {
                // The next page may ask for no password.
                let timed_out = (why == TIMED_OUT).then_some(english("The request has timed out."));
                return Ok(visitor.start_over(timed_out.unwrap_or(why)));
            }
            let page = visitor.page().await.with_error(why);
            let form = visitor.site.profile.sign_in_form(page, &visitor.pending.username)?;
            Ok(visitor.clear_pending_login(form))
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
        Ok(self.enter(secret).await)
    }

    /// Keeps the secret, and leads to the page that the visitor has asked for.
    pub(crate) async fn enter(&self, secret: &str) -> Response {
        self.set_session(self.lead_on(), secret).await
    }

    /// Leads somebody who is signed in to the page that was asked for.
    pub(crate) fn lead_on(&self) -> Response {
        self.arrive(self.redirect(self.wanted()))
    }
}
