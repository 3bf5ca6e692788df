//! Trying a new method. It counts as soon as it has worked, so there is nothing to save.

use askama::Template;
use axum::Form;
use axum::extract::{Path, Query};
use serde::Deserialize;
use watchword_admin::{AccountView, EnrolmentAnswer, EnrolmentView};

use super::person::{AccountExt, Person};
use crate::answer::{Answer, Question, Step};
use crate::nodes::Id;
use crate::page::{Page, Shown, show};
use crate::qr::Qr;
use crate::words::english;

/// A code to scan with the phone.
#[derive(Template)]
#[template(path = "portal/connect.html")]
struct Connect {
    page: Page,
    enrolment: EnrolmentView,
    picture: Option<Qr>,
}

/// A passcode that the device shows, after its key was scanned.
#[derive(Template)]
#[template(path = "portal/type.html")]
struct Type {
    page: Page,
    enrolment: EnrolmentView,
    picture: Option<Qr>,
}

impl Type {
    /// The key in groups of so many letters.
    fn key(&self, group: usize) -> String {
        let letters: Vec<_> = self.enrolment.key.iter().flat_map(|key| key.chars()).collect();
        letters.chunks(group).map(String::from_iter).collect::<Vec<_>>().join(" ")
    }
}

/// What did not work.
#[derive(Template)]
#[template(path = "portal/again.html")]
struct Again {
    page: Page,
    enrolment: EnrolmentView,
}

pub(crate) async fn next(Path(id): Path<Id>, person: Person, Query(step): Query<Step>) -> Shown {
    let path = format!("/account/enrolments/{id}?wait={}", step.wait_seconds());
    let enrolment: EnrolmentView = person.visitor.api().get(&path).await?;
    if !step.wait {
        return stands(person, enrolment).await;
    }
    let asks = enrolment.login.as_ref().and_then(|login| login.asks.as_deref());
    Ok(step.after_waiting(&person.visitor, asks.or(Some(&enrolment.next)), &address(&enrolment)))
}

/// An answer, with the secrets that its page has shown. The nodes tell them once and this host keeps
/// nothing, but somebody who was too quick needs to see them again.
#[derive(Deserialize)]
pub(crate) struct Tried {
    #[serde(flatten)]
    answer: Answer,
    login: Option<String>,
    code: Option<String>,
    url: Option<String>,
    key: Option<String>,
    uri: Option<String>,
}

pub(crate) async fn answer(Path(id): Path<Id>, person: Person, Form(tried): Form<Tried>) -> Shown {
    let Tried { answer, login, code, url, key, uri } = tried;
    let answer = EnrolmentAnswer { login, answer: answer.typed(), passkey: answer.passkey() };
    let path = format!("/account/enrolments/{id}/answers");
    let enrolment: EnrolmentView = person.visitor.api().post(&path, answer).await?;
    let page = match enrolment.next.as_str() {
        "connect" => person.page.flawed(english("Your phone is not connected yet.")),
        _ => person.page,
    };
    go_on(Person { page, ..person }, EnrolmentView { code, url, key, uri, ..enrolment }).await
}

/// Answers a form. After a text, a call or a push, the page has an address of its own, so that a reload
/// sends no second one.
pub(crate) async fn go_on(person: Person, enrolment: EnrolmentView) -> Shown {
    match &enrolment.login {
        Some(login) if login.passkey.is_none() => Ok(person.visitor.go(&address(&enrolment))),
        _ => stands(person, enrolment).await,
    }
}

/// Shows what comes next.
async fn stands(Person { visitor, page, .. }: Person, enrolment: EnrolmentView) -> Shown {
    match (enrolment.next.as_str(), &enrolment.login) {
        ("done", _) => {
            // Somebody with one method needs codes for the day when it is gone.
            let account: AccountView = visitor.api().get("/account").await?;
            let needs_codes = account.everyday() == 1 && account.lacks().contains(&"codes");
            Ok(visitor.go(if needs_codes { "codes?done=added" } else { "?done=added" }))
        }
        ("connect", _) => {
            show(&Connect { page, picture: enrolment.url.as_deref().and_then(Qr::of), enrolment })
        }
        ("type", _) => {
            let wrong = english(
                "That was not right. Try the next code. If that fails too, the clock may be wrong: let a phone set its time automatically, and take a token to your help desk.",
            );
            let page = if enrolment.failed { page.flawed(wrong) } else { page };
            show(&Type { page, picture: enrolment.uri.as_deref().and_then(Qr::of), enrolment })
        }
        (_, Some(login)) => {
            Question { login, way: "", at: &address(&enrolment), trial: Some(&enrolment) }
                .show(page)
        }
        (_, None) => show(&Again { page, enrolment }),
    }
}

fn address(enrolment: &EnrolmentView) -> String {
    format!("add/try/{}", enrolment.id)
}
