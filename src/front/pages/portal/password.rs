//! Changes a local password.

use askama::Template;
use axum::Form;
use serde::Deserialize;
use watchword_api::{AccountView, ChangeOwnPassword, OwnPasswordChange};
use watchword_sign_in::{Page, PageResult, password_mismatch, render};

use crate::portal::signed_in_user::{ConfirmedUser, PortalUser, not_offered};

#[derive(Template)]
#[template(path = "portal/password.html")]
struct PasswordPage {
    page: Page,
    username: String,
    length_min: Option<u64>,
}

/// The current password, and a new one that is typed twice.
#[derive(Deserialize)]
pub(crate) struct ChangePasswordForm {
    current: String,
    password: String,
    again: String,
}

pub(crate) async fn ask(
    ConfirmedUser(PortalUser { account, page, .. }): ConfirmedUser,
) -> PageResult {
    form(account, page)
}

pub(crate) async fn change(
    PortalUser { visitor, account, page }: PortalUser,
    Form(ChangePasswordForm { current, password, again }): Form<ChangePasswordForm>,
) -> PageResult {
    if let Some(mismatch) = password_mismatch(&password, &again) {
        return form(account, page.with_error(mismatch));
    }
    match visitor.call(ChangeOwnPassword { body: OwnPasswordChange { current, password } }).await {
        Ok(()) => Ok(visitor.redirect("?done=password")),
        Err(error) => form(account, page.with_error(&error.into_form_error()?)),
    }
}

fn form(account: AccountView, page: Page) -> PageResult {
    let length_min = Some(account.password_length_min.ok_or_else(not_offered)?);
    render(&PasswordPage { page, username: account.username, length_min })
}
