//! Applications that ask by SAML.

use watchword_api::{ClientProtocol, ClientView, SAML_ATTRIBUTES_DEFAULT, SamlClientChange};
use watchword_base::text;

use super::label_of;
use crate::console::application::kind::{Kind, KindFields};
use crate::console::application::policy::PolicyChoices;
use crate::console::component::{Card, Cell, Changes, Facts, Field, Mistake, Table};
use crate::console::shared::form_data::FormData;
use crate::console::shared::request::ConsoleRequest;

/// How many attributes somebody can add at a time.
const NEW_ATTRIBUTES: usize = 2;
const FORMATS: [(&str, &str); 5] = [
    ("auto", "As requested by the application"),
    ("unspecified", "Unspecified"),
    ("email", "Email address"),
    ("persistent", "Persistent"),
    ("transient", "Transient (changes with each sign-in)"),
];
const NAME_IDS: [(&str, &str); 6] = [
    ("auto", "Automatic (based on format)"),
    ("username", "Username"),
    ("upn", "User principal name (UPN)"),
    ("mail", "Email address"),
    ("full_name", "Full name"),
    ("id", "Immutable ID"),
];
const VALUES: [(&str, &str); 6] =
    [NAME_IDS[1], NAME_IDS[2], NAME_IDS[3], NAME_IDS[4], NAME_IDS[5], ("groups", "Groups")];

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
    let mut rare = vec![
        Field::choice("name_id_format", "NameID format", FORMATS)
            .value(now.map_or("auto", |now| now.name_id_format.as_str())),
        Field::choice("name_id", "NameID value", NAME_IDS)
            .value(now.map_or("auto", |now| now.name_id.as_str())),
    ];
    let attributes: Vec<&str> = match now {
        Some(now) => now.attributes.iter().map(String::as_str).collect(),
        None => SAML_ATTRIBUTES_DEFAULT.to_vec(),
    };
    let present = attributes.into_iter().filter_map(|attribute| attribute.rsplit_once('='));
    for (number, (name, value)) in (1..).zip(present.chain([("", "username"); NEW_ATTRIBUTES])) {
        let (name_field, value_field) = attribute_fields(number);
        let label = format!("Attribute {number} value");
        let hint = if number == 1 { "Attributes without a name are not sent." } else { "" };
        let title = format!("Attribute {number} name");
        rare.push(Field::text(&name_field, &title).hint(hint).value(name));
        rare.push(Field::choice(&value_field, &label, VALUES).value(value));
    }
    KindFields { usual, rare }
}

/// The fields with the name and the value of one attribute.
fn attribute_fields(number: usize) -> (String, String) {
    (format!("attribute-name-{number}"), format!("attribute-value-{number}"))
}

fn read(changes: &Changes<'_>, is_new: bool) -> Result<Option<ClientProtocol>, Mistake> {
    // For a new application, the metadata may say what `auto` leaves open.
    let chosen = |name| changes.text(name).filter(|it| !(it.is_empty() || is_new && it == "auto"));
    let mut change = SamlClientChange {
        name_id_format: chosen("name_id_format"),
        name_id: chosen("name_id"),
        attributes: read_attributes(changes)?,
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

/// The attributes that have a name. `None`: they are the same as before.
fn read_attributes(changes: &Changes<'_>) -> Result<Option<Vec<String>>, Mistake> {
    let form = changes.form;
    let rows = (1..).map(attribute_fields).take_while(|(_, value)| form.has(value));
    let (mut attributes, mut is_changed) = (Vec::new(), false);
    for (name, value) in rows {
        is_changed |= changes.text(&name).or_else(|| changes.text(&value)).is_some();
        attributes.extend(form.given(&name).map(|name| format!("{name}={}", form.get(&value))));
    }
    if is_changed && attributes.is_empty() {
        return Err(Mistake {
            field: "attribute-name-1",
            text: "At least one attribute is required",
        });
    }
    Ok(is_changed.then_some(attributes))
}

fn cards(_: &ConsoleRequest, client: &ClientView) -> Vec<Card> {
    let Some(saml) = &client.saml else { return Vec::new() };
    let consumers = saml.consumer_urls.iter().map(|url| ("ACS URL", url.clone()));
    let name_id = [
        ("NameID format", label_of(&FORMATS, &saml.name_id_format).to_owned()),
        ("NameID value", label_of(&NAME_IDS, &saml.name_id).to_owned()),
    ];
    let rows = saml.attributes.iter().filter_map(|attribute| attribute.rsplit_once('='));
    let rows =
        rows.map(|(name, value)| vec![Cell::text(name), Cell::text(label_of(&VALUES, value))]);
    let card = Card::new("SAML response").with(Facts::new(consumers.chain(name_id)));
    vec![card.with(Table::new(&["Attribute", "Value"], rows))]
}
