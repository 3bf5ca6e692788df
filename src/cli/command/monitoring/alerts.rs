//! `alert …`: shows what needs attention, and tests the ways by which alerts go out.

use clap::{Args, Subcommand};
use watchword_api::{DismissFraudReport, ListAlerts, TestAlerts};

use crate::terminal::output::{print_line, table};
use crate::{Done, Failure, ListArgs, NodeArgs};

#[derive(Subcommand)]
pub enum AlertCommand {
    /// List active alerts
    #[command(after_help = "Example:\n  watchword alert list --format json")]
    List(ListArgs),
    /// Send a test alert to all alert recipients and webhooks
    Test(TestAlertsArgs),
    /// Dismiss a user's fraud report alert; does not unblock the user
    Dismiss(DismissArgs),
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword alert dismiss jo")]
pub struct DismissArgs {
    /// User who submitted the fraud report
    user: String,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword alert test")]
pub struct TestAlertsArgs {
    #[command(flatten)]
    node: NodeArgs,
}

pub fn run(command: AlertCommand) -> Done {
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
                failed => Err(Failure::new(format!(
                    "delivery failed for {failed} of {} recipients",
                    reports.len()
                ))),
            }
        }
    }
}
