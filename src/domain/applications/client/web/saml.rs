//! Applications that sign people in by SAML 2.0.

use std::sync::Arc;

use data_encoding::BASE64_MIME;
use watchword_admin_kit::{AdminError, Result};
use watchword_api::{ClientView, SAML_ATTRIBUTES_DEFAULT, SamlClientChange, SamlClientView};
use watchword_base::error_chain::chain;
use watchword_core::client::{
    ConsumerService, MfaClass, NameFormat, NameIdFormat, SamlClient, WebClient,
};
use watchword_core::limits::WEB_LIST_MAX;
use watchword_core::state::State;
use watchword_import::saml_metadata::{self, ServiceProvider};
use watchword_keys::certificate::certificates_in;

use super::address::form_address;
use super::requested_attribute::with_well_known;
use super::{changed_address, changed_list, changed_text, mapping, texts};

/// Stands for `None`: the nodes choose.
const AUTO: &str = "auto";
pub const FORMATS: [(&str, NameIdFormat); 4] = [
    ("unspecified", NameIdFormat::Unspecified),
    ("email", NameIdFormat::Email),
    ("persistent", NameIdFormat::Persistent),
    ("transient", NameIdFormat::Transient),
];
pub const NAME_FORMATS: [(&str, NameFormat); 3] = [
    ("basic", NameFormat::Basic),
    ("uri", NameFormat::Uri),
    ("unspecified", NameFormat::Unspecified),
];
const MFA_CLASSES: [(&str, MfaClass); 3] = [
    ("refeds", MfaClass::Refeds),
    ("microsoft", MfaClass::Microsoft),
    ("password", MfaClass::Password),
];

pub(super) fn added(state: &State, change: &SamlClientChange) -> Result<SamlClient> {
    let defaults = SAML_ATTRIBUTES_DEFAULT.into_iter().map(mapping::parse);
    let blank =
        SamlClient { attributes: defaults.collect::<Result<_, _>>()?, ..SamlClient::default() };
    let client = changed(state, &blank, change)?;
    match client.entity_id.is_empty() {
        true => {
            Err(AdminError::field("entity_id", "provide the application's metadata or entity ID"))
        }
        false => Ok(client),
    }
}

pub(super) fn changed(
    state: &State,
    old: &SamlClient,
    change: &SamlClientChange,
) -> Result<SamlClient> {
    let old = match read_metadata(change)? {
        Some(provider) => with_metadata(state, old, &provider, change)?,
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
        other_name_id_formats: match &change.other_name_id_formats {
            // A format that an administrator chooses is the only one.
            None if change.name_id_format.is_some() => Arc::default(),
            typed => changed_list(typed, &old.other_name_id_formats, |word| {
                parse("other_name_id_formats", &FORMATS, word)
            })?,
        },
        name_id: match change.name_id.as_deref() {
            None => old.name_id,
            Some(AUTO) => None,
            Some(word) => {
                Some(word.parse().map_err(|reason: String| AdminError::field("name_id", reason))?)
            }
        },
        attributes: mapping::changed(&change.attributes, &old.attributes)?,
        name_format: match change.name_format.as_deref() {
            None => old.name_format,
            Some(AUTO) => None,
            Some(word) => Some(parse("name_format", &NAME_FORMATS, word)?),
        },
        mfa_class: match change.mfa_class.as_deref() {
            None => old.mfa_class,
            Some(word) => parse("mfa_class", &MFA_CLASSES, word)?,
        },
        logout_url: changed_address(&change.logout_url, &old.logout_url, |url| {
            form_address("logout_url", url)
        })?,
        signing_certificates: match change.signing_certificates.as_deref().map(str::trim) {
            None => old.signing_certificates,
            Some("") => Arc::default(),
            Some(pem) => read_certificates("signing_certificates", [pem.as_bytes()])?,
        },
    })
}

/// `None`: the change has no metadata.
pub(super) fn read_metadata(change: &SamlClientChange) -> Result<Option<ServiceProvider>> {
    let text = change.metadata.as_deref().filter(|text| !text.trim().is_empty());
    text.map(saml_metadata::read).transpose().map_err(|error| {
        AdminError::field("metadata", format!("invalid metadata: {}", chain(&error)))
    })
}

