//! `user moving`: shows who has moved from the old MFA server, and who still depends on it.

use clap::Args;
use watchword_api::{MoveQuery, MoveReport, MoveStatus, MovingUser, ShowMove};
use watchword_base::output::csv::Cell;

use crate::terminal::output::{CsvArgs, FormatArgs, print_note, print_records, table};
use crate::terminal::value_parser::words;
use crate::{Done, NodeArgs};

#[derive(Args)]
#[command(after_help = "Examples:\n  watchword user moving\n  \
                  watchword user moving --status waiting --excel > waiting.csv\n\n\
                  To forward sign-ins to the legacy MFA server, run:\n  \
                  watchword application edit NAME --old-server DIRECTORY --old-server-until DATE")]
pub struct MovingArgs {
    /// Filter by status: waiting (still uses the legacy MFA server), moved (has a Watchword method) or stranded (has no
    /// method and is not forwarded to the legacy MFA server)
    #[arg(long, value_parser = words::<MoveStatus>(&["waiting", "moved", "stranded"]))]
    status: Option<MoveStatus>,
    /// Maximum number of users to list [default: all]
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
            table(&["USER", "NAME", "STATUS", "LAST SIGN-IN", "DETAILS"]).sparing(&["NAME"]);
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
        format!(
            "application {}: legacy MFA server {}, {}",
            client.name,
            old.directory,
            old.period()
        )
    });
    let counts = format!("{moved} moved, {waiting} waiting, {stranded} stranded");
    let reading =
        "this node is still loading the sign-in log, so last sign-in times are not available yet";
    clients.chain([counts]).chain((!report.is_complete).then(|| reading.to_owned())).collect()
}
