//! Where the link of an invitation leads.
//!
//! Its code stands behind the number sign, so only a script can send it; without script, people type it.
//! Nothing here uses the code up, because programs that check mail open links, too.

use askama::Template;
use axum::Form;
use serde::Deserialize;
use watchword_api::{InvitationCode, InvitationView, LookUpInvitation, ShowAccount};
use watchword_sign_in::{
    Page, PageError, PageResult, SiteProfile, Translation, Visitor, english, password_mismatch,
    render,
};

use crate::portal::profile::Portal;

#[derive(Template)]
#[template(path = "portal/invitation.html")]
struct InvitationPage<'a> {
    page: Page,
    code: &'a str,
}

#[derive(Deserialize)]
pub(crate) struct CodeForm {
    code: String,
}

pub(crate) async fn ask(visitor: Visitor) -> PageResult {
    render(&InvitationPage { page: visitor.page().await, code: "" })
}

/// Keeps the code, and leads to the sign-in in the language of the mail.
pub(crate) async fn take(visitor: Visitor, Form(CodeForm { code }): Form<CodeForm>) -> PageResult {
    let look_up = LookUpInvitation { body: InvitationCode { code: code.clone() } };
    let Some(invitation) = PageError::optional(visitor.call(look_up).await)? else {
        return ended(&visitor, &code).await;
    };
    let response = visitor.set_invitation(visitor.redirect("invitation/sign-in"), &code);
    Ok(match invitation.language.as_deref().and_then(Translation::of) {
        Some(translation) => visitor.set_language(response, translation.code),
        None => response,
    })
}

/// The sign-in with the invited person's name. It leads on to the choice of a method.
pub(crate) async fn sign_in(visitor: Visitor) -> PageResult {
    let Some(invitation) = visitor.invitation().await? else { return ended(&visitor, "").await };
    if invitation.password_length_min.is_some() {
        return password_form(visitor.page().await, invitation);
    }
    // People come back by the same link after they have closed the tab.
    if visitor.has_session()
        && let Ok(account) = visitor.call(ShowAccount {}).await
        && account.may_change
        && account.username == invitation.username
    {
        return Ok(visitor.redirect("add"));
    }
    let welcome = english("Welcome! First, sign in with your password.");
    let page = visitor.page().await.with_notice(Some(welcome));
    Ok(visitor.set_return_to(Portal.sign_in_form(page, &invitation.username)?, Some("add")))
}

#[derive(Template)]
#[template(path = "portal/first_password.html")]
struct FirstPasswordPage {
    page: Page,
    username: String,
    length_min: Option<u64>,
}

fn password_form(page: Page, invitation: InvitationView) -> PageResult {
    let InvitationView { username, password_length_min, .. } = invitation;
    render(&FirstPasswordPage { page, username, length_min: password_length_min })
}

/// A password that is typed twice.
#[derive(Deserialize)]
pub(crate) struct PasswordForm {
    password: String,
    again: String,
}

/// Sets a guest's password, and leads to the sign-in with it.
pub(crate) async fn choose_password(
    visitor: Visitor,
    Form(form): Form<PasswordForm>,
) -> PageResult {
    let next = visitor.redirect("invitation/sign-in");
    // The first of two clicks has set it already.
    let open = visitor.invitation().await?.filter(|it| it.password_length_min.is_some());
    let Some(invitation) = open else { return Ok(next) };
    let why = match password_mismatch(&form.password, &form.again) {
        Some(mismatch) => mismatch.to_owned(),
        None => match visitor.choose_first_password(form.password).await {
            Ok(()) => return Ok(next),
            Err(error) => error.into_form_error()?,
        },
    };
    password_form(visitor.page().await.with_error(&why), invitation)
}

async fn ended(visitor: &Visitor, code: &str) -> PageResult {
    let why = english(
        "This invitation has expired or was already used, or the code is mistyped. Use the link in your latest email, or ask your help desk for a new one.",
    );
    render(&InvitationPage { page: visitor.page().await.with_error(why), code })
}
