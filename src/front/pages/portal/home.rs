//! The first page: a person's methods, and what happened lately.

use askama::Template;
use axum::extract::Query;
use serde::Deserialize;
use watchword_admin::AccountView;

use super::activity::{Login, logins};
use super::method::Method;
use super::person::{AccountExt, Person};
use crate::page::{Page, Shown, show};
use crate::sign_in;
use crate::visitor::Visitor;
use crate::words::english;

/// Sign-ins on this page.
const LOGINS: usize = 3;

#[derive(Template)]
#[template(path = "portal/account.html")]
struct Home {
    page: Page,
    account: AccountView,
    methods: Vec<Method>,
    logins: Vec<Login>,
}

/// What the page before has done.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Before {
    done: String,
}

impl Before {
    pub(crate) fn news(&self) -> Option<&'static str> {
        Some(match self.done.as_str() {
            "added" => english("It works, and counts from now on."),
            "removed" => english("It is removed."),
            "lost" => english("It is switched off. Nobody can sign in with it any more."),
            "changed" => english("It is changed."),
            "ended" => english("You are not signed in any more. Sign in again."),
            _ => return None,
        })
    }
}

/// The account, or the sign-in.
pub(crate) async fn home(visitor: Visitor, Query(before): Query<Before>) -> Shown {
    if !visitor.has_session() {
        return sign_in::ask(visitor.page().await.telling(before.news()), "");
    }
    let Person { visitor, account, page } = Person::of(visitor).await?;
    if account.everyday() == 0 {
        return Ok(visitor.go(if before.done == "lost" { "add?done=lost" } else { "add" }));
    }
    let mut methods = Method::all(&page, &account);
    let mut logins = logins(&visitor, &page, &methods).await?;
    // The nodes have only the latest uses in memory. A person's own sign-ins reach further back.
    for method in methods.iter_mut().filter(|method| method.view.used.is_none()) {
        let latest = logins.iter().find(|login| method.has_let_in(&login.view));
        method.view.used = latest.map(|login| login.view.time.clone());
    }
    logins.truncate(LOGINS);
    let news = before.news().filter(|_| before.done != "ended");
    show(&Home { page: page.telling(news), account, methods, logins })
}
