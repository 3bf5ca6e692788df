//! Applications that ask by SAML.

use watchword_api::{
    ClientProtocol, ClientView, SAML_ATTRIBUTES_DEFAULT, SamlClientChange, listed,
};
use watchword_base::text;

use super::mapping::{self, Choice};
use super::{changed_text, label_of, read_signal, signal_fact, signal_field};
use crate::console::application::kind::{Kind, KindFields};
use crate::console::application::policy::PolicyChoices;
use crate::console::component::{Card, Changes, Facts, Field, Mistake};
use crate::console::shared::form_data::FormData;
use crate::console::shared::request::ConsoleRequest;

const FORMATS: [(&str, &str); 5] = [
    ("auto", "As requested by the application"),
    ("unspecified", "Unspecified"),
    ("email", "Email address"),
    ("persistent", "Persistent"),
    ("transient", "Transient (changes with each sign-in)"),
];
const AUTOMATIC_NAME_ID: (&str, &str) = ("auto", "Automatic (based on format)");
const NAME_FORMATS: [(&str, &str); 4] = [
    ("auto", "Automatic (URI for names with a colon)"),
    ("basic", "Basic"),
    ("uri", "URI"),
    ("unspecified", "Unspecified"),
];
const MFA_CLASSES: [(&str, &str); 3] = [
    ("refeds", "REFEDS MFA"),
    ("microsoft", "Microsoft (multipleauthn)"),
    ("password", "Password (PasswordProtectedTransport)"),
];

pub(in crate::console::application) const KIND: Kind = Kind {
    protocol: "SAML",
    noun: "SAML application",
    examples: "VPNs with browser-based sign-in, and web applications that do not support OpenID Connect.",
    next: ("", "Application added. Enter these values in the service provider."),
    test: ("sign-in", ""),
    policy: PolicyChoices::WEB,
    fields,
    read,
    cards,
};

/// Moves uploaded metadata into the box for pasted metadata. A browser forgets a file after a mistake,
/// but the box keeps its text.
pub(in crate::console::application) fn keep_upload(cx: &mut ConsoleRequest) {
    let decode = |file: &[u8]| text::certain(file).unwrap_or_else(|| text::sent(file).into_owned());
    let text = cx.file_named("file").map(decode);
    if let (Some(text), Some(form)) = (text, &mut cx.sent) {
        form.0.retain(|(name, _)| name != "metadata");
        form.0.push(("metadata".to_owned(), text));
    }
}

/// Names the attributes that the metadata in a form requires, and that `saved` does not get.
pub(in crate::console::application) fn unmapped_warning(saved: &ClientView) -> Option<String> {
    let all = &saved.saml.as_ref()?.unmapped_attributes;
    let names = listed(all, "and");
    (!all.is_empty()).then(|| {
        format!(
            "The metadata requires attributes that are not mapped: {names}. Edit the application \
             to add them."
        )
    })
}

fn fields(now: Option<&ClientView>) -> KindFields {
    let now = now.and_then(|client| client.saml.as_ref());
    let ways = [("metadata", "Import metadata"), ("typed", "Enter manually")];
    let usual = vec![
        Field::radios("described_by", "Service provider details", ways).value(if now.is_some() {
            "typed"
        } else {
            "metadata"
        }),
        Field::file("file", "Metadata file")
            .hint("The XML file exported from the application.")
            .only_if("described_by", "metadata"),
        Field::lines("metadata", "Metadata XML").only_if("described_by", "metadata"),
        Field::text("entity_id", "Entity ID")
            .value(now.map_or("", |now| now.entity_id.as_str()))
            .only_if("described_by", "typed"),
        Field::lines("consumer_urls", "Assertion Consumer Service (ACS) URLs")
            .hint("Where the SAML response is sent. One URL per line. The first is the default.")
            .value(now.map(|now| now.consumer_urls.join("\n")).unwrap_or_default())
            .only_if("described_by", "typed"),
    ];
    let name_id = Choice::of(now.map_or("auto", |now| now.name_id.as_str()));
    let name_ids = [AUTOMATIC_NAME_ID].into_iter().chain(mapping::IDENTIFIERS);
    let mut rare = vec![
        Field::choice("name_id_format", "NameID format", FORMATS)
            .value(now.map_or("auto", |now| now.name_id_format.as_str())),
        Field::choice("name_id", "NameID value", name_ids).value(name_id.option),
        Field::text("name_id_attribute", "NameID user attribute")
            .value(name_id.text)
            .only_if("name_id", mapping::ATTRIBUTE),
        Field::choice("mfa_class", "Authentication class after MFA", MFA_CLASSES)
            .hint("Used unless the request specifies a class.")
            .value(now.map_or("refeds", |now| now.mfa_class.as_str())),
        signal_field(now.is_some_and(|now| now.phishing_resistant_signal)),
        Field::text("logout_url", "Single logout URL")
            .hint("Optional. Where logout responses are sent (HTTP-Redirect binding).")
            .value(now.map_or("", |now| now.logout_url.as_str())),
        Field::lines("signing_certificates", "Request signing certificates")
            .hint("Optional, in PEM. Requests must then be signed. Imported metadata can supply them.")
            .value(now.map_or("", |now| now.signing_certificates.as_str())),
        mapping::filter_field(now.map(|now| &now.group_filter)),
        Field::choice("name_format", "Attribute NameFormat", NAME_FORMATS)
            .value(now.map_or("auto", |now| now.name_format.as_str())),
    ];
    let defaults = SAML_ATTRIBUTES_DEFAULT.map(str::to_owned);
    let attributes = now.map_or(defaults.as_slice(), |now| now.attributes.as_slice());
    rare.extend(mapping::fields(
        mapping::RowKind::Attribute,
        "Attributes without a name are not sent.",
        attributes,
    ));
    KindFields { usual, rare }
}

