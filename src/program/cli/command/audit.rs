//! `audit`: shows who has changed what, and whether the record is whole.

use std::time::Duration;

use clap::{Args, Subcommand};
use serde::Serialize;

use crate::cli::client::connection::Connection;
use crate::cli::terminal::local_time::localised;
use crate::cli::terminal::output::{FormatArgs, inert, print_csv, print_line, table};
use crate::cli::{Done, Failure, NodeArgs};
use watchword_admin::{AuditPage, AuditView, FieldView, IntegrityView};
use watchword_base::clock;
use watchword_delivery::percent_encoded;

/// How long a request waits for the next change.
const WAIT_SECONDS: u64 = 30;
/// Changes in one request.
const PAGE: usize = 1_000;

#[derive(Args)]
#[command(
    args_conflicts_with_subcommands = true,
    after_help = "Examples:\n  watchword audit --since 7d --action client\n  \
                  watchword audit --user jo --csv > changes.csv\n  watchword audit verify"
)]
pub(crate) struct AuditArgs {
    #[command(subcommand)]
    command: Option<AuditCommand>,
    #[command(flatten)]
    filter: FilterArgs,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Subcommand)]
enum AuditCommand {
    /// Check that no login and no change was removed, added or altered on this node
    #[command(after_help = "Example:\n  watchword audit verify")]
    Verify,
}

#[derive(Args)]
struct FilterArgs {
    /// Only what concerns this user
    #[arg(long)]
    user: Option<String>,
    /// Only what this person has done, by the name in the column BY
    #[arg(long, value_name = "NAME")]
    by: Option<String>,
    /// Only actions with this prefix, such as client or user.block
    #[arg(long)]
    action: Option<String>,
    /// Only changes in this period, such as 7d
    #[arg(long, value_name = "TIME", value_parser = humantime::parse_duration)]
    since: Option<Duration>,
    /// How many of the latest changes to show; 100 without --since
    #[arg(long)]
    limit: Option<usize>,
    /// Print new changes as they are made
    #[arg(long, conflicts_with = "csv")]
    follow: bool,
    /// Print comma-separated rows for a spreadsheet
    #[arg(long, conflicts_with = "format")]
    csv: bool,
    #[command(flatten)]
    format: FormatArgs,
}

/// A change as a row.
#[derive(Serialize)]
struct ChangeRow {
    time: String,
    by: String,
    from: String,
    action: String,
    about: String,
    changes: String,
}

pub(crate) fn run(args: &AuditArgs) -> Done {
    match args.command {
        Some(AuditCommand::Verify) => verify(&args.node),
        None => show(&args.filter, &args.node),
    }
}

fn verify(node: &NodeArgs) -> Done {
    let found: IntegrityView = Connection::open(node)?.get("/v1/audit/verify")?;
    if found.missing > 0 {
        print_line(&format!("{} records are still being fetched from other nodes", found.missing))?;
    }
    match found.flaws.as_slice() {
        [] => {
            print_line(&format!("all {} records are as they were written", found.records))?;
            let nodes = found.signed_by.iter().map(ToString::to_string).collect::<Vec<_>>();
            match nodes.is_empty() {
                true => print_line("none of them is signed yet"),
                false => {
                    let (signed, nodes) = (found.signed, nodes.join(", "));
                    print_line(&format!("the first {signed} are signed by the nodes {nodes}"))
                }
            }
        }
        flaws => Err(Failure::new(flaws.join("; "))),
    }
}

fn show(filter: &FilterArgs, node: &NodeArgs) -> Done {
    let since = filter.since.map(|time| clock::now().0.saturating_sub(clock::in_ms(time)));
    let named = [
        ("user", filter.user.clone()),
        ("by", filter.by.clone()),
        ("action", filter.action.clone()),
        ("since", since.map(|since| since.to_string())),
    ];
    let named = named
        .into_iter()
        .filter_map(|(name, value)| Some(format!("&{name}={}", percent_encoded(&value?))));
    let wanted: String = named.collect();
    let mut node = Connection::open(node)?;
    let page: AuditPage = match (filter.limit, filter.since) {
        (None, Some(_)) => all(&mut node, &wanted)?,
        (limit, _) => {
            let limit = limit.unwrap_or(100);
            if limit > PAGE {
                let advice =
                    format!("--limit is {PAGE} at most; --since shows all changes of a time");
                return Err(Failure::new(advice));
            }
            node.get(&format!("/v1/audit?limit={limit}{wanted}"))?
        }
    };
    if filter.csv {
        return print_csv(page.changes.iter().map(line).map(|line| ChangeRow {
            about: inert(line.about),
            // One line for each change, so that other programs can read them line by line.
            changes: inert(line.changes.replace('\n', "; ")),
            ..line
        }));
    }
    filter.format.print(&page.changes, |changes| {
        let mut table = table(&["TIME", "BY", "ACTION", "ABOUT", "CHANGES"]);
        for change in changes {
            let ChangeRow { time, by, action, about, changes, .. } = line(change);
            table.add_row([time, by, action, about, changes]);
        }
        table
    })?;
    if page.missing > 0 {
        eprintln!("this node is still fetching {} records from others", page.missing);
    }
    if !filter.follow {
        return Ok(());
    }
    follow(&mut node, &wanted, page.next, |change| {
        let ChangeRow { time, by, action, about, changes, .. } = line(change);
        let changes = changes.replace('\n', ", ");
        print_line(&localised(&format!("{time}  {by}  {action}  {about}  {changes}")))
    })
}

/// Prints each change from number `next` on as it is made, until Ctrl-C.
pub(crate) fn follow(
    node: &mut Connection,
    wanted: &str,
    mut next: u64,
    print: impl Fn(&AuditView) -> Done,
) -> Done {
    loop {
        let more =
            format!("/v1/audit?limit={PAGE}&from={next}&wait_seconds={WAIT_SECONDS}{wanted}");
        let page: AuditPage = node.get(&more)?;
        page.changes.iter().try_for_each(&print)?;
        next = page.next;
    }
}

/// Requests all pages, and joins them.
fn all(node: &mut Connection, wanted: &str) -> Result<AuditPage, Failure> {
    let mut whole: AuditPage = node.get(&format!("/v1/audit?from=0&limit={PAGE}{wanted}"))?;
    let mut is_full = whole.changes.len() == PAGE;
    while is_full {
        let next = whole.next;
        let page: AuditPage = node.get(&format!("/v1/audit?from={next}&limit={PAGE}{wanted}"))?;
        is_full = page.changes.len() == PAGE;
        whole.changes.extend(page.changes);
        (whole.next, whole.missing) = (page.next, page.missing);
    }
    Ok(whole)
}

fn line(change: &AuditView) -> ChangeRow {
    let value = |value: &Option<String>| value.clone().unwrap_or_else(|| "-".to_owned());
    let field = |FieldView { field, before, after }: &FieldView| match before {
        None => format!("{field}: {}", value(after)),
        Some(_) => format!("{field}: {} -> {}", value(before), value(after)),
    };
    let AuditView { time, by, from, action, about, fields, .. } = change.clone();
    let changes =
        fields.iter().filter(|field| field.tells()).map(field).collect::<Vec<_>>().join("\n");
    ChangeRow { time, by, from, action, about, changes }
}
