//! Applications that sign people in by SAML 2.0.

use std::path::PathBuf;

use clap::{Arg, Args};
use watchword_api::{ClientProtocol, SamlClientChange, SamlClientView};

use crate::Failure;
use crate::command::applications::clients::view::{Row, yes_or_no_text};
use crate::terminal::input::read_text;

pub(crate) const EXAMPLES: &str = "Examples:\n  \
    watchword application add saml wiki --metadata-file wiki.xml\n  \
    watchword application add saml vpn --entity-id https://vpn.example.org/remote/saml/metadata \\\n    \
    --consumer-url https://vpn.example.org/remote/saml/login --attribute username=username\n\n\
    The public URL (app.url) must be set (see docs/web/overview.md).";

/// What is absent keeps its value.
#[derive(Args)]
pub struct SamlArgs {
    /// SAML metadata file of the application; provides the entity ID, ACS URLs, logout URL and signing certificates, and for a new
    /// application the NameID format and requested attributes
    #[arg(long, value_name = "FILE")]
    metadata_file: Option<PathBuf>,
    /// Entity ID of the SAML application
    #[arg(long, value_name = "ID")]
    entity_id: Option<String>,
    /// Assertion Consumer Service (ACS) URL; can be repeated, and the first is the default. Replaces the current list
    #[arg(long = "consumer-url", value_name = "[INDEX=]URL")]
    consumer_urls: Option<Vec<String>>,
    /// NameID format; auto uses the format specified in the request [default: auto]
    #[arg(long, value_name = "FORMAT", value_parser = ["auto", "unspecified", "email", "persistent", "transient"])]
    name_id_format: Option<String>,
    /// NameID format that a request may ask for instead; can be repeated. --name-id-format alone
    /// clears the list [default: the other formats in the metadata]
    #[arg(long = "other-name-id-format", value_name = "FORMAT", value_parser = ["email", "persistent", "transient"])]
    other_name_id_formats: Option<Vec<String>>,
    /// User attribute to send as the NameID: username, upn, mail, full_name, id, directory_id, immutable_id, sid or
    /// attribute:NAME; auto selects it based on the format [default: auto]
    #[arg(long, value_name = "VALUE")]
    name_id: Option<String>,
    /// NameFormat of the attributes; auto uses uri for names that contain a colon, and none for others [default: auto]
    #[arg(long, value_name = "FORMAT", value_parser = ["auto", "basic", "uri", "unspecified"])]
    name_format: Option<String>,
    /// Authentication class reported after MFA, unless the request specifies one [default: refeds]
    #[arg(long, value_name = "CLASS", value_parser = ["refeds", "microsoft", "password"])]
    mfa_class: Option<String>,
    /// Single logout URL of the SAML application (HTTP-Redirect binding); an empty value clears it
    #[arg(long, value_name = "URL")]
    logout_url: Option<String>,
    /// PEM file with the certificates that sign the application's requests; unsigned requests are then rejected
    /// [default: those in the metadata, if it says that requests are signed]
    #[arg(long, value_name = "FILE")]
    signing_certificate_file: Option<PathBuf>,
    /// Remove the signing certificates, and accept unsigned requests
    #[arg(long, conflicts_with = "signing_certificate_file")]
    no_signing_certificate: bool,
}

impl SamlArgs {
    pub(crate) fn protocol(self) -> Result<ClientProtocol, Failure> {
        self.fields().map(ClientProtocol::Saml)
    }

    /// `None` if none of the flags is given.
    pub(crate) fn change(self) -> Result<Option<ClientProtocol>, Failure> {
        let change = self.fields()?;
        Ok((change != SamlClientChange::default()).then_some(ClientProtocol::Saml(change)))
    }

    fn fields(self) -> Result<SamlClientChange, Failure> {
        let signing_certificates = if self.no_signing_certificate {
            Some(String::new())
        } else {
            self.signing_certificate_file.as_deref().map(read_text).transpose()?
        };
        Ok(SamlClientChange {
            signing_certificates,
            metadata: self.metadata_file.as_deref().map(read_text).transpose()?,
            entity_id: self.entity_id,
            consumer_urls: self.consumer_urls,
            name_id_format: self.name_id_format,
            other_name_id_formats: self.other_name_id_formats,
            name_id: self.name_id,
            name_format: self.name_format,
            mfa_class: self.mfa_class,
            logout_url: self.logout_url,
            ..SamlClientChange::default()
        })
    }
}

pub(crate) fn fit_help(flag: Arg) -> Arg {
    match flag.get_id().as_str() {
        "entity_id" | "consumer_urls" => flag.required_unless_present("metadata_file"),
        "client_id" => flag.hide(true),
        _ => super::fit_help(flag),
    }
}

pub(super) fn rows(saml: &SamlClientView) -> Vec<Row> {
    let consumers = saml.consumer_indexes.iter().zip(&saml.consumer_urls);
    let consumers: Vec<_> = consumers.map(|(index, url)| format!("{index}={url}")).collect();
    let mut rows = vec![
        ("ACS URLs", consumers.join("\n")),
        ("NameID format", saml.name_id_format.clone()),
        ("NameID formats on request", saml.other_name_id_formats.join(", ")),
        ("NameID", saml.name_id.clone()),
        ("attribute NameFormat", saml.name_format.clone()),
        ("MFA class", saml.mfa_class.clone()),
        ("phishing-resistant signal", yes_or_no_text(saml.phishing_resistant_signal)),
        ("logout URL", saml.logout_url.clone()),
        ("signed requests required", yes_or_no_text(!saml.signing_certificates.is_empty())),
    ];
    rows.extend(super::mapping::rows(&saml.attributes, &saml.group_filter));
    rows
}
