//! `console-code`: lets a browser read the console of a node that is cut off.

use clap::Args;
use watchword_api::AddConsoleCode;

use crate::client::connection::Connection;
use crate::terminal::output::{Format, FormatArgs, print_json, print_lines};
use crate::{Done, Failure, NodeArgs};

#[derive(Args)]
#[command(after_help = "Example:\n  \
                        watchword console-code\n\n\
                        Console sign-in is unavailable on a node that is disconnected from the \
                        cluster. This code gives read-only access to the node's last known \
                        state, and is valid only on that node.")]
pub struct ConsoleCodeArgs {
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

pub fn run(args: &ConsoleCodeArgs) -> Done {
    let node = Connection::open(&args.node)?;
    if !node.is_local() || args.node.acting_as.is_some() {
        return Err(Failure::new("run this command on the disconnected node, without --as"));
    }
    let made = node.call(AddConsoleCode {})?;
    match args.format.format {
        Format::Json => print_json(&made),
        Format::Table => print_lines(&format!(
            "{}\n\n\
             Open the console on this node directly, not through a load balancer, and enter the \
             code.\n\
             The code gives read-only access to everything an owner can view. It expires at {}, \
             or earlier if the node reconnects or restarts.",
            made.code, made.expires
        )),
    }
}
