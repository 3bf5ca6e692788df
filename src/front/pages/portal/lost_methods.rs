//! What is lost stops working, and a new method follows. This is also the first page after a temporary
//! access pass.

use askama::Template;
use axum::Form;
use watchword_api::{AccountView, EndOtherOwnSessions, Removal, RemoveOwnMethod};
use watchword_sign_in::{Page, PageError, PageResult, Visitor, render};

use crate::portal::method::OwnMethod;
use crate::portal::signed_in_user::{ConfirmedUser, PortalUser};

#[derive(Template)]
#[template(path = "portal/lost.html")]
struct LostPage {
    page: Page,
    methods: Vec<OwnMethod>,
}

pub(crate) async fn ask(
    ConfirmedUser(PortalUser { visitor, account, page }): ConfirmedUser,
) -> PageResult {
    let methods = OwnMethod::all(&page, &account);
    if methods.is_empty() {
        return Ok(visitor.redirect("add"));
    }
    render(&LostPage { page, methods })
}

pub(crate) async fn remove(
    ConfirmedUser(PortalUser { visitor, account, .. }): ConfirmedUser,
    Form(fields): Form<Vec<(String, String)>>,
) -> PageResult {
    let lost: Vec<_> =
        fields.iter().filter(|(name, _)| name == "method").map(|(_, id)| id).collect();
    if lost.is_empty() {
        return Ok(visitor.redirect("add"));
    }
    // Another tab may have removed some.
    for method in account.methods.iter().filter(|method| lost.contains(&&method.id)) {
        visitor
            .call(RemoveOwnMethod { id: method.id.clone(), query: Removal { lost: true } })
            .await?;
    }
    end_other_sessions(&visitor).await?;
    Ok(visitor.redirect("add?done=lost"))
}

/// Signs a lost device out, whichever methods its user keeps. Returns false if the nodes cannot do that
/// before their upgrade is finished. Removing a method ends the other sessions there, too.
pub(crate) async fn end_other_sessions(visitor: &Visitor) -> Result<bool, PageError> {
    match visitor.call(EndOtherOwnSessions {}).await {
        Ok(()) => Ok(true),
        Err(PageError::Refused { .. } | PageError::NotFound(_)) => Ok(false),
        Err(error) => Err(error),
    }
}

/// What the next page says after a loss, in its language. It names all that may still work on the device.
pub(crate) fn notice(page: &Page, account: &AccountView) -> String {
    let mut kept = OwnMethod::all(page, account);
    kept.retain(OwnMethod::is_on_a_phone);
    if kept.is_empty() {
        return page.say("Access has been removed. No one can sign in with the lost device.");
    }
    let names: Vec<_> = kept.iter().map(|method| method.name.as_str()).collect();
    let mut sentences = vec![
        page.say("You have been signed out in all other browsers."),
        format!("{} {}.", page.say("These methods still work:"), names.join(", ")),
        page.say("If one of them is on the lost device, remove it."),
    ];
    if kept.iter().any(OwnMethod::is_number) {
        sentences.push(page.say(
            "Whoever has your SIM card gets your text messages and calls until your carrier blocks it.",
        ));
    }
    sentences.join(" ")
}