fn read(changes: &Changes<'_>, is_new: bool) -> Result<Option<ClientProtocol>, Mistake> {
    // For a new application, the metadata may say what `auto` leaves open.
    let chosen = |name| changes.text(name).filter(|it| !(it.is_empty() || is_new && it == "auto"));
    let name_id = chosen("name_id").or_else(|| changed_text(changes, "name_id_attribute", is_new));
    let mut change = SamlClientChange {
        name_id_format: chosen("name_id_format"),
        name_id: name_id.map(|_| Choice::read(changes.form, "name_id", "name_id_attribute")),
        attributes: read_attributes(changes, is_new)?,
        group_filter: mapping::read_filter(changes, is_new),
        name_format: chosen("name_format"),
        mfa_class: chosen("mfa_class"),
        phishing_resistant_signal: read_signal(changes, is_new),
        logout_url: changed_text(changes, "logout_url", is_new),
        signing_certificates: changed_text(changes, "signing_certificates", is_new),
        ..SamlClientChange::default()
    };
    if changes.form.get("described_by") == "metadata" {
        let missing =
            Mistake { field: "metadata", text: "Select a metadata file or paste the XML" };
        change.metadata = Some(changes.form.text("metadata").ok_or(missing)?);
    } else {
        change.entity_id = changes.text("entity_id");
        change.consumer_urls = changes.read("consumer_urls", FormData::lines);
    }
    Ok((change != SamlClientChange::default()).then_some(ClientProtocol::Saml(change)))
}

/// `None`: they are the same as before, or the defaults, to which metadata may add.
fn read_attributes(changes: &Changes<'_>, is_new: bool) -> Result<Option<Vec<String>>, Mistake> {
    let attributes = mapping::read(changes);
    if attributes.as_ref().is_some_and(Vec::is_empty) {
        return Err(Mistake {
            field: "attribute-name-1",
            text: "At least one attribute is required",
        });
    }
    Ok(attributes.filter(|it| !(is_new && *it == SAML_ATTRIBUTES_DEFAULT)))
}

fn cards(_: &ConsoleRequest, client: &ClientView) -> Vec<Card> {
    let Some(saml) = &client.saml else { return Vec::new() };
    let consumers = saml.consumer_urls.iter().map(|url| ("ACS URL", url.clone()));
    let (auto, automatic) = AUTOMATIC_NAME_ID;
    let name_id = if saml.name_id == auto {
        automatic.to_owned()
    } else {
        Choice::of(&saml.name_id).in_words()
    };
    let other_formats: Vec<_> =
        saml.other_name_id_formats.iter().map(|it| label_of(&FORMATS, it)).collect();
    let signature = if saml.signing_certificates.is_empty() { "Not required" } else { "Required" };
    let more = [
        ("Request signature", signature.to_owned()),
        ("Single logout URL", saml.logout_url.clone()),
        ("NameID format", label_of(&FORMATS, &saml.name_id_format).to_owned()),
        ("NameID formats on request", other_formats.join(", ")),
        ("NameID value", name_id),
        ("Authentication class after MFA", label_of(&MFA_CLASSES, &saml.mfa_class).to_owned()),
        signal_fact(saml.phishing_resistant_signal),
        mapping::filter_fact(&saml.group_filter),
        ("Attribute NameFormat", label_of(&NAME_FORMATS, &saml.name_format).to_owned()),
    ];
    let card = Card::new("SAML response").with(Facts::new(consumers.chain(more)));
    vec![card.with_all(mapping::table(mapping::RowKind::Attribute, &saml.attributes))]
}
