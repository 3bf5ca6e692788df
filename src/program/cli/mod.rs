//! The command line. Scripts rely on its commands, options and output.
//!
//! Exit status 0: done. 1: refused or failed, with the reason in one line on standard error. 2:
//! wrong usage. 3: `config plan` has found differences. Each group of commands has its own file.

pub mod bench;
mod client;
mod command;
mod demo;
mod host;
mod invisible_argument;
mod terminal;
mod topic;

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

/// Highly available multi-factor authentication (MFA) server.
#[derive(Parser)]
#[command(name = "watchword", version, propagate_version = true, max_term_width = 100)]
struct Arguments {
    #[command(subcommand)]
    command: Command,
}

// `topic.rs` lists each of these under a heading of the help.
#[derive(Subcommand)]
enum Command {
    /// Start a temporary demo cluster with sample users
    Demo(demo::DemoArgs),
    /// Relay SMS, voice calls, push and email from a DMZ host
    Delivery(host::delivery::DeliveryArgs),
    /// Run the user portal on a DMZ host that has no keys or data
    Portal(host::portal::PortalArgs),
    /// Create the first node of a new cluster
    #[command(mut_args = hide_api_flags)]
    Init(host::init::InitArgs),
    /// Print a new link for creating the first owner
    #[command(after_help = "Example:\n  watchword owner-link")]
    OwnerLink(NodeArgs),
    /// Show the setup checklist
    #[command(after_help = "Example:\n  watchword setup")]
    Setup(ListArgs),
    /// Run a node
    #[command(mut_args = hide_api_flags)]
    Serve(host::serve::ServeArgs),
    /// Validate the configuration file and its dependencies
    #[command(mut_args = hide_api_flags)]
    Check(host::check::CheckArgs),
    /// Show the status of the node and the cluster
    Status(command::cluster::status::StatusArgs),
    /// Join a cluster and run the node
    #[command(mut_args = hide_api_flags)]
    Join(host::join::JoinArgs),
    /// List cluster nodes
    Members(command::cluster::members::MembersArgs),
    /// Manage offline mode for disconnected sites
    #[command(subcommand)]
    Site(command::cluster::site::SiteCommand),
    /// Manage join tokens for new nodes
    #[command(subcommand)]
    Token(command::cluster::join_tokens::TokenCommand),
    /// Show the nodes' clocks, or confirm that they are correct
    Clock(command::cluster::clock::ClockArgs),
    /// Transfer leadership to another node
    Transfer(command::cluster::members::TransferArgs),
    /// Take this node out of service, or return it to service
    Drain(command::cluster::members::DrainArgs),
    /// List RADIUS gateways, and review disconnects
    #[command(subcommand)]
    Gateway(command::cluster::gateways::GatewayCommand),
    /// Test that RADIUS gateways fail over
    #[command(subcommand)]
    Drill(command::cluster::drill::DrillCommand),
    /// Remove a node from the cluster permanently
    Remove(command::cluster::members::RemoveMemberArgs),
    /// Replace a failed node
    Replace(command::cluster::members::ReplaceArgs),
    /// Recover the cluster from this node after loss of quorum
    #[command(mut_args = hide_api_flags)]
    Recover(host::recover::RecoverArgs),
    /// Show each node's release, or finish an upgrade
    Upgrade(command::cluster::upgrade::UpgradeArgs),
    /// Rotate or rewrap the data encryption key
    Rekey(command::cluster::rekey::RekeyArgs),
    /// Write a full backup to an encrypted file
    Backup(command::cluster::backup::BackupArgs),
    /// Manage scheduled backups
    #[command(subcommand)]
    BackupSchedule(command::cluster::backup_schedule::BackupScheduleCommand),
    /// Verify a backup
    Verify(command::cluster::backup::VerifyArgs),
    /// Create the first node of a new cluster from a backup
    #[command(mut_args = hide_api_flags)]
    Restore(command::cluster::backup::RestoreArgs),
    /// Manage the HTTPS certificate
    #[command(subcommand)]
    Certificate(command::certificate::CertificateCommand),
    /// Manage users
    #[command(subcommand)]
    User(command::user::UserCommand),
    /// Request and approve account recovery for a caller
    #[command(subcommand)]
    Recovery(command::recoveries::RecoveryCommand),
    /// Manage local and synced groups
    #[command(subcommand)]
    Group(command::groups::GroupCommand),
    /// Move groups of users to a new method by a deadline
    #[command(subcommand)]
    Campaign(command::campaigns::CampaignCommand),
    /// Manage authentication methods and hardware tokens
    #[command(subcommand, name = "method")]
    Device(command::user::devices::DeviceCommand),
    /// Manage applications, such as VPN gateways and web apps
    #[command(subcommand, name = "application")]
    Client(command::clients::ClientCommand),
    /// Manage policies shared by applications
    #[command(subcommand)]
    Policy(command::policies::PolicyCommand),
    /// Manage attestation roots for passkeys and security keys
    #[command(subcommand)]
    Passkey(command::passkeys::PasskeyCommand),
    /// Manage directories for primary authentication
    #[command(subcommand)]
    Directory(command::directories::DirectoryCommand),
    /// Manage directory sync: sources, rules and deprovisioning
    #[command(subcommand)]
    Sync(command::sync::SyncCommand),
    /// Manage SCIM provisioning from identity providers
    #[command(subcommand)]
    Scim(command::scim::ScimCommand),
    /// Manage SMS, voice, push, email and webhook providers
    #[command(subcommand)]
    Provider(command::providers::ProviderCommand),
    /// Preview emails sent to users
    #[command(subcommand)]
    Mail(command::mails::MailCommand),
    /// Manage custom recordings for voice calls
    #[command(subcommand)]
    Recording(command::recordings::RecordingCommand),
    /// Manage RADIUS attribute dictionaries
    #[command(subcommand)]
    Dictionary(command::dictionaries::DictionaryCommand),
    /// Show and change cluster-wide settings
    #[command(subcommand)]
    Settings(command::settings::SettingsCommand),
    /// Export, plan and apply the cluster's configuration as a file
    #[command(subcommand)]
    Config(command::configuration::ConfigCommand),
    /// Manage administrator roles
    #[command(subcommand)]
    Role(command::roles::RoleCommand),
    /// Manage administrators
    #[command(subcommand)]
    Admin(command::roles::AdminCommand),
    /// Manage API keys
    #[command(subcommand)]
    Key(command::api_keys::KeyCommand),
    /// Manage signing keys for OpenID Connect and SAML
    #[command(subcommand)]
    SigningKey(command::signing_keys::SigningKeyCommand),
    /// Sign in to a node to run commands from this host
    Login(client::sign_in::LoginArgs),
    /// Sign out of the current session
    Logout(client::sign_in::LogoutArgs),
    /// Print a read-only console access code for a disconnected node
    ConsoleCode(command::cluster::console_code::ConsoleCodeArgs),
    /// Show the sign-in log
    #[command(name = "sign-ins")]
    Attempts(command::attempts::AttemptsArgs),
    /// List active alerts, or send a test alert
    #[command(subcommand)]
    Alert(command::alerts::AlertCommand),
    /// Find ways to sign in without MFA, and weak settings
    #[command(subcommand)]
    Security(command::security::SecurityCommand),
    /// Show the audit log
    Audit(command::audit::AuditArgs),
    /// Report usage or audit evidence for any period
    #[command(subcommand)]
    Report(command::reports::ReportCommand),
    /// Simulate the Watchword app to approve or deny sign-ins
    #[command(subcommand)]
    Phone(command::phone_app::PhoneCommand),
    /// Test a sign-in step by step
    Test(command::test_login::TestLoginArgs),
    /// Inspect a node's Raft log and snapshot
    #[command(subcommand)]
    Log(host::log_dump::LogCommand),
    /// Write a diagnostics file without secrets or personal data
    SupportBundle(command::support::SupportArgs),
    /// Run load tests
    Bench(bench::BenchArgs),
    /// Print a shell completion script
    Completions(command::man_pages::CompletionsArgs),
    /// Generate man pages for all commands
    Man(command::man_pages::ManArgs),
}

