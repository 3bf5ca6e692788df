//! `directory …`: manages the directories that check passwords.

mod outage;
mod setup;

use std::io::{IsTerminal, stdin};
use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Subcommand};
use watchword_api::{
    AddDirectory, ConnectionTest, DirectoryEdit, DirectoryEntryKind, DirectoryFields,
    DirectorySpec, DirectoryTest, DirectoryView, EditDirectory, LdapEdit, LdapView,
    ListDirectories, ListPeople, Person, RadiusEdit, RemoveDirectory, TestDirectory, WinbindEdit,
};
use watchword_base::clock::in_ms;
use watchword_base::list;
use watchword_base::output::csv::Cell;
use watchword_core::client::Requirement;
use watchword_core::directory::Probe;

use self::outage::OutageCommand;
use self::setup::{BrowseArgs, ConnectArgs, ServersArgs, TrustArgs};
use crate::client::connection::Connection;
use crate::terminal::confirm::YesArgs;
use crate::terminal::input::{ask, read_authorities, read_secret};
use crate::terminal::output::{
    CsvArgs, FormatArgs, Listing, counted, print_csv, print_line, table,
};
use crate::terminal::value_parser::{words, yes_or_no};
use crate::{Done, Failure, ListArgs, NodeArgs};

#[derive(Subcommand)]
pub enum DirectoryCommand {
    /// Connect Active Directory, OpenLDAP or FreeIPA using a domain name and service account
    Connect(Box<ConnectArgs>),
    /// Manually add a directory for primary authentication
    #[command(subcommand)]
    Add(AddDirectoryCommand),
    /// List all directories
    #[command(after_help = "Example:\n  watchword directory list --format json")]
    List(ListArgs),
    /// Test a user's password against each server
    Test(TestDirectoryArgs),
    /// List the users in a directory
    Users(DirectoryUsersArgs),
    /// Search for groups in an LDAP directory
    #[command(after_help = "Example:\n  watchword directory groups corp vpn")]
    Groups(BrowseArgs),
    /// Search for organisational units (OUs) in an LDAP directory
    #[command(after_help = "Example:\n  watchword directory ous corp sales")]
    #[command(name = "ous")]
    Units(BrowseArgs),
    /// Search for user and service accounts in an LDAP directory
    #[command(after_help = "Example:\n  watchword directory accounts corp wiki")]
    Accounts(BrowseArgs),
    /// Check an LDAP directory's servers, in this node's failover order
    Servers(ServersArgs),
    /// Trust new server certificates for an LDAP directory
    Trust(TrustArgs),
    /// Manage the plan for signing in while a directory is down
    #[command(subcommand)]
    Outage(OutageCommand),
    /// Edit a directory
    #[command(subcommand)]
    Edit(EditCommand),
    /// Remove a directory that is not used by any application
    Remove(RemoveDirectoryArgs),
}

#[derive(Subcommand)]
pub enum AddDirectoryCommand {
    /// LDAP server or Active Directory
    Ldap(Box<AddLdapArgs>),
    /// External RADIUS server
    Radius(Box<AddRadiusServerArgs>),
    /// Windows domain, using Samba winbind
    Winbind(Box<AddWinbindArgs>),
}

#[derive(Subcommand)]
pub enum EditCommand {
    /// LDAP server or Active Directory
    #[command(after_help = "Example:\n  watchword directory edit ldap corp --timeout 5s")]
    Ldap(Box<EditDirectoryArgs<LdapArgs>>),
    /// External RADIUS server
    #[command(after_help = "Example:\n  watchword directory edit radius nps --timeout 5s")]
    Radius(Box<EditDirectoryArgs<RadiusServerArgs>>),
    /// Windows domain, using Samba winbind
    #[command(after_help = "Example:\n  watchword directory edit winbind corp --helpers 8")]
    Winbind(Box<EditDirectoryArgs<WinbindArgs>>),
}

