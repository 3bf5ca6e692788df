//! `directory connect`, and the commands that look at an LDAP directory's servers, groups and units.

use std::path::PathBuf;

use clap::Args;
use watchword_api::{
    BrowseDirectory, ConnectDirectory, ConnectedDirectory, DirectoryConnectionSpec, DirectoryEdit,
    DirectoryEntryKind, DirectoryEntryQuery, DirectoryFields, DirectoryLocation, DirectoryLockout,
    DirectoryServerState, DirectoryServers, DiscoverDirectory, EditDirectory, LdapEdit,
    ListDirectoryServers, ShowDirectory, UseDirectoryForSignIn,
};

use crate::client::connection::Connection;
use crate::terminal::confirm::{self, can_ask, is_yes};
use crate::terminal::input::{ask, read_authorities, read_secret};
use crate::terminal::output::{
    Format, FormatArgs, Listing, counted, print_json, print_line, print_note, table,
};
use crate::terminal::value_parser::yes_or_no;
use crate::{Done, Failure, NodeArgs};

#[derive(Args)]
#[command(after_help = "Examples:\n  \
    watchword directory connect corp.example.org --account reader --name corp\n  \
    watchword directory connect example.org --server ldap.example.org \\\n    \
    --account cn=reader,dc=example,dc=org --account-password-file reader.secret\n\n\
    Watchword discovers the servers through DNS and reads the base DN and lockout policy from the directory.\n\
    When run interactively, the command shows untrusted certificates and prompts you to trust them.")]