/// Which node to speak to.
#[derive(Args, Clone, Debug)]
struct NodeArgs {
    /// Configuration file
    #[arg(
        long,
        value_name = "FILE",
        env = "WATCHWORD_CONFIG",
        default_value = NODE_FILE,
        global = true
    )]
    config: PathBuf,
    /// Run the command with this administrator's permissions
    #[arg(long = "as", value_name = "USER", global = true)]
    acting_as: Option<String>,
    /// Idempotency key (32 hexadecimal digits); the change is applied only once, even if the
    /// command is repeated
    #[arg(long = "request", value_name = "ID", global = true)]
    request: Option<String>,
    /// If the node is disconnected from the cluster, use its last known state, which may be out of
    /// date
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

    /// Prints all but the last of `failures`, which is printed when the command ends.
    fn several(failures: impl IntoIterator<Item = Self>) -> Self {
        let print_earlier = |earlier: Self, later| {
            earlier.print();
            later
        };
        failures
            .into_iter()
            .reduce(print_earlier)
            .unwrap_or_else(|| Self::new("the command failed"))
    }

    fn print(&self) {
        let reason = terminal::local_time::localised(&self.0.replace('\n', " "));
        terminal::output::print_note(&format!("watchword: {reason}"));
    }
}

type Done = Result<(), Failure>;

