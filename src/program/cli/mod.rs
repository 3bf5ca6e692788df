//! The command line. Scripts rely on its commands, options and output.
//!
//! Exit status 0: done. 1: refused or failed, with the reason in one line on standard error. 2:
//! wrong usage. Each group of commands has its own file.

pub mod bench;
mod client;
mod command;
mod demo;
mod host;
mod released_name;
mod terminal;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Arg, Args, CommandFactory, FromArgMatches, Parser, Subcommand};

use watchword_base::error_chain::chain;

/// Exit status of a command that was refused or failed.
const FAILED: u8 = 1;
/// Exit status for wrong usage. clap has the same.
const WRONG_USAGE: i32 = 2;

/// The default path of the node's file.
const NODE_FILE: &str = "/etc/watchword/watchword.toml";

/// Multi-factor authentication that runs as a cluster.
#[derive(Parser)]
#[command(name = "watchword", version, propagate_version = true, max_term_width = 100)]
struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Start a throw-away cluster with demo users and print how to log in
    Demo(demo::DemoArgs),
    /// Deliver SMS, calls, pushes and mail for the nodes, from a host in the DMZ
    Delivery(host::delivery::DeliveryArgs),
    /// Serve the user portal from a host in the DMZ that has no key and no data
    Portal(host::portal::PortalArgs),
    /// Create the first node of a new cluster
    #[command(mut_args = hide_api_flags)]
    Init(host::init::InitArgs),
    /// Print a new link that makes the first owner, in place of a lost or expired one
    #[command(after_help = "Example:\n  watchword owner-link")]
    OwnerLink(NodeArgs),
    /// Show which steps of the set-up have worked
    #[command(after_help = "Example:\n  watchword setup")]
    Setup(ListArgs),
    /// Run a node
    #[command(mut_args = hide_api_flags)]
    Serve(host::serve::ServeArgs),
    /// Validate the node's file and try each thing it names
    #[command(mut_args = hide_api_flags)]
    Check(host::check::CheckArgs),
    /// Show the state of the node and the cluster
    Status(command::cluster::status::StatusArgs),
    /// Join a cluster, and run the node
    #[command(mut_args = hide_api_flags)]
    Join(host::join::JoinArgs),
    /// List the nodes of the cluster
    Members(command::cluster::members::MembersArgs),
    /// Sites: which go on alone when they are cut off
    #[command(subcommand)]
    Site(command::cluster::site::SiteCommand),
    /// Tokens that let nodes join
    #[command(subcommand)]
    Token(command::cluster::join_tokens::TokenCommand),
    /// Show the nodes' clocks, or confirm that they are right
    Clock(command::cluster::clock::ClockArgs),
    /// Hand leadership to another node
    Transfer(command::cluster::members::TransferArgs),
    /// Take this node out of service, or put it back
    Drain(command::cluster::members::DrainArgs),
    /// Remove a node from the cluster, for ever
    Remove(command::cluster::members::RemoveMemberArgs),
    /// Remove a node and let another take its place
    Replace(command::cluster::members::ReplaceArgs),
    /// Continue with this node alone when a majority is lost for good
    #[command(mut_args = hide_api_flags)]
    Recover(host::recover::RecoverArgs),
    /// Show which release each node runs, and finish an upgrade
    Upgrade(command::cluster::upgrade::UpgradeArgs),
    /// Replace the data key of the cluster, or what wraps it on this node
    Rekey(command::cluster::rekey::RekeyArgs),
    /// Write everything into one encrypted file
    Backup(command::cluster::backup::BackupArgs),
    /// Backups that the nodes write by themselves
    #[command(subcommand)]
    BackupSchedule(command::cluster::backup_schedule::BackupScheduleCommand),
    /// Check a backup
    Verify(command::cluster::backup::VerifyArgs),
    /// Create the first node of a new cluster from a backup
    #[command(mut_args = hide_api_flags)]
    Restore(command::cluster::backup::RestoreArgs),
    /// The certificate that the nodes show for HTTPS
    #[command(subcommand)]
    Certificate(command::certificate::CertificateCommand),
    /// Users: who logs in
    #[command(subcommand)]
    User(command::user::UserCommand),
    /// Methods: what users sign in with
    #[command(subcommand, name = "method", alias = "device")]
    Device(command::user::devices::DeviceCommand),
    /// Applications: what users sign in to, such as VPN gateways
    #[command(subcommand, name = "application", alias = "client")]
    Client(command::clients::ClientCommand),
    /// Directories: the servers that know the users' passwords
    #[command(subcommand)]
    Directory(command::directories::DirectoryCommand),
    /// Synchronisation: people who come from a directory or by SCIM
    #[command(subcommand)]
    Sync(command::sync::SyncCommand),
    /// SCIM: identity providers that send their users and groups
    #[command(subcommand)]
    Scim(command::scim::ScimCommand),
    /// Providers: the services that send SMS, calls, pushes and mail
    #[command(subcommand)]
    Provider(command::providers::ProviderCommand),
    /// Mails: what people get
    #[command(subcommand)]
    Mail(command::mails::MailCommand),
    /// Recordings: your own words in calls
    #[command(subcommand)]
    Recording(command::recordings::RecordingCommand),
    /// Dictionaries: the names of RADIUS attributes
    #[command(subcommand)]
    Dictionary(command::dictionaries::DictionaryCommand),
    /// Settings of the whole cluster
    #[command(subcommand)]
    Settings(command::settings::SettingsCommand),
    /// Roles: what administrators may do
    #[command(subcommand)]
    Role(command::roles::RoleCommand),
    /// Administrators: users who have a role
    #[command(subcommand)]
    Admin(command::roles::AdminCommand),
    /// Keys: how programs call the API
    #[command(subcommand)]
    Key(command::api_keys::KeyCommand),
    /// Signing keys: what web applications trust
    #[command(subcommand)]
    SigningKey(command::signing_keys::SigningKeyCommand),
    /// Sign in to a node, so that commands work from this host
    Login(client::sign_in::LoginArgs),
    /// End that sign-in
    Logout(client::sign_in::LogoutArgs),
    /// Print a code that opens this node's console for reading, while the node is cut off
    ConsoleCode(command::cluster::console_code::ConsoleCodeArgs),
    /// Show the latest logins, accepted and refused
    #[command(name = "sign-ins", alias = "attempts")]
    Attempts(command::attempts::AttemptsArgs),
    /// Alerts: what needs attention
    #[command(subcommand)]
    Alert(command::alerts::AlertCommand),
    /// Show who has changed what
    Audit(command::audit::AuditArgs),
    /// A phone on the command line: approve logins as an app does
    #[command(subcommand)]
    Phone(command::phone_app::PhoneCommand),
    /// Try one login, step by step
    Test(command::test_login::TestLoginArgs),
    /// The log and the snapshot of a node
    #[command(subcommand)]
    Log(host::log_dump::LogCommand),
    /// Load generators that check every reply
    Bench(bench::BenchArgs),
    /// Print a shell completion script
    Completions(command::man_pages::CompletionsArgs),
    /// Write the manual pages of all commands
    Man(command::man_pages::ManArgs),
}

