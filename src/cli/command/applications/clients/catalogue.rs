//! The catalogue of applications: its list, adding from it, and what became of the first request.

use std::path::PathBuf;

use clap::Args;
use watchword_api::{
    AddFromCatalogue, CatalogueEntry, CatalogueSpec, ClientProtocol, ClientSetup, ClientType,
    ClientWithSecret, EntraClientChange, LatestRequests, ListCatalogue, OidcClientChange,
    RenewSecret, RevokePreviousSecret, RevokeSecret, SamlClientChange, SecretSender,
    ShowLatestRequests, listed, quoted,
};

use super::policy::PolicyArgs;
use super::web::{WebArgs, with_client_id};
use super::{confirm_risks, view, warn};
use crate::client::connection::Connection;
use crate::terminal::confirm::YesArgs;
use crate::terminal::input::read_text;
use crate::terminal::output::{
    Format, FormatArgs, Listing, print_exactly, print_json, print_line, print_note, table,
};
use crate::{Done, Failure, ListArgs, NodeArgs};

pub(super) const EXAMPLES: &str = "Examples:\n  \
    watchword application add from fortigate vpn --address 192.0.2.10\n  \
    watchword application add from fortigate-saml vpn --host vpn.example.org:1001\n  \
    watchword application add from adfs farm --federation-service fs.example.org";

