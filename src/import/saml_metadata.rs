//! The metadata of a SAML service provider (SAML Metadata, sections 2.3.2 and 2.4.4).
//!
//! An administrator brings the file, so its signature and its end of validity are not looked at.

use std::collections::BTreeSet;

use data_encoding::BASE64;
use watchword_base::xml::{Document, Element, XmlError};
use watchword_core::client::NameFormat;

const METADATA: &str = "urn:oasis:names:tc:SAML:2.0:metadata";
const SIGNATURE: &str = "http://www.w3.org/2000/09/xmldsig#";
const POST_BINDING: &str = "urn:oasis:names:tc:SAML:2.0:bindings:HTTP-POST";
const REDIRECT_BINDING: &str = "urn:oasis:names:tc:SAML:2.0:bindings:HTTP-Redirect";
/// The formats that Watchword can send.
const NAME_ID_FORMATS: [&str; 4] = [
    "urn:oasis:names:tc:SAML:1.1:nameid-format:unspecified",
    "urn:oasis:names:tc:SAML:1.1:nameid-format:emailAddress",
    "urn:oasis:names:tc:SAML:2.0:nameid-format:persistent",
    "urn:oasis:names:tc:SAML:2.0:nameid-format:transient",
];
/// One application needs a few hundred at most.
const ELEMENTS_MAX: usize = 10_000;

/// What Watchword must know of an application.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServiceProvider {
    /// Its entity ID.
    pub entity_id: String,
    /// The URL and the index of each assertion consumer service with the binding HTTP-POST. There is
    /// at least one, and the default comes first.
    pub consumers: Vec<(String, u32)>,
    /// The URNs of the NameID formats in its list that Watchword can send: unspecified,
    /// emailAddress, persistent or transient.
    pub name_id_formats: Vec<String>,
    /// Where its single logout service with the binding HTTP-Redirect takes responses.
    pub logout_url: Option<String>,
    /// The attributes that any of its services requests, each name once. The required ones come first.
    pub requested_attributes: Vec<RequestedAttribute>,
    /// Its signing certificates in DER, if it says that it signs its requests. The list may be empty.
    pub signing_certificates: Option<Vec<Vec<u8>>>,
}

/// An attribute that an application wants (section 2.4.4.2).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RequestedAttribute {
    /// The name that it expects.
    pub name: String,
    /// A name for people. May be empty.
    pub friendly_name: String,
    /// The format of `name`, if it states one of SAML 2.0.
    pub name_format: Option<NameFormat>,
    /// Whether it cannot work without it.
    pub is_required: bool,
}

/// Why a file does not describe an application that Watchword can serve.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum MetadataError {
    /// It is no XML that we read.
    #[error(transparent)]
    Xml(XmlError),
    /// It is XML of another kind.
    #[error("not SAML 2.0 metadata: no EntityDescriptor element found")]
    NoEntity,
    /// It lists many entities.
    #[error(
        "the file describes multiple applications (federation metadata); use the metadata for a \
         single application"
    )]
    Federation,
    /// It describes the other side.
    #[error(
        "the file describes an identity provider; use the application's (service provider) \
         metadata"
    )]
    IdentityProvider,
    /// Something that is needed is not there.
    #[error("no valid {0} found")]
    Missing(&'static str),
    /// The application takes its responses in other ways.
    #[error(
        "no AssertionConsumerService with the HTTP-POST binding found; Watchword supports only \
         this binding, so enable it in the application"
    )]
    NoPostBinding,
}

/// Reads the metadata of one application.
///
/// # Errors
/// When the text is anything else, or the application takes no response by HTTP-POST.
pub fn read(text: &str) -> Result<ServiceProvider, MetadataError> {
    let document = Document::parse(text, ELEMENTS_MAX).map_err(|error| match error {
        XmlError::TooLarge(_) if text.contains("EntitiesDescriptor") => MetadataError::Federation,
        error => MetadataError::Xml(error),
    })?;
    let entity = match entities(document.root()).as_slice() {
        [] => return Err(MetadataError::NoEntity),
        [entity] => *entity,
        _ => return Err(MetadataError::Federation),
    };
    let roles = entity.all(METADATA, "SPSSODescriptor");
    if roles.is_empty() {
        return Err(match entity.all(METADATA, "IDPSSODescriptor").is_empty() {
            true => MetadataError::Missing("SPSSODescriptor"),
            false => MetadataError::IdentityProvider,
        });
    }
    let all = |name: &'static str| roles.iter().flat_map(move |role| role.all(METADATA, name));
    let mut services: Vec<_> = all("AssertionConsumerService")
        .filter(|service| service.attribute("Binding") == Some(POST_BINDING))
        .collect();
    if services.is_empty() {
        return Err(MetadataError::NoPostBinding);
    }
    // Section 2.2.3.
    services.sort_by_key(|service| match service.attribute("isDefault") {
        Some("true" | "1") => 0,
        None => 1,
        Some(_) => 2,
    });
    let formats = all("NameIDFormat").map(|format| format.text().trim().to_owned());
    let name_id_formats =
        formats.filter(|format| NAME_ID_FORMATS.contains(&format.as_str())).collect();
    let logout_url = all("SingleLogoutService")
        .filter(|service| service.attribute("Binding") == Some(REDIRECT_BINDING))
        .find_map(|service| given(service, "ResponseLocation").or(given(service, "Location")));
    let requested =
        all("AttributeConsumingService").flat_map(|it| it.all(METADATA, "RequestedAttribute"));
    let mut requested_attributes: Vec<_> = requested.filter_map(requested_attribute).collect();
    requested_attributes.sort_by_key(|attribute| !attribute.is_required);
    let mut names = BTreeSet::new();
    requested_attributes.retain(|attribute| names.insert(attribute.name.clone()));
    let signs = roles.iter().any(|role| is_true(*role, "AuthnRequestsSigned"));
    let keys = all("KeyDescriptor").filter(|key| key.attribute("use") != Some("encryption"));
    let signing_certificates = if signs { Some(certificates(keys)?) } else { None };
    Ok(ServiceProvider {
        signing_certificates,
        entity_id: required(entity, "entityID")?,
        consumers: services.into_iter().map(consumer).collect::<Result<_, _>>()?,
        name_id_formats,
        logout_url: logout_url.map(str::to_owned),
        requested_attributes,
    })
}

