//! `user history`: shows what administrators have done about users.

use std::time::Duration;

use clap::Args;
use watchword_api::{AuditQuery, AuditView, EventQuery, EventView, ListChanges, ListUserEvents};
use watchword_base::output::csv::Cell;

use crate::client::connection::Connection;
use crate::command::monitoring::audit::{follow, ms_ago};
use crate::terminal::output::{CsvArgs, FormatArgs, print_line, print_records, table};
use crate::{Done, NodeArgs};

#[derive(Args)]
#[command(after_help = "Examples:\n  watchword user history jo\n  \
                  watchword user history --since 90d --excel > history.csv\n\n\
                  To view sign-ins and lockouts, run: watchword sign-ins")]
pub struct HistoryArgs {
    /// Show only events for this user
    user: Option<String>,
    /// Show only events within this period, such as 90d
    #[arg(long, value_name = "TIME", value_parser = humantime::parse_duration)]
    since: Option<Duration>,
    /// Stream new events until you press Ctrl-C
    #[arg(long, conflicts_with_all = ["since", "csv", "excel", "format"])]
    follow: bool,
    #[command(flatten)]
    file: CsvArgs,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

pub(crate) fn run(args: &HistoryArgs) -> Done {
    let user = args.user.clone();
    let node = Connection::open(&args.node)?;
    if args.follow {
        let query = AuditQuery { user, limit: Some(100), ..AuditQuery::default() };
        let latest = node.call(ListChanges { query: query.clone() })?;
        latest.items.iter().try_for_each(print_event)?;
        return follow(&node, &query, latest.end, print_event);
    }
    let query = EventQuery { user, since: args.since.map(ms_ago) };
    let events = node.call(ListUserEvents { query })?;
    if let Some(dialect) = args.file.dialect() {
        let row = |EventView { time, username, event, until, by, detail }| {
            let [username, event, by, detail] = [username, event, by, detail].map(Cell::Text);
            [Cell::Time(time), username, event, Cell::Time(until), by, detail]
        };
        let headings = ["time", "username", "event", "until", "by", "detail"];
        return print_records(dialect, headings, events.into_iter().map(row));
    }
    args.format.print(&events, |events| {
        let mut table =
            table(&["TIME", "USER", "EVENT", "UNTIL", "BY", "DETAILS"]).sparing(&["UNTIL", "BY"]);
        for EventView { time, username, event, until, by, detail } in events {
            table.add_row([time, username, event, until, by, detail]);
        }
        table
    })
}

/// Prints a change if it is an event.
fn print_event(change: &AuditView) -> Done {
    let Some(EventView { time, username, event, until, by, detail }) = EventView::of(change) else {
        return Ok(());
    };
    let until = if until.is_empty() { until } else { format!(" until {until}") };
    let detail = if detail.is_empty() { detail } else { format!(": {detail}") };
    print_line(&format!("{time}  {username}  {event}{until} by {by}{detail}"))
}
