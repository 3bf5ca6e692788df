//! Applications that sign people in by SAML 2.0.

use std::sync::Arc;

use watchword_api::{ClientView, SAML_ATTRIBUTES_DEFAULT, SamlClientChange, SamlClientView};
use watchword_base::error_chain::chain;
use watchword_core::client::{
    ConsumerService, NameIdFormat, SamlAttribute, SamlClient, UserAttribute,
};
use watchword_core::limits::WEB_LIST_MAX;
use watchword_import::saml_metadata;

use super::address::form_address;
use super::{changed_list, changed_text};
use crate::AdminError;

/// Stands for `None`: the nodes choose.
const AUTO: &str = "auto";

const FORMATS: [(&str, NameIdFormat); 4] = [
    ("unspecified", NameIdFormat::Unspecified),
    ("email", NameIdFormat::Email),
    ("persistent", NameIdFormat::Persistent),
    ("transient", NameIdFormat::Transient),
];

const VALUES: [(&str, UserAttribute); 6] = [
    ("username", UserAttribute::Username),
    ("upn", UserAttribute::Upn),
    ("mail", UserAttribute::Mail),
    ("full_name", UserAttribute::FullName),
    ("groups", UserAttribute::Groups),
    ("id", UserAttribute::Id),
];

pub(super) fn added(change: &SamlClientChange) -> Result<SamlClient, AdminError> {
    let blank = SamlClient {
        entity_id: "".into(),
        consumers: [].into(),
        name_id_format: None,
        name_id: None,
        attributes: SAML_ATTRIBUTES_DEFAULT.into_iter().map(attribute).collect::<Result<_, _>>()?,
    };
    let client = changed(&blank, change)?;
    match client.entity_id.is_empty() {
        true => {
            Err(AdminError::field("entity_id", "provide the application's metadata or entity ID"))
        }
        false => Ok(client),
    }
}

pub(super) fn changed(
    old: &SamlClient,
    change: &SamlClientChange,
) -> Result<SamlClient, AdminError> {
    let old = match change.metadata.as_deref().filter(|text| !text.trim().is_empty()) {
        Some(metadata) => with_metadata(old, metadata)?,
        None => old.clone(),
    };
    Ok(SamlClient {
        entity_id: changed_text(&change.entity_id, &old.entity_id),
        consumers: changed_consumers(&change.consumer_urls, &old.consumers)?,
        name_id_format: match change.name_id_format.as_deref() {
            None => old.name_id_format,
            Some(AUTO) => None,
            Some(word) => Some(parse("name_id_format", &FORMATS, word)?),
        },
        name_id: match change.name_id.as_deref() {
            None => old.name_id,
            Some(AUTO) => None,
            Some(word) => Some(parse("name_id", &VALUES, word)?),
        },
        attributes: changed_attributes(&change.attributes, &old.attributes)?,
    })
}

fn with_metadata(old: &SamlClient, metadata: &str) -> Result<SamlClient, AdminError> {
    let provider = saml_metadata::read(metadata).map_err(|error| {
        AdminError::field("metadata", format!("invalid metadata: {}", chain(&error)))
    })?;
    let consumers = provider.consumers.iter().map(|(url, index)| {
        form_address("metadata", url).map(|url| ConsumerService { url, index: *index })
    });
    // The URN of each format ends in our word, or in `emailAddress`.
    let format = provider.name_id_format.as_deref().and_then(|urn| {
        let ending = urn.rsplit(':').next()?;
        FORMATS.into_iter().find(|(word, _)| ending.starts_with(word)).map(|(_, format)| format)
    });
    // Applications know their users by the NameID, so new metadata must not change its format.
    let is_new = old.entity_id.is_empty();
    Ok(SamlClient {
        entity_id: provider.entity_id.as_str().into(),
        consumers: consumers.collect::<Result<_, _>>()?,
        name_id_format: if is_new { format } else { old.name_id_format },
        ..old.clone()
    })
}

