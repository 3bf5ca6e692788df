//! "I have a new phone": everything that was on the old one is replaced, or switched off, in one
//! step. A number stays unless the person says otherwise, because most people take it along.

use askama::Template;
use axum::Form;
use axum::extract::Query;
use serde::Deserialize;
use watchword_api::{EndOwnSessions, MethodKind, Offer, Removal, RemoveOwnMethod};
use watchword_sign_in::{Page, PageResult, Visitor, english, render};

use crate::portal::add_method::BETWEEN_IDS;
use crate::portal::lost_methods::end_other_sessions;
use crate::portal::method::OwnMethod;
use crate::portal::signed_in_user::{AccountExt, ConfirmedUser, PortalUser};

#[derive(Template)]
#[template(path = "portal/new_phone.html")]
struct NewPhonePage {
    page: Page,
    /// What may be stored on the phone itself.
    stored: Vec<OwnMethod>,
    numbers: Vec<OwnMethod>,
    /// Where the old phone is, if the person has said so already.
    old: &'static str,
}

impl NewPhonePage {
    fn title(&self) -> String {
        let is_gone = self.old == "gone";
        self.page.say(if is_gone {
            english("I lost my phone")
        } else {
            english("I have a new phone")
        })
    }

    /// Whether there is no doubt that the one stored method is meant. A passkey may be elsewhere.
    fn is_obvious(&self) -> bool {
        matches!(self.stored.as_slice(), [only]
            if only.view.kind != MethodKind::Passkey || self.numbers.is_empty())
    }
}

/// What the link has said about the old phone.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct OldPhone {
    old: String,
}

pub(crate) async fn ask(
    ConfirmedUser(person): ConfirmedUser,
    Query(OldPhone { old }): Query<OldPhone>,
) -> PageResult {
    show(person, if old == "gone" { "gone" } else { "" })
}

fn show(PortalUser { visitor, account, page }: PortalUser, old: &'static str) -> PageResult {
    let methods = OwnMethod::all(&page, &account).into_iter().filter(OwnMethod::is_on_a_phone);
    let (numbers, stored): (Vec<_>, Vec<_>) = methods.partition(OwnMethod::is_number);
    // That page says whom to ask if nothing can be added here.
    if (stored.is_empty() && numbers.is_empty()) || !account.may_add() {
        return Ok(visitor.redirect("add"));
    }
    render(&NewPhonePage { page, stored, numbers, old })
}

pub(crate) async fn begin(
    ConfirmedUser(person): ConfirmedUser,
    Form(fields): Form<Vec<(String, String)>>,
) -> PageResult {
    let is_gone = fields.iter().any(|(name, value)| name == "old" && value == "gone");
    // A box that is ticked and a number that changes both send the id of their method.
    let is_number = |name: &str| name.starts_with("number-");
    let named = fields.iter().filter(|(name, _)| name == "method" || is_number(name));
    let named: Vec<_> = named.map(|(_, id)| id.as_str()).filter(|id| !id.is_empty()).collect();
    // Somebody who overlooks the boxes must not leave the app working on a lost phone.
    let is_left_open =
        is_gone && [Offer::App, Offer::Authenticator].iter().any(|offer| person.account.has(offer));
    if named.is_empty() && !is_left_open && fields.iter().any(|(name, _)| is_number(name)) {
        if is_gone {
            return sign_phone_out(&person.visitor).await;
        }
        return Ok(person.visitor.redirect("?done=same-number"));
    }
    if named.is_empty() {
        if is_gone {
            end_other_sessions(&person.visitor).await?;
        }
        let form_error = english("Select at least one method that was on your old phone.");
        let person = PortalUser { page: person.page.with_error(form_error), ..person };
        return show(person, if is_gone { "gone" } else { "here" });
    }
    // Another tab may have removed some.
    let ids = person.account.methods.iter().map(|method| method.id.as_str());
    let old: Vec<_> = ids.filter(|id| named.contains(id)).collect();
    if !is_gone {
        return Ok(person.visitor.redirect(&format!("add?replaces={}", old.join(BETWEEN_IDS))));
    }
    for id in old {
        let query = Removal { lost: true };
        person.visitor.call(RemoveOwnMethod { id: id.to_owned(), query }).await?;
    }
    end_other_sessions(&person.visitor).await?;
    Ok(person.visitor.redirect("add?done=lost"))
}

/// The user keeps every method, but the lost phone is still signed in.
async fn sign_phone_out(visitor: &Visitor) -> PageResult {
    if end_other_sessions(visitor).await? {
        return Ok(visitor.redirect("?done=lost"));
    }
    visitor.call(EndOwnSessions {}).await?;
    Ok(visitor.sign_out(visitor.redirect("?done=lost-signed-out")).await)
}
