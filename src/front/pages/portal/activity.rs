//! What happened under a person's name, and "this was not me": sign-ins, sessions and changes.

use askama::Template;
use axum::extract::Path;
use serde::Deserialize;
use serde_json::json;
use watchword_admin::{AttemptView, SessionView};

use super::method::Method;
use super::person::Person;
use crate::nodes::{Id, Problem};
use crate::page::{Message, Page, Shown, show};
use crate::visitor::Visitor;
use crate::words::english;

/// A list from the API.
#[derive(Deserialize)]
struct Items<T> {
    items: Vec<T>,
}

/// A login, as its user reads it.
pub(crate) struct Login {
    pub(crate) view: AttemptView,
    /// Where somebody signed in.
    pub(crate) application: String,
    /// How it ended, in words.
    pub(crate) about: String,
}

impl Login {
    fn new(page: &Page, methods: &[Method], view: AttemptView) -> Self {
        let by = methods.iter().find(|method| method.has_let_in(&view));
        let about = match view.reason.as_str() {
            "wrong password" => page.say("Wrong password"),
            "wrong passcode" | "passcode used already" | "passcode outside the window" => {
                page.say("Wrong code")
            }
            "not answered in time" | "nobody answered the phone" => page.say("Nobody answered"),
            "declined by the user" => page.say("You declined it"),
            "reported as fraud" => page.say("You reported it"),
            _ => by.map(|method| method.name.clone()).unwrap_or_default(),
        };
        let application = match view.application.as_str() {
            "portal" => page.say("These pages"),
            other => other.to_owned(),
        };
        Self { view, application, about }
    }
}

/// The latest first.
pub(crate) async fn logins(
    visitor: &Visitor,
    page: &Page,
    methods: &[Method],
) -> Result<Vec<Login>, Problem> {
    let Items { items } = visitor.api().get("/account/logins").await?;
    Ok(items.into_iter().map(|view| Login::new(page, methods, view)).collect())
}

#[derive(Template)]
#[template(path = "portal/sign_ins.html")]
struct Logins {
    page: Page,
    logins: Vec<Login>,
}

pub(crate) async fn sign_ins(Person { visitor, account, page }: Person) -> Shown {
    let logins = logins(&visitor, &page, &Method::all(&page, &account)).await?;
    show(&Logins { page, logins })
}

pub(crate) async fn suspicion(Path(_): Path<u64>, Person { page, .. }: Person) -> Shown {
    let text = english(
        "Then somebody may know your password. You are signed out everywhere else, and your administrators are told. Your account may be blocked until you have called your help desk.",
    );
    let message = Message::new(page, english("Was this somebody else?"), text);
    show(&message.with_button(english("Yes, that was not me")))
}

pub(crate) async fn disown(Path(number): Path<u64>, Person { visitor, page, .. }: Person) -> Shown {
    visitor.api().delete(&format!("/account/logins/{number}")).await?;
    let text = english(
        "Your other sessions have ended, and your administrators know. Now change your password.",
    );
    show(&Message::new(page, english("Thank you for telling us"), text))
}

#[derive(Template)]
#[template(path = "portal/sessions.html")]
struct Sessions {
    page: Page,
    sessions: Vec<SessionView>,
    current: String,
}

pub(crate) async fn sessions(Person { visitor, account, page }: Person) -> Shown {
    let Items { items } = visitor.api().get("/account/sessions").await?;
    show(&Sessions { page, sessions: items, current: account.session })
}

pub(crate) async fn end_session(visitor: Visitor, Path(id): Path<Id>) -> Shown {
    match visitor.api().delete(&format!("/account/sessions/{id}")).await {
        Ok(()) | Err(Problem::Gone(_)) => Ok(visitor.go("sessions")),
        Err(problem) => Err(problem),
    }
}

/// Somebody has followed the link in a notice. Programs that look at mail follow it, too, so it needs a
/// button.
pub(crate) async fn objection(visitor: Visitor) -> Shown {
    let text = english(
        "Then what was added stops working, and nobody can sign in under your name until your help desk has spoken with you.",
    );
    let message =
        Message::new(visitor.page().await, english("Did you not make this change?"), text);
    show(&message.with_button(english("It was not me: block my account")))
}

pub(crate) async fn object(visitor: Visitor, Path(link): Path<String>) -> Shown {
    let (title, text) = match visitor.api().tell("/objections", json!({ "link": link })).await {
        Ok(()) => (
            english("Your account is blocked"),
            english("Call your help desk: they can let you in again."),
        ),
        Err(Problem::Gone(_)) => (
            english("This link has ended"),
            english(
                "It was used already, or is older than a week. If you are worried, call your help desk.",
            ),
        ),
        Err(problem) => return Err(problem),
    };
    show(&Message::new(visitor.page().await, title, text))
}