/// An address without a number keeps the one that it had, or gets the first that is free.
fn changed_consumers(
    typed: &Option<Vec<String>>,
    old: &[ConsumerService],
) -> Result<Arc<[ConsumerService]>, AdminError> {
    let refuse = |reason: String| Err(AdminError::field("consumer_urls", reason));
    let kept: Vec<_> = old.iter().map(|one| (Some(one.index), one.url.clone())).collect();
    let listed = changed_list(typed, &kept, |text| {
        let numbered = text.split_once('=').and_then(|(it, url)| Some((it.parse().ok()?, url)));
        let url = form_address("consumer_urls", numbered.map_or(text, |(_, url)| url))?;
        let before = old.iter().find(|one| one.url == url).map(|one| one.index);
        Ok((numbered.map(|(index, _)| index).or(before), url))
    })?;
    if listed.len() > WEB_LIST_MAX {
        return refuse(format!("an application can have at most {WEB_LIST_MAX} ACS URLs"));
    }
    let mut free = (0..u32::MAX).filter(|index| listed.iter().all(|it| it.0 != Some(*index)));
    let mut consumers: Vec<ConsumerService> = Vec::new();
    for (index, url) in listed.iter() {
        let index = index.or_else(|| free.next()).unwrap_or_default();
        if typed.is_some() && consumers.iter().any(|other| other.index == index) {
            return refuse(format!("two ACS URLs have the same index ({index})"));
        }
        consumers.push(ConsumerService { url: url.clone(), index });
    }
    Ok(consumers.into())
}

fn changed_attributes(
    typed: &Option<Vec<String>>,
    old: &[SamlAttribute],
) -> Result<Arc<[SamlAttribute]>, AdminError> {
    let attributes = changed_list(typed, old, attribute)?;
    let mut names: Vec<_> = attributes.iter().map(|attribute| &attribute.name).collect();
    names.sort_unstable();
    if let Some([name, _]) = names.windows(2).find(|pair| pair.first() == pair.last()) {
        return Err(AdminError::field(
            "attributes",
            format!("attribute {name} is listed more than once"),
        ));
    }
    Ok(attributes)
}

fn attribute(text: &str) -> Result<SamlAttribute, AdminError> {
    let (name, value) = text.rsplit_once('=').ok_or_else(|| {
        AdminError::field(
            "attributes",
            format!("invalid attribute {text:?}; use the format NAME=VALUE, such as email=mail"),
        )
    })?;
    let value = parse("attributes", &VALUES, value.trim())?;
    Ok(SamlAttribute { name: name.trim().into(), value })
}

fn parse<T: Copy>(field: &'static str, words: &[(&str, T)], typed: &str) -> Result<T, AdminError> {
    let found = words.iter().find(|(word, _)| *word == typed);
    found.map(|(_, value)| *value).ok_or_else(|| {
        let known: Vec<_> = words.iter().map(|(word, _)| *word).collect();
        AdminError::field(
            field,
            format!("invalid value {typed:?}; valid values: {}", known.join(", ")),
        )
    })
}

fn word<T: Copy + PartialEq>(words: &[(&str, T)], value: Option<T>) -> String {
    words.iter().find(|(_, one)| Some(*one) == value).map_or(AUTO, |(word, _)| *word).to_owned()
}

pub(super) fn view(client: &SamlClient, shown: ClientView) -> ClientView {
    let attribute = |it: &SamlAttribute| format!("{}={}", it.name, word(&VALUES, Some(it.value)));
    let saml = SamlClientView {
        entity_id: client.entity_id.to_string(),
        consumer_urls: client.consumers.iter().map(|one| one.url.to_string()).collect(),
        consumer_indexes: client.consumers.iter().map(|one| one.index).collect(),
        name_id_format: word(&FORMATS, client.name_id_format),
        name_id: word(&VALUES, client.name_id),
        attributes: client.attributes.iter().map(attribute).collect(),
    };
    ClientView { known_by: vec![saml.entity_id.clone()], saml: Some(saml), ..shown }
}
