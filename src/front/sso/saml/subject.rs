//! What an assertion says about the user: the NameID and the attributes.

use watchword_core::client::{NameIdFormat, SamlClient, UserAttribute};

use super::xml::{SAML, XmlNode, can_hold};
use crate::person::Person;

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

/// The format for a request that asks for `asked`. The client's setting wins, because some
/// applications cannot change what they ask for. `None`: we do not have that format.
pub(super) fn format_for(client: &SamlClient, asked: Option<&str>) -> Option<NameIdFormat> {
    client.name_id_format.or_else(|| match asked {
        Some(asked) => FORMATS.into_iter().find(|format| format_urn(*format) == asked),
        None => Some(NameIdFormat::Unspecified),
    })
}

/// Where the value of the NameID comes from. `None`: it is drawn at random.
pub(super) fn source_of(client: &SamlClient, format: NameIdFormat) -> Option<UserAttribute> {
    let usual = match format {
        NameIdFormat::Unspecified => UserAttribute::Username,
        NameIdFormat::Email => UserAttribute::Mail,
        NameIdFormat::Persistent => UserAttribute::Id,
        NameIdFormat::Transient => return None,
    };
    Some(client.name_id.unwrap_or(usual))
}

/// The values that `person` has. One that XML cannot hold is left out, because a changed name might
/// be somebody else's.
pub(super) fn values(person: &Person, attribute: UserAttribute) -> Vec<String> {
    let mut values = match attribute {
        UserAttribute::Username => vec![person.username.clone()],
        UserAttribute::Upn => vec![person.upn.clone()],
        UserAttribute::Mail => vec![person.mail.clone()],
        UserAttribute::FullName => vec![person.full_name.clone()],
        UserAttribute::Groups => person.groups.clone(),
        UserAttribute::Id => vec![person.id.to_string()],
    };
    values.retain(|value| !value.is_empty() && can_hold(value));
    values
}

/// What an administrator calls `attribute`.
pub(super) fn in_words(attribute: UserAttribute) -> &'static str {
    match attribute {
        UserAttribute::Username => "username",
        UserAttribute::Upn => "user principal name (user@domain)",
        UserAttribute::Mail => "email address",
        UserAttribute::FullName => "full name",
        UserAttribute::Groups => "group",
        UserAttribute::Id => "ID",
    }
}

/// Whether the subject of a request means `person`. Applications put there what somebody has typed.
pub(super) fn is_called(person: &Person, name: &str) -> bool {
    let names = [&person.username, &person.upn, &person.mail, &person.id.to_string()];
    names.iter().any(|own| own.to_lowercase() == name.to_lowercase())
}

/// All attributes of the client. One that the user lacks has no value (SAML Core, section 2.7.3.1), so
/// an application also learns that the last group is gone.
pub(super) fn attribute_statement(client: &SamlClient, person: &Person) -> XmlNode {
    let attributes = client.attributes.iter().map(|attribute| {
        let mut element = SAML.element("Attribute").attribute("Name", &*attribute.name);
        if attribute.name.contains(':') {
            let uri = "urn:oasis:names:tc:SAML:2.0:attrname-format:uri";
            element = element.attribute("NameFormat", uri);
        }
        let values = values(person, attribute.value).into_iter();
        element.children(values.map(|value| SAML.element("AttributeValue").text(value)))
    });
    SAML.element("AttributeStatement").children(attributes)
}
