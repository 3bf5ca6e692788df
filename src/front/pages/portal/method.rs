//! A method as its person knows it, and the page on which it is changed.

use askama::Template;
use axum::Form;
use axum::extract::{Path, Query};
use serde::Deserialize;
use watchword_api::{
    AccountEdit, AccountView, AttemptView, EditAccount, MethodKind, MethodName, MethodView, Offer,
    PasskeyNeed, PreviewOwnRemoval, Removal, RemoveOwnMethod, RenameOwnMethod,
};
use watchword_sign_in::{Page, PageResult, Translation, english, passkey_rule, render};

use crate::portal::application::{listed, shown_name};
use crate::portal::hex_id::HexId;
use crate::portal::lost_methods::end_other_sessions;
use crate::portal::signed_in_user::{AccountExt, ConfirmedUser, PortalUser};

/// Recovery codes at which the page warns.
const FEW_CODES: usize = 2;

/// Names that the pages and the app give, in the language of that day. They follow the page's.
const USUAL_NAMES: [&str; 2] = [english("Phone"), english("Security key")];

/// One of a person's methods.
pub(crate) struct OwnMethod {
    pub(crate) view: MethodView,
    /// No other method of the person has the same.
    pub(crate) name: String,
    /// Whether the person has chosen to be asked in this way.
    pub(crate) is_first: bool,
    pub(crate) limits: Vec<Limit>,
}

/// Applications that do not take a passkey, all for the same reason.
pub(crate) struct Limit {
    pub(crate) applications: String,
    /// In the page's language.
    pub(crate) why: String,
    /// When they will take it.
    pub(crate) until: Option<String>,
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
            let (name, limits) = (name.unwrap_or_default(), limits(page, view));
            all.push(Self { view: view.clone(), name, is_first, limits });
        }
        all
    }

    /// Recovery codes and security questions are only for emergencies.
    fn is_everyday(&self) -> bool {
        !matches!(self.view.kind, MethodKind::Codes | MethodKind::Questions)
    }

    /// Whether it may go missing together with a phone.
    pub(crate) fn is_on_a_phone(&self) -> bool {
        !matches!(self.view.kind, MethodKind::Token | MethodKind::Codes | MethodKind::Questions)
    }

    pub(crate) fn is_number(&self) -> bool {
        matches!(self.view.kind, MethodKind::Text | MethodKind::Reply | MethodKind::Call)
    }

    pub(crate) fn is_running_out(&self) -> bool {
        self.view.codes_left.is_some_and(|left| left <= FEW_CODES)
    }

    pub(crate) fn has_let_in(&self, login: &AttemptView) -> bool {
        login.method_id.as_ref() == Some(&self.view.id)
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

fn limits(page: &Page, method: &MethodView) -> Vec<Limit> {
    let waits = english(
        "It was added with a weaker sign-in method, so it has a waiting period. This gives you time to object if someone else added it.",
    );
    let limit = |needs: Option<PasskeyNeed>| {
        let such = || method.limits.iter().filter(|limit| limit.needs == needs);
        Some(Limit {
            until: such().next()?.waits_until.clone(),
            applications: listed(such().map(|limit| shown_name(page, &limit.application))),
            why: page.say(needs.map_or(waits, passkey_rule)),
        })
    };
    let reasons = [Some(PasskeyNeed::DeviceBound), Some(PasskeyNeed::Approved), None];
    reasons.into_iter().filter_map(limit).collect()
}

fn name(page: &Page, method: &MethodView) -> String {
    let usual = page.say(match method.kind {
        MethodKind::Text | MethodKind::Reply => english("Text to {number}"),
        MethodKind::Call => english("Call to {number}"),
        MethodKind::Token => english("Token {number}"),
        MethodKind::Codes => english("Recovery codes"),
        MethodKind::Questions => english("Security questions"),
        MethodKind::Authenticator => english("Authenticator app"),
        MethodKind::Passkey => english("Passkey"),
        MethodKind::App => english("Smartphone"),
    });
    match (own_name(page, method), &method.number) {
        (Some(own), Some(number)) => format!("{own} · {}", usual.replace("{number}", number)),
        (None, Some(number)) => usual.replace("{number}", number),
        (Some(own), None) => own,
        (None, None) => usual,
    }
}

/// The name that somebody has given to a method. The nodes label others by their kind or number.
fn own_name(page: &Page, method: &MethodView) -> Option<String> {
    let label = method.label.as_str();
    let is_unnamed = ["", method.kind.as_str()].contains(&label)
        || method.number.as_deref() == Some(label)
        || matches!(method.kind, MethodKind::Codes | MethodKind::Questions);
    // The nodes number a second method with the same name.
    let (stem, number) = label.split_at(label.rfind(" (").unwrap_or(label.len()));
    let is_usual = |name: &&str| Translation::all().iter().any(|other| other.say(name) == stem);
    let usual = USUAL_NAMES.into_iter().find(is_usual);
    (!is_unnamed).then(|| usual.map_or_else(|| label.to_owned(), |usual| page.say(usual) + number))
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
    /// What the field for the name holds.
    label: String,
}

/// Asks before a method is removed.
#[derive(Template)]
#[template(path = "portal/remove.html")]
struct RemovePage {
    page: Page,
    method: OwnMethod,
    is_lost: bool,
    may_add: bool,
    /// Whether the user has no other method for every day.
    is_last: bool,
    /// The applications that the user could no longer sign in to.
    closed: Vec<String>,
    /// The same once a campaign has retired the other methods, and when that begins.
    closed_later: Vec<String>,
    later_from: Option<String>,
}

impl RemovePage {
    fn title(&self) -> String {
        match self.is_lost {
            true => self.page.say("Report this method as lost?"),
            false => self.page.say("Remove this method?"),
        }
    }
}

/// What the user is about to do: `remove` or `lost`.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Intent {
    confirm: String,
}

