//! Applications that speak SAML 2.0.

use std::sync::Arc;

use super::mapping::{check_mapping, check_untyped};
use super::{MappedAttribute, UserAttribute, check_list, check_url};
use crate::command::Violation;
use crate::limits::WEB_URL_BYTES_MAX;

/// Enough for a change of keys at several hosts.
const CERTIFICATES_MAX: usize = 8;
const CERTIFICATE_BYTES_MAX: usize = 8_192;

/// A service provider.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SamlClient {
    /// Its entity ID.
    pub entity_id: Arc<str>,
    /// Where responses may be posted. The first is the default.
    pub consumers: Arc<[ConsumerService]>,
    /// The format of the NameID. `None`: the one that the request asks for, or else unspecified.
    pub name_id_format: Option<NameIdFormat>,
    /// The formats that a request may ask for in place of that one.
    pub other_name_id_formats: Arc<[NameIdFormat]>,
    /// The value of a NameID that is not transient. `None`: what fits the format.
    pub name_id: Option<UserAttribute>,
    /// The attributes of an assertion.
    pub attributes: Arc<[MappedAttribute]>,
    /// The format of their names. `None`: a URI if the name has a colon, and none otherwise.
    pub name_format: Option<NameFormat>,
    /// The class of a sign-in with two factors.
    pub mfa_class: MfaClass,
    /// Its single logout service, with the binding HTTP-Redirect. May be empty.
    pub logout_url: Arc<str>,
    /// The certificates, in DER, with one of which each `AuthnRequest` must be signed. Empty: none needs a signature.
    pub signing_certificates: Arc<[Arc<[u8]>]>,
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

/// The `NameFormat` of attributes (SAML Core, section 8.2).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NameFormat {
    /// Any text.
    Unspecified,
    /// A URI.
    Uri,
    /// A simple name.
    Basic,
}

/// What an assertion calls a sign-in with two factors, unless the request asks for another class.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum MfaClass {
    /// The MFA profile of REFEDS.
    #[default]
    Refeds,
    /// Microsoft's `multipleauthn`.
    Microsoft,
    /// Only the password, for applications that know no other class.
    Password,
}

impl SamlClient {
    /// Where the value of a NameID in this `format` comes from. `None`: it is drawn at random.
    pub fn name_id_source(&self, format: NameIdFormat) -> Option<UserAttribute> {
        let usual = match format {
            NameIdFormat::Unspecified => UserAttribute::Username,
            NameIdFormat::Email => UserAttribute::Mail,
            NameIdFormat::Persistent => UserAttribute::Id,
            NameIdFormat::Transient => return None,
        };
        Some(self.name_id.clone().unwrap_or(usual))
    }

    /// Whether a request can get a NameID in this `format`.
    pub fn allows_name_id_format(&self, format: NameIdFormat) -> bool {
        self.name_id_format.is_none_or(|own| own == format)
            || self.other_name_id_formats.contains(&format)
    }

    /// The `NameFormat` of the attribute `name`. `None`: an assertion names none.
    pub fn name_format_of(&self, name: &str) -> Option<NameFormat> {
        self.name_format.or_else(|| name.contains(':').then_some(NameFormat::Uri))
    }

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
        if let Some(UserAttribute::Fixed(_) | UserAttribute::GivenName | UserAttribute::Surname) =
            self.name_id
        {
            return Err(Violation::new(
                "name_id",
                "the NameID must identify a single user, so it cannot be a fixed value, a given \
                 name or a surname",
            ));
        }
        self.name_id.iter().try_for_each(UserAttribute::check).map_err(Violation::at("name_id"))?;
        let certificates = &self.signing_certificates;
        if certificates.len() > CERTIFICATES_MAX
            || certificates.iter().any(|der| der.len() > CERTIFICATE_BYTES_MAX)
        {
            return Err(Violation::new(
                "signing_certificates",
                "an application can have at most 8 signing certificates of 8,192 bytes each",
            ));
        }
        if !self.logout_url.is_empty() {
            check_url(&self.logout_url).map_err(Violation::at("logout_url"))?;
        }
        check_list("assertion consumer URLs", &self.consumers, |one| check_url(&one.url))
            .map_err(Violation::at("consumer_urls"))?;
        check_mapping(&self.attributes, check_untyped)
    }
}
