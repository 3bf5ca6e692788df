//! Where "This was not me" in a notice leads. Programs that check mail open the link, too, so only its
//! button changes anything.

use askama::Template;
use axum::extract::{Path, Query};
use serde::Deserialize;
use watchword_api::{DisputeChange, DisputeQuery, DisputedChange, Objection, PreviewDispute};
use watchword_sign_in::{MessagePage, Page, PageError, PageResult, Visitor, english, render};

#[derive(Template)]
#[template(path = "portal/dispute.html")]
struct DisputePage {
    page: Page,
    change: DisputedChange,
}

/// What an objection has done.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Outcome {
    /// The account of the last owner is not blocked.
    open: bool,
}

/// Says what was changed, and what an objection would do.
pub(crate) async fn ask(visitor: Visitor, Path(link): Path<String>) -> PageResult {
    let page = visitor.page().await;
    match preview(&visitor, &link, page.language()).await? {
        Some(change) => render(&DisputePage { page, change }),
        None => ended(page),
    }
}

pub(crate) async fn object(visitor: Visitor, Path(link): Path<String>) -> PageResult {
    let page = visitor.page().await;
    let Some(change) = preview(&visitor, &link, page.language()).await? else { return ended(page) };
    match PageError::optional(visitor.call(DisputeChange { body: Objection { link } }).await)? {
        Some(()) => {
            Ok(visitor.redirect(if change.blocks { "secured" } else { "secured?open=true" }))
        }
        None => ended(page),
    }
}

pub(crate) async fn secured(visitor: Visitor, Query(outcome): Query<Outcome>) -> PageResult {
    let (title, text) = match outcome.open {
        false => (
            english("Your account is blocked"),
            english("No one can sign in as you now. Contact your help desk to get back in."),
        ),
        true => (
            english("Your account is secured"),
            english("You have been signed out everywhere. Sign in and change your password now."),
        ),
    };
    let message = MessagePage::new(visitor.page().await, title, text);
    render(&if outcome.open { message } else { message.last() })
}

/// `None`: the link is wrong, was used, or has expired.
async fn preview(
    visitor: &Visitor,
    link: &str,
    language: &str,
) -> Result<Option<DisputedChange>, PageError> {
    let body = DisputeQuery { link: link.to_owned(), language: language.to_owned() };
    Ok(visitor.call(PreviewDispute { body }).await?.change)
}

fn ended(page: Page) -> PageResult {
    let text = english(
        "It was already used, or is more than a week old. To report a change or get back into your account, contact your help desk.",
    );
    render(&MessagePage::new(page, english("This link is no longer valid"), text).last())
}
