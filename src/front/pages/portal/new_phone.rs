//! "I have a new phone": everything that was on the old one is replaced, or switched off, in one
//! step.

use askama::Template;
use axum::Form;
use watchword_api::{Removal, RemoveOwnMethod};
use watchword_sign_in::{Page, PageResult, english, render};

use crate::portal::add_method::BETWEEN_IDS;
use crate::portal::method::OwnMethod;
use crate::portal::signed_in_user::{AccountExt, ConfirmedUser, PortalUser};

#[derive(Template)]
#[template(path = "portal/new_phone.html")]
struct NewPhonePage {
    page: Page,
    methods: Vec<OwnMethod>,
}

pub(crate) async fn ask(
    ConfirmedUser(PortalUser { visitor, account, page }): ConfirmedUser,
) -> PageResult {
    let mut methods = OwnMethod::all(&page, &account);
    methods.retain(OwnMethod::is_on_a_phone);
    // That page says whom to ask if nothing can be added here.
    if methods.is_empty() || !account.may_add() {
        Ok(visitor.redirect("add"))
    } else {
        render(&NewPhonePage { page, methods })
    }
}

pub(crate) async fn begin(
    ConfirmedUser(person): ConfirmedUser,
    Form(fields): Form<Vec<(String, String)>>,
) -> PageResult {
    let is_sent = |name: &str, value: &str| fields.iter().any(|(a, b)| a == name && b == value);
    let ids = person.account.methods.iter().map(|method| method.id.as_str());
    let old: Vec<_> = ids.filter(|id| is_sent("method", id)).collect();
    let is_gone = is_sent("old", "gone");
    if old.is_empty() {
        let form_error = match is_gone {
            true => english("Select at least one method that was on your old phone."),
            false => english("What was on your old phone?"),
        };
        return ask(ConfirmedUser(PortalUser {
            page: person.page.with_error(form_error),
            ..person
        }))
        .await;
    }
    if !is_gone {
        return Ok(person.visitor.redirect(&format!("add?replaces={}", old.join(BETWEEN_IDS))));
    }
    for id in old {
        let query = Removal { lost: true };
        person.visitor.call(RemoveOwnMethod { id: id.to_owned(), query }).await?;
    }
    Ok(person.visitor.redirect("add?done=lost"))
}