/// Some products wrap their one entity in a list.
fn entities(element: Element<'_>) -> Vec<Element<'_>> {
    if element.is(METADATA, "EntitiesDescriptor") {
        return element.children().flat_map(entities).collect();
    }
    element.is(METADATA, "EntityDescriptor").then_some(element).into_iter().collect()
}

/// The certificates in these `KeyDescriptor` elements (section 2.4.1.1), each once.
fn certificates<'a>(
    keys: impl Iterator<Item = Element<'a>>,
) -> Result<Vec<Vec<u8>>, MetadataError> {
    let infos = keys.flat_map(|key| key.all(SIGNATURE, "KeyInfo"));
    let data = infos.flat_map(|info| info.all(SIGNATURE, "X509Data"));
    let mut certificates = Vec::new();
    for element in data.flat_map(|data| data.all(SIGNATURE, "X509Certificate")) {
        let letters: String = element.text().split_whitespace().collect();
        let der = BASE64.decode(letters.as_bytes());
        let der = der.map_err(|_| MetadataError::Missing("X509Certificate"))?;
        if !certificates.contains(&der) {
            certificates.push(der);
        }
    }
    Ok(certificates)
}

/// Some applications write `True`.
fn is_true(element: Element<'_>, name: &str) -> bool {
    element.attribute(name).is_some_and(|value| value == "1" || value.eq_ignore_ascii_case("true"))
}

fn consumer(service: Element<'_>) -> Result<(String, u32), MetadataError> {
    let index = service.attribute("index").and_then(|index| index.parse().ok());
    let index = index.ok_or(MetadataError::Missing("index in an AssertionConsumerService"))?;
    Ok((required(service, "Location")?, index))
}

/// `None`: it has no name, so it requests nothing.
fn requested_attribute(element: Element<'_>) -> Option<RequestedAttribute> {
    let name_format = match given(element, "NameFormat") {
        Some("urn:oasis:names:tc:SAML:2.0:attrname-format:uri") => Some(NameFormat::Uri),
        Some("urn:oasis:names:tc:SAML:2.0:attrname-format:basic") => Some(NameFormat::Basic),
        Some("urn:oasis:names:tc:SAML:2.0:attrname-format:unspecified") => {
            Some(NameFormat::Unspecified)
        }
        _ => None,
    };
    Some(RequestedAttribute {
        name: given(element, "Name")?.to_owned(),
        friendly_name: given(element, "FriendlyName").unwrap_or_default().to_owned(),
        name_format,
        is_required: matches!(given(element, "isRequired"), Some("true" | "1")),
    })
}

fn required(element: Element<'_>, name: &'static str) -> Result<String, MetadataError> {
    given(element, name).map(str::to_owned).ok_or(MetadataError::Missing(name))
}

fn given<'a>(element: Element<'a>, name: &str) -> Option<&'a str> {
    element.attribute(name).filter(|value| !value.is_empty())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    const WIKI: &str = r#"<md:EntityDescriptor xmlns:md="urn:oasis:names:tc:SAML:2.0:metadata" entityID="https://wiki.example.org/?a&amp;b">
  <md:SPSSODescriptor protocolSupportEnumeration="urn:oasis:names:tc:SAML:2.0:protocol">
    <md:NameIDFormat>urn:mace:shibboleth:1.0:nameIdentifier</md:NameIDFormat>
    <md:NameIDFormat>
      urn:oasis:names:tc:SAML:2.0:nameid-format:persistent
    </md:NameIDFormat>
    <md:AssertionConsumerService index="0" isDefault="false" Location="https://wiki.example.org/last" Binding="urn:oasis:names:tc:SAML:2.0:bindings:HTTP-POST"/>
    <md:AssertionConsumerService index="1" isDefault="true" Location="https://wiki.example.org/artifact" Binding="urn:oasis:names:tc:SAML:2.0:bindings:HTTP-Artifact"/>
    <md:AssertionConsumerService index="2" Location="https://wiki.example.org/second" Binding="urn:oasis:names:tc:SAML:2.0:bindings:HTTP-POST"/>
    <md:AssertionConsumerService index="7" isDefault="1" Location="https://wiki.example.org/first" Binding="urn:oasis:names:tc:SAML:2.0:bindings:HTTP-POST"/>
  </md:SPSSODescriptor>
