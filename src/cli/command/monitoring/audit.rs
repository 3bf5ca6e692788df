//! `audit`: shows who has changed what, and whether the record is whole.

use std::time::Duration;

use clap::Args;
use watchword_api::{
    AuditQuery, AuditView, FieldView, IntegrityView, ListChanges, PAGE_MAX, Records, VerifyHistory,
    WAIT_SECONDS_MAX,
};
use watchword_base::clock;
use watchword_base::output::csv::Cell;
use watchword_base::output::escaped;
use watchword_core::time::Timestamp;

use crate::client::connection::Connection;
use crate::terminal::local_time::localised;
use crate::terminal::output::{
    CsvArgs, FormatArgs, notes_reach_terminal, print_line, print_note, print_records, table,
};
use crate::{Done, Failure, NodeArgs};

#[derive(Args)]
pub struct FilterArgs {
    /// Filter by target user
    #[arg(long)]
    user: Option<String>,
    /// Filter by initiator: a name in the INITIATED BY column, or a current username
    #[arg(long, value_name = "NAME")]
    by: Option<String>,
    /// Filter by action prefix, such as client or user.block
    #[arg(long)]
    action: Option<String>,
    /// Filter by text in the ticket number or justification
    #[arg(long, value_name = "TEXT")]
    with_ticket: Option<String>,
    /// Show only changes in this period, such as 7d
    #[arg(long, value_name = "TIME", value_parser = humantime::parse_duration)]
    since: Option<Duration>,
    /// Show only changes that were lost in disaster recovery or by a reverted node; run this on a
    /// node that stopped because of it
    #[arg(long, conflicts_with = "follow")]
    lost: bool,
    /// Number of recent changes to show [default: 100, or all with --since or --lost]
    #[arg(long)]
    limit: Option<usize>,
    /// Stream new changes until you press Ctrl-C
    #[arg(long, conflicts_with_all = ["csv", "excel"])]
    follow: bool,
    #[command(flatten)]
    file: CsvArgs,
    #[command(flatten)]
    format: FormatArgs,
}

/// A change as a row.
struct ChangeRow {
    time: String,
    by: String,
    from: String,
    action: String,
    about: String,
    changes: Vec<String>,
}

pub fn verify(node: &NodeArgs) -> Done {
    let found = node.call(VerifyHistory {})?;
    if found.missing > 0 {
        print_line(&format!("{} records are still being fetched from other nodes", found.missing))?;
    }
    match found.flaws.as_slice() {
        [] => {
            let IntegrityView { records, erased, unproved, proved_from, .. } = found;
            match records.saturating_sub(unproved) {
                all if all == records => {
                    print_line(&format!("all {records} records are intact"))?;
                }
                proved => {
                    print_line(&format!("{proved} of {records} records are intact"))?;
                    print_line(&format!(
                        "the remaining {unproved}, all before record {proved_from}, cannot be \
                         verified because release 0.1.0 erased records in that part of the log"
                    ))?;
                }
            }
            if erased > 0 {
                print_line(&format!("erased: {erased}"))?;
            }
            let nodes = found.signed_by.iter().map(ToString::to_string).collect::<Vec<_>>();
            match nodes.is_empty() {
                true => print_line("no records are signed yet"),
                false => {
                    let (signed, nodes) = (found.signed, nodes.join(", "));
                    print_line(&format!("the first {signed} records are signed by nodes {nodes}"))
                }
            }
        }
        flaws => Err(Failure::new(flaws.join("; "))),
    }
}