#[derive(Args)]
#[command(after_help = "Examples:\n  \
    watchword directory add ldap corp --server ldaps://dc1.example.org --server ldaps://dc2.example.org \\\n    \
    --ca-file ca.pem --template {user}@example.org\n  \
    watchword directory add ldap people --server ldap://ldap.example.org --base ou=people,dc=example,dc=org \\\n    \
    --filter '(uid={user})' --account cn=reader,dc=example,dc=org --account-password-file reader.secret\n\n\
    To use it for an application's primary authentication:\n  watchword application edit vpn --first-factor corp")]
pub struct AddLdapArgs {
    /// Unique directory name
    name: String,
    #[command(flatten)]
    ldap: LdapArgs,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  \
    watchword directory add radius nps --server nps1.example.org --server nps2.example.org \\\n    \
    --secret-file nps.secret\n  \
    watchword directory add radius eduroam --server radsec://radius.example.org --ca-file ca.pem\n\n\
    Password (PAP), CHAP, MS-CHAP and EAP requests are forwarded to the server.\n\
    To use it for an application's primary authentication:\n  \
    watchword application edit wifi --first-factor nps")]
pub struct AddRadiusServerArgs {
    /// Unique directory name
    name: String,
    #[command(flatten)]
    radius: RadiusServerArgs,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword directory add winbind corp --domain CORP\n\n\
    Every node's host must be joined to the domain and running winbind (see docs/passwords/windows.md).\n\
    Passwords and MS-CHAPv2 are supported.\n\
    To use it for an application's primary authentication:\n  watchword application edit vpn --first-factor corp")]
pub struct AddWinbindArgs {
    /// Unique directory name
    name: String,
    #[command(flatten)]
    winbind: WinbindArgs,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

/// How winbind is asked; what is absent keeps its value.
#[derive(Args)]
pub struct WinbindArgs {
    /// NetBIOS name of the users' domain
    #[arg(long, value_name = "DOMAIN")]
    domain: Option<String>,
    /// Absolute path to ntlm_auth on every node [default: /usr/bin/ntlm_auth]
    #[arg(long, value_name = "FILE")]
    ntlm_auth: Option<String>,
    /// Number of ntlm_auth processes per node, up to 64; each handles one sign-in at a time [default: 4]
    #[arg(long, value_name = "NUMBER")]
    helpers: Option<u8>,
    /// Request timeout, such as 500ms or 5s [default: 5s]
    #[arg(long, value_name = "TIME", value_parser = humantime::parse_duration)]
    timeout: Option<Duration>,
}

/// How a RADIUS server is asked; what is absent keeps its value.
#[derive(Args)]
pub struct RadiusServerArgs {
    /// Server as HOST or HOST:PORT [default port: 1812], or radsec://HOST for RADIUS over TLS [default port: 2083]; can
    /// be repeated, in order of preference
    #[arg(long = "server", value_name = "HOST")]
    servers: Option<Vec<String>>,
    /// File containing the shared secret for all servers, readable only by its owner; not required for RADIUS over TLS
    #[arg(long, value_name = "FILE")]
    secret_file: Option<PathBuf>,
    /// CA certificate file for verifying RADIUS over TLS servers; can be repeated [default: system trust store]
    #[arg(long = "ca-file", value_name = "FILE", conflicts_with = "fingerprints")]
    authorities: Option<Vec<PathBuf>>,
    /// SHA-256 fingerprint of a RADIUS over TLS server's certificate or public key, instead of --ca-file; can be
    /// repeated
    #[arg(long = "fingerprint", value_name = "HEX")]
    fingerprints: Option<Vec<String>>,
    /// Require the Message-Authenticator attribute in responses; if set to auto, it is required after the first
    /// response that includes it [default: auto]
    #[arg(long, value_parser = words::<Requirement>(&["yes", "no", "auto"]))]
    require_message_authenticator: Option<Requirement>,
    /// How to detect that a server is back online: status (Status-Server requests, if supported) or login (the next
    /// sign-in only) [default: status]
    #[arg(long, value_name = "HOW", value_parser = words::<Probe>(&["status", "login"]))]
    probe: Option<Probe>,
    /// RADIUS accounting port; set to 0 to disable accounting forwarding. With RADIUS over TLS, any non-zero value uses
    /// the TLS port [default: 0]
    #[arg(long, value_name = "PORT")]
    accounting_port: Option<u16>,
    /// Timeout per server, such as 500ms or 5s [default: 2s]
    #[arg(long, value_name = "TIME", value_parser = humantime::parse_duration)]
    timeout: Option<Duration>,
}

/// How an LDAP directory is asked; what is absent keeps its value.
#[derive(Args)]
pub struct LdapArgs {
    /// Server URL; can be repeated, in order of preference. ldap:// connections use STARTTLS
    #[arg(long = "server", value_name = "URL")]
    servers: Option<Vec<String>>,
    /// DNS domain for automatic server discovery; an empty value uses only the servers given with --server
    #[arg(long, value_name = "DOMAIN")]
    domain: Option<String>,
    /// Use ldap:// without STARTTLS. Passwords are then sent over the network in clear text [default: no]
    #[arg(long, value_parser = yes_or_no())]
    unprotected: Option<bool>,
    /// CA certificate file for verifying server certificates; can be repeated [default: system trust store]
    #[arg(long = "ca-file", value_name = "FILE", conflicts_with = "fingerprints")]
    authorities: Option<Vec<PathBuf>>,
    /// SHA-256 fingerprint of a server's certificate or public key, instead of --ca-file; can be repeated
    #[arg(long = "fingerprint", value_name = "HEX")]
    fingerprints: Option<Vec<String>>,
    /// Bind name template; {user} is replaced with the username
    #[arg(long, value_name = "NAME", conflicts_with_all = ["base", "filter", "account", "account_password_file"])]
    template: Option<String>,
    /// Base DN for user searches
    #[arg(long, value_name = "DN")]
    base: Option<String>,
    /// User search filter; {user} is replaced with the username
    #[arg(long, value_name = "FILTER")]
    filter: Option<String>,
    /// Service account for searches; an empty value uses an anonymous bind
    #[arg(long, value_name = "DN")]
    account: Option<String>,
    /// File containing the service account password, readable only by its owner
    #[arg(long, value_name = "FILE")]
    account_password_file: Option<PathBuf>,
    /// Timeout per operation, such as 500ms or 5s [default: 2s]
    #[arg(long, value_name = "TIME", value_parser = humantime::parse_duration)]
    timeout: Option<Duration>,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword directory test corp jo\n\n\
                        An incorrect password counts towards lockout in the directory, but not in Watchword.\n\
                        If there is no terminal, the password is read from standard input.")]
pub struct TestDirectoryArgs {
    /// Directory name
    name: String,
    /// Username or alias
    user: String,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Examples:\n  watchword directory users corp\n  \
                        watchword directory users corp --csv | watchword user import -\n\n\
                        The directory must be configured for user searches (--base, --filter).")]
pub struct DirectoryUsersArgs {
    /// Directory name
    name: String,
    #[command(flatten)]
    file: CsvArgs,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
pub struct EditDirectoryArgs<A: Args> {
    /// Directory name
    name: String,
    /// New directory name
    #[arg(long, value_name = "NAME")]
    rename: Option<String>,
    /// Save the changes without testing them against the directory
    #[arg(long)]
    skip_connection_test: bool,
    #[command(flatten)]
    fields: A,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword directory remove corp")]
pub struct RemoveDirectoryArgs {
    /// Directory name
    name: String,
    #[command(flatten)]
    yes: YesArgs,
    #[command(flatten)]
    node: NodeArgs,
}

pub fn run(command: DirectoryCommand) -> Done {
    match command {
        DirectoryCommand::Connect(args) => setup::connect(*args),
        DirectoryCommand::Groups(args) => setup::browse(args, DirectoryEntryKind::Group),
        DirectoryCommand::Units(args) => setup::browse(args, DirectoryEntryKind::Unit),
        DirectoryCommand::Accounts(args) => setup::browse(args, DirectoryEntryKind::Account),
        DirectoryCommand::Servers(args) => setup::servers(&args),
        DirectoryCommand::Trust(args) => setup::trust(&args),
        DirectoryCommand::Outage(command) => outage::run(command),
        DirectoryCommand::Add(AddDirectoryCommand::Ldap(args)) => {
            add(args.name, args.ldap.fields()?, &args.node, &args.format)
        }
        DirectoryCommand::Add(AddDirectoryCommand::Radius(args)) => {
            add(args.name, args.radius.fields()?, &args.node, &args.format)
        }
        DirectoryCommand::Add(AddDirectoryCommand::Winbind(args)) => {
            add(args.name, args.winbind.fields(), &args.node, &args.format)
        }
        DirectoryCommand::List(args) => {
            let directories = args.node.call(ListDirectories {})?;
            args.format.print(&directories, |directories| listing(directories))
        }
        DirectoryCommand::Test(args) => test(&args),
        DirectoryCommand::Users(args) => users(&args),
        DirectoryCommand::Edit(EditCommand::Ldap(args)) => edit(*args, LdapArgs::fields),
        DirectoryCommand::Edit(EditCommand::Radius(args)) => edit(*args, RadiusServerArgs::fields),
        DirectoryCommand::Edit(EditCommand::Winbind(args)) => edit(*args, |it| Ok(it.fields())),
        DirectoryCommand::Remove(args) => {
            let node = Connection::open(&args.node)?;
            args.yes.confirm(|| Ok(format!("Remove directory {}?", args.name)))?;
            node.call(RemoveDirectory { name: args.name.clone() })?;
            print_line(&format!("directory {} removed", args.name))
        }
    }
}

fn add(name: String, fields: DirectoryFields, node: &NodeArgs, format: &FormatArgs) -> Done {
    let spec = DirectorySpec { name, fields };
    let directory = node.call(AddDirectory { body: spec })?;
    show(format, &directory)
}

fn edit<A: Args>(
    args: EditDirectoryArgs<A>,
    read: impl FnOnce(A) -> Result<DirectoryFields, Failure>,
) -> Done {
    let EditDirectoryArgs { name, rename, skip_connection_test, fields, node, format } = args;
    // A script may prepare settings for a server that cannot be reached yet.
    let connection_test = if skip_connection_test {
        Some(ConnectionTest::Skip)
    } else {
        stdin().is_terminal().then_some(ConnectionTest::Strict)
    };
    let edit = DirectoryEdit { name: rename, fields: Some(read(fields)?), connection_test };
    let directory = node.call(EditDirectory { name, body: edit })?.record;
    show(&format, &directory)
}

impl RadiusServerArgs {
    fn fields(self) -> Result<DirectoryFields, Failure> {
        Ok(DirectoryFields::Radius(RadiusEdit {
            servers: self.servers,
            secret: self.secret_file.as_deref().map(read_secret).transpose()?,
            authorities: self.authorities.as_deref().map(read_authorities).transpose()?,
            fingerprints: self.fingerprints,
            require_message_authenticator: self.require_message_authenticator,
            probe: self.probe,
            accounting_port: self.accounting_port,
            timeout_ms: self.timeout.map(in_ms),
        }))
    }
}

impl WinbindArgs {
    fn fields(self) -> DirectoryFields {
        DirectoryFields::Winbind(WinbindEdit {
            domain: self.domain,
            program: self.ntlm_auth,
            helpers: self.helpers,
            timeout_ms: self.timeout.map(in_ms),
        })
    }
}

impl LdapArgs {
    fn fields(self) -> Result<DirectoryFields, Failure> {
        Ok(DirectoryFields::Ldap(LdapEdit {
            servers: self.servers,
            domain: self.domain,
            unprotected: self.unprotected,
            authorities: self.authorities.as_deref().map(read_authorities).transpose()?,
            fingerprints: self.fingerprints,
            template: self.template,
            base: self.base,
            filter: self.filter,
            account: self.account,
            password: self.account_password_file.as_deref().map(read_secret).transpose()?,
            timeout_ms: self.timeout.map(in_ms),
        }))
    }
}

fn test(args: &TestDirectoryArgs) -> Done {
    let node = Connection::open(&args.node)?;
    let password = ask("Password: ")?.ok_or_else(|| Failure::new("no password entered"))?;
    let test = DirectoryTest { username: args.user.clone(), password };
    let reports = node.call(TestDirectory { name: args.name.clone(), body: test })?;
    args.format.print(&reports, |reports| {
        let mut table = table(&["SERVER", "AUTHENTICATED", "RESPONSE"]);
        for report in reports {
            let accepted = if report.accepted { "yes" } else { "no" };
            table.add_row([&report.server, accepted, &report.detail]);
        }
        table
    })?;
    match reports.iter().find(|report| !report.accepted) {
        None => Ok(()),
        Some(report) => Err(Failure::new(format!("{}: {}", report.server, report.detail))),
    }
}

fn users(args: &DirectoryUsersArgs) -> Done {
    let people = args.node.call(ListPeople { name: args.name.clone() })?;
    if let Some(dialect) = args.file.dialect() {
        let row = |Person { username, full_name, mail, groups, disabled, valid_until, .. }| {
            let disabled = if disabled { "yes" } else { "no" }.to_owned();
            let valid_until = valid_until.unwrap_or_default();
            [username, full_name, mail, list::write(&groups), disabled, valid_until].map(Cell::Text)
        };
        let headings = ["username", "full_name", "mail", "groups", "disabled", "valid_until"];
        return print_csv(dialect, headings, people.into_iter().map(row));
    }
    args.format.print(&people, |people| {
        let mut table =
            table(&["USER", "NAME", "EMAIL", "GROUPS", "ID"]).sparing(&["ID", "GROUPS"]);
        for Person { username, full_name, mail, groups, id, .. } in people {
            table.add_row([username, full_name, mail, &groups.join(", "), id]);
        }
        table
    })
}

fn show(format: &FormatArgs, directory: &DirectoryView) -> Done {
    format.print(directory, |directory| listing(std::slice::from_ref(directory)))
}

fn listing(directories: &[DirectoryView]) -> Listing {
    let mut table = table(&["DIRECTORY", "TYPE", "SERVERS", "SETTINGS", "TIMEOUT", "APPLICATIONS"])
        .sparing(&["TIMEOUT", "TYPE", "SETTINGS"]);
    for directory in directories {
        table.add_tall_row([
            directory.name.clone(),
            directory.kind.to_string(),
            servers(directory).join("\n"),
            asked(directory),
            format!("{} ms", directory.timeout_ms),
            directory.clients.join(", "),
        ]);
    }
    table
}

/// Lists the servers, and how each connection is protected.
fn servers(directory: &DirectoryView) -> Vec<String> {
    let Some(ldap) = &directory.ldap else { return directory.servers.clone() };
    let servers = directory.servers.iter().zip(&ldap.security);
    let protected = servers
        .map(|(server, security)| format!("{server} ({})", format!("{security:?}").to_lowercase()));
    let by_dns = ldap.domain.iter().map(|domain| format!("DNS discovery in {domain}, fallback:"));
    by_dns.chain(protected).collect()
}

/// Describes the trusted certificates and the search for users in a few words.
fn asked(directory: &DirectoryView) -> String {
    let text = |text: &Option<String>| text.clone().unwrap_or_default();
    match (&directory.ldap, &directory.radius) {
        // Its filter is long, and nobody has typed it.
        (Some(LdapView { product: Some(product), base: Some(base), trust, .. }), _) => {
            format!("users: {product}, under {base}\ncertificate trust: {trust}")
        }
        (Some(ldap), _) => {
            let users = ldap
                .template
                .clone()
                .unwrap_or_else(|| format!("{} under {}", text(&ldap.filter), text(&ldap.base)));
            format!("users: {users}\ncertificate trust: {}", ldap.trust)
        }
        (None, Some(radius)) => {
            let signing = radius.signs.iter().filter(|signs| **signs).count();
            let word = |value: &dyn std::fmt::Debug| format!("{value:?}").to_lowercase();
            format!(
                "require signed responses: {} ({signing} of {} servers send them)\nhealth \
                 probe: {}",
                word(&radius.require_message_authenticator),
                radius.signs.len(),
                word(&radius.probe),
            )
        }
        (None, None) => directory.winbind.as_ref().map_or_else(String::new, |winbind| {
            format!("domain: {}\n{}", winbind.domain, counted(winbind.helpers, "helper"))
        }),
    }
}