#[derive(Args)]
pub struct FromCatalogueArgs {
    /// Catalogue entry, from `watchword application catalogue`
    entry: String,
    /// Unique application name
    name: String,
    /// Source IP address or CIDR range of the application; can be repeated
    #[arg(long = "address", value_name = "CIDR")]
    addresses: Vec<String>,
    /// Federation service name, such as fs.example.org (AD FS only)
    #[arg(long, value_name = "NAME")]
    federation_service: Option<String>,
    #[command(flatten)]
    web: WebEntryArgs,
    #[command(flatten)]
    common: WebArgs,
    #[command(flatten)]
    policy: PolicyArgs,
    #[command(flatten)]
    yes: YesArgs,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
struct WebEntryArgs {
    /// Hostname that browsers connect to, with an optional port (web applications and SAML VPNs
    /// only)
    #[arg(long, value_name = "NAME")]
    host: Option<String>,
    /// Connection profile name (Cisco with SAML only)
    #[arg(long, value_name = "NAME")]
    connection_profile: Option<String>,
    /// Redirect URI; can be repeated (generic OpenID Connect only)
    #[arg(long = "redirect-uri", value_name = "URL", conflicts_with_all = ["metadata_file", "app_id"])]
    redirect_uris: Vec<String>,
    /// SAML metadata file of the application (SAML entries without --host)
    #[arg(long, value_name = "FILE", conflicts_with = "app_id")]
    metadata_file: Option<PathBuf>,
    /// SAML entity ID of the application, instead of a metadata file
    #[arg(long, value_name = "ID", requires = "consumer_urls", conflicts_with_all = ["metadata_file", "redirect_uris", "app_id"])]
    entity_id: Option<String>,
    /// Assertion Consumer Service (ACS) URL, with --entity-id; can be repeated
    #[arg(long = "consumer-url", value_name = "URL", requires = "entity_id")]
    consumer_urls: Vec<String>,
    /// Application (client) ID of the app registration (Microsoft Entra ID only)
    #[arg(long, value_name = "GUID", requires = "tenants")]
    app_id: Option<String>,
    /// Tenant ID; can be repeated (Microsoft Entra ID only)
    #[arg(long = "tenant", value_name = "GUID", requires = "app_id")]
    tenants: Vec<String>,
}

impl WebEntryArgs {
    /// What the entries for a whole protocol need.
    fn protocol(&self) -> Result<Option<ClientProtocol>, Failure> {
        Ok(if let Some(file) = &self.metadata_file {
            let metadata = Some(read_text(file)?);
            Some(ClientProtocol::Saml(SamlClientChange { metadata, ..Default::default() }))
        } else if self.entity_id.is_some() {
            Some(ClientProtocol::Saml(SamlClientChange {
                entity_id: self.entity_id.clone(),
                consumer_urls: Some(self.consumer_urls.clone()),
                ..Default::default()
            }))
        } else if self.app_id.is_some() {
            let (app_id, tenants) = (self.app_id.clone(), Some(self.tenants.clone()));
            Some(ClientProtocol::Entra(EntraClientChange { app_id, tenants, ..Default::default() }))
        } else if self.redirect_uris.is_empty() {
            None
        } else {
            let redirect_uris = Some(self.redirect_uris.clone());
            Some(ClientProtocol::Oidc(OidcClientChange { redirect_uris, ..Default::default() }))
        })
    }
}

#[derive(Args)]
pub struct OneClientArgs {
    /// Application name
    name: String,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
pub struct SecretArgs {
    #[command(flatten)]
    client: OneClientArgs,
    /// Revoke all earlier secrets immediately, for example after a leak
    #[arg(long)]
    revoke_now: bool,
    /// Revoke the previous secret immediately, and keep the current one
    #[arg(long, conflicts_with = "revoke_now")]
    revoke_previous: bool,
    #[command(flatten)]
    yes: YesArgs,
}

pub(super) fn list(args: &ListArgs) -> Done {
    args.format.print(&args.node.call(ListCatalogue {})?, |entries| listing(entries))
}

fn listing(entries: &[CatalogueEntry]) -> Listing {
    let mut table = table(&["ENTRY", "PRODUCT", "TYPE", "DESCRIPTION"]);
    for entry in entries {
        table.add_row([&entry.id, &entry.title, &entry.kind.to_string(), &entry.summary]);
    }
    table
}

pub(super) fn add(args: FromCatalogueArgs) -> Done {
    let FromCatalogueArgs {
        entry,
        name,
        addresses,
        federation_service,
        web,
        common,
        policy,
        yes,
        node,
        format,
    } = args;
    let protocol = match (web.protocol()?, common.client_id.clone()) {
        (Some(protocol), client_id) => Some(with_client_id(protocol, client_id)?),
        (None, Some(_)) => {
            return Err(Failure::new(
                "--client-id applies only to the oidc and entra catalogue entries",
            ));
        }
        (None, None) => None,
    };
    let policy = common.with(policy.change());
    confirm_risks(&policy, &yes)?;
    let WebEntryArgs { host, connection_profile: profile, .. } = web;
    let body =
        CatalogueSpec { name, addresses, federation_service, host, profile, protocol, policy };
    let added = node.call(AddFromCatalogue { entry, body })?;
    print_with_secret(&added, format)?;
    let name = quoted(&added.application.name);
    if added.application.kind == ClientType::Adfs {
        print_note(&format!(
            "download the adapter: watchword application adapter {name} watchword-adfs.zip"
        ));
    }
    print_note(&format!(
        "then test a sign-in and check the result: watchword application requests {name}"
    ));
    Ok(())
}

pub(super) fn renew_secret(args: SecretArgs) -> Done {
    let OneClientArgs { name, node, format } = args.client;
    if args.revoke_previous {
        return revoke_previous(&Connection::open(&node)?, &name, &args.yes);
    }
    if args.revoke_now {
        print_with_secret(&node.call(RevokeSecret { name })?, format)?;
        print_note("all earlier secrets are revoked");
    } else {
        print_with_secret(&node.call(RenewSecret { name })?, format)?;
        print_note("the previous secret remains valid for 24 hours");
    }
    Ok(())
}

/// Names the gateways that this cuts off, and asks first if there are any.
fn revoke_previous(node: &Connection, name: &str, yes: &YesArgs) -> Done {
    match node.call(ShowLatestRequests { name: name.to_owned() }) {
        Ok(latest) => {
            if let Some(warning) = latest.previous_secret_warning() {
                warn([&warning]);
                yes.confirm(|| {
                    Ok(format!("Revoke the previous secret of {name}, and cut them off?"))
                })?;
            }
        }
        // A role may be allowed to revoke a leaked secret without seeing who uses it.
        Err(Failure(reason)) => {
            warn([&format!("cannot tell who still uses the previous secret: {reason}")]);
            yes.confirm(|| Ok(format!("Revoke the previous secret of {name}?")))?;
        }
    }
    node.call(RevokePreviousSecret { name: name.to_owned() })?;
    print_line(&format!("{name} now accepts only its current secret"))
}

fn print_with_secret(made: &ClientWithSecret, format: FormatArgs) -> Done {
    warn(made.application.warnings().iter().chain(&made.setup.warnings));
    if format.format == Format::Json {
        return print_json(made);
    }
    if let Some(secret) = &made.secret {
        print_line(&format!("the secret of {}, shown only now: {secret}", made.application.name))?;
        print_line("")?;
    }
    if !made.setup.values.is_empty() {
        format.print(&made.setup, view::setup)?;
    }
    print_recipe(&made.setup)
}

/// Prints the steps, with the lines to paste as they are.
pub(super) fn print_recipe(setup: &ClientSetup) -> Done {
    let Some(recipe) = &setup.recipe else { return Ok(()) };
    for (number, step) in (1..).zip(&recipe.steps) {
        let code = if step.code.is_empty() { String::new() } else { format!("\n\n{}", step.code) };
        print_exactly(&format!("\n{number}. {}{code}", step.text))?;
    }
    print_line("")?;
    recipe.notes.iter().chain(&recipe.evidence).try_for_each(|line| print_line(line))
}

pub(super) fn requests(args: OneClientArgs) -> Done {
    let latest = args.node.call(ShowLatestRequests { name: args.name })?;
    if args.format.format == Format::Json {
        return print_json(&latest);
    }
    let LatestRequests { events, login, silent_nodes, previous_secret_senders, .. } = &latest;
    let mut lines: Vec<_> = events
        .iter()
        .map(|event| {
            let advice = if event.is_past { "" } else { &event.advice };
            format!("{}  node {}: {} {advice}", event.time, event.node, event.summary)
        })
        .collect();
    lines.extend(login.as_ref().map(|login| {
        let result = if login.accepted { "allowed" } else { "denied" };
        format!(
            "{}  {} was {result}: {}. {}",
            login.time,
            login.username,
            login.reason_label(),
            login.next_step.as_str()
        )
    }));
    lines.extend(previous_secret_senders.iter().map(|sender| {
        format!(
            "{}  {} still uses the previous secret. Enter the new one there.",
            sender.time,
            sender.label()
        )
    }));
    // Each line begins with its time.
    lines.sort();
    if lines.is_empty() {
        lines.push("no requests received in the last 10 minutes".to_owned());
    }
    if let Some(warning) = SecretSender::warning(&[], &latest.unconfirmed_secret_senders) {
        warn([&warning]);
    }
    if !silent_nodes.is_empty() {
        warn([&format!(
            "no response from node {}; the list may be incomplete",
            listed(silent_nodes, "and")
        )]);
    }
    lines.iter().try_for_each(|line| print_line(line))
}