pub(crate) async fn choices(
    Path(id): Path<HexId>,
    Query(intent): Query<Intent>,
    ConfirmedUser(person): ConfirmedUser,
) -> PageResult {
    match intent.confirm.as_str() {
        "remove" | "lost" => confirm_removal(&id, person, &intent).await,
        _ => show(&id, person, None),
    }
}

async fn confirm_removal(id: &HexId, person: PortalUser, intent: &Intent) -> PageResult {
    let PortalUser { visitor, account, page } = person;
    let is_lost = intent.confirm == "lost";
    let mut methods = OwnMethod::all(&page, &account).into_iter();
    let Some(method) = methods.find(|method| id.is(&method.view.id)) else {
        return Ok(visitor.redirect(if is_lost { "?done=lost" } else { "?done=removed" }));
    };
    let preview = visitor.call(PreviewOwnRemoval { id: method.view.id.clone() }).await?;
    let closed = preview.applications.iter().map(|name| shown_name(&page, name)).collect();
    let closed_later = preview.later.iter().map(|name| shown_name(&page, name)).collect();
    let is_last = method.is_everyday() && account.everyday() == 1;
    render(&RemovePage {
        page,
        method,
        is_lost,
        may_add: account.may_add(),
        is_last,
        closed,
        closed_later,
        later_from: preview.later_from,
    })
}

/// `typed` is a name that was refused.
fn show(id: &HexId, person: PortalUser, typed: Option<String>) -> PageResult {
    let PortalUser { visitor, account, page } = person;
    let mut methods = OwnMethod::all(&page, &account).into_iter();
    let Some(method) = methods.find(|method| id.is(&method.view.id)) else {
        return Ok(visitor.redirect("?done=removed"));
    };
    let can_be_first =
        account.may(Offer::Method) && way(&method.view).is_some() && !method.is_first;
    let label = typed.or_else(|| own_name(&page, &method.view)).unwrap_or_default();
    render(&MethodPage { page, account, method, can_be_first, label })
}

/// What to do with a method.
#[derive(Deserialize)]
#[serde(tag = "what", rename_all = "lowercase")]
pub(crate) enum MethodAction {
    First,
    Rename { label: String },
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
    // Another tab may have been quicker, or the first of two clicks.
    let Some(method) = method else {
        let is_lost = matches!(change, MethodAction::Lost);
        return Ok(visitor.redirect(if is_lost { "?done=lost" } else { "?done=removed" }));
    };
    let remove = |lost| RemoveOwnMethod { id: method.id.clone(), query: Removal { lost } };
    let done = match change {
        MethodAction::First if way(method) == person.account.method.as_deref() => {
            Ok("?done=changed")
        }
        MethodAction::Rename { label } if label.trim() == method.label => Ok("?done=changed"),
        MethodAction::First => {
            let body =
                AccountEdit { method: way(method).map(Into::into), ..AccountEdit::default() };
            visitor.call(EditAccount { body }).await.map(|_| "?done=changed")
        }
        MethodAction::Rename { label } => {
            let body = MethodName { label: label.clone() };
            let renamed = visitor.call(RenameOwnMethod { id: method.id.clone(), body }).await;
            if let Err(error) = renamed {
                let page = person.page.with_error(&error.into_form_error()?);
                return show(&id, PortalUser { page, ..person }, Some(label));
            }
            Ok("?done=changed")
        }
        MethodAction::Remove => visitor.call(remove(false)).await.map(|()| "?done=removed"),
        MethodAction::Lost => {
            visitor.call(remove(true)).await?;
            end_other_sessions(visitor).await.map(|_| "?done=lost")
        }
    };
    Ok(visitor.redirect(done?))
}
