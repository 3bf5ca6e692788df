//! A visitor who is signed in. A handler that takes one of these never runs for anybody else.

use std::borrow::Borrow;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use watchword_api::{AccountView, MethodKind, Offer, ShowAccount};
use watchword_sign_in::{Page, PageError, Site, Visitor, english};

/// The offers that add a method for every day.
const METHODS: [Offer; 6] =
    [Offer::App, Offer::Passkey, Offer::Text, Offer::Call, Offer::Authenticator, Offer::Token];

/// Somebody who is signed in.
pub(crate) struct PortalUser {
    pub(crate) visitor: Visitor,
    pub(crate) account: AccountView,
    pub(crate) page: Page,
}

/// A person who has shown a second factor lately. The nodes check that for each change; asking
/// first saves people from filling in a form twice.
pub(crate) struct ConfirmedUser(pub(crate) PortalUser);

impl PortalUser {
    pub(crate) async fn of(visitor: Visitor) -> Result<Self, PageError> {
        let account = visitor.call(ShowAccount {}).await?;
        let page = visitor.page_of(&account).await;
        Ok(Self { visitor, account, page })
    }
}

impl FromRequestParts<Site> for PortalUser {
    type Rejection = PageError;

    async fn from_request_parts(parts: &mut Parts, site: &Site) -> Result<Self, PageError> {
        let Ok(visitor) = Visitor::from_request_parts(parts, site).await;
        Self::of(visitor).await
    }
}

impl FromRequestParts<Site> for ConfirmedUser {
    type Rejection = PageError;

    async fn from_request_parts(parts: &mut Parts, site: &Site) -> Result<Self, PageError> {
        let person = PortalUser::from_request_parts(parts, site).await?;
        if person.account.may_change { Ok(Self(person)) } else { Err(PageError::StepUp) }
    }
}

/// What pages want to know of an account. Templates pass their variables by reference.
pub(crate) trait AccountExt {
    /// Whether an administrator offers this.
    fn may(&self, offer: impl Borrow<Offer>) -> bool;
    /// Whether the person has set this up.
    fn has(&self, offer: impl Borrow<Offer>) -> bool;
    /// How many methods serve for every day. Codes and questions are for emergencies.
    fn everyday(&self) -> usize;
    /// What an administrator suggests and the person has not set up.
    fn lacks(&self) -> Vec<Offer>;

    /// Whether any method can be added.
    fn may_add(&self) -> bool {
        METHODS.iter().any(|offer| self.may(offer))
    }

    /// Refuses the page for something that is not offered.
    fn check(&self, offer: Offer) -> Result<(), PageError> {
        self.may(offer).then_some(()).ok_or_else(not_offered)
    }
}

impl AccountExt for AccountView {
    fn may(&self, offer: impl Borrow<Offer>) -> bool {
        self.is_offered(*offer.borrow())
    }

    fn has(&self, offer: impl Borrow<Offer>) -> bool {
        match *offer.borrow() {
            Offer::Pin => self.has_pin,
            offer => self.methods.iter().any(|method| method.kind.as_str() == offer.name()),
        }
    }

    fn everyday(&self) -> usize {
        let is_for_emergencies = |kind| matches!(kind, MethodKind::Codes | MethodKind::Questions);
        self.methods.iter().filter(|method| !is_for_emergencies(method.kind)).count()
    }

    fn lacks(&self) -> Vec<Offer> {
        let suggested = self.suggests.iter().filter_map(|name| offer_named(name));
        suggested.filter(|offer| !self.has(offer)).collect()
    }
}

/// The offer with this name in a form, an address or an answer of the API.
pub(crate) fn offer_named(name: &str) -> Option<Offer> {
    Offer::ALL.into_iter().find(|offer| offer.name() == name)
}

pub(crate) fn not_offered() -> PageError {
    PageError::refused(english("Your organisation does not offer this option."))
}