pub fn show(filter: &FilterArgs, node: &NodeArgs) -> Done {
    let query = AuditQuery {
        user: filter.user.clone(),
        by: filter.by.clone(),
        action: filter.action.clone(),
        ticket: filter.with_ticket.clone(),
        since: filter.since.map(ms_ago),
        lost: filter.lost.then_some(true),
        ..AuditQuery::default()
    };
    if filter.with_ticket.is_none() {
        note_ticket(node);
    }
    let node = Connection::open(node)?;
    let read = |from, limit| {
        node.call(ListChanges { query: AuditQuery { from, limit: Some(limit), ..query.clone() } })
    };
    let page = match (filter.limit, filter.since.is_some() || filter.lost) {
        (None, true) => all_records(|from| read(Some(from), PAGE_MAX))?,
        (Some(limit), _) if limit > PAGE_MAX => {
            return Err(Failure::new(format!(
                "--limit cannot exceed {PAGE_MAX}; use --since to show all changes in a period"
            )));
        }
        (limit, _) => read(None, limit.unwrap_or(100))?,
    };
    print(&page.items, filter.file, filter.format)?;
    note_start("audit log", &page, query.since);
    if page.missing > 0 {
        print_note(&format!(
            "this node is still fetching {} records from other nodes",
            page.missing
        ));
    }
    if !filter.follow {
        return Ok(());
    }
    follow(&node, &query, page.end, |change| {
        let ChangeRow { time, by, action, about, changes, .. } = line(change);
        let changes = changes.join(", ");
        print_line(&format!("{time}  {by}  {action}  {about}  {changes}"))
    })
}

pub fn print(changes: &[AuditView], file: CsvArgs, format: FormatArgs) -> Done {
    if let Some(dialect) = file.dialect() {
        let row = |change: &AuditView| {
            let ChangeRow { time, by, from, action, about, changes } = line(change);
            let [by, from, action, about, changes, initiator] =
                [by, from, action, about, changes.join("; "), change.initiator()].map(Cell::Text);
            [Cell::Time(time), by, from, action, about, changes, initiator]
        };
        let headings = ["time", "by", "from", "action", "about", "changes", "initiator"];
        return print_records(dialect, headings, changes.iter().map(row));
    }
    format.print(&changes, |changes| {
        let mut table = table(&["TIME", "INITIATED BY", "ACTION", "TARGET", "CHANGES"]);
        for change in *changes {
            let ChangeRow { time, action, about, changes, .. } = line(change);
            let changes: Vec<_> = changes.iter().map(|change| escaped(change)).collect();
            table.add_tall_row([time, change.initiator(), action, about, changes.join("\n")]);
        }
        table
    })
}

/// Prints each change from number `next` on as it is made, until Ctrl-C.
pub(crate) fn follow(
    node: &Connection,
    query: &AuditQuery,
    mut next: u64,
    print: impl Fn(&AuditView) -> Done,
) -> Done {
    loop {
        let query = AuditQuery {
            from: Some(next),
            limit: Some(PAGE_MAX),
            wait_seconds: Some(WAIT_SECONDS_MAX),
            ..query.clone()
        };
        let page = node.call(ListChanges { query })?;
        page.items.iter().try_for_each(&print)?;
        next = page.end;
    }
}

/// Keeps a list from being taken for the records of a ticket.
pub(super) fn note_ticket(node: &NodeArgs) {
    if node.ticket.as_deref().is_some_and(|ticket| !ticket.is_empty()) {
        print_note(
            "--ticket does not filter this list; for a ticket's changes, run: watchword audit \
             --with-ticket TEXT",
        );
    }
}

/// Says where a log begins, if the caller has asked for earlier records or has got none.
pub(super) fn note_start<T>(log: &str, page: &Records<T>, since: Option<u64>) {
    let Some(start) = &page.complete_since else { return };
    let asks_for_earlier = since.is_some_and(|since| clock::rfc3339(Timestamp(since)) < *start);
    if asks_for_earlier || page.items.is_empty() && notes_reach_terminal() {
        print_note(&localised(&format!("the {log} has no data before {start}")));
    }
}

/// Joins all pages. `read` returns the page that begins at a number.
pub(crate) fn all_records<T>(
    read: impl Fn(u64) -> Result<Records<T>, Failure>,
) -> Result<Records<T>, Failure> {
    let mut whole = read(0)?;
    while let Some(from) = whole.next {
        let page = read(from)?;
        whole.items.extend(page.items);
        whole = Records { items: whole.items, ..page };
    }
    Ok(whole)
}

/// The time so long ago, in milliseconds since 1970.
pub fn ms_ago(time: Duration) -> u64 {
    clock::now().0.saturating_sub(clock::in_ms(time))
}

fn line(change: &AuditView) -> ChangeRow {
    let AuditView { time, by, from, action, about, fields, .. } = change.clone();
    let changes = fields.iter().filter(|field| field.tells()).map(FieldView::summary).collect();
    ChangeRow { time, by, from, action, about, changes }
}
