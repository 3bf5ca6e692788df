//! What an assertion says about the user: the NameID and the attributes.

use std::borrow::Cow;

use watchword_core::client::{NameFormat, NameIdFormat, SamlClient, UserAttribute};
use watchword_core::web::Identity;

use super::xml::{SAML, XmlNode, can_hold};

pub(super) const FORMATS: [NameIdFormat; 4] = [
    NameIdFormat::Unspecified,
    NameIdFormat::Email,
    NameIdFormat::Persistent,
    NameIdFormat::Transient,
];

/// SAML Core, section 8.3.
pub(super) fn format_urn(format: NameIdFormat) -> &'static str {
    match format {
        NameIdFormat::Unspecified => "urn:oasis:names:tc:SAML:1.1:nameid-format:unspecified",
        NameIdFormat::Email => "urn:oasis:names:tc:SAML:1.1:nameid-format:emailAddress",
        NameIdFormat::Persistent => "urn:oasis:names:tc:SAML:2.0:nameid-format:persistent",
        NameIdFormat::Transient => "urn:oasis:names:tc:SAML:2.0:nameid-format:transient",
    }
}

/// The format for a request that asks for `asked` (SAML Core, section 3.4.1.1). Unless the client allows
/// that one, its setting wins, because some applications cannot change what they ask for. `None`: we do not
/// have that format.
pub(super) fn format_for(client: &SamlClient, asked: Option<&str>) -> Option<NameIdFormat> {
    let asked = match asked {
        Some(asked) => FORMATS.into_iter().find(|format| format_urn(*format) == asked),
        None => Some(NameIdFormat::Unspecified),
    };
    // To ask for `unspecified` leaves the choice to us.
    let is_allowed = |format: &NameIdFormat| {
        *format != NameIdFormat::Unspecified && client.other_name_id_formats.contains(format)
    };
    asked.filter(is_allowed).or(client.name_id_format).or(asked)
}

/// SAML Core, section 8.2.
fn name_format_urn(format: NameFormat) -> &'static str {
    match format {
        NameFormat::Unspecified => "urn:oasis:names:tc:SAML:2.0:attrname-format:unspecified",
        NameFormat::Uri => "urn:oasis:names:tc:SAML:2.0:attrname-format:uri",
        NameFormat::Basic => "urn:oasis:names:tc:SAML:2.0:attrname-format:basic",
    }
}

/// What an administrator calls `attribute`.
pub(super) fn in_words(attribute: &UserAttribute) -> Cow<'static, str> {
    Cow::Borrowed(match attribute {
        UserAttribute::Username => "username",
        UserAttribute::Upn => "user principal name (user@domain)",
        UserAttribute::Mail => "email address",
        UserAttribute::FullName => "full name",
        UserAttribute::GivenName => "given name",
        UserAttribute::Surname => "surname",
        UserAttribute::Groups => "group",
        UserAttribute::Id => "ID",
        UserAttribute::Sid => "security identifier (SID)",
        UserAttribute::DirectoryId => "directory ID",
        UserAttribute::ImmutableId => "immutable ID from Active Directory",
        UserAttribute::Fixed(_) => "fixed value",
        UserAttribute::Attribute(name) => return format!("attribute {name}").into(),
    })
}

/// Whether the subject of a request means this user. Applications put there what somebody has typed,
/// or the NameID that they know.
pub(super) fn is_called(identity: &Identity<'_>, client: &SamlClient, name: &str) -> bool {
    let typed =
        [UserAttribute::Username, UserAttribute::Upn, UserAttribute::Mail, UserAttribute::Id];
    let mut names = typed.iter().filter_map(|attribute| identity.first_value(attribute));
    // Case matters in an ID that is written in base64.
    names.any(|own| own.to_lowercase() == name.to_lowercase())
        || client.name_id.as_ref().is_some_and(|source| identity.values(source) == [name])
}

/// All attributes of the client. One that the user lacks has no value (SAML Core, section 2.7.3.1), so
/// an application also learns that the last group is gone. A value that XML cannot hold is left out,
/// because a changed name might be somebody else's.
pub(super) fn attribute_statement(client: &SamlClient, identity: &Identity<'_>) -> XmlNode {
    let attributes = client.attributes.iter().map(|attribute| {
        let mut element = SAML.element("Attribute").attribute("Name", &*attribute.name);
        if let Some(format) = client.name_format_of(&attribute.name) {
            element = element.attribute("NameFormat", name_format_urn(format));
        }
        let values = identity.values(&attribute.value).into_iter().filter(|it| can_hold(it));
        element.children(values.map(|value| SAML.element("AttributeValue").text(value)))
    });
    SAML.element("AttributeStatement").children(attributes)
}
