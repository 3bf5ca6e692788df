//! Web applications: the flags that all have. Each protocol has a file with its own.

pub(super) mod claims;
pub(super) mod entra;
pub(super) mod forward_auth;
pub(super) mod mapping;
pub(super) mod oidc;
pub(super) mod saml;

use std::time::Duration;

use clap::{Arg, Args};
use watchword_api::{
    ClientProtocol, ClientView, EntraClientChange, OidcClientChange, PolicyChange,
    WHOLE_SESSION_SECONDS,
};

use self::mapping::MappingArgs;
use super::policy::BrowserArgs;
use super::view::Row;
use crate::Failure;

/// A new web application.
#[derive(Args)]
pub struct NewWebArgs<Kind: Args> {
    #[command(flatten)]
    pub(super) kind: Kind,
    #[command(flatten)]
    pub(super) mapping: MappingArgs,
    #[command(flatten)]
    pub(super) common: WebArgs,
}

/// What is absent keeps its value.
#[derive(Args)]
pub(super) struct WebArgs {
    /// Client ID for OpenID Connect or Entra; case-sensitive [default: the application name]
    #[arg(long, value_name = "ID")]
    pub(super) client_id: Option<String>,
    /// Earlier name of --allow-group. For a web application, the name is not checked, and an empty value allows all
    /// users
    #[arg(long = "group", value_name = "GROUP")]
    groups: Option<Vec<String>>,
    /// How long MFA completed in any web application remains valid for this application; 0s requires MFA at every
    /// sign-in [default: session]
    #[arg(long, value_name = "TIME|session", value_parser = parse_age)]
    second_factor_age: Option<u64>,
    /// Where users open the application; the portal lists it with this link. An empty value clears it
    #[arg(long, value_name = "URL")]
    launch_url: Option<String>,
    #[command(flatten)]
    browsers: BrowserArgs,
}

impl WebArgs {
    /// The `other` changes with these.
    pub(super) fn with(self, other: PolicyChange) -> PolicyChange {
        self.browsers.with(PolicyChange {
            groups: self.groups,
            second_factor_seconds: self.second_factor_age,
            launch_url: self.launch_url,
            ..other
        })
    }
}

fn parse_age(text: &str) -> Result<u64, humantime::DurationError> {
    match text {
        "session" => Ok(WHOLE_SESSION_SECONDS),
        time => humantime::parse_duration(time).map(|time| time.as_secs()),
    }
}

/// `change` with this client ID, if one is given.
pub(super) fn with_client_id(
    change: ClientProtocol,
    client_id: Option<String>,
) -> Result<ClientProtocol, Failure> {
    match change {
        change if client_id.is_none() => Ok(change),
        ClientProtocol::Oidc(it) => Ok(ClientProtocol::Oidc(OidcClientChange { client_id, ..it })),
        ClientProtocol::Entra(it) => {
            Ok(ClientProtocol::Entra(EntraClientChange { client_id, ..it }))
        }
        _ => Err(Failure::new("--client-id applies only to oidc and entra applications")),
    }
}

/// Fits the help of a common flag to web applications, or hides a flag that does nothing there.
fn fit_help(flag: Arg) -> Arg {
    match flag.get_id().as_str() {
        "first_factor" => flag.value_name("SOURCE,…").help(
            "Primary authentication: a list of directories and local (Watchword passwords). The \
             first directory that contains the user is used [default: same as the portal]",
        ),
        "second_factor" => flag.value_name("none|any|passkey,totp,hotp,app,text,call,…"),
        "number_matching" => {
            flag.help("Require number matching for push notifications [default: yes]")
        }
        "trusted_networks" => flag.help(
            "Trusted network from which MFA is not required; can be repeated. Replaces the \
             current list; an empty value clears it",
        ),
        "require_user_match" | "passcode_input" | "timeout" | "reply" | "reply_filter" | "eap" => {
            flag.hide(true)
        }
        _ => flag,
    }
}

/// The rows of `application show` that only a web application has.
pub(super) fn rows(client: &ClientView) -> Vec<Row> {
    let age = match client.second_factor_seconds {
        None => "entire session".to_owned(),
        Some(0) => "current sign-in only".to_owned(),
        Some(seconds) => time(seconds),
    };
    let launch_url = client.launch_url.clone().unwrap_or_else(|| "none".to_owned());
    let mut rows = vec![("launch URL", launch_url), ("MFA lifetime", age)];
    rows.extend(client.oidc.iter().flat_map(|it| oidc::rows(it, &client.old_secret_until)));
    rows.extend(client.entra.iter().flat_map(entra::rows));
    rows.extend(client.saml.iter().flat_map(saml::rows));
    let sites = client.forward_auth.iter();
    rows.extend(sites.flat_map(|it| mapping::rows(&it.attributes, &it.group_filter)));
    rows
}

fn time(seconds: u64) -> String {
    humantime::format_duration(Duration::from_secs(seconds)).to_string()
}
