//! What people choose: their PIN and their language.

use askama::Template;
use axum::Form;
use serde::Deserialize;
use watchword_api::{AccountEdit, AccountView, EditAccount, Offer, PinRules};
use watchword_sign_in::{Page, PageError, PageResult, Translation, Visitor, english, render};

use crate::portal::signed_in_user::{AccountExt, ConfirmedUser, PortalUser};

#[derive(Template)]
#[template(path = "portal/pin.html")]
struct PinPage {
    page: Page,
    rules: Vec<String>,
}

impl PinPage {
    fn new(page: Page, account: &AccountView) -> Self {
        let mut rules = Vec::new();
        if let Some(PinRules { digits_min, digits_max, allows_weak }) = account.pin_rules {
            let length = page.say("Use {min} to {max} digits.");
            let length = length.replace("{min}", &digits_min.to_string());
            rules.push(length.replace("{max}", &digits_max.to_string()));
            if !allows_weak {
                rules.push(
                    page.say("Avoid three repeated or consecutive digits, such as 111 or 123."),
                );
                rules.push(page.say("Avoid parts of your phone number."));
            }
        }
        if account.has_pin {
            rules.push(page.say("Do not reuse a recent PIN."));
        }
        Self { page, rules }
    }
}

pub(crate) async fn pin(
    ConfirmedUser(PortalUser { account, page, .. }): ConfirmedUser,
) -> PageResult {
    account.check(Offer::Pin)?;
    render(&PinPage::new(page, &account))
}

/// A new PIN, typed twice.
#[derive(Deserialize)]
pub(crate) struct PinForm {
    pin: String,
    again: String,
}

pub(crate) async fn set_pin(
    PortalUser { visitor, account, page }: PortalUser,
    Form(new): Form<PinForm>,
) -> PageResult {
    if new.pin != new.again {
        return render(&PinPage::new(page.with_error(english("The PINs do not match.")), &account));
    }
    let body = AccountEdit { pin: Some(new.pin), ..AccountEdit::default() };
    match visitor.call(EditAccount { body }).await {
        Ok(_) => Ok(visitor.redirect("?done=changed")),
        Err(error) => render(&PinPage::new(page.with_error(&error.into_form_error()?), &account)),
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
    let PortalUser { visitor, account, .. } = PortalUser::of(visitor).await?;
    if account.language.as_deref() != Some(code) {
        let body = AccountEdit { language: Some(code.to_owned()), ..AccountEdit::default() };
        visitor.call(EditAccount { body }).await?;
    }
    Ok(visitor.set_language(visitor.redirect("?done=changed"), code))
}

/// Makes the browser's language that of a person who has none, so that texts, calls and mails
/// are like the pages.
pub(crate) async fn adopt_language(person: &PortalUser) -> Result<(), PageError> {
    let PortalUser { visitor, account, .. } = person;
    if account.language.is_none()
        && account.may(Offer::Language)
        && let Some(code) = visitor.language_to_adopt().await
    {
        let body = AccountEdit { language: Some(code.to_owned()), ..AccountEdit::default() };
        visitor.call(EditAccount { body }).await?;
    }
    Ok(())
}
