//! What the console knows of each kind of application.
//!
//! The pages are the same for all kinds. A kind describes itself in a file of its own, and is listed here.

use watchword_api::{ClientProtocol, ClientType, ClientView};

use crate::console::application::policy::PolicyChoices;
use crate::console::application::web::{entra, oidc, proxy, saml};
use crate::console::application::{adfs, ldap, privacyidea, program, radius};
use crate::console::component::{Card, Changes, Field, Mistake};
use crate::console::shared::request::ConsoleRequest;

/// The kinds that the console can add, in the order in which it offers them.
pub(super) const ADDABLE: [ClientType; 9] = [
    ClientType::Radius,
    ClientType::Ldap,
    ClientType::Oidc,
    ClientType::Saml,
    ClientType::Entra,
    ClientType::ForwardAuth,
    ClientType::Adfs,
    ClientType::PrivacyIdea,
    ClientType::Sdk,
];

/// One kind of application.
pub(super) struct Kind {
    /// Such as "RADIUS".
    pub(super) protocol: &'static str,
    /// Such as "a RADIUS gateway".
    pub(super) noun: &'static str,
    /// Examples, for somebody who chooses a kind.
    pub(super) examples: &'static str,
    /// What follows the adding: a page behind that of the application, and what that page says first.
    pub(super) next: (&'static str, &'static str),
    /// What it calls a sign-in, and what the name in it looks like.
    pub(super) test: (&'static str, &'static str),
    pub(super) policy: PolicyChoices,
    /// Its own fields, for a new application or for this one.
    pub(super) fields: fn(Option<&ClientView>) -> KindFields,
    /// Reads these fields. The second argument says whether the application is new.
    pub(super) read: fn(&Changes<'_>, bool) -> Result<Option<ClientProtocol>, Mistake>,
    /// Its own cards on the page of an application.
    pub(super) cards: fn(&ConsoleRequest, &ClientView) -> Vec<Card>,
}

/// The fields of a form that only one kind has.
#[derive(Default)]
pub(super) struct KindFields {
    pub(super) usual: Vec<Field>,
    pub(super) rare: Vec<Field>,
}

impl Kind {
    pub(super) fn of(kind: ClientType) -> &'static Self {
        match kind {
            ClientType::Radius => &radius::OVER_UDP,
            ClientType::Radsec => &radius::OVER_TLS,
            ClientType::Sdk => &program::KIND,
            ClientType::Ldap => &ldap::KIND,
            ClientType::PrivacyIdea => &privacyidea::KIND,
            ClientType::Adfs => &adfs::KIND,
            ClientType::Oidc => &oidc::KIND,
            ClientType::Entra => &entra::KIND,
            ClientType::Saml => &saml::KIND,
            ClientType::ForwardAuth => &proxy::KIND,
        }
    }

    /// The heading under which its rare fields fold away.
    pub(super) fn rare_heading(&self) -> &'static str {
        if self.policy.is_web { "Protocol settings" } else { "Advanced settings" }
    }
}

/// The field for the addresses by which nodes know an application.
pub(super) fn addresses(now: Option<&ClientView>) -> Field {
    Field::lines("addresses", "IP addresses")
        .hint("One IP address or range per line.")
        .value(now.map(|client| client.known_by.join("\n")).unwrap_or_default())
        .required()
}
