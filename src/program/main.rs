//! The `watchword` program: its commands. Scripts rely on them, and on their options and output.
//!
//! Exit status 0: done. 1: refused or failed, with the reason in one line on standard error. 2:
//! wrong usage. 3: `config plan` has found differences.
//!
//! Most commands only call the API, and are in [`watchword_cli`]. Those in `host` need the server's
//! code, and [`watchword_tools`] has those for trying and measuring it.

// Only `watchword_cli::terminal::output` prints, so that all output is escaped.
#![cfg_attr(not(test), warn(clippy::print_stdout, clippy::print_stderr))]

mod host;
mod invisible_argument;
mod man_pages;
mod topic;
mod watchdog;

use std::process::ExitCode;

use clap::{CommandFactory, FromArgMatches, Parser, Subcommand};
use watchword_cli::command::{
    administration, applications, cluster, monitoring, notifications, provisioning, users,
};
use watchword_cli::{Done, Failure, ListArgs, NodeArgs, client, exit_for_wrong_usage};
use watchword_tools::{bench, demo, phone_app};

use crate::host::hide_api_flags;

/// Each login allocates and frees a few dozen small objects on several threads. jemalloc is made
/// for that.
#[cfg(feature = "jemalloc")]
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

/// Exit status of a command that was refused or failed.
const FAILED: u8 = 1;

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
    Status(cluster::status::StatusArgs),
    /// Join a cluster and run the node
    #[command(mut_args = hide_api_flags)]
    Join(host::join::JoinArgs),
    /// List cluster nodes
    Members(cluster::members::MembersArgs),
    /// Manage offline mode for disconnected sites
    #[command(subcommand)]
    Site(cluster::site::SiteCommand),
    /// Manage join tokens for new nodes
    #[command(subcommand)]
    Token(cluster::join_tokens::TokenCommand),
    /// Show the nodes' clocks, or confirm that they are correct
    Clock(cluster::clock::ClockArgs),
    /// Transfer leadership to another node
    Transfer(cluster::members::TransferArgs),
    /// Take this node out of service, or return it to service
    Drain(cluster::members::DrainArgs),
    /// List RADIUS gateways, and review disconnects
    #[command(subcommand)]
    Gateway(cluster::gateways::GatewayCommand),
    /// Test that RADIUS gateways fail over
    #[command(subcommand)]
    Drill(cluster::drill::DrillCommand),
    /// Remove a node from the cluster permanently
    Remove(cluster::members::RemoveMemberArgs),
    /// Replace a failed node
    Replace(cluster::members::ReplaceArgs),
    /// Review a restore or recovery, and end its holds
    #[command(subcommand)]
    RestoreReview(cluster::restore_review::RestoreReviewCommand),
    /// Recover the cluster from this node after loss of quorum
    #[command(mut_args = hide_api_flags)]
    Recover(host::recover::RecoverArgs),
    /// Show each node's release, or finish an upgrade
    Upgrade(cluster::upgrade::UpgradeArgs),
    /// Rotate or rewrap the data encryption key
    Rekey(host::rekey::RekeyArgs),
    /// Write a full backup to an encrypted file
    Backup(host::backup::BackupArgs),
    /// Manage scheduled backups
    #[command(subcommand)]
    BackupSchedule(cluster::backup_schedule::BackupScheduleCommand),
    /// Show, confirm or replace the recovery key of the backups
    #[command(subcommand)]
    RecoveryKey(cluster::recovery_key::RecoveryKeyCommand),
    /// Keep a copy of the backups that the cluster cannot change
    Mirror(host::mirror::MirrorArgs),
    /// Verify a backup file or folder
    #[command(mut_args = hide_api_flags)]
    Verify(host::verify::VerifyArgs),
    #[command(name = watchword_node::PROOF_COMMAND, hide = true)]
    ProveBackup,
    /// Restore the cluster from its backups, or rehearse that
    #[command(mut_args = hide_api_flags)]
    Restore(host::restore::RestoreArgs),
    /// Manage the HTTPS certificate
    #[command(subcommand)]
    Certificate(administration::certificate::CertificateCommand),
    /// Manage users
    #[command(subcommand)]
    User(users::user::UserCommand),
    /// Request and approve account recovery for a caller
    #[command(subcommand)]
    Recovery(users::recoveries::RecoveryCommand),
    /// Manage local and synced groups
    #[command(subcommand)]
    Group(users::groups::GroupCommand),
    /// Move groups of users to a new method by a deadline
    #[command(subcommand)]
    Campaign(users::campaigns::CampaignCommand),
    /// Manage authentication methods and hardware tokens
    #[command(subcommand, name = "method")]
    Device(users::methods::DeviceCommand),
    /// Manage applications, such as VPN gateways and web apps
    #[command(subcommand, name = "application")]
    Client(applications::clients::ClientCommand),
    /// Manage policies shared by applications
    #[command(subcommand)]
    Policy(applications::policies::PolicyCommand),
    /// Manage attestation roots for passkeys and security keys
    #[command(subcommand)]
    Passkey(applications::passkeys::PasskeyCommand),
    /// Manage directories for primary authentication
    #[command(subcommand)]
    Directory(provisioning::directories::DirectoryCommand),
    /// Manage directory sync: sources, rules and deprovisioning
    #[command(subcommand)]
    Sync(provisioning::sync::SyncCommand),
    /// Manage SCIM provisioning from identity providers
    #[command(subcommand)]
    Scim(provisioning::scim::ScimCommand),
    /// Manage SMS, voice, push, email and webhook providers
    #[command(subcommand)]
    Provider(notifications::providers::ProviderCommand),
    /// Show emails and SMS that are waiting or have failed
    Outbox(notifications::outbox::OutboxArgs),
    /// Preview emails sent to users
    #[command(subcommand)]
    Mail(notifications::mails::MailCommand),
    /// Manage custom recordings for voice calls
    #[command(subcommand)]
    Recording(notifications::recordings::RecordingCommand),
    /// Manage RADIUS attribute dictionaries
    #[command(subcommand)]
    Dictionary(applications::dictionaries::DictionaryCommand),
    /// Show and change cluster-wide settings
    #[command(subcommand)]
    Settings(administration::settings::SettingsCommand),
    /// Export, plan and apply the cluster's configuration as a file
    #[command(subcommand)]
    Config(administration::configuration::ConfigCommand),
    /// Manage administrator roles
    #[command(subcommand)]
    Role(administration::roles::RoleCommand),
    /// Manage administrators
    #[command(subcommand)]
    Admin(administration::roles::AdminCommand),
    /// Manage API keys
    #[command(subcommand)]
    Key(applications::api_keys::KeyCommand),
    /// Manage signing keys for OpenID Connect and SAML
    #[command(subcommand)]
    SigningKey(applications::signing_keys::SigningKeyCommand),
    /// Sign in to a node to run commands from this host
    Login(client::sign_in::LoginArgs),
    /// Sign out of the current session
    Logout(client::sign_in::LogoutArgs),
    /// Print a read-only console access code for a disconnected node
    ConsoleCode(cluster::console_code::ConsoleCodeArgs),
    /// Name the likely cause of failed sign-ins
    Diagnose(monitoring::diagnosis::DiagnoseArgs),
    /// Show the sign-in log
    #[command(name = "sign-ins")]
    Attempts(monitoring::attempts::AttemptsArgs),
    /// List active alerts, or send a test alert
    #[command(subcommand)]
    Alert(monitoring::alerts::AlertCommand),
    /// Find ways to sign in without MFA, and weak settings
    #[command(subcommand)]
    Security(monitoring::security::SecurityCommand),
    /// Show the audit log
    Audit(host::audit::AuditArgs),
    /// Report usage or audit evidence for any period
    #[command(subcommand)]
    Report(monitoring::reports::ReportCommand),
    /// Simulate the Watchword app to approve or deny sign-ins
    #[command(subcommand)]
    Phone(phone_app::PhoneCommand),
    /// Test a sign-in step by step
    Test(applications::test_login::TestLoginArgs),
    /// Inspect a node's Raft log and snapshot
    #[command(subcommand)]
    Log(host::log_dump::LogCommand),
    /// Write a diagnostics file without secrets or personal data
    SupportBundle(host::support::SupportArgs),
    /// Run load tests
    Bench(bench::BenchArgs),
    /// Print a shell completion script
    Completions(man_pages::CompletionsArgs),
    /// Generate man pages for all commands
    Man(man_pages::ManArgs),
}

