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
use watchword_sign_in::{
    CampaignNotice, MessagePage, Page, PageError, PageResult, english, render,
};

use crate::portal::application::Applications;
use crate::portal::home::LastAction;
use crate::portal::method::OwnMethod;
use crate::portal::signed_in_user::{
    AccountExt, ConfirmedUser, PortalUser, not_offered, offer_named,
};
use crate::portal::{PORTAL_PATH, preference, try_method};

/// Stands between the methods that a new one replaces, in addresses and forms.
pub(crate) const BETWEEN_IDS: &str = "-";
/// A choice of the pages. To the nodes, a security key is a passkey.
const SECURITY_KEY: &str = "security-key";
/// The kinds of method that have a number to type.
const NUMBERED: [Offer; 3] = [Offer::Text, Offer::Call, Offer::Token];

/// The choices: each with its word in forms, what must be offered for it, its name and what it does.
const KINDS: [(&str, Offer, &str, &str); 7] = [
    (
        "app",
        Offer::App,
        english("Smartphone"),
        english("Approve sign-ins with a tap. No download needed."),
    ),
    (
        "passkey",
        Offer::Passkey,
        english("Passkey"),
        english("Use your fingerprint, face or screen lock when you sign in with a browser."),
    ),
    (
        SECURITY_KEY,
        Offer::Passkey,
        english("Security key"),
        english("Use a USB or NFC key when you sign in with a browser."),
    ),
    ("text", Offer::Text, english("Text message"), english("Get a code by text message.")),
    ("call", Offer::Call, english("Phone call"), english("Answer a call and press a key.")),
    (
        "authenticator",
        Offer::Authenticator,
        english("Authenticator app"),
        english("Enter a six-digit code from an app. Works offline."),
    ),
    (
        "token",
        Offer::Token,
        english("Hardware token"),
        english("Enter a code from the key fob that your organisation gave you."),
    ),
];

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

    /// Whether a phone number has a letter, other than before its extension. The nodes would read it as
    /// on a keypad, so an O in place of a zero would send the code to a stranger.
    fn has_stray_letter(&self) -> bool {
        let number = self.number.to_lowercase();
        let mut words = number.split(|one: char| !one.is_alphabetic());
        matches!(self.offer(), Some(Offer::Text | Offer::Call))
            && words.any(|word| !["", "x", "ext"].contains(&word))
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
    choices: Vec<Choice>,
}

/// A kind of method on that page, in the page's language.
struct Choice {
    kind: &'static str,
    name: String,
    about: String,
    needs_script: bool,
    is_added: bool,
    is_recommended: bool,
    /// The applications that do not take it. May be empty.
    refused_by: String,
}

/// What is offered to this person. Somebody who `replaces` a method may want its kind again.
fn choices(person: &PortalUser, applications: &Applications, replaces: bool) -> Vec<Choice> {
    let PortalUser { account, page, .. } = person;
    let is_added = |offer: Offer| account.has(offer) && !replaces;
    let wanted = account.campaign.iter().flat_map(|task| &task.methods);
    let wanted: Vec<_> = wanted.map(|method| method.as_str()).collect();
    let best = applications
        .recommended(|offer| account.may(offer) && wanted.contains(&offer.name()))
        .or_else(|| applications.recommended(|offer| account.may(offer) && !is_added(offer)));
    let offered = KINDS.into_iter().filter(|(_, offer, ..)| account.may(offer));
    let choice = |(kind, offer, name, about): (&'static str, Offer, &str, &str)| Choice {
        kind,
        name: page.say(name),
        about: page.say(about),
        needs_script: offer == Offer::Passkey,
        // The nodes cannot tell a passkey from a security key.
        is_added: offer != Offer::Passkey && is_added(offer),
        is_recommended: best == Some(offer) && kind != SECURITY_KEY,
        refused_by: applications.refusing(offer),
    };
    offered.map(choice).collect()
}

pub(crate) async fn choose(
    ConfirmedUser(person): ConfirmedUser,
    Query(new): Query<NewMethodForm>,
    Query(last_action): Query<LastAction>,
) -> PageResult {
    let replaced = new.replaced(&person);
    // The nodes would refuse only when the new method is half set up.
    if replaced.iter().any(|method| method.view.is_guarded) {
        return Err(PageError::passkey_needed());
    }
    let applications = Applications::of(&person.visitor).await?;
    let choices = choices(&person, &applications, !replaced.is_empty());
    let page = last_action.show_on(person.page, &person.account);
    let account = person.account;
    if !account.may_add() {
        let text = english("Contact your help desk to add a sign-in method.");
        return render(&MessagePage::new(page, english("Add a method"), text).last());
    }
    render(&ChooseMethodPage { page, account, new, replaced, choices })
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
    if new.has_stray_letter() {
        let why = english("A phone number cannot contain letters. Check it for typos.");
        return render(&NumberPage { page: person.page.with_error(why), new });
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
    // Before the text or the call that tries the method.
    preference::adopt_language(&person).await?;
    match person.visitor.call(BeginEnrolment { body: spec }).await {
        Ok(enrolment) => try_method::go_on(person, enrolment).await,
        Err(error) if is_numbered => {
            render(&NumberPage { page: person.page.with_error(&error.into_form_error()?), new })
        }
        Err(error) => Err(error),
    }
}
