//! Applications that speak SAML 2.0.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::{check_list, check_name, check_url};
use crate::command::Violation;
use crate::limits::WEB_URL_BYTES_MAX;

/// A service provider.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SamlClient {
    /// Its entity ID.
    pub entity_id: Arc<str>,
    /// Where responses may be posted. The first is the default.
    pub consumers: Arc<[ConsumerService]>,
    /// The format of the NameID. `None`: the one that the request asks for, or else unspecified.
    pub name_id_format: Option<NameIdFormat>,
    /// The value of a NameID that is not transient. `None`: what fits the format.
    pub name_id: Option<UserAttribute>,
    /// The attributes of an assertion.
    pub attributes: Arc<[SamlAttribute]>,
}

/// An assertion consumer service with the binding HTTP-POST.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConsumerService {
    /// Its address.
    pub url: Arc<str>,
    /// The number by which a request may name it.
    pub index: u32,
}

/// The format of a NameID (SAML Core, section 8.3).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NameIdFormat {
    /// Any text.
    Unspecified,
    /// A mail address.
    Email,
    /// An id that never changes.
    Persistent,
    /// An id for one sign-in.
    Transient,
}

/// An attribute of an assertion.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SamlAttribute {
    /// The name that the application expects.
    pub name: Arc<str>,
    /// Its value.
    pub value: UserAttribute,
}

/// Something that an application can be told about a user.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UserAttribute {
    /// The name without a domain.
    Username,
    /// The name in the form `user@domain`.
    Upn,
    /// The mail address.
    Mail,
    /// The full name.
    FullName,
    /// The names of the groups.
    Groups,
    /// The id, which never changes and is never reused.
    Id,
}

impl SamlClient {
    pub(super) fn check(&self) -> Result<(), Violation> {
        let fits = (1..=WEB_URL_BYTES_MAX).contains(&self.entity_id.len());
        if !fits || self.entity_id.chars().any(char::is_control) {
            return Err(Violation::new(
                "entity_id",
                "the entity ID must be a single line of 1 to 1,024 bytes",
            ));
        }
        if self.consumers.is_empty() {
            return Err(Violation::new(
                "consumer_urls",
                "a SAML application requires at least one assertion consumer URL",
            ));
        }
        // Some service providers refuse an assertion without any.
        if self.attributes.is_empty() {
            return Err(Violation::new(
                "attributes",
                "a SAML application requires at least one attribute",
            ));
        }
        if self.name_id == Some(UserAttribute::Groups) {
            return Err(Violation::new(
                "name_id",
                "the NameID must identify a single user, so it cannot be groups",
            ));
        }
        let names: BTreeSet<_> = self.attributes.iter().map(|it| &it.name).collect();
        if names.len() < self.attributes.len() {
            return Err(Violation::new("attributes", "attribute names must be unique"));
        }
        check_list("assertion consumer URLs", &self.consumers, |one| check_url(&one.url))
            .map_err(Violation::at("consumer_urls"))?;
        check_list("attributes", &self.attributes, |it| check_name("an attribute name", &it.name))
            .map_err(Violation::at("attributes"))
    }
}