</md:EntityDescriptor>"#;

    fn listed(count: usize) -> String {
        format!(
            "<EntitiesDescriptor xmlns='{METADATA}'>{}</EntitiesDescriptor>",
            WIKI.repeat(count)
        )
    }

    #[test]
    fn an_application_is_read_whatever_its_prefixes() {
        let at = |path: &str, index: u32| (format!("https://wiki.example.org/{path}"), index);
        let wiki = ServiceProvider {
            entity_id: "https://wiki.example.org/?a&b".to_owned(),
            consumers: vec![at("first", 7), at("second", 2), at("last", 0)],
            name_id_formats: vec![NAME_ID_FORMATS[2].to_owned()],
            logout_url: None,
            requested_attributes: Vec::new(),
            signing_certificates: None,
        };
        let bare = WIKI.replace("md:", "").replace(":md", "");
        let from_windows =
            format!("\u{feff}<?xml version=\"1.0\"?>\r\n<!-- saved -->\r\n{WIKI}\r\n");
        for text in [WIKI, &bare, &from_windows, &listed(1)] {
            assert_eq!(read(text).as_ref(), Ok(&wiki), "{text}");
        }
    }

    #[test]
    fn the_logout_service_and_the_requested_attributes_are_read() {
        let more = format!(
            r#"<md:SingleLogoutService Binding="{POST_BINDING}" Location="https://a.example/post"/>
<md:SingleLogoutService Binding="{REDIRECT_BINDING}" Location="https://a.example/ask" ResponseLocation="https://a.example/done"/>
<md:AttributeConsumingService index="1"><md:RequestedAttribute Name="cn"/><md:RequestedAttribute Name="sn"/></md:AttributeConsumingService>
<md:AttributeConsumingService index="2"><md:RequestedAttribute Name="sn" isRequired="1" NameFormat="urn:oasis:names:tc:SAML:2.0:attrname-format:basic"/></md:AttributeConsumingService>
</md:SPSSODescriptor>"#
        );
        let text = WIKI.replace("</md:SPSSODescriptor>", &more);
        let found = read(&text).expect("metadata");
        assert_eq!(found.logout_url.as_deref(), Some("https://a.example/done"));
        let requested = found.requested_attributes.iter();
        let requested: Vec<_> =
            requested.map(|it| (it.name.as_str(), it.is_required, it.name_format)).collect();
        assert_eq!(requested, [("sn", true, Some(NameFormat::Basic)), ("cn", false, None)]);
        let found = read(&text.replace("ResponseLocation", "Other")).expect("metadata");
        assert_eq!(found.logout_url.as_deref(), Some("https://a.example/ask"));
    }

    #[test]
    fn other_files_are_refused_with_their_reason() {
        for (text, words) in [
            (WIKI.replace("SPSSO", "IDPSSO"), "describes an identity provider"),
            (WIKI.replace("SPSSO", "PDP"), "no valid SPSSODescriptor"),
            (listed(2), "federation"),
            (listed(2_000), "federation"),
            (format!("<!DOCTYPE a [<!ENTITY b 'c'>]>{WIKI}"), "no DTD"),
            (WIKI.replace("HTTP-POST", "HTTP-POST-SimpleSign"), "with the HTTP-POST binding"),
            (WIKI.replace("2.0:metadata", "1.0:metadata"), "not SAML 2.0 metadata"),
            (WIKI.replace("entityID", "md:entityID"), "no valid entityID"),
            (WIKI.replace("index=\"7\"", "index=\"-7\""), "no valid index"),
            (WIKI.replace("https://wiki.example.org/last", ""), "no valid Location"),
            ("<html><br></html>".to_owned(), "not well-formed"),
            (String::new(), "not well-formed"),
        ] {
            let error = read(&text).expect_err(words).to_string();
            assert!(error.contains(words), "{words:?} is not in: {error}");
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(2), ..ProptestConfig::default() })]

        #[test]
        fn a_damaged_file_is_refused_or_complete(at in 0..WIKI.len(), cut in 0..40usize, new in "[<>&;:=\"'/ a0é]{0,4}") {
            let text = format!("{}{new}{}", &WIKI[..at], WIKI.get(at + cut..).unwrap_or_default());
            if let Ok(found) = read(&text) {
                prop_assert!(!found.entity_id.is_empty() && !found.consumers.is_empty());
            }
        }
    }
}
