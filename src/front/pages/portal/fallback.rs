//! What lets people in when their phone is not at hand: recovery codes, questions, a one-time bypass.

use std::collections::BTreeMap;

use askama::Template;
use axum::Form;
use axum::extract::Query;
use serde::Deserialize;
use serde_json::json;
use watchword_admin::{AccountView, OwnBypass, Sheet};

use super::home::Before;
use super::person::{AccountExt, Confirmed, Person};
use crate::page::{Page, Shown, show};
use crate::visitor::Visitor;

/// Fewest questions that the page has room for.
const QUESTIONS_MIN: usize = 4;

#[derive(Template)]
#[template(path = "portal/codes.html")]
struct Codes {
    page: Page,
    /// Those that were just made.
    codes: Vec<String>,
    /// The id of the codes that new ones would replace. May be empty.
    earlier: String,
}

/// The codes that the person has agreed to replace.
#[derive(Deserialize)]
pub(crate) struct Earlier {
    earlier: String,
}

fn present_codes(account: &AccountView) -> String {
    let codes = account.methods.iter().find(|method| method.kind == "codes");
    codes.map(|codes| codes.id.clone()).unwrap_or_default()
}

pub(crate) async fn codes(Confirmed(person): Confirmed, Query(before): Query<Before>) -> Shown {
    person.account.check("codes")?;
    let page = person.page.telling(before.news());
    show(&Codes { page, codes: Vec::new(), earlier: present_codes(&person.account) })
}

pub(crate) async fn make_codes(
    Person { visitor, account, page }: Person,
    Form(Earlier { earlier }): Form<Earlier>,
) -> Shown {
    // A reload must not void the codes that somebody has just printed.
    if earlier != present_codes(&account) {
        return Ok(visitor.go("codes"));
    }
    let sheet: Sheet = visitor.api().post("/account/codes", json!({})).await?;
    show(&Codes { page, codes: sheet.codes, earlier })
}

#[derive(Template)]
#[template(path = "portal/questions.html")]
struct Questions {
    page: Page,
    /// Each with its answer.
    questions: Vec<(String, String)>,
}

pub(crate) async fn questions(Confirmed(Person { account, page, .. }): Confirmed) -> Shown {
    account.check("questions")?;
    let proposed = account.questions.iter().map(|text| (page.say(text), String::new()));
    let mut questions: Vec<_> = proposed.collect();
    questions.resize(questions.len().max(QUESTIONS_MIN), Default::default());
    show(&Questions { page, questions })
}

pub(crate) async fn set_questions(
    Person { visitor, page, .. }: Person,
    Form(mut typed): Form<BTreeMap<String, String>>,
) -> Shown {
    let row = |n| typed.remove(&format!("question{n}")).zip(typed.remove(&format!("answer{n}")));
    let questions: Vec<_> = (1..).map_while(row).collect();
    let answered: Vec<_> = questions
        .iter()
        .filter(|(text, answer)| !text.trim().is_empty() && !answer.trim().is_empty())
        .map(|(text, answer)| json!({ "text": text, "answer": answer }))
        .collect();
    match visitor.api().tell("/account/questions", json!({ "questions": answered })).await {
        Ok(()) => Ok(visitor.go("?done=changed")),
        Err(problem) => show(&Questions { page: page.flawed(&problem.flaw()?), questions }),
    }
}

#[derive(Template)]
#[template(path = "portal/bypass.html")]
struct Bypass {
    page: Page,
    minutes: u64,
    /// If it is more, the person chooses.
    minutes_max: u64,
}

pub(crate) async fn bypass(Confirmed(Person { account, page, .. }): Confirmed) -> Shown {
    account.check("bypass")?;
    let minutes = account.bypass_seconds.div_ceil(60);
    show(&Bypass { page, minutes, minutes_max: account.bypass_seconds_max / 60 })
}

/// How long a bypass should last.
#[derive(Deserialize)]
pub(crate) struct Lasting {
    minutes: Option<u16>,
}

pub(crate) async fn grant_bypass(visitor: Visitor, Form(lasting): Form<Lasting>) -> Shown {
    let seconds = lasting.minutes.map(|minutes| u64::from(minutes) * 60);
    visitor.api().tell("/account/bypass", OwnBypass { seconds }).await?;
    // The first page says that it is granted, and until when.
    Ok(visitor.go(""))
}

pub(crate) async fn end_bypass(visitor: Visitor) -> Shown {
    visitor.api().delete("/account/bypass").await?;
    Ok(visitor.go("?done=changed"))
}
