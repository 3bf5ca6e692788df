//! A method as its person knows it, and the page on which it is changed.

use askama::Template;
use axum::Form;
use axum::extract::Path;
use serde::Deserialize;
use serde_json::json;
use watchword_admin::{AccountView, AttemptView, MethodView};

use super::person::{AccountExt, Confirmed, Person};
use crate::nodes::Id;
use crate::page::{Page, Shown, show};

/// Recovery codes at which the page warns.
const FEW_CODES: usize = 2;

/// One of a person's methods.
pub(crate) struct Method {
    pub(crate) view: MethodView,
    /// No other method of the person has the same.
    pub(crate) name: String,
    /// Whether the person has chosen to be asked in this way.
    pub(crate) is_first: bool,
}

impl Method {
    pub(crate) fn all(page: &Page, account: &AccountView) -> Vec<Self> {
        let mut all: Vec<Self> = Vec::new();
        for view in &account.methods {
            let plain = name(page, view);
            let numbered = (2..).map(|number| format!("{plain} ({number})"));
            let mut names = [plain.clone()].into_iter().chain(numbered);
            let name = names.find(|name| all.iter().all(|other| other.name != *name));
            let is_first = way(view).is_some() && way(view) == account.method.as_deref();
            all.push(Self { view: view.clone(), name: name.unwrap_or_default(), is_first });
        }
        all
    }

    /// Whether it may go missing together with a phone.
    pub(crate) fn is_on_a_phone(&self) -> bool {
        !["token", "codes", "questions"].contains(&&*self.view.kind)
    }

    pub(crate) fn is_running_out(&self) -> bool {
        self.view.codes_left.is_some_and(|left| left <= FEW_CODES)
    }

    pub(crate) fn has_let_in(&self, login: &AttemptView) -> bool {
        login.accepted && login.reason.contains(&self.view.id)
    }

    /// The lines of its picture, in a square of 24.
    pub(crate) fn icon(&self) -> &'static str {
        match self.view.kind.as_str() {
            "app" => "M7 2h10v20H7zM11 18h2",
            "text" | "reply" => "M4 5h16v11H9l-5 4z",
            "call" => "M4 4h5l2 5-3 2q2 3 5 5l2-3 5 2v5Q5 19 4 4z",
            "passkey" => "M11 12a4 4 0 1 0 0 .1h10v4M17 12v3",
            "authenticator" | "token" => "M3 7h18v10H3zM7 12h2M11 12h2M15 12h2",
            _ => "M5 4h14v16H5zM9 9h6M9 13h6",
        }
    }
}

fn name(page: &Page, method: &MethodView) -> String {
    let number = method.number.as_deref().unwrap_or_default();
    let is_unnamed = method.label.is_empty() || method.label == method.kind.as_str();
    match method.kind.as_str() {
        "text" | "reply" => page.say("Text to {number}").replace("{number}", number),
        "call" => page.say("Call to {number}").replace("{number}", number),
        "token" => page.say("Token {number}").replace("{number}", number),
        "codes" => page.say("Recovery codes"),
        "questions" => page.say("Security questions"),
        "authenticator" if is_unnamed => page.say("Authenticator app"),
        "passkey" if is_unnamed => page.say("Passkey"),
        "app" if is_unnamed => page.say("Smartphone"),
        _ => method.label.clone(),
    }
}

/// The word for being asked by this method, if people can choose that.
fn way(method: &MethodView) -> Option<&'static str> {
    match method.kind.as_str() {
        "app" => Some("app"),
        "text" | "reply" => Some("text"),
        "call" => Some("call"),
        "token" | "authenticator" => Some("passcode"),
        _ => None,
    }
}

#[derive(Template)]
#[template(path = "portal/method.html")]
struct Choices {
    page: Page,
    account: AccountView,
    method: Method,
    can_be_first: bool,
}

pub(crate) async fn choices(Path(id): Path<Id>, Confirmed(person): Confirmed) -> Shown {
    let Person { visitor, account, page } = person;
    let mut methods = Method::all(&page, &account).into_iter();
    let Some(method) = methods.find(|method| id.is(&method.view.id)) else {
        return Ok(visitor.go("?done=removed"));
    };
    let can_be_first = account.may("method") && way(&method.view).is_some() && !method.is_first;
    show(&Choices { page, account, method, can_be_first })
}

/// What to do with a method.
#[derive(Deserialize)]
#[serde(tag = "what", rename_all = "lowercase")]
pub(crate) enum Change {
    First,
    Remove,
    Lost,
}

pub(crate) async fn change(
    Path(id): Path<Id>,
    person: Person,
    Form(change): Form<Change>,
) -> Shown {
    let (api, path) = (person.visitor.api(), format!("/account/methods/{id}"));
    let method = person.account.methods.iter().find(|method| id.is(&method.id));
    let done = match (change, method) {
        // Another tab was quicker.
        (_, None) => Ok("?done=removed"),
        (Change::First, Some(method)) => {
            api.patch("/account", json!({ "method": way(method) })).await.map(|()| "?done=changed")
        }
        (Change::Remove, _) => api.delete(&path).await.map(|()| "?done=removed"),
        (Change::Lost, _) => api.delete(&format!("{path}?lost=true")).await.map(|()| "?done=lost"),
    };
    Ok(person.visitor.go(done?))
}
