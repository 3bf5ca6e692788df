//! What people choose: their PIN and their language.

use askama::Template;
use axum::Form;
use serde::Deserialize;
use serde_json::json;

use super::person::{AccountExt, Confirmed, Person};
use crate::page::{Page, Shown, show};
use crate::visitor::Visitor;
use crate::words::{Words, english};

#[derive(Template)]
#[template(path = "portal/pin.html")]
struct Pin {
    page: Page,
}

pub(crate) async fn pin(Confirmed(Person { account, page, .. }): Confirmed) -> Shown {
    account.check("pin")?;
    show(&Pin { page })
}

/// A new PIN, typed twice.
#[derive(Deserialize)]
pub(crate) struct NewPin {
    pin: String,
    again: String,
}

pub(crate) async fn set_pin(
    Person { visitor, page, .. }: Person,
    Form(new): Form<NewPin>,
) -> Shown {
    if new.pin != new.again {
        return show(&Pin { page: page.flawed(english("These were two different PINs.")) });
    }
    match visitor.api().patch("/account", json!({ "pin": new.pin })).await {
        Ok(()) => Ok(visitor.go("?done=changed")),
        Err(problem) => show(&Pin { page: page.flawed(&problem.flaw()?) }),
    }
}

#[derive(Template)]
#[template(path = "portal/language.html")]
struct Language {
    page: Page,
    languages: &'static [Words],
}

pub(crate) async fn language(Person { account, page, .. }: Person) -> Shown {
    account.check("language")?;
    show(&Language { page, languages: Words::all() })
}

/// A language by its two letters.
#[derive(Deserialize)]
pub(crate) struct Chosen {
    language: String,
}

pub(crate) async fn set_language(visitor: Visitor, Form(chosen): Form<Chosen>) -> Shown {
    let code = Words::or_english(&chosen.language).code;
    if !visitor.has_session() {
        return Ok(visitor.speaking(visitor.go(""), code));
    }
    // Messages and calls change along with the pages.
    visitor.api().patch("/account", json!({ "language": code })).await?;
    Ok(visitor.speaking(visitor.go("?done=changed"), code))
}
