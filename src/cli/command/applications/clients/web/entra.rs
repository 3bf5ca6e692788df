//! Microsoft Entra, which asks for the second factor.

use std::path::PathBuf;

use clap::{Arg, Args};
use watchword_api::{ClientProtocol, EntraClientChange, EntraClientView};

use crate::Failure;
use crate::command::applications::clients::view::Row;
use crate::terminal::input::read_authorities;

pub(crate) const EXAMPLES: &str = "Example:\n  \
    watchword application add entra microsoft --app-id 00001111-aaaa-2222-bbbb-3333cccc4444 \\\n    \
    --tenant aaaabbbb-0000-cccc-1111-dddd2222eeee\n\n\
    First, create an app registration in Microsoft Entra ID. Set its redirect URI to the public \
    URL (app.url) followed by /sso/entra/authorize (see docs/web/entra.md).";

/// What is absent keeps its value.
#[derive(Args)]
pub struct EntraArgs {
    /// Application (client) ID of the Entra app registration
    #[arg(long, value_name = "GUID")]
    app_id: Option<String>,
    /// ID of an Entra tenant whose users can sign in; can be repeated. Replaces the current list
    #[arg(long = "tenant", value_name = "GUID")]
    tenants: Option<Vec<String>>,
    /// Microsoft cloud that hosts the tenants [default: global]
    #[arg(long, value_name = "global|us-gov|china|URL")]
    cloud: Option<String>,
    /// CA certificate file for verifying the cloud endpoint [default: system trust store]
    #[arg(long, value_name = "FILE")]
    cloud_ca_file: Option<Vec<PathBuf>>,
}

impl EntraArgs {
    pub(crate) fn protocol(self) -> Result<ClientProtocol, Failure> {
        self.fields().map(ClientProtocol::Entra)
    }

    /// `None` if none of the flags is given.
    pub(crate) fn change(self) -> Result<Option<ClientProtocol>, Failure> {
        let change = self.fields()?;
        Ok((change != EntraClientChange::default()).then_some(ClientProtocol::Entra(change)))
    }

    fn fields(self) -> Result<EntraClientChange, Failure> {
        let Self { app_id, tenants, cloud, cloud_ca_file } = self;
        let authorities = cloud_ca_file.as_deref().map(read_authorities).transpose()?;
        Ok(EntraClientChange { client_id: None, app_id, tenants, cloud, authorities })
    }
}

pub(crate) fn fit_help(flag: Arg) -> Arg {
    match flag.get_id().as_str() {
        "app_id" | "tenants" => flag.required(true),
        "second_factor_age" => flag.help(
            "How long MFA completed in any web application remains valid for Microsoft Entra \
             ID; 0s requires MFA at every sign-in [default: 5m]",
        ),
        "first_factor" | "exempt" | "trusted_networks" | "remember" | "remember_scope"
        | "passkey_alone" | "remember_browser" => flag.hide(true),
        "attributes" | "group_filter" | "phishing_resistant_signal" => flag.hide(true),
        _ => super::fit_help(flag),
    }
}

pub(super) fn rows(entra: &EntraClientView) -> Vec<Row> {
    let root = if entra.has_own_root { ", with custom CA certificates" } else { "" };
    vec![
        ("app ID", entra.app_id.clone()),
        ("tenants", entra.tenants.join("\n")),
        ("cloud", format!("{}{root}", entra.cloud)),
    ]
}