fn with_metadata(
    state: &State,
    old: &SamlClient,
    provider: &ServiceProvider,
    change: &SamlClientChange,
) -> Result<SamlClient> {
    let consumers = provider.consumers.iter().map(|(url, index)| {
        form_address("metadata", url).map(|url| ConsumerService { url, index: *index })
    });
    // The URN of each format ends in our word, or in `emailAddress`.
    let mut formats = provider.name_id_formats.iter().filter_map(|urn| {
        let ending = urn.rsplit(':').next()?;
        FORMATS.into_iter().find(|(word, _)| ending.starts_with(word)).map(|(_, format)| format)
    });
    // Applications know their users by the NameID, so new metadata must not change its format. Nor
    // must it release more about them.
    let is_new = old.entity_id.is_empty();
    let mut client = SamlClient {
        entity_id: provider.entity_id.as_str().into(),
        consumers: consumers.collect::<Result<_, _>>()?,
        name_id_format: if is_new { formats.next() } else { old.name_id_format },
        ..old.clone()
    };
    if is_new {
        let is_other = |format: NameIdFormat| {
            format != NameIdFormat::Unspecified && Some(format) != client.name_id_format
        };
        let listed: Vec<_> = formats.filter(|format| is_other(*format)).collect();
        let all = FORMATS.into_iter().map(|(_, format)| format);
        client.other_name_id_formats = all.filter(|format| listed.contains(format)).collect();
    }
    // Metadata that is silent about signatures takes no certificates away.
    if let Some(certificates) = &provider.signing_certificates
        && change.signing_certificates.is_none()
        && state.rules().verifies_saml_requests
    {
        if certificates.is_empty() {
            let text = "the metadata says that requests are signed, but has no signing \
                        certificate; provide the certificate, or export the metadata with it";
            return Err(AdminError::field("metadata", text));
        }
        client.signing_certificates =
            read_certificates("metadata", certificates.iter().map(Vec::as_slice))?;
    }
    if let (None, Some(url)) = (&change.logout_url, &provider.logout_url) {
        client.logout_url = form_address("metadata", url)?;
    }
    if is_new && change.attributes.is_none() {
        client = with_well_known(client, &provider.requested_attributes);
    }
    Ok(client)
}

/// The certificates in `files`, each of which has at least one.
fn read_certificates<'a>(
    field: &'static str,
    files: impl IntoIterator<Item = &'a [u8]>,
) -> Result<Arc<[Arc<[u8]>]>> {
    let mut all = Vec::new();
    for file in files {
        let certificates = certificates_in(file).unwrap_or_default();
        if certificates.is_empty() {
            let text =
                "invalid signing certificate; use the application's X.509 certificate in PEM";
            return Err(AdminError::field(field, text));
        }
        all.extend(certificates.iter().map(|der| Arc::<[u8]>::from(&**der)));
    }
    Ok(all.into())
}

fn pem(certificates: &[Arc<[u8]>]) -> String {
    let blocks = certificates.iter().map(|der| {
        let lines = BASE64_MIME.encode(der).replace('\r', "");
        format!("-----BEGIN CERTIFICATE-----\n{lines}-----END CERTIFICATE-----")
    });
    blocks.collect::<Vec<_>>().join("\n")
}

/// An address without a number keeps the one that it had, or gets the first that is free.
fn changed_consumers(
    typed: &Option<Vec<String>>,
    old: &[ConsumerService],
) -> Result<Arc<[ConsumerService]>> {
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

fn parse<T: Copy>(field: &'static str, words: &[(&str, T)], typed: &str) -> Result<T> {
    let found = words.iter().find(|(word, _)| *word == typed);
    found.map(|(_, value)| *value).ok_or_else(|| {
        let known: Vec<_> = words.iter().map(|(word, _)| *word).collect();
        AdminError::field(
            field,
            format!("invalid value {typed:?}; valid values: {}", known.join(", ")),
        )
    })
}

pub fn word<T: Copy + PartialEq>(words: &[(&str, T)], value: Option<T>) -> String {
    words.iter().find(|(_, one)| Some(*one) == value).map_or(AUTO, |(word, _)| *word).to_owned()
}

pub(super) fn view(web: &WebClient, client: &SamlClient, shown: ClientView) -> ClientView {
    let saml = SamlClientView {
        entity_id: client.entity_id.to_string(),
        consumer_urls: client.consumers.iter().map(|one| one.url.to_string()).collect(),
        consumer_indexes: client.consumers.iter().map(|one| one.index).collect(),
        name_id_format: word(&FORMATS, client.name_id_format),
        other_name_id_formats: client
            .other_name_id_formats
            .iter()
            .map(|format| word(&FORMATS, Some(*format)))
            .collect(),
        name_id: client.name_id.as_ref().map_or_else(|| AUTO.to_owned(), ToString::to_string),
        attributes: texts(&client.attributes),
        group_filter: texts(&web.group_filter),
        name_format: word(&NAME_FORMATS, client.name_format),
        mfa_class: word(&MFA_CLASSES, Some(client.mfa_class)),
        phishing_resistant_signal: web.signals_phishing_resistance,
        logout_url: client.logout_url.to_string(),
        signing_certificates: pem(&client.signing_certificates),
        unmapped_attributes: Vec::new(),
    };
    ClientView { known_by: vec![saml.entity_id.clone()], saml: Some(saml), ..shown }
}
