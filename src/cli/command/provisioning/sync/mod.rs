//! `sync …`: sources of people, their rules and their runs.

mod change;
pub(super) mod limits;
mod link;
mod namesakes;
mod relink;
mod rule;
mod run;
mod source;

use clap::{Args, Subcommand};
use watchword_api::{ListLinked, ListPassedOver, ListSources, ShowSource};

use crate::terminal::output::FormatArgs;
use crate::{Done, ListArgs, NodeArgs};

#[derive(Subcommand)]
pub enum SyncCommand {
    /// Add a directory as a sync source
    Add(source::AddSourceArgs),
    /// List sync sources and their status
    #[command(after_help = "Example:\n  watchword sync list")]
    List(ListArgs),
    /// Show a sync source, its rules and its last sync
    #[command(after_help = "Example:\n  watchword sync show corp")]
    Show(SourceArgs),
    /// Edit a sync source
    Edit(source::EditSourceArgs),
    /// Manage sync rules, which select users and assign their settings
    #[command(subcommand)]
    Rule(rule::RuleCommand),
    /// Preview which users a sync would add, update or disable
    Preview(change::PreviewArgs),
    /// Sync now and show the result
    Run(run::RunArgs),
    /// List skipped directory entries and why they were skipped
    #[command(after_help = "Example:\n  watchword sync skipped corp")]
    #[command(name = "skipped")]
    PassedOver(SourceArgs),
    /// List existing users that were linked by matching username
    #[command(after_help = "Example:\n  watchword sync linked corp")]
    Linked(SourceArgs),
    /// Confirm or reject that existing users are the same as users in the source
    Link(link::LinkArgs),
    /// List users pending deprovisioning and group memberships pending removal
    #[command(after_help = "Example:\n  watchword sync waiting corp")]
    Waiting(SourceArgs),
    /// Approve pending deprovisioning and group membership removals
    Approve(run::ApproveArgs),
    /// Link deprovisioned users to re-created directory entries, so they keep their methods
    Relink(relink::RelinkArgs),
    /// List or rename directory entries whose usernames are already in use
    Namesakes(namesakes::NamesakeArgs),
    /// Pause a sync source
    #[command(after_help = "Example:\n  watchword sync pause corp")]
    Pause(SourceArgs),
    /// Resume a paused sync source
    #[command(after_help = "Example:\n  watchword sync resume corp")]
    Resume(SourceArgs),
    /// Remove a sync source and keep its users as local users
    Remove(source::RemoveSourceArgs),
}

// The options of a command that is about one source.
#[derive(Args)]
pub struct SourceArgs {
    /// Sync source name
    source: String,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

pub fn run(command: SyncCommand) -> Done {
    match command {
        SyncCommand::Add(args) => source::add(args),
        SyncCommand::List(args) => {
            args.format.print(&args.node.call(ListSources {})?, |all| source::listed(all))
        }
        SyncCommand::Show(args) => {
            source::print(&args.node.call(ShowSource { name: args.source })?.record, args.format)
        }
        SyncCommand::Edit(args) => source::edit(args),
        SyncCommand::Rule(command) => rule::run(command),
        SyncCommand::Preview(args) => change::preview(args),
        SyncCommand::Run(args) => run::run(args),
        SyncCommand::PassedOver(args) => {
            let all = args.node.call(ListPassedOver { name: args.source })?;
            run::print_people(&all, "REASON", args.format)
        }
        SyncCommand::Linked(args) => {
            let all = args.node.call(ListLinked { name: args.source })?;
            run::print_people(&all, "ENTRY", args.format)
        }
        SyncCommand::Link(args) => link::link(args),
        SyncCommand::Waiting(args) => run::waiting(args),
        SyncCommand::Approve(args) => run::approve(args),
        SyncCommand::Relink(args) => relink::relink(args),
        SyncCommand::Namesakes(args) => namesakes::resolve(args),
        SyncCommand::Pause(args) => source::set_paused(args, true),
        SyncCommand::Resume(args) => source::set_paused(args, false),
        SyncCommand::Remove(args) => source::remove(args),
    }
}

/// Formats a count: `1 user`, `2 users`.
fn people(count: usize) -> String {
    if count == 1 { "1 user".to_owned() } else { format!("{count} users") }
}
