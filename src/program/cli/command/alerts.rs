//! `alert …`: shows what needs attention, and tests the ways by which alerts go out.

use clap::{Args, Subcommand};
use watchword_api::{DismissFraudReport, ListAlerts, TestAlerts};

use crate::cli::terminal::output::{print_line, table};
use crate::cli::{Done, Failure, ListArgs, NodeArgs};

#[derive(Subcommand)]
pub(crate) enum AlertCommand {
    /// List what needs attention now
    #[command(after_help = "Example:\n  watchword alert list --format json")]
    List(ListArgs),
    /// Send a test alert to every mail address and webhook that gets alerts
    Test(TestAlertsArgs),
    /// Dismiss the alert about a user's fraud report. A blocked user stays blocked
    Dismiss(DismissArgs),
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword alert dismiss jo")]
pub(crate) struct DismissArgs {
    /// The user who reported the fraud
    user: String,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword alert test")]
pub(crate) struct TestAlertsArgs {
    #[command(flatten)]
    node: NodeArgs,
}

pub(crate) fn run(command: AlertCommand) -> Done {
    match command {
        AlertCommand::List(args) => {
            let alerts = args.node.call(ListAlerts {})?;
            args.format.print(&alerts, |alerts| {
                let mut table = table(&["ALERT", "SUBJECT", "DETAILS"]);
                for alert in alerts {
                    table.add_row([alert.title(), &alert.subject, &alert.text_with_command()]);
                }
                table
            })
        }
        AlertCommand::Dismiss(DismissArgs { user, node }) => {
            node.call(DismissFraudReport { user: user.clone() })?;
            print_line(&format!("fraud report from {user} dismissed"))
        }
        AlertCommand::Test(args) => {
            let reports = args.node.call(TestAlerts {})?;
            reports.iter().try_for_each(|report| print_line(&report.detail))?;
            match reports.iter().filter(|report| !report.delivered).count() {
                0 => Ok(()),
                failed => {
                    Err(Failure::new(format!("{failed} of {} did not get it", reports.len())))
                }
            }
        }
    }
}