pub struct ConnectArgs {
    /// DNS domain name
    #[arg(required_unless_present = "servers")]
    domain: Option<String>,
    /// Service account; a standard user account is sufficient. An empty value uses an anonymous bind
    #[arg(long, value_name = "NAME")]
    account: String,
    /// File containing the service account password, readable only by its owner [default: prompt, or read from standard
    /// input]
    #[arg(long, value_name = "FILE")]
    account_password_file: Option<PathBuf>,
    /// Directory name in Watchword [default: the domain name]
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    /// Server to use instead of DNS discovery, as HOST, ldaps://HOST or ldap://HOST; can be repeated
    #[arg(long = "server", value_name = "URL")]
    servers: Vec<String>,
    /// Base DN that contains all users [default: detected from the server]
    #[arg(long, value_name = "DN")]
    base: Option<String>,
    /// CA certificate file for verifying server certificates; can be repeated [default: system trust store]
    #[arg(long = "ca-file", value_name = "FILE", conflicts_with = "fingerprints")]
    authorities: Vec<PathBuf>,
    /// SHA-256 fingerprint of a server's certificate or public key, instead of --ca-file; can be repeated
    #[arg(long = "fingerprint", value_name = "HEX")]
    fingerprints: Vec<String>,
    /// Connect without TLS. Passwords are then sent over the network in clear text [default: no]
    #[arg(long, value_parser = yes_or_no())]
    unprotected: Option<bool>,
    /// Use this directory for primary authentication in the portal and console [default: prompt if interactive,
    /// otherwise no]
    #[arg(long, value_parser = yes_or_no())]
    sign_in: Option<bool>,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
pub struct BrowseArgs {
    /// Directory name
    name: String,
    /// Search terms that the name must contain
    words: Vec<String>,
    /// List only the direct children of this DN
    #[arg(long = "parent", value_name = "DN")]
    below: Option<String>,
    /// Maximum number of entries to list, up to 1000
    #[arg(long, value_name = "NUMBER", default_value_t = 100)]
    limit: u16,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword directory servers corp\n\n\
    The order varies by node: domain controllers in the node's Active Directory site are tried first.\n\
    The command fails if no server is ready.")]
pub struct ServersArgs {
    /// Directory name
    name: String,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword directory trust corp\n\n\
    Run this command after renewing a server certificate or adding a domain controller.\n\
    Previously trusted fingerprints are kept.")]
pub struct TrustArgs {
    /// Directory name
    name: String,
    /// SHA-256 fingerprint of a certificate to trust; can be repeated [default: show untrusted certificates and prompt]
    #[arg(long = "fingerprint", value_name = "HEX")]
    fingerprints: Vec<String>,
    #[command(flatten)]
    node: NodeArgs,
}

pub(super) fn connect(args: ConnectArgs) -> Done {
    let node = Connection::open(&args.node)?;
    let mut location = DirectoryLocation {
        domain: args.domain.unwrap_or_default(),
        servers: args.servers,
        unprotected: args.unprotected.unwrap_or(false),
        authorities: read_authorities(&args.authorities)?,
        fingerprints: args.fingerprints,
    };
    let from_file = args.account_password_file.as_deref().map(read_secret).transpose()?;
    if can_ask() && location.authorities.is_empty() && location.fingerprints.is_empty() {
        let found = node.call(DiscoverDirectory { body: location.clone() })?;
        // Fingerprints would replace the system's authorities, which some servers have satisfied.
        if !has_ready(&found) && found.untrusted().next().is_some() {
            location.fingerprints = accept_certificates(&found)?;
        }
    }
    let password = match from_file {
        Some(password) => password,
        None if args.account.is_empty() => String::new(),
        None => ask(&format!("Password for {}: ", args.account))?.unwrap_or_default(),
    };
    let (name, account, base) = (args.name, args.account, args.base);
    let body = DirectoryConnectionSpec { name, location, account, password, base };
    let connected = node.call(ConnectDirectory { body })?;
    match args.format.format {
        Format::Json => print_json(&connected)?,
        Format::Table => print_connected(&connected, args.format)?,
    }
    let name = connected.directory.name;
    let question = "Also use this directory for portal and console sign-ins? [y/N] ";
    let signs_in = match args.sign_in {
        Some(answer) => answer,
        None => can_ask() && is_yes(&confirm::ask(question)?),
    };
    if signs_in {
        node.call(UseDirectoryForSignIn { name: name.clone() })?;
    }
    if args.format.format == Format::Table {
        if signs_in {
            print_line(
                "The portal and console now use this directory for primary authentication. Local \
             passwords are not affected.",
            )?;
        }
        print_line(&format!("To sync users from this directory, run: watchword sync add {name}"))?;
    }
    Ok(())
}

fn print_connected(connected: &ConnectedDirectory, format: FormatArgs) -> Done {
    let ConnectedDirectory { directory, found, lockouts, advice, .. } = connected;
    print_line(&format!("directory {} connected", directory.name))?;
    let lockouts: Vec<_> = lockouts.iter().map(lockout_text).collect();
    let lockouts = match lockouts.is_empty() {
        true => "no policy found, or the service account cannot read it".to_owned(),
        false => lockouts.join("; "),
    };
    let ldap = directory.ldap.as_ref();
    for (label, value) in [
        ("type:", ldap.and_then(|ldap| ldap.product.as_ref())),
        ("base DN:", ldap.and_then(|ldap| ldap.base.as_ref())),
        ("account:", ldap.and_then(|ldap| ldap.account.as_ref())),
        ("lockout:", Some(&lockouts)),
    ] {
        value.map_or(Ok(()), |value| print_line(&format!("  {label:<10}{value}")))?;
    }
    format.print(found, server_listing)?;
    advice.iter().for_each(|advice| print_note(&format!("watchword: {advice}")));
    Ok(())
}

fn lockout_text(rule: &DirectoryLockout) -> String {
    let failures = counted(rule.failures, "failed attempt");
    match rule.seconds {
        Some(seconds) => format!("after {failures} in {}", counted(seconds.div_ceil(60), "minute")),
        None => format!("after {failures} in a row"),
    }
}

pub(super) fn servers(args: &ServersArgs) -> Done {
    let found = args.node.call(ListDirectoryServers { name: args.name.clone() })?;
    args.format.print(&found, server_listing)?;
    if let Some(failure) = &found.dns_failure {
        print_note(&format!("watchword: {failure}; showing the servers discovered during setup"));
    }
    if found.untrusted().next().is_some() {
        let name = &args.name;
        print_note(&format!(
            "watchword: to trust a certificate, run: watchword directory trust {name}"
        ));
    }
    match has_ready(&found) {
        true => Ok(()),
        false => Err(Failure::new(format!("no servers are available for directory {}", args.name))),
    }
}

pub(super) fn trust(args: &TrustArgs) -> Done {
    let (node, name) = (Connection::open(&args.node)?, &args.name);
    let mut accepted = args.fingerprints.clone();
    let found = node.call(ListDirectoryServers { name: name.clone() })?;
    if accepted.is_empty() && found.untrusted().next().is_none() {
        return print_line(&format!("no untrusted certificates found for directory {name}"));
    }
    let ldap = node.call(ShowDirectory { name: name.clone() })?.record.ldap;
    let mut fingerprints = ldap.map(|ldap| ldap.fingerprints).unwrap_or_default();
    if fingerprints.is_empty() && found.has_trusted() {
        return Err(Failure::new(format!(
            "directory {name} uses CA certificates, and adding a fingerprint would replace \
             them; specify all required CA certificates instead: watchword directory edit ldap \
             {name} --ca-file FILE"
        )));
    }
    if accepted.is_empty() {
        accepted = accept_certificates(&found)?;
    }
    let count = accepted.len();
    accepted.retain(|new| !fingerprints.contains(new));
    fingerprints.extend(accepted);
    let edit = LdapEdit { fingerprints: Some(fingerprints), ..LdapEdit::default() };
    let body =
        DirectoryEdit { fields: Some(DirectoryFields::Ldap(edit)), ..DirectoryEdit::default() };
    node.call(EditDirectory { name: name.clone(), body })?;
    print_line(&format!("{} trusted for directory {name}", counted(count, "certificate")))
}

/// Shows the unknown certificates, and returns their fingerprints if the person accepts them.
fn accept_certificates(found: &DirectoryServers) -> Result<Vec<String>, Failure> {
    let mut fingerprints = Vec::new();
    for server in found.untrusted() {
        let Some(fingerprint) = &server.fingerprint else { continue };
        print_note(&format!("{}: {}", server.server, server.detail));
        print_note(&format!("  SHA-256 fingerprint: {fingerprint}"));
        fingerprints.push(fingerprint.clone());
    }
    // Several servers may share a certificate.
    fingerprints.sort_unstable();
    fingerprints.dedup();
    if !can_ask() {
        return Err(Failure::new(
            "verify each fingerprint against its server, then specify it with --fingerprint",
        ));
    }
    let question = "Watchword will send passwords to these servers. Do the fingerprints match the server \
         certificates? [y/N] ";
    match is_yes(&confirm::ask(question)?) {
        true => Ok(fingerprints),
        false => Err(Failure::new("no changes were made")),
    }
}

fn has_ready(found: &DirectoryServers) -> bool {
    found.servers.iter().any(|server| server.state == DirectoryServerState::Ready)
}

fn server_listing(found: &DirectoryServers) -> Listing {
    let mut table = table(&["SERVER", "LOCAL SITE", "STATE", "DETAILS"]);
    for server in &found.servers {
        let site = found.site.as_deref().filter(|_| server.is_in_site).unwrap_or_default();
        table.add_row([
            server.server.as_str(),
            site,
            server.state.as_str(),
            server.detail.as_str(),
        ]);
    }
    table
}

pub(super) fn browse(args: BrowseArgs, kind: DirectoryEntryKind) -> Done {
    let BrowseArgs { name, words, below, limit, node, format } = args;
    let query =
        DirectoryEntryQuery { kind, search: words.join(" "), parent: below, limit: Some(limit) };
    let entries = node.call(BrowseDirectory { name, query })?;
    format.print(&entries, |entries| {
        let mut table = table(&["NAME", "PATH", "DESCRIPTION"]).sparing(&["DESCRIPTION"]);
        for entry in entries {
            table.add_row([&entry.name, &entry.path, &entry.description]);
        }
        table
    })?;
    if entries.len() == usize::from(limit) {
        print_note(
            "watchword: more results may be available; refine the search or increase --limit",
        );
    }
    Ok(())
}
