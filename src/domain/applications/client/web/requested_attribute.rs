//! The attributes that SAML metadata requests: those that Watchword can supply, and a warning for the rest.

use watchword_admin_kit::Result;
use watchword_api::{ClientProtocol, ClientView};
use watchword_core::client::{MappedAttribute, SamlClient, UserAttribute};
use watchword_core::limits::WEB_LIST_MAX;
use watchword_import::saml_metadata::RequestedAttribute;

use super::mapping;
use super::saml::read_metadata;

/// What stands before a well-known name or OID.
const NAMESPACES: [&str; 6] = [
    "urn:oid:",
    "urn:mace:dir:attribute-def:",
    "http://schemas.xmlsoap.org/ws/2005/05/identity/claims/",
    "http://schemas.xmlsoap.org/claims/",
    "http://schemas.microsoft.com/ws/2008/06/identity/claims/",
    "http://schemas.microsoft.com/identity/claims/",
];

/// `client` with the well-known ones of `requested` beside its own attributes.
pub(super) fn with_well_known(client: SamlClient, requested: &[RequestedAttribute]) -> SamlClient {
    let mut attributes = client.attributes.to_vec();
    let mut formats = Vec::new();
    for wanted in requested {
        let is_sent = |all: &[MappedAttribute]| all.iter().any(|it| *it.name == *wanted.name);
        let value = well_known(&wanted.name).or_else(|| well_known(&wanted.friendly_name));
        if let Some(value) = value
            && !is_sent(&attributes)
            && attributes.len() < WEB_LIST_MAX
        {
            attributes.push(MappedAttribute {
                name: wanted.name.as_str().into(),
                value,
                claim_type: None,
            });
        }
        if let Some(format) = wanted.name_format
            && is_sent(&attributes)
        {
            formats.push((wanted.name.as_str(), format));
        }
    }
    // The setting is one for all attributes. If it stays automatic, URIs still get their format, and the
    // plain names of the defaults are not called URIs.
    let is_met = formats.iter().all(|(name, format)| client.name_format_of(name) == Some(*format));
    let first = formats.first().map(|(_, format)| *format);
    let common = first.filter(|first| formats.iter().all(|(_, format)| format == first));
    let name_format = if is_met { client.name_format } else { common };
    SamlClient { attributes: attributes.into(), name_format, ..client }
}

/// The value that an attribute of this name usually has: RFC 4519, RFC 2798, eduPerson, eduMember, and the
/// claims of AD FS and Entra.
fn well_known(name: &str) -> Option<UserAttribute> {
    let name = name.to_ascii_lowercase();
    let bare = NAMESPACES.iter().find_map(|prefix| name.strip_prefix(*prefix)).unwrap_or(&name);
    Some(match bare.replace(['_', '-', ' '], "").as_str() {
        "0.9.2342.19200300.100.1.1" | "uid" | "username" | "samaccountname" => {
            UserAttribute::Username
        }
        "1.3.6.1.4.1.5923.1.1.1.6" | "edupersonprincipalname" | "eppn" => UserAttribute::Upn,
        "1.2.840.113556.1.4.656" | "userprincipalname" | "upn" => UserAttribute::Upn,
        "0.9.2342.19200300.100.1.3" | "1.2.840.113549.1.9.1" => UserAttribute::Mail,
        "mail" | "email" | "emailaddress" => UserAttribute::Mail,
        "2.16.840.1.113730.3.1.241" | "displayname" | "fullname" => UserAttribute::FullName,
        "2.5.4.3" | "cn" | "commonname" => UserAttribute::FullName,
        "2.5.4.42" | "givenname" | "firstname" => UserAttribute::GivenName,
        "2.5.4.4" | "sn" | "surname" | "lastname" | "familyname" => UserAttribute::Surname,
        "1.3.6.1.4.1.5923.1.5.1.1" | "ismemberof" | "memberof" | "groups" | "group" => {
            UserAttribute::Groups
        }
        "primarysid" | "objectsid" => UserAttribute::Sid,
        _ => return None,
    })
}

/// Adds to `shown` what the metadata in `change` requires, and the application does not get. The metadata
/// is not stored, so only the answer to this change can say it.
pub(crate) fn warn_of_unmapped(
    change: Option<&ClientProtocol>,
    shown: &mut ClientView,
) -> Result<()> {
    let (Some(ClientProtocol::Saml(change)), Some(saml)) = (change, &shown.saml) else {
        return Ok(());
    };
    let sent: Vec<_> =
        saml.attributes.iter().map(|it| mapping::parse(it)).collect::<Result<_, _>>()?;
    let requested = read_metadata(change)?.map(|it| it.requested_attributes).unwrap_or_default();
    let is_sent = |name: &str| sent.iter().any(|it| &*it.name == name);
    for wanted in requested.into_iter().filter(|it| it.is_required && !is_sent(&it.name)) {
        let RequestedAttribute { name, friendly_name, .. } = wanted;
        let alias =
            if friendly_name.is_empty() { String::new() } else { format!(" ({friendly_name})") };
        let text = format!(
            "the metadata requires the attribute {name}{alias}, which is not mapped; add it to \
             the attributes of application {}",
            shown.name
        );
        shown.warn(text.into());
        if let Some(saml) = &mut shown.saml {
            saml.unmapped_attributes.push(name);
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use watchword_core::client::NameFormat::{Basic, Uri};

    use super::*;

    #[test]
    fn a_name_is_known_in_its_usual_spellings_but_not_in_a_foreign_namespace() {
        for name in [
            "urn:oid:2.5.4.42",
            "urn:mace:dir:attribute-def:givenName",
            "http://schemas.xmlsoap.org/ws/2005/05/identity/claims/givenname",
            "first_name",
        ] {
            assert_eq!(well_known(name), Some(UserAttribute::GivenName), "{name}");
        }
        for name in ["urn:oid:2.5.4.420", "https://example.org/manager/mail", ""] {
            assert_eq!(well_known(name), None, "{name}");
        }
    }

    #[test]
    fn the_name_format_is_set_if_all_agree_on_one_that_they_would_not_get() {
        for (requested, format) in [
            ([("mail", Basic), ("sn", Basic)], Some(Basic)),
            ([("mail", Basic), ("urn:example:unknown", Uri)], Some(Basic)),
            ([("urn:oid:2.5.4.4", Uri), ("urn:oid:2.5.4.3", Uri)], None),
            ([("mail", Basic), ("urn:oid:2.5.4.3", Uri)], None),
        ] {
            let requested = requested.map(|(name, format)| RequestedAttribute {
                name: name.to_owned(),
                friendly_name: String::new(),
                name_format: Some(format),
                is_required: true,
            });
            let client = with_well_known(SamlClient::default(), &requested);
            assert_eq!(client.name_format, format, "{requested:?}");
        }
    }
}
