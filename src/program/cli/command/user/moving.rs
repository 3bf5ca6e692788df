//! `user moving`: shows who has moved from the old MFA server, and who still depends on it.

use clap::Args;
use watchword_api::{MoveQuery, MoveReport, MoveStatus, MovingUser, ShowMove};
use watchword_base::output::csv::Cell;

use crate::cli::terminal::output::{CsvArgs, FormatArgs, print_note, print_records, table};
use crate::cli::terminal::value_parser::words;
use crate::cli::{Done, NodeArgs};

#[derive(Args)]
#[command(after_help = "Examples:\n  watchword user moving\n  \
                  watchword user moving --status waiting --excel > waiting.csv\n\n\
                  To pass logins to the old server: watchword application edit NAME --old-server DIRECTORY --old-server-until DATE")]
pub(crate) struct MovingArgs {
    /// Only users who depend on the old server (waiting), have a method here (moved), or have neither (stranded)
    #[arg(long, value_parser = words::<MoveStatus>(&["waiting", "moved", "stranded"]))]
    status: Option<MoveStatus>,
    /// How many to list at most [default: all]
    #[arg(long)]
    limit: Option<u32>,
    #[command(flatten)]
    file: CsvArgs,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

pub(crate) fn run(args: &MovingArgs) -> Done {
    let query = MoveQuery { status: args.status, limit: args.limit };
    let report = args.node.call(ShowMove { query })?;
    summary(&report).iter().for_each(|line| print_note(line));
    if let Some(dialect) = args.file.dialect() {
        let row = |MovingUser { username, full_name, mail, status, detail, last_login }| {
            let [username, full_name, mail, status, detail] =
                [username, full_name, mail, format!("{status}"), detail].map(Cell::Text);
            [username, full_name, mail, status, Cell::Time(last_login.unwrap_or_default()), detail]
        };
        let headings = ["username", "full_name", "mail", "status", "last_login", "detail"];
        return print_records(dialect, headings, report.users.into_iter().map(row));
    }
    args.format.print(&report, |report| {
        let mut table =
            table(&["USER", "NAME", "STATUS", "LAST LOGIN", "DETAIL"]).sparing(&["NAME"]);
        for user in &report.users {
            let (status, last) =
                (user.status.as_str(), user.last_login.as_deref().unwrap_or_default());
            table.add_row([&*user.username, &*user.full_name, status, last, &*user.detail]);
        }
        table
    })
}

fn summary(report: &MoveReport) -> Vec<String> {
    let MoveReport { moved, waiting, stranded, .. } = report;
    let clients = report.applications.iter().map(|client| {
        let old = &client.old_server;
        format!("client {}: old server {}, {}", client.name, old.directory, old.period())
    });
    let counts = format!("{moved} moved, {waiting} waiting, {stranded} stranded");
    let reading = "this node is still reading the history, so the last logins are missing";
    clients.chain([counts]).chain((!report.is_complete).then(|| reading.to_owned())).collect()
}
