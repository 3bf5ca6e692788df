//! A method as its person knows it, and the page on which it is changed.

use askama::Template;
use axum::Form;
use axum::extract::Path;
use serde::Deserialize;
use watchword_api::{
    AccountEdit, AccountView, AttemptView, EditAccount, MethodKind, MethodView, Offer, Removal,
    RemoveOwnMethod,
};
use watchword_sign_in::{Page, PageResult, render};

use crate::portal::hex_id::HexId;
use crate::portal::signed_in_user::{AccountExt, ConfirmedUser, PortalUser};

/// Recovery codes at which the page warns.
const FEW_CODES: usize = 2;

/// One of a person's methods.
pub(crate) struct OwnMethod {
    pub(crate) view: MethodView,
    /// No other method of the person has the same.
    pub(crate) name: String,
    /// Whether the person has chosen to be asked in this way.
    pub(crate) is_first: bool,
}

impl OwnMethod {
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
        !matches!(self.view.kind, MethodKind::Token | MethodKind::Codes | MethodKind::Questions)
    }

    pub(crate) fn is_running_out(&self) -> bool {
        self.view.codes_left.is_some_and(|left| left <= FEW_CODES)
    }

    pub(crate) fn has_let_in(&self, login: &AttemptView) -> bool {
        login.accepted && login.reason.contains(&self.view.id)
    }

    /// The lines of its picture, in a square of 24.
    pub(crate) fn icon(&self) -> &'static str {
        match self.view.kind {
            MethodKind::App => "M7 2h10v20H7zM11 18h2",
            MethodKind::Text | MethodKind::Reply => "M4 5h16v11H9l-5 4z",
            MethodKind::Call => "M4 4h5l2 5-3 2q2 3 5 5l2-3 5 2v5Q5 19 4 4z",
            MethodKind::Passkey => "M11 12a4 4 0 1 0 0 .1h10v4M17 12v3",
            MethodKind::Authenticator | MethodKind::Token => "M3 7h18v10H3zM7 12h2M11 12h2M15 12h2",
            MethodKind::Codes | MethodKind::Questions => "M5 4h14v16H5zM9 9h6M9 13h6",
        }
    }
}

fn name(page: &Page, method: &MethodView) -> String {
    let number = method.number.as_deref().unwrap_or_default();
    let is_unnamed = method.label.is_empty() || method.label == method.kind.as_str();
    match method.kind {
        MethodKind::Text | MethodKind::Reply => {
            page.say("Text to {number}").replace("{number}", number)
        }
        MethodKind::Call => page.say("Call to {number}").replace("{number}", number),
        MethodKind::Token => page.say("Token {number}").replace("{number}", number),
        MethodKind::Codes => page.say("Recovery codes"),
        MethodKind::Questions => page.say("Security questions"),
        MethodKind::Authenticator if is_unnamed => page.say("Authenticator app"),
        MethodKind::Passkey if is_unnamed => page.say("Passkey"),
        MethodKind::App if is_unnamed => page.say("Smartphone"),
        MethodKind::Authenticator | MethodKind::Passkey | MethodKind::App => method.label.clone(),
    }
}

/// The word for being asked by this method, if people can choose that.
fn way(method: &MethodView) -> Option<&'static str> {
    match method.kind {
        MethodKind::App => Some("app"),
        MethodKind::Text | MethodKind::Reply => Some("text"),
        MethodKind::Call => Some("call"),
        MethodKind::Token | MethodKind::Authenticator => Some("passcode"),
        MethodKind::Passkey => Some("passkey"),
        MethodKind::Codes | MethodKind::Questions => None,
    }
}

#[derive(Template)]
#[template(path = "portal/method.html")]
struct MethodPage {
    page: Page,
    account: AccountView,
    method: OwnMethod,
    can_be_first: bool,
}

pub(crate) async fn choices(
    Path(id): Path<HexId>,
    ConfirmedUser(person): ConfirmedUser,
) -> PageResult {
    let PortalUser { visitor, account, page } = person;
    let mut methods = OwnMethod::all(&page, &account).into_iter();
    let Some(method) = methods.find(|method| id.is(&method.view.id)) else {
        return Ok(visitor.redirect("?done=removed"));
    };
    let can_be_first =
        account.may(Offer::Method) && way(&method.view).is_some() && !method.is_first;
    render(&MethodPage { page, account, method, can_be_first })
}

/// What to do with a method.
#[derive(Deserialize)]
#[serde(tag = "what", rename_all = "lowercase")]
pub(crate) enum MethodAction {
    First,
    Remove,
    Lost,
}

pub(crate) async fn change(
    Path(id): Path<HexId>,
    person: PortalUser,
    Form(change): Form<MethodAction>,
) -> PageResult {
    let visitor = &person.visitor;
    let method = person.account.methods.iter().find(|method| id.is(&method.id));
    // Another tab was quicker.
    let Some(method) = method else { return Ok(visitor.redirect("?done=removed")) };
    let remove = |lost| RemoveOwnMethod { id: method.id.clone(), query: Removal { lost } };
    let done = match change {
        MethodAction::First => {
            let body =
                AccountEdit { method: way(method).map(Into::into), ..AccountEdit::default() };
            visitor.call(EditAccount { body }).await.map(|_| "?done=changed")
        }
        MethodAction::Remove => visitor.call(remove(false)).await.map(|()| "?done=removed"),
        MethodAction::Lost => visitor.call(remove(true)).await.map(|()| "?done=lost"),
    };
    Ok(visitor.redirect(done?))
}
