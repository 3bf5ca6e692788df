//! What people choose: their PIN and their language.

use askama::Template;
use axum::Form;
use serde::Deserialize;
use watchword_api::{AccountEdit, EditAccount, Offer};
use watchword_sign_in::{Page, PageResult, Translation, Visitor, english, render};

use crate::portal::signed_in_user::{AccountExt, ConfirmedUser, PortalUser};

#[derive(Template)]
#[template(path = "portal/pin.html")]
struct PinPage {
    page: Page,
}

pub(crate) async fn pin(
    ConfirmedUser(PortalUser { account, page, .. }): ConfirmedUser,
) -> PageResult {
    account.check(Offer::Pin)?;
    render(&PinPage { page })
}

/// A new PIN, typed twice.
#[derive(Deserialize)]
pub(crate) struct PinForm {
    pin: String,
    again: String,
}

pub(crate) async fn set_pin(
    PortalUser { visitor, page, .. }: PortalUser,
    Form(new): Form<PinForm>,
) -> PageResult {
    if new.pin != new.again {
        return render(&PinPage { page: page.with_error(english("The PINs do not match.")) });
    }
    let body = AccountEdit { pin: Some(new.pin), ..AccountEdit::default() };
    match visitor.call(EditAccount { body }).await {
        Ok(_) => Ok(visitor.redirect("?done=changed")),
        Err(error) => render(&PinPage { page: page.with_error(&error.into_form_error()?) }),
    }
}

#[derive(Template)]
#[template(path = "portal/language.html")]
struct LanguagePage {
    page: Page,
    languages: &'static [Translation],
}

pub(crate) async fn language(PortalUser { account, page, .. }: PortalUser) -> PageResult {
    account.check(Offer::Language)?;
    render(&LanguagePage { page, languages: Translation::all() })
}

/// A language by its two letters.
#[derive(Deserialize)]
pub(crate) struct LanguageForm {
    language: String,
}

pub(crate) async fn set_language(visitor: Visitor, Form(chosen): Form<LanguageForm>) -> PageResult {
    let code = Translation::or_english(&chosen.language).code;
    if !visitor.has_session() {
        return Ok(visitor.set_language(visitor.redirect(""), code));
    }
    // Messages and calls change along with the pages.
    let body = AccountEdit { language: Some(code.to_owned()), ..AccountEdit::default() };
    visitor.call(EditAccount { body }).await?;
    Ok(visitor.set_language(visitor.redirect("?done=changed"), code))
}
