//! `user …`: manages the users.

mod access;
mod access_pass;
pub(crate) mod aliases;
mod annotation;
mod attribute;
mod block;
mod browsers;
mod bulk;
mod bypass;
pub(crate) mod connections;
mod deleted;
mod edit;
mod entra;
mod exemption;
pub(crate) mod filter;
mod guesses;
pub(crate) mod history;
pub(crate) mod import;
pub(super) mod importer;
mod job;
mod list;
mod moving;
mod new_groups;
mod pin;
mod standing;
mod verify;
pub(super) mod view;

use clap::{Args, Subcommand};
use watchword_api::{ReleaseUser, ShowPersonalData, ShowUser, UnlinkUser};

use crate::terminal::output::{FormatArgs, print_json, print_line};
use crate::{Done, NodeArgs};

#[derive(Subcommand)]
pub enum UserCommand {
    /// Add a user
    Add(edit::AddUserArgs),
    /// Show a user's details
    Show(ShowUserArgs),
    /// List or search users
    List(list::ListUserArgs),
    /// Edit a user
    Edit(edit::EditUserArgs),
    /// Disable a user
    #[command(after_help = "Example:\n  watchword user disable jo")]
    Disable(NameArgs),
    /// Enable a disabled user
    #[command(after_help = "Example:\n  watchword user enable jo")]
    Enable(NameArgs),
    /// Block a user and record the reason
    Block(block::BlockArgs),
    /// Unblock or unlock a user
    Unblock(block::UnblockArgs),
    /// List a user's VPN and network connections
    #[command(after_help = "Example:\n  watchword user connections jo")]
    Connections(connections::ConnectionArgs),
    /// End a user's VPN and network connections
    #[command(after_help = "Example:\n  watchword user disconnect jo\n\n\
        The user can reconnect unless you also block the account.")]
    Disconnect(connections::ConnectionArgs),
    /// Reset a user's guess budget after a password change
    ResetGuesses(guesses::ResetGuessesArgs),
    /// Grant or revoke a one-time bypass
    Bypass(bypass::BypassArgs),
    /// Show a user's effective access to each application
    Access(access::AccessArgs),
    /// Exempt a user from MFA for an application or a shared policy
    Exempt(exemption::ExemptArgs),
    /// Remove a user's exemption
    Unexempt(exemption::UnexemptArgs),
    /// List user exemptions
    Exemptions(exemption::ListExemptionArgs),
    /// Issue, show or revoke a temporary access pass
    Pass(access_pass::PassArgs),
    /// Verify a caller's identity
    Verify(verify::VerifyArgs),
    /// Show the history of blocks, bypasses and app enrolments
    History(history::HistoryArgs),
    /// Set the PIN that is required with the user's second factor
    Pin(pin::PinArgs),
    /// Manage a user's aliases (alternate sign-in names)
    #[command(subcommand)]
    Alias(aliases::AliasCommand),
    /// Manage a user's remembered browsers
    #[command(subcommand)]
    Browser(browsers::BrowserCommand),
    /// Manage a user's linked Microsoft Entra accounts
    #[command(subcommand)]
    Entra(entra::EntraCommand),
    /// Add a note to a user, or remove one
    Note(annotation::NoteArgs),
    /// Protect a user from deletion by administrators and syncs
    Hold(annotation::HoldArgs),
    /// Release a user's hold
    #[command(after_help = "Example:\n  watchword user release jo\n\n\
        A deprovisioned user whose retention period is over is then deleted.")]
    Release(NameArgs),
    /// Find the users in a list of names
    Match(bulk::MatchArgs),
    /// Apply one action to many users
    Bulk(bulk::BulkArgs),
    /// Monitor, stop or undo imports and bulk operations
    #[command(subcommand)]
    Job(job::JobCommand),
    /// Convert a synced user to a local user
    #[command(after_help = "Example:\n  watchword user unlink jo\n\n\
        All user data is kept. The sync source no longer updates or disables the user.")]
    Unlink(NameArgs),
    /// Delete a user and all their methods
    Delete(deleted::DeleteArgs),
    /// List deleted users who can be restored
    Deleted(deleted::DeletedArgs),
    /// Restore a user who was deleted in the last 30 days
    Restore(deleted::RestoreArgs),
    /// Import users from a CSV file
    Import(import::ImportUsersArgs),
    /// Show the progress of the migration from the legacy MFA server
    Moving(moving::MovingArgs),
    /// Export a user's personal data as JSON
    #[command(after_help = "Example:\n  watchword user data jo > jo.json")]
    Data(NameArgs),
}

#[derive(Args)]
pub struct NameArgs {
    /// Username or alias
    user: String,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword user show jo --format json")]
pub struct ShowUserArgs {
    /// Username or alias
    user: String,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

pub fn run(command: UserCommand) -> Done {
    match command {
        UserCommand::Add(args) => edit::add(args),
        UserCommand::Show(args) => {
            args.format.print(&args.node.call(ShowUser { user: args.user })?.record, view::show)
        }
        UserCommand::List(args) => list::run(&args),
        UserCommand::Edit(args) => edit::edit(args),
        UserCommand::Disable(args) => edit::set_enabled(&args, false),
        UserCommand::Enable(args) => edit::set_enabled(&args, true),
        UserCommand::Block(args) => block::add(args),
        UserCommand::Unblock(args) => block::remove(args),
        UserCommand::ResetGuesses(args) => guesses::reset(args),
        UserCommand::Connections(args) => connections::list(args),
        UserCommand::Disconnect(args) => connections::disconnect(args),
        UserCommand::Bypass(args) => bypass::run(args),
        UserCommand::Access(args) => access::run(args),
        UserCommand::Exempt(args) => exemption::add(args),
        UserCommand::Unexempt(args) => exemption::remove(args),
        UserCommand::Exemptions(args) => exemption::list(args),
        UserCommand::Pass(args) => access_pass::run(&args),
        UserCommand::Verify(args) => verify::run(&args),
        UserCommand::Moving(args) => moving::run(&args),
        UserCommand::Note(args) => annotation::note(args),
        UserCommand::Hold(args) => annotation::hold(args),
        UserCommand::Release(args) => {
            let user = args.node.call(ReleaseUser { user: args.user })?;
            print_line(&format!("hold released for {}", user.username))
        }
        UserCommand::Match(args) => bulk::show_matches(&args),
        UserCommand::Bulk(args) => bulk::run(args),
        UserCommand::Job(command) => job::run(command),
        UserCommand::Browser(command) => browsers::run(command),
        UserCommand::Entra(command) => entra::run(command),
        UserCommand::Unlink(args) => {
            let user = args.node.call(UnlinkUser { user: args.user })?;
            print_line(&format!(
                "{} converted to a local user (state: {})",
                user.username, user.state
            ))
        }
        UserCommand::Delete(args) => deleted::delete(&args),
        UserCommand::Deleted(args) => deleted::list(args),
        UserCommand::Restore(args) => deleted::restore(args),
        UserCommand::Alias(command) => aliases::run(command),
        UserCommand::History(args) => history::run(&args),
        UserCommand::Pin(args) => pin::run(&args),
        UserCommand::Import(args) => import::run(&args),
        UserCommand::Data(args) => {
            let data =
                args.node.call(ShowPersonalData { user: args.user, query: Default::default() })?;
            print_json(&data)
        }
    }
}
