//! Adding a method, in the words of somebody who has one. Then it is tried: see
//! [`super::try_method`].

use askama::Template;
use axum::Form;
use axum::extract::{Path, Query};
use serde::Deserialize;
use watchword_api::{
    AccountView, BeginEnrolment, CreatedPasskey, EnrolmentSpec, EnrolmentView, Offer,
    PasskeyOptions, ShowPasskeyOptions,
};
use watchword_sign_in::{MessagePage, Page, PageResult, english, render};

use crate::portal::home::LastAction;
use crate::portal::method::OwnMethod;
use crate::portal::signed_in_user::{
    AccountExt, ConfirmedUser, PortalUser, not_offered, offer_named,
};
use crate::portal::{PORTAL_PATH, try_method};

/// Stands between the methods that a new one replaces, in addresses and forms.
pub(crate) const BETWEEN_IDS: &str = "-";
/// A choice of the pages. To the nodes, a security key is a passkey.
const SECURITY_KEY: &str = "security-key";
/// The kinds of method that have a number to type.
const NUMBERED: [Offer; 3] = [Offer::Text, Offer::Call, Offer::Token];

/// A method that somebody wants to add, as far as it is known.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct NewMethodForm {
    kind: String,
    number: String,
    extension: String,
    label: String,
    replaces: String,
    client_data: String,
    attestation: String,
    /// Separated by commas.
    transports: String,
}

impl NewMethodForm {
    /// What is to be added. `None`: there is no such thing.
    fn offer(&self) -> Option<Offer> {
        if self.is_security_key() { Some(Offer::Passkey) } else { offer_named(&self.kind) }
    }

    fn is_security_key(&self) -> bool {
        self.kind == SECURITY_KEY
    }

    /// The methods that it replaces. Another tab may have removed some.
    fn replaced(&self, person: &PortalUser) -> Vec<OwnMethod> {
        let mut methods = OwnMethod::all(&person.page, &person.account);
        methods.retain(|method| self.replaces.split(BETWEEN_IDS).any(|id| id == method.view.id));
        methods
    }
}

/// The page on which somebody chooses another method, which replaces the same ones.
pub(crate) fn instead_of(tried: &EnrolmentView) -> String {
    format!("{PORTAL_PATH}/add?replaces={}", tried.replaces.join(BETWEEN_IDS))
}

/// The methods to choose from.
#[derive(Template)]
#[template(path = "portal/add.html")]
struct ChooseMethodPage {
    page: Page,
    account: AccountView,
    new: NewMethodForm,
    replaced: Vec<OwnMethod>,
}

pub(crate) async fn choose(
    ConfirmedUser(person): ConfirmedUser,
    Query(new): Query<NewMethodForm>,
    Query(last_action): Query<LastAction>,
) -> PageResult {
    let replaced = new.replaced(&person);
    let (account, page) = (person.account, person.page.with_notice(last_action.notice()));
    if !account.may_add() {
        let text = english("Contact your help desk to add a sign-in method.");
        return render(&MessagePage::new(page, english("Add a method"), text).last());
    }
    render(&ChooseMethodPage { page, account, new, replaced })
}

/// A number to type: of a telephone, or on a token.
#[derive(Template)]
#[template(path = "portal/number.html")]
struct NumberPage {
    page: Page,
    new: NewMethodForm,
}

/// A passkey to make, or a security key to add.
#[derive(Template)]
#[template(path = "portal/passkey.html")]
struct PasskeyPage {
    page: Page,
    new: NewMethodForm,
    title: String,
    options: PasskeyOptions,
}

/// Asks for what the nodes need to know of a method.
pub(crate) async fn describe(
    ConfirmedUser(PortalUser { visitor, account, page }): ConfirmedUser,
    Path(kind): Path<String>,
    Query(NewMethodForm { replaces, .. }): Query<NewMethodForm>,
) -> PageResult {
    // A link must not fill in somebody else's number.
    let new = NewMethodForm { kind, replaces, ..NewMethodForm::default() };
    let offer = new.offer().ok_or_else(not_offered)?;
    account.check(offer)?;
    match offer {
        Offer::Passkey => {
            let title = match new.is_security_key() {
                true => page.say("Add a security key"),
                false => page.say("Add a passkey"),
            };
            let options = visitor.call(ShowPasskeyOptions {}).await?;
            render(&PasskeyPage { page, new, title, options })
        }
        _ if NUMBERED.contains(&offer) => render(&NumberPage { page, new }),
        _ => Ok(visitor.redirect("add")),
    }
}

/// Begins to add a method. What needs a number or a passkey asks for that first.
pub(crate) async fn begin(person: PortalUser, Form(new): Form<NewMethodForm>) -> PageResult {
    let is_numbered = new.offer().is_some_and(|offer| NUMBERED.contains(&offer));
    let is_passkey = new.offer() == Some(Offer::Passkey);
    if is_numbered && new.number.is_empty() || is_passkey && new.attestation.is_empty() {
        return Ok(person.visitor.redirect(&format!("add/{}?replaces={}", new.kind, new.replaces)));
    }
    let (client_data, attestation) = (new.client_data.clone(), new.attestation.clone());
    let transports = new.transports.split_terminator(',').map(str::to_owned).collect();
    let label = match new.label.trim() {
        "" if new.is_security_key() => person.page.say("Security key"),
        label => label.to_owned(),
    };
    let spec = EnrolmentSpec {
        kind: if is_passkey { Offer::Passkey.name().to_owned() } else { new.kind.clone() },
        number: new.number.clone(),
        extension: new.extension.clone(),
        label,
        replaces: new.replaced(&person).into_iter().map(|method| method.view.id).collect(),
        passkey: is_passkey.then_some(CreatedPasskey { client_data, attestation, transports }),
        ..EnrolmentSpec::default()
    };
    match person.visitor.call(BeginEnrolment { body: spec }).await {
        Ok(enrolment) => try_method::go_on(person, enrolment).await,
        Err(error) if is_numbered => {
            render(&NumberPage { page: person.page.with_error(&error.into_form_error()?), new })
        }
        Err(error) => Err(error),
    }
}