/// Runs the command in the process's arguments.
pub fn main() -> ExitCode {
    let mut program = topic::with_grouped_help(Arguments::command());
    let matches = program.get_matches_mut();
    if let Err(reason) = invisible_argument::check(&matches) {
        exit_for_wrong_usage(&reason);
    }
    client::hint::keep_options(&program, &matches);
    let arguments = Arguments::from_arg_matches(&matches)
        .unwrap_or_else(|error| error.format(&mut Arguments::command()).exit());
    let done = client::last_state::around(&matches, || run(arguments.command));
    client::unaware::warn();
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => {
            failure.print();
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
        return Err(Failure::new("another cryptography provider is already installed"));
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
        Command::Gateway(command) => command::cluster::gateways::run(command),
        Command::Drill(command) => command::cluster::drill::run(command),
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
        Command::Recovery(command) => command::recoveries::run(command),
        Command::Group(command) => command::groups::run(command),
        Command::Campaign(command) => command::campaigns::run(command),
        Command::Device(command) => command::user::devices::run(command),
        Command::Client(command) => command::clients::run(command),
        Command::Policy(command) => command::policies::run(command),
        Command::Passkey(command) => command::passkeys::run(command),
        Command::Directory(command) => command::directories::run(command),
        Command::Sync(command) => command::sync::run(command),
        Command::Scim(command) => command::scim::run(command),
        Command::Provider(command) => command::providers::run(command),
        Command::Mail(command) => command::mails::run(command),
        Command::Certificate(command) => command::certificate::run(command),
        Command::Recording(command) => command::recordings::run(command),
        Command::Dictionary(command) => command::dictionaries::run(command),
        Command::Settings(command) => command::settings::run(command),
        Command::Config(command) => command::configuration::run(command),
        Command::Role(command) => command::roles::run_role(command),
        Command::Admin(command) => command::roles::run_admin(command),
        Command::Key(command) => command::api_keys::run(command),
        Command::SigningKey(command) => command::signing_keys::run(command),
        Command::Login(args) => client::sign_in::login(&args),
        Command::Logout(args) => client::sign_in::logout(&args),
        Command::ConsoleCode(args) => command::cluster::console_code::run(&args),
        Command::Attempts(args) => command::attempts::run(&args),
        Command::Alert(command) => command::alerts::run(command),
        Command::Security(command) => command::security::run(command),
        Command::Audit(args) => command::audit::run(&args),
        Command::Report(command) => command::reports::run(command),
        Command::Phone(command) => command::phone_app::run(command),
        Command::Test(args) => command::test_login::run(&args),
        Command::Log(command) => host::log_dump::run(command),
        Command::SupportBundle(args) => command::support::run(&args),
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
