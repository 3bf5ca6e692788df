//! Runs a source, and lists and approves what its runs have found.

use clap::Args;
use watchword_api::{
    AffectedPeople, ApproveLeavers, CallError, LeaverApproval, ListWaitingLeavers, RunSource,
    RunSpec, ShowSource, WaitingLeavers,
};

use super::{SourceArgs, people, source};
use crate::client::connection::Connection;
use crate::client::transport::TransportError;
use crate::terminal::confirm::YesArgs;
use crate::terminal::output::{
    Format, FormatArgs, Listing, counted, print_json, print_line, print_note, table,
};
use crate::{Done, Failure};

#[derive(Args)]
#[command(after_help = "Example:\n  watchword sync run corp\n\n\
    The first sync must be started manually. Later syncs run automatically.\n\
    The exit status is 1 if the sync fails. Pending deprovisioning does not count as a failure.")]
pub struct RunArgs {
    #[command(flatten)]
    target: SourceArgs,
    /// Run a full sync instead of an incremental sync
    #[arg(long)]
    full: bool,
    /// Link local users to directory users with the same username, as in the first sync. Preview with `sync preview
    /// --link`
    #[arg(long)]
    link: bool,
    /// Do not wait for the sync to finish
    #[arg(long)]
    no_wait: bool,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword sync approve corp\n\n\
    The approval applies only to the users and group memberships listed. To keep them, fix the sync\n\
    rules or the directory instead; the next sync removes them from the list.")]
pub struct ApproveArgs {
    #[command(flatten)]
    target: SourceArgs,
    #[command(flatten)]
    yes: YesArgs,
}

pub(super) fn run(RunArgs { target, full, link, no_wait }: RunArgs) -> Done {
    run_with(&target, RunSpec { full, link, relink: false, background: no_wait })
}

pub(super) fn run_with(target: &SourceArgs, body: RunSpec) -> Done {
    let node = Connection::open(&target.node)?;
    let operation = RunSource { name: target.source.clone(), body };
    let source = match node.try_call(operation, node.idempotency_key()) {
        Err(CallError::Transport(TransportError::Broken(_))) => {
            return Err(Failure::new(format!(
                "connection lost while waiting for the sync to finish; to check the result, run: \
                 watchword sync show {}",
                target.source
            )));
        }
        answer => answer.map_err(|error| node.explain(&error))?,
    };
    let (name, result) = (&source.name, source.last_run.as_ref().filter(|_| !body.background));
    match (target.format.format, result) {
        (Format::Json, _) => print_json(&source)?,
        (Format::Table, None) => {
            return print_line(&format!(
                "sync started; to check the result, run: watchword sync show {name}"
            ));
        }
        (Format::Table, Some(result)) => {
            print_line(&result.summary())?;
            if result.failure.is_none() {
                print_line(&result.read)?;
            }
            result.notes.iter().try_for_each(|note| print_line(note))?;
            if result.linked > 0 && !body.relink {
                print_note(&format!("to list linked users, run: watchword sync linked {name}"));
            }
            if source.passed_over > 0 {
                print_note(&format!("to list skipped entries, run: watchword sync skipped {name}"));
            }
        }
    }
    if let Some(failure) = result.and_then(|result| result.failure.as_ref()) {
        return Err(Failure::new(format!("sync failed: {failure}")));
    }
    source::print_next_step(&source, target.format);
    Ok(())
}

pub(super) fn waiting(args: SourceArgs) -> Done {
    let waiting = args.node.call(ListWaitingLeavers { name: args.source })?;
    match args.format.format {
        Format::Json => print_json(&waiting),
        Format::Table => print_waiting(&waiting, args.format),
    }
}

/// Prints a table of the leavers, and one of the memberships.
fn print_waiting(waiting: &WaitingLeavers, format: FormatArgs) -> Done {
    if waiting.groups.is_empty() {
        return print_people(&waiting.leavers, "ENTRY", format);
    }
    if waiting.leavers.count > 0 {
        print_people(&waiting.leavers, "ENTRY", format)?;
        print_line("")?;
    }
    format.print(waiting, listed_members)
}

fn listed_members(waiting: &WaitingLeavers) -> Listing {
    let mut table = table(&["REMOVE FROM GROUP", "USER", "FULL NAME"]).sparing(&["FULL NAME"]);
    for group in &waiting.groups {
        let name = format!("{}{}", group.name, if group.missing { " (missing)" } else { "" });
        let AffectedPeople { count, people } = &group.members;
        for person in people {
            table.add_row([&name, &person.username, &person.full_name]);
        }
        if *count > people.len() {
            table.add_row([name, format!("({} more)", count - people.len()), String::new()]);
        }
    }
    table
}

pub(super) fn approve(ApproveArgs { target, yes }: ApproveArgs) -> Done {
    let SourceArgs { source: name, node, format } = target;
    let node = Connection::open(&node)?;
    let waiting = node.call(ListWaitingLeavers { name: name.clone() })?;
    let leavers = people(waiting.leavers.count);
    let memberships = counted(waiting.membership_count(), "group membership");
    let (question, result) = match (waiting.leavers.count, waiting.membership_count()) {
        (0, 0) => {
            return Err(Failure::new(format!(
                "no users are pending deprovisioning in sync source {name}, and no group \
                 memberships are pending removal"
            )));
        }
        (_, 0) => (format!("Disable {leavers}?"), format!("deprovisioning approved for {leavers}")),
        (0, _) => (format!("Remove {memberships}?"), format!("removal approved for {memberships}")),
        _ => (
            format!("Disable {leavers} and remove {memberships}?"),
            format!("deprovisioning approved for {leavers}; removal approved for {memberships}"),
        ),
    };
    if format.format == Format::Table {
        print_waiting(&waiting, format)?;
        print_line("")?;
    }
    if let Some(advice) =
        source::relink_advice(&node.call(ShowSource { name: name.clone() })?.record)
    {
        print_note(&advice);
    }
    yes.confirm_reversible(&question)?;
    let body = LeaverApproval { version: waiting.version };
    let source = node.call(ApproveLeavers { name, body })?;
    match format.format {
        Format::Json => print_json(&source),
        Format::Table => print_line(&result),
    }
}

/// `detail` is the heading of the last column.
pub(super) fn print_people(all: &AffectedPeople, detail: &str, format: FormatArgs) -> Done {
    format.print(all, |all| listed(all, detail))
}

fn listed(all: &AffectedPeople, detail: &str) -> Listing {
    let mut table = table(&["USER", "FULL NAME", detail]).sparing(&["FULL NAME"]);
    for person in &all.people {
        table.add_row([&person.username, &person.full_name, &person.detail]);
    }
    if all.count > all.people.len() {
        table.add_row([format!("({} more)", all.count - all.people.len()).as_str(), "", ""]);
    }
    table
}