/// Which node to speak to.
#[derive(Args, Clone, Debug)]
struct NodeArgs {
    /// The node's file
    #[arg(
        long,
        value_name = "FILE",
        env = "WATCHWORD_CONFIG",
        default_value = NODE_FILE,
        global = true
    )]
    config: PathBuf,
    /// Act with the permissions of this administrator
    #[arg(long = "as", value_name = "USER", global = true)]
    acting_as: Option<String>,
    /// Idempotency key, 32 hexadecimal digits: the change is made once, however often the command is run
    #[arg(long = "request", value_name = "ID", global = true)]
    request: Option<String>,
    /// If the node is cut off from the majority, accept its last state, which may be old
    #[arg(long, global = true)]
    last_state: bool,
}

/// For commands that use only the node's file of [`NodeArgs`]. Scripts may still pass them the other
/// flags, which do nothing there.
fn hide_api_flags(flag: Arg) -> Arg {
    match flag.get_id().as_str() {
        "acting_as" | "request" | "last_state" => flag.hide(true),
        _ => flag,
    }
}

// The options of a command that only lists something.
#[derive(Args)]
struct ListArgs {
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: terminal::output::FormatArgs,
}

/// Why a command has failed: one line for the user.
#[derive(Debug)]
struct Failure(String);

impl<E: std::error::Error> From<E> for Failure {
    fn from(error: E) -> Self {
        Self(chain(&error))
    }
}

impl Failure {
    fn new(reason: impl Into<String>) -> Self {
        Self(reason.into())
    }
}

type Done = Result<(), Failure>;

/// Runs the command in the process's arguments.
pub fn main() -> ExitCode {
    let matches = Arguments::command().get_matches();
    let arguments = Arguments::from_arg_matches(&matches)
        .unwrap_or_else(|error| error.format(&mut Arguments::command()).exit());
    let done = client::last_state::around(&matches, || run(arguments.command));
    client::unaware::warn();
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(Failure(reason)) => {
            let reason = terminal::local_time::localised(&reason.replace('\n', " "));
            terminal::output::print_note(&format!("watchword: {reason}"));
            ExitCode::from(FAILED)
        }
    }
}

