//! What lets people in when their phone is not at hand: questions and a one-time bypass.

use std::collections::BTreeMap;

use askama::Template;
use axum::Form;
use serde::Deserialize;
use watchword_api::{
    EndOwnBypass, GrantOwnBypass, Offer, OwnBypass, QuestionSpec, QuestionsSpec,
    ReplaceOwnQuestions,
};
use watchword_sign_in::{Page, PageResult, Visitor, english, render};

use crate::portal::signed_in_user::{AccountExt, ConfirmedUser, PortalUser};

/// Fewest questions that the page has room for.
const QUESTIONS_MIN: usize = 4;

#[derive(Template)]
#[template(path = "portal/questions.html")]
struct QuestionsPage {
    page: Page,
    /// Each with its answer.
    questions: Vec<(String, String)>,
}

pub(crate) async fn questions(
    ConfirmedUser(PortalUser { account, page, .. }): ConfirmedUser,
) -> PageResult {
    account.check(Offer::Questions)?;
    let proposed = account.questions.iter().map(|text| (page.say(text), String::new()));
    let mut questions: Vec<_> = proposed.collect();
    questions.resize(questions.len().max(QUESTIONS_MIN), Default::default());
    render(&QuestionsPage { page, questions })
}

pub(crate) async fn set_questions(
    PortalUser { visitor, page, .. }: PortalUser,
    Form(mut typed): Form<BTreeMap<String, String>>,
) -> PageResult {
    let row = |n| typed.remove(&format!("question{n}")).zip(typed.remove(&format!("answer{n}")));
    let questions: Vec<_> = (1..).map_while(row).collect();
    if questions.iter().any(|(text, answer)| text.trim().is_empty() && !answer.trim().is_empty()) {
        let page = page.with_error(english("Enter a question for each answer."));
        return render(&QuestionsPage { page, questions });
    }
    let answered: Vec<_> = questions
        .iter()
        .filter(|(_, answer)| !answer.trim().is_empty())
        .map(|(text, answer)| QuestionSpec { text: text.clone(), answer: answer.clone().into() })
        .collect();
    match visitor.call(ReplaceOwnQuestions { body: QuestionsSpec { questions: answered } }).await {
        Ok(()) => Ok(visitor.redirect("?done=changed")),
        Err(error) => {
            render(&QuestionsPage { page: page.with_error(&error.into_form_error()?), questions })
        }
    }
}

#[derive(Template)]
#[template(path = "portal/bypass.html")]
struct BypassPage {
    page: Page,
    minutes: u64,
    /// If it is more, the person chooses.
    minutes_max: u64,
}

pub(crate) async fn bypass(
    ConfirmedUser(PortalUser { account, page, .. }): ConfirmedUser,
) -> PageResult {
    account.check(Offer::Bypass)?;
    let minutes = account.bypass_seconds.div_ceil(60);
    render(&BypassPage { page, minutes, minutes_max: account.bypass_seconds_max / 60 })
}

/// How long a bypass should last.
#[derive(Deserialize)]
pub(crate) struct BypassForm {
    minutes: Option<u16>,
}

pub(crate) async fn grant_bypass(visitor: Visitor, Form(lasting): Form<BypassForm>) -> PageResult {
    let seconds = lasting.minutes.map(|minutes| u64::from(minutes) * 60);
    visitor.call(GrantOwnBypass { body: OwnBypass { seconds } }).await?;
    // The first page says that it is granted, and until when.
    Ok(visitor.redirect(""))
}

pub(crate) async fn end_bypass(PortalUser { visitor, account, .. }: PortalUser) -> PageResult {
    // Another tab may have been quicker.
    if account.bypass_until.is_some() {
        visitor.call(EndOwnBypass {}).await?;
    }
    Ok(visitor.redirect("?done=changed"))
}
