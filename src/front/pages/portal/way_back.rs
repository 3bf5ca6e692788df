//! The way from an application's sign-in page to the portal, and back.
//!
//! Anybody can write a link, and other sites of the domain can set cookies. So the nodes check the
//! address each time before a page leads there.

use axum::Form;
use axum::extract::Query;
use serde::Deserialize;
use watchword_api::{CheckReturnAddress, PageStep, ReturnAddress, SSO_PATH};
use watchword_sign_in::{PageError, PageResult, SiteProfile, Visitor};

use crate::console::CONSOLE_PATH;
use crate::portal::profile::Portal;

/// The page from which somebody comes.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Origin {
    back: String,
    /// Whether the person has come to add a method.
    add: bool,
}

/// Keeps the address, and leads to the first page or to the choice of a method.
pub(crate) async fn arrive(
    visitor: Visitor,
    Query(Origin { back, add }): Query<Origin>,
) -> PageResult {
    let back = checked(&visitor, back).await?;
    Ok(visitor.set_way_back(visitor.redirect(if add { "add" } else { "" }), back.as_deref()))
}

/// What the sign-in to a web application or the console says about somebody who lacks a method.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Newcomer {
    back: String,
    username: String,
    /// Stands for the password. Empty: the portal must ask for it.
    ticket: String,
    step: String,
    /// Without any, the first page leads on to the choice of a method by itself.
    has_methods: bool,
}

/// Keeps the address, and signs that person in. A session that is there may be somebody else's.
pub(crate) async fn enrol(visitor: Visitor, Form(newcomer): Form<Newcomer>) -> PageResult {
    let Newcomer { back, username, ticket, step, has_methods } = newcomer;
    let back = checked(&visitor, back).await?;
    let next = match ticket.is_empty() {
        true => Portal.sign_in_form(visitor.page().await, &username)?,
        false => {
            let step = PageStep { ticket: Some(ticket), ..visitor.first_step(&step)? };
            visitor.begin_with_ticket(step).await?
        }
    };
    let next = if has_methods { visitor.set_return_to(next, Some("add")) } else { next };
    Ok(visitor.set_way_back(next, back.as_deref()))
}

/// Whether `url` is a page of the sign-in to a web application or the console, on this host.
pub(crate) fn is_of_web_application(url: &str) -> bool {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"/-?=".contains(&byte);
    let page = url.strip_prefix(SSO_PATH).and_then(|rest| rest.strip_prefix("/r/"));
    let page = page.or_else(|| url.strip_prefix(CONSOLE_PATH)?.strip_prefix("/sign-in/"));
    page.is_some_and(|page| page.bytes().all(is_plain))
}

/// The sign-in page from which the visitor has come, if there is one.
pub(crate) async fn address(visitor: &Visitor) -> Result<Option<String>, PageError> {
    match visitor.way_back.clone() {
        Some(url) => checked(visitor, url).await,
        None => Ok(None),
    }
}

async fn checked(visitor: &Visitor, url: String) -> Result<Option<String>, PageError> {
    if is_of_web_application(&url) {
        return Ok(Some(url));
    }
    let check = CheckReturnAddress { query: ReturnAddress { url: url.clone() } };
    Ok(visitor.call(check).await?.allowed.then_some(url))
}
