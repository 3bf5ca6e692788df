//! `clock`: shows the nodes' clocks, and confirms that they are right.

use clap::Args;
use watchword_api::{AcceptTime, ShowClocks};

use crate::client::connection::Connection;
use crate::terminal::confirm::YesArgs;
use crate::terminal::output::{FormatArgs, print_note, table};
use crate::{Done, NodeArgs};

#[derive(Args)]
#[command(after_help = "Examples:\n  \
                        watchword clock\n  \
                        watchword clock --accept\n\n\
                        A node's clock is not trusted if it differs from the latest log entry \
                        by more than a day, unless the operating system reports it as \
                        synchronised. In that case, correct the system time. If the time is \
                        already correct (for example, after a long shutdown or an earlier clock \
                        error), run this command on any node: watchword clock --accept")]
pub struct ClockArgs {
    /// Confirm that the clocks on a majority of nodes are correct
    #[arg(long)]
    accept: bool,
    #[command(flatten)]
    yes: YesArgs,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

pub fn run(args: &ClockArgs) -> Done {
    let node = Connection::open(&args.node)?;
    let mut clocks = node.call(ShowClocks {})?;
    if let Some(warning) = &clocks.warning {
        print_note(&format!("warning: {warning}"));
        if args.accept {
            args.yes.confirm_reversible("Accept this time?")?;
        }
    }
    if args.accept {
        clocks = node.call(AcceptTime {})?;
    }
    args.format.print(&clocks, |clocks| {
        let mut shown = table(&["CLOCK", "TIME"]);
        for clock in &clocks.clocks {
            shown.add_row([format!("node {}", clock.node), clock.time.clone()]);
        }
        for node in &clocks.silent {
            shown.add_row([format!("node {node}"), "not responding".to_owned()]);
        }
        shown.add_row(["latest log entry", &clocks.latest_entry]);
        shown.add_row(["problem", clocks.problem.as_deref().unwrap_or("none on this node")]);
        shown
    })
}
