//! Adding a method, in the words of somebody who has one. Then it is tried: see [`super::trial`].

use askama::Template;
use axum::Form;
use axum::extract::{Path, Query};
use serde::Deserialize;
use watchword_admin::{AccountView, CreatedPasskey, EnrolmentSpec, EnrolmentView, PasskeyOptions};

use super::home::Before;
use super::method::Method;
use super::person::{AccountExt, Confirmed, Person};
use super::{PORTAL_PATH, trial};
use crate::page::{Message, Page, Shown, show};
use crate::words::english;

/// Stands between the methods that a new one replaces, in addresses and forms.
pub(crate) const BETWEEN_IDS: &str = "-";
/// The kinds of method that have a number to type.
const NUMBERED: [&str; 3] = ["text", "call", "token"];

/// A method that somebody wants to add, as far as it is known.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct New {
    kind: String,
    number: String,
    extension: String,
    label: String,
    replaces: String,
    client_data: String,
    attestation: String,
}

impl New {
    /// The methods that it replaces. Another tab may have removed some.
    fn replaced(&self, person: &Person) -> Vec<Method> {
        let mut methods = Method::all(&person.page, &person.account);
        methods.retain(|method| self.replaces.split(BETWEEN_IDS).any(|id| id == method.view.id));
        methods
    }
}

/// The page on which somebody chooses another method, which replaces the same ones.
pub(crate) fn instead_of(tried: &EnrolmentView) -> String {
    format!("{PORTAL_PATH}/add?replaces={}", tried.replaces.join(BETWEEN_IDS))
}

/// What do you have?
#[derive(Template)]
#[template(path = "portal/add.html")]
struct Choice {
    page: Page,
    account: AccountView,
    new: New,
    replaced: Vec<Method>,
}

pub(crate) async fn choose(
    Confirmed(person): Confirmed,
    Query(new): Query<New>,
    Query(before): Query<Before>,
) -> Shown {
    let replaced = new.replaced(&person);
    let (account, page) = (person.account, person.page.telling(before.news()));
    if !account.may_add() {
        let text = english("Your help desk sets up new methods for you.");
        return show(&Message::new(page, english("Add a method"), text).last());
    }
    show(&Choice { page, account, new, replaced })
}

/// A number to type: of a telephone, or on a token.
#[derive(Template)]
#[template(path = "portal/number.html")]
struct Number {
    page: Page,
    new: New,
}

/// A passkey to make.
#[derive(Template)]
#[template(path = "portal/passkey.html")]
struct Passkey {
    page: Page,
    new: New,
    options: PasskeyOptions,
}

/// Asks for what the nodes need to know of a method.
pub(crate) async fn describe(
    Confirmed(Person { visitor, account, page }): Confirmed,
    Path(kind): Path<String>,
    Query(New { replaces, .. }): Query<New>,
) -> Shown {
    account.check(&kind)?;
    // A link must not fill in somebody else's number.
    let new = New { kind, replaces, ..New::default() };
    match new.kind.as_str() {
        "passkey" => {
            show(&Passkey { page, new, options: visitor.api().get("/account/passkey").await? })
        }
        kind if NUMBERED.contains(&kind) => show(&Number { page, new }),
        _ => Ok(visitor.go("add")),
    }
}

/// Begins to add a method. What needs a number or a passkey asks for that first.
pub(crate) async fn begin(person: Person, Form(new): Form<New>) -> Shown {
    let (is_numbered, is_passkey) = (NUMBERED.contains(&&*new.kind), new.kind == "passkey");
    if is_numbered && new.number.is_empty() || is_passkey && new.attestation.is_empty() {
        return Ok(person.visitor.go(&format!("add/{}?replaces={}", new.kind, new.replaces)));
    }
    let (client_data, attestation) = (new.client_data.clone(), new.attestation.clone());
    let spec = EnrolmentSpec {
        kind: new.kind.clone(),
        number: new.number.clone(),
        extension: new.extension.clone(),
        label: new.label.clone(),
        replaces: new.replaced(&person).into_iter().map(|method| method.view.id).collect(),
        passkey: is_passkey.then_some(CreatedPasskey { client_data, attestation }),
        ..EnrolmentSpec::default()
    };
    match person.visitor.api().post("/account/enrolments", spec).await {
        Ok(enrolment) => trial::go_on(person, enrolment).await,
        Err(problem) if is_numbered => {
            show(&Number { page: person.page.flawed(&problem.flaw()?), new })
        }
        Err(problem) => Err(problem),
    }
}
