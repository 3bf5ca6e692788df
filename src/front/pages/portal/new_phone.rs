//! "I have a new phone": everything that was on the old one is replaced, or switched off, in one step.

use askama::Template;
use axum::Form;

use super::add::BETWEEN_IDS;
use super::method::Method;
use super::person::{AccountExt, Confirmed, Person};
use crate::page::{Page, Shown, show};
use crate::words::english;

#[derive(Template)]
#[template(path = "portal/new_phone.html")]
struct NewPhone {
    page: Page,
    methods: Vec<Method>,
}

pub(crate) async fn ask(Confirmed(Person { visitor, account, page }): Confirmed) -> Shown {
    let mut methods = Method::all(&page, &account);
    methods.retain(Method::is_on_a_phone);
    // That page says whom to ask if nothing can be added here.
    if methods.is_empty() || !account.may_add() {
        Ok(visitor.go("add"))
    } else {
        show(&NewPhone { page, methods })
    }
}

pub(crate) async fn begin(
    Confirmed(person): Confirmed,
    Form(fields): Form<Vec<(String, String)>>,
) -> Shown {
    let is_sent = |name: &str, value: &str| fields.iter().any(|(a, b)| a == name && b == value);
    let ids = person.account.methods.iter().map(|method| method.id.as_str());
    let old: Vec<_> = ids.filter(|id| is_sent("method", id)).collect();
    let is_gone = is_sent("old", "gone");
    if old.is_empty() {
        let flaw = match is_gone {
            true => english("Choose what was on the phone that is gone."),
            false => english("What was on your old phone?"),
        };
        return ask(Confirmed(Person { page: person.page.flawed(flaw), ..person })).await;
    }
    if !is_gone {
        return Ok(person.visitor.go(&format!("add?replaces={}", old.join(BETWEEN_IDS))));
    }
    for id in old {
        person.visitor.api().delete(&format!("/account/methods/{id}?lost=true")).await?;
    }
    Ok(person.visitor.go("add?done=lost"))
}
