//! The step of a sign-in that replaces an expired password.

use askama::Template;
use axum::Form;
use axum::response::Response;
use serde::Deserialize;
use watchword_api::{
    LoginAdvice, LoginStep, LoginView, PasswordRenewal, PasswordRequest, RenewPassword, RenewalView,
};
use watchword_base::language::english;

use crate::error_page::PageError;
use crate::page::{MessagePage, Page, PageResult, render};
use crate::step::session::NEXT;
use crate::visitor::Visitor;

/// The page that asks for the new password.
const NEW_PASSWORD: &str = "sign-in/password";
/// What the next page says after a change.
pub const PASSWORD_CHANGED: &str = english("Your password has been changed.");

#[derive(Template)]
#[template(path = "new_password.html")]
struct NewPasswordPage<'a> {
    page: Page,
    login: &'a str,
    username: String,
    is_reset: bool,
    length_min: Option<u64>,
}

/// A new password, typed twice.
#[derive(Deserialize)]
pub(crate) struct NewPasswordForm {
    /// The sign-in. At the second of two clicks, the cookie may name its next step already.
    login: String,
    password: String,
    again: String,
}

/// Says what is wrong if a new password was not typed the same twice.
pub fn password_mismatch(password: &str, again: &str) -> Option<&'static str> {
    (password != again).then_some(english("The passwords do not match."))
}

/// Whether nothing but its password keeps a sign-in from being accepted.
pub(crate) fn is_due(login: &LoginView) -> bool {
    login.asks == Some(LoginStep::Password) || login.advice == Some(LoginAdvice::ChangePassword)
}

/// Leads such a sign-in to the form, or says where else the password can be changed.
pub(crate) async fn lead_to(visitor: &Visitor, login: &LoginView) -> PageResult {
    if login.asks == Some(LoginStep::Password) {
        return Ok(visitor.set_pending_login(visitor.redirect(NEW_PASSWORD), login));
    }
    let title = english("You need to change your password");
    let text = english(
        "Your password cannot be changed here. Change it on your work computer, or contact your help desk.",
    );
    render(&MessagePage::new(visitor.page().await, title, text))
}

pub(crate) async fn ask(visitor: Visitor) -> PageResult {
    let login = visitor.login.clone().unwrap_or_default();
    // That page knows what has become of the sign-in.
    Ok(form(&visitor, &login, None).await?.unwrap_or_else(|| visitor.redirect(NEXT)))
}

pub(crate) async fn change(visitor: Visitor, Form(typed): Form<NewPasswordForm>) -> PageResult {
    let form_error = match password_mismatch(&typed.password, &typed.again) {
        Some(mismatch) => mismatch.to_owned(),
        None => match send(&visitor, &typed.login, Some(typed.password)).await {
            Ok(Some(changed)) => return Ok(go_on(&visitor, &changed.login)),
            Ok(None) => return too_late(&visitor).await,
            Err(error) => error.into_form_error()?,
        },
    };
    match form(&visitor, &typed.login, Some(&form_error)).await? {
        Some(form) => Ok(form),
        None => too_late(&visitor).await,
    }
}

/// The form. `None`: the sign-in waits for no password.
async fn form(
    visitor: &Visitor,
    login: &str,
    form_error: Option<&str>,
) -> Result<Option<Response>, PageError> {
    let Some(RenewalView { asks: Some(asks), .. }) = send(visitor, login, None).await? else {
        return Ok(None);
    };
    let page = match form_error {
        Some(form_error) => visitor.page().await.with_error(form_error),
        None => visitor.page().await,
    };
    let PasswordRequest { username, is_reset, length_min } = asks;
    render(&NewPasswordPage { page, login, username, is_reset, length_min }).map(Some)
}

async fn send(
    visitor: &Visitor,
    login: &str,
    password: Option<String>,
) -> Result<Option<RenewalView>, PageError> {
    let portal = visitor.site.profile.is_self_service();
    let body = PasswordRenewal {
        login: login.to_owned(),
        portal,
        application: visitor.application_id(),
        password,
    };
    PageError::optional(visitor.call(RenewPassword { body }).await)
}

/// Leads to the rest of the sign-in `login`. The first page after it says what has been done.
fn go_on(visitor: &Visitor, login: &str) -> Response {
    let next = visitor.set_login_id(visitor.redirect(NEXT), login);
    if !visitor.site.profile.is_self_service() {
        return visitor.set_notice(next, Some(PASSWORD_CHANGED));
    }
    match visitor.return_to.as_deref().unwrap_or_default() {
        page if page.contains('?') => next,
        page => visitor.set_return_to(next, Some(&format!("{page}?done=password"))),
    }
}

async fn too_late(visitor: &Visitor) -> PageResult {
    let title = english("This page has expired");
    let text = english(
        "No changes were made. If you have already chosen a new password, use that one. If not, sign in again.",
    );
    render(&MessagePage::new(visitor.page().await, title, text))
}