/// Runs the command in the process's arguments.
fn main() -> ExitCode {
    let mut program = topic::with_grouped_help(Arguments::command());
    let matches = program.get_matches_mut();
    if let Err(reason) = invisible_argument::check(&matches) {
        exit_for_wrong_usage(&reason);
    }
    client::socket::find_with(host::socket::find);
    client::hint::keep_options(&program, &matches);
    let arguments = Arguments::from_arg_matches(&matches)
        .unwrap_or_else(|error| error.format(&mut Arguments::command()).exit());
    client::export::note_arguments(&matches);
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
        Command::OwnerLink(args) => host::owner_link::run(&args),
        Command::Setup(args) => administration::setup::list(&args),
        Command::Serve(args) => host::ownership::serving(&args.node, || host::serve::serve(&args)),
        Command::Check(args) => host::check::run(&args),
        Command::Status(args) => cluster::status::run(&args),
        Command::Join(args) => host::join::run(&args),
        Command::Members(args) => cluster::members::members(&args),
        Command::Site(command) => cluster::site::run(command),
        Command::Token(command) => cluster::join_tokens::run(command),
        Command::RestoreReview(command) => cluster::restore_review::run(command),
        Command::Clock(args) => cluster::clock::run(&args),
        Command::Transfer(args) => cluster::members::transfer(&args),
        Command::Drain(args) => cluster::members::drain(&args),
        Command::Gateway(command) => cluster::gateways::run(command),
        Command::Drill(command) => cluster::drill::run(command),
        Command::Remove(args) => cluster::members::remove(&args),
        Command::Replace(args) => cluster::members::replace(&args),
        Command::Recover(args) => {
            host::ownership::keeping(&args.node, || host::recover::recover(&args))
        }
        Command::Upgrade(args) => cluster::upgrade::run(&args),
        Command::Rekey(args) => host::rekey::run(&args),
        Command::Backup(args) => host::backup::backup(&args),
        Command::BackupSchedule(command) => cluster::backup_schedule::run(command),
        Command::RecoveryKey(command) => cluster::recovery_key::run(command),
        Command::Mirror(args) => host::mirror::run(&args),
        Command::Verify(args) => host::verify::verify(&args),
        Command::ProveBackup => host::verify::prove(),
        Command::Restore(args) => host::restore::restore(&args),
        Command::User(command) => users::user::run(command),
        Command::Recovery(command) => users::recoveries::run(command),
        Command::Group(command) => users::groups::run(command),
        Command::Campaign(command) => users::campaigns::run(command),
        Command::Device(command) => users::methods::run(command),
        Command::Client(command) => applications::clients::run(command),
        Command::Policy(command) => applications::policies::run(command),
        Command::Passkey(command) => applications::passkeys::run(command),
        Command::Directory(command) => provisioning::directories::run(command),
        Command::Sync(command) => provisioning::sync::run(command),
        Command::Scim(command) => provisioning::scim::run(command),
        Command::Outbox(args) => notifications::outbox::run(args),
        Command::Provider(command) => notifications::providers::run(command),
        Command::Mail(command) => notifications::mails::run(command),
        Command::Certificate(command) => administration::certificate::run(command),
        Command::Recording(command) => notifications::recordings::run(command),
        Command::Dictionary(command) => applications::dictionaries::run(command),
        Command::Settings(command) => administration::settings::run(command),
        Command::Config(command) => administration::configuration::run(command),
        Command::Role(command) => administration::roles::run_role(command),
        Command::Admin(command) => administration::roles::run_admin(command),
        Command::Key(command) => applications::api_keys::run(command),
        Command::SigningKey(command) => applications::signing_keys::run(command),
        Command::Login(args) => client::sign_in::login(&args),
        Command::Logout(args) => client::sign_in::logout(&args),
        Command::ConsoleCode(args) => cluster::console_code::run(&args),
        Command::Diagnose(args) => monitoring::diagnosis::run(args),
        Command::Attempts(args) => monitoring::attempts::run(&args),
        Command::Alert(command) => monitoring::alerts::run(command),
        Command::Security(command) => monitoring::security::run(command),
        Command::Audit(args) => host::audit::run(&args),
        Command::Report(command) => monitoring::reports::run(command),
        Command::Phone(command) => phone_app::run(command),
        Command::Test(args) => applications::test_login::run(&args),
        Command::Log(command) => host::log_dump::run(command),
        Command::SupportBundle(args) => host::support::run(&args),
        Command::Bench(args) => Ok(bench::run(args)?),
        Command::Completions(args) => man_pages::completions(&args),
        Command::Man(args) => man_pages::man(&args),
    }
}

#[cfg(test)]
mod tests {
    use watchword_cli::client::last_state::LastState;

    use super::*;

    #[test]
    fn only_tables_for_people_show_the_last_state_unasked() {
        for (line, expected) in [
            ("user list", LastState::Shown),
            ("sign-ins", LastState::Shown),
            ("members", LastState::Accepted),
            ("diagnose --format json", LastState::Accepted),
            ("members --format json", LastState::Refused),
            ("user show jo --format json", LastState::Refused),
            ("sign-ins --csv", LastState::Refused),
            ("sign-ins --excel", LastState::Refused),
            ("audit --follow", LastState::Refused),
            ("settings get block.days", LastState::Refused),
        ] {
            let words = ["watchword"].into_iter().chain(line.split(' '));
            let matches = Arguments::command().try_get_matches_from(words).expect(line);
            assert_eq!(LastState::without_flag(&matches), expected, "{line}");
        }
    }
}
