//! `user bulk` and `user match`: work on many users at once.

use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use clap::Args;
use watchword_api::{
    BulkAction, BulkOptions, BulkSpec, MatchUsers, NameList, PrepareBulkAction, UserMatches,
};

use super::filter::FilterArgs;
use super::job::{self, JobRun};
use super::new_groups::NewGroups;
use crate::client::connection::Connection;
use crate::terminal::confirm::YesArgs;
use crate::terminal::input::read_text;
use crate::terminal::output::{FormatArgs, counted, print_note};
use crate::terminal::value_parser::words;
use crate::{Done, Failure, NodeArgs};

static ACTIONS: LazyLock<[&str; BulkAction::ALL.len()]> =
    LazyLock::new(|| BulkAction::ALL.map(BulkAction::as_str));

#[derive(Args)]
#[command(
    after_help = "Examples:\n  watchword user bulk block --file names.txt --reason 'HR-1234'\n  \
    watchword user bulk remove-methods --method text --unused-days 180 --dry-run\n\n\
    Select users by name, with --file, with filters or with --all. With remove-methods, --method and \
    --unused-days also select the methods.\n\
    The users who would be skipped are listed first. If any were skipped, the exit status is 1."
)]
pub struct BulkArgs {
    /// Action to apply
    #[arg(value_parser = words::<BulkAction>(ACTIONS.as_slice()))]
    action: BulkAction,
    /// Usernames or aliases
    users: Vec<String>,
    /// File with one username, email address or full name per line
    #[arg(long, conflicts_with = "users")]
    file: Option<PathBuf>,
    /// Apply to all users
    #[arg(long, conflicts_with_all = ["users", "file"])]
    all: bool,
    #[command(flatten)]
    filter: FilterArgs,
    /// Group for join and leave
    #[arg(long, value_name = "GROUP")]
    target_group: Option<String>,
    /// Reason for block, unblock, bypass, hold and exempt, or the text of a note
    #[arg(long, visible_alias = "text")]
    reason: Option<String>,
    /// Last day for set-end-date, exempt and block, as YYYY-MM-DD, or `never`; for exempt, also a duration, such
    /// as 2h [default for block: never, or the block.days setting]
    #[arg(long, value_name = "DATE")]
    until: Option<String>,
    /// Application for exempt and unexempt
    #[arg(long)]
    application: Option<String>,
    /// Limit remove-methods to methods that a campaign replaces or retires
    #[arg(long)]
    outdated: bool,
    /// Let remove-methods remove a user's last method
    #[arg(long)]
    including_last: bool,
    /// Preview the result without making changes
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    yes: YesArgs,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword user match names.txt\n\n\
    The file can also be a table, or the recipients of an email. Without a header, the first column names the user. \
    If a line matches nobody or could mean several users, the exit status is 1.")]
pub struct MatchArgs {
    /// File with one username, email address or full name per line
    file: PathBuf,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

pub(super) fn show_matches(args: &MatchArgs) -> Done {
    let found = matches(&Connection::open(&args.node)?, &args.file)?;
    args.format.print(&found, |found| super::view::listed(&found.users))?;
    check_matched(&found)
}

fn matches(node: &Connection, file: &Path) -> Result<UserMatches, Failure> {
    let lines = read_text(file)?.lines().map(str::to_owned).collect();
    node.call(MatchUsers { body: NameList { lines } })
}

fn check_matched(found: &UserMatches) -> Done {
    for title in &found.titles {
        print_note(&format!("skipped the title: {title}"));
    }
    for line in &found.unmatched {
        print_note(&format!("line {}: {}: {}", line.line, line.text, line.reason));
    }
    // A line of recipients can be named several times.
    match found.unmatched.chunk_by(|one, next| one.line == next.line).count() {
        0 => Ok(()),
        count => Err(Failure::new(format!("{} not matched", counted(count, "line")))),
    }
}

pub(super) fn run(args: BulkArgs) -> Done {
    let node = Connection::open(&args.node)?;
    let removes_methods = args.action == BulkAction::RemoveMethods;
    let is_named = args.file.is_some() || !args.users.is_empty();
    if !is_named && !args.all && args.filter.is_empty() {
        return Err(Failure::new("select users by name, with --file, with a filter or with --all"));
    }
    if is_named && args.filter.selects_users(removes_methods) {
        return Err(Failure::new("select users either by name or with filters, not both"));
    }
    let mut users = args.users;
    if let Some(file) = &args.file {
        let found = matches(&node, file)?;
        check_matched(&found)
            .map_err(|_| Failure::new("no changes were made: correct these lines first"))?;
        users = found.users.into_iter().map(|user| user.username).collect();
        if users.is_empty() {
            return Err(Failure::new(format!("{} names no users", file.display())));
        }
    }
    let options = BulkOptions {
        reason: args.reason,
        until: args.until,
        application: args.application,
        method: args.filter.method.filter(|_| removes_methods),
        unused_days: args.filter.unused_days.filter(|_| removes_methods),
        outdated: args.outdated,
        including_last: args.including_last,
    };
    let filter = (!is_named).then(|| args.filter.filter());
    let target = args.target_group.as_slice();
    let created = NewGroups::among(&node, target);
    if args.action != BulkAction::Join {
        created.refuse()?;
    }
    let selecting = filter.as_ref().and_then(|it| it.group.clone());
    NewGroups::among(&node, selecting.as_slice()).refuse()?;
    let body = BulkSpec { action: args.action, group: args.target_group, users, filter, options };
    let prepared = node.call(PrepareBulkAction { body })?;
    let run = JobRun { node: &node, format: args.format, is_dry_run: args.dry_run };
    job::carry_out(&run, prepared, |count| {
        created.announce();
        args.yes.confirm_reversible(&format!(
            "Apply {} to {}?",
            args.action,
            counted(count, "user")
        ))
    })
}