/// Ends the process for an argument that only the node could show to be wrong.
fn exit_for_wrong_usage(reason: &str) -> ! {
    terminal::output::print_note(&format!("watchword: {reason}"));
    std::process::exit(WRONG_USAGE)
}

fn run(command: Command) -> Done {
    // Sets the cryptography provider for all TLS connections before any of them needs it.
    if rustls::crypto::aws_lc_rs::default_provider().install_default().is_err() {
        return Err(Failure::new("a second cryptography provider is installed"));
    }
    match command {
        Command::Demo(args) => demo::run(args),
        Command::Delivery(args) => host::delivery::run(&args),
        Command::Portal(args) => host::portal::run(&args),
        Command::Init(args) => host::init::run(&args),
        Command::OwnerLink(args) => command::setup::owner_link(&args),
        Command::Setup(args) => command::setup::list(&args),
        Command::Serve(args) => host::ownership::keeping(&args.node, || host::serve::serve(&args)),
        Command::Check(args) => host::check::run(&args),
        Command::Status(args) => command::cluster::status::run(&args),
        Command::Join(args) => host::join::run(&args),
        Command::Members(args) => command::cluster::members::members(&args),
        Command::Site(command) => command::cluster::site::run(command),
        Command::Token(command) => command::cluster::join_tokens::run(command),
        Command::Clock(args) => command::cluster::clock::run(&args),
        Command::Transfer(args) => command::cluster::members::transfer(&args),
        Command::Drain(args) => command::cluster::members::drain(&args),
        Command::Remove(args) => command::cluster::members::remove(&args),
        Command::Replace(args) => command::cluster::members::replace(&args),
        Command::Recover(args) => {
            host::ownership::keeping(&args.node, || host::recover::recover(&args))
        }
        Command::Upgrade(args) => command::cluster::upgrade::run(&args),
        Command::Rekey(args) => command::cluster::rekey::run(&args),
        Command::Backup(args) => command::cluster::backup::backup(&args),
        Command::BackupSchedule(command) => command::cluster::backup_schedule::run(command),
        Command::Verify(args) => command::cluster::backup::verify(&args),
        Command::Restore(args) => {
            host::ownership::making(&args.node, || command::cluster::backup::restore(&args))
        }
        Command::User(command) => command::user::run(command),
        Command::Device(command) => command::user::devices::run(command),
        Command::Client(command) => command::clients::run(command),
        Command::Directory(command) => command::directories::run(command),
        Command::Sync(command) => command::sync::run(command),
        Command::Scim(command) => command::scim::run(command),
        Command::Provider(command) => command::providers::run(command),
        Command::Mail(command) => command::mails::run(command),
        Command::Certificate(command) => command::certificate::run(command),
        Command::Recording(command) => command::recordings::run(command),
        Command::Dictionary(command) => command::dictionaries::run(command),
        Command::Settings(command) => command::settings::run(command),
        Command::Role(command) => command::roles::run_role(command),
        Command::Admin(command) => command::roles::run_admin(command),
        Command::Key(command) => command::api_keys::run(command),
        Command::SigningKey(command) => command::signing_keys::run(command),
        Command::Login(args) => client::sign_in::login(&args),
        Command::Logout(args) => client::sign_in::logout(&args),
        Command::ConsoleCode(args) => command::cluster::console_code::run(&args),
        Command::Attempts(args) => command::attempts::run(&args),
        Command::Alert(command) => command::alerts::run(command),
        Command::Audit(args) => command::audit::run(&args),
        Command::Phone(command) => command::phone_app::run(command),
        Command::Test(args) => command::test_login::run(&args),
        Command::Log(command) => host::log_dump::run(command),
        Command::Bench(args) => Ok(bench::run(args)?),
        Command::Completions(args) => command::man_pages::completions(&args),
        Command::Man(args) => command::man_pages::man(&args),
    }
}

/// Creates a runtime for commands that talk to a node.
fn small_runtime() -> Result<tokio::runtime::Runtime, Failure> {
    Ok(tokio::runtime::Builder::new_current_thread().enable_all().build()?)
}

/// Creates a runtime for a node.
fn node_runtime() -> Result<tokio::runtime::Runtime, Failure> {
    Ok(tokio::runtime::Builder::new_multi_thread().enable_all().build()?)
}
