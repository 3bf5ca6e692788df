//! Applications that sign people in by SAML 2.0.

use std::path::PathBuf;

use clap::{Arg, Args};
use watchword_api::{ClientProtocol, SamlClientChange, SamlClientView};

use crate::cli::Failure;
use crate::cli::command::clients::view::Row;
use crate::cli::terminal::input::read_text;

pub(crate) const EXAMPLES: &str = "Examples:\n  \
    watchword application add saml wiki --metadata-file wiki.xml\n  \
    watchword application add saml vpn --entity-id https://vpn.example.org/remote/saml/metadata \\\n    \
    --consumer-url https://vpn.example.org/remote/saml/login --attribute username=username\n\n\
    The public URL (app.url) must be set (see docs/web.md).";

/// What is absent keeps its value.
#[derive(Args)]
pub(crate) struct SamlArgs {
    /// SAML metadata file of the application; provides the entity ID, ACS URLs and NameID format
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
    /// User attribute to send as the NameID; auto selects it based on the format [default: auto]
    #[arg(long, value_name = "VALUE", value_parser = ["auto", "username", "upn", "mail", "full_name", "id"])]
    name_id: Option<String>,
    /// Attribute to include in SAML assertions, where VALUE is username, upn, mail, full_name, groups or id; can be
    /// repeated. Replaces the current list [default: username=username, email=mail, name=full_name, groups=groups]
    #[arg(long = "attribute", value_name = "NAME=VALUE")]
    attributes: Option<Vec<String>>,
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
        Ok(SamlClientChange {
            metadata: self.metadata_file.as_deref().map(read_text).transpose()?,
            entity_id: self.entity_id,
            consumer_urls: self.consumer_urls,
            name_id_format: self.name_id_format,
            name_id: self.name_id,
            attributes: self.attributes,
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
    vec![
        ("ACS URLs", consumers.join("\n")),
        ("NameID format", saml.name_id_format.clone()),
        ("NameID", saml.name_id.clone()),
        ("attributes", saml.attributes.join("\n")),
    ]
}
