//! `clock`: shows the nodes' clocks, and confirms that they are right.

use clap::Args;
use watchword_api::{AcceptTime, ShowClocks};

use crate::cli::terminal::output::{FormatArgs, table};
use crate::cli::{Done, NodeArgs};

#[derive(Args)]
#[command(after_help = "Examples:\n  watchword clock\n  watchword clock --accept\n\n\
                  A node does not trust a clock that is more than a day away from the latest entry in the log, unless \
                  the system says that the clock is synchronised. In that case, correct the clocks. If they are right already, \
                  because the cluster was off for so long or its clocks were wrong before, confirm that on one node: \
                  watchword clock --accept")]
pub(crate) struct ClockArgs {
    /// Confirm that the clocks of the majority are right
    #[arg(long)]
    accept: bool,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

pub(crate) fn run(args: &ClockArgs) -> Done {
    let clocks = match args.accept {
        true => args.node.call(AcceptTime {})?,
        false => args.node.call(ShowClocks {})?,
    };
    args.format.print(&clocks, |clocks| {
        let mut shown = table(&["clock of", "shows"]);
        for clock in &clocks.clocks {
            shown.add_row([format!("node {}", clock.node), clock.time.clone()]);
        }
        for node in &clocks.silent {
            shown.add_row([format!("node {node}"), "no answer".to_owned()]);
        }
        shown.add_row(["latest entry", &clocks.latest_entry]);
        shown.add_row(["problem", clocks.problem.as_deref().unwrap_or("none")]);
        shown
    })
}
