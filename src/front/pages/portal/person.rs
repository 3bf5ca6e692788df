//! A visitor who is signed in. A handler that takes one of these never runs for anybody else.

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use watchword_admin::AccountView;

use crate::Site;
use crate::nodes::Problem;
use crate::page::Page;
use crate::visitor::Visitor;

/// The offers that add a method for every day.
const METHODS: [&str; 6] = ["app", "passkey", "text", "call", "authenticator", "token"];

/// Somebody who is signed in.
pub(crate) struct Person {
    pub(crate) visitor: Visitor,
    pub(crate) account: AccountView,
    pub(crate) page: Page,
}

/// A person who has shown a second factor lately. The nodes check that for each change; asking first
/// saves people from filling in a form twice.
pub(crate) struct Confirmed(pub(crate) Person);

impl Person {
    pub(crate) async fn of(visitor: Visitor) -> Result<Self, Problem> {
        let account = visitor.api().get("/account").await?;
        let page = visitor.page_of(&account).await;
        Ok(Self { visitor, account, page })
    }
}

impl FromRequestParts<Site> for Person {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, site: &Site) -> Result<Self, Problem> {
        let Ok(visitor) = Visitor::from_request_parts(parts, site).await;
        Self::of(visitor).await
    }
}

impl FromRequestParts<Site> for Confirmed {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, site: &Site) -> Result<Self, Problem> {
        let person = Person::from_request_parts(parts, site).await?;
        if person.account.may_change { Ok(Self(person)) } else { Err(Problem::SecondFactor) }
    }
}

/// What pages want to know of an account.
pub(crate) trait AccountExt {
    /// Whether an administrator offers this.
    fn may(&self, offer: &str) -> bool;
    /// Whether there is a method of this kind, or a `pin`.
    fn has(&self, kind: &str) -> bool;
    /// How many methods serve for every day. Codes and questions are for emergencies.
    fn everyday(&self) -> usize;
    /// What an administrator suggests and the person has not set up.
    fn lacks(&self) -> Vec<&str>;

    /// Whether any method can be added.
    fn may_add(&self) -> bool {
        METHODS.iter().any(|offer| self.may(offer))
    }

    /// Refuses the page for something that is not offered.
    fn check(&self, offer: &str) -> Result<(), Problem> {
        let refused = || Problem::Refused("this is not offered here".to_owned());
        self.may(offer).then_some(()).ok_or_else(refused)
    }
}

impl AccountExt for AccountView {
    fn may(&self, offer: &str) -> bool {
        self.offers.iter().any(|one| one == offer)
    }

    fn has(&self, kind: &str) -> bool {
        kind == "pin" && self.has_pin || self.methods.iter().any(|method| method.kind == kind)
    }

    fn everyday(&self) -> usize {
        self.methods.iter().filter(|one| !["codes", "questions"].contains(&&*one.kind)).count()
    }

    fn lacks(&self) -> Vec<&str> {
        self.suggests.iter().map(String::as_str).filter(|kind| !self.has(kind)).collect()
    }
}
