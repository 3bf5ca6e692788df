//! `console-code`: lets a browser read the console of a node that is cut off.

use clap::Args;
use watchword_api::AddConsoleCode;

use crate::cli::client::connection::Connection;
use crate::cli::terminal::output::{Format, FormatArgs, print_json, print_lines};
use crate::cli::{Done, Failure, NodeArgs};

#[derive(Args)]
#[command(after_help = "Example:\n  watchword console-code\n\n\
                  Nobody can sign in at a node that is cut off from the majority. With this code, its console \
                  shows the last state that the node knew. Nothing can be changed with it, and no other node takes it.")]
pub(crate) struct ConsoleCodeArgs {
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

pub(crate) fn run(args: &ConsoleCodeArgs) -> Done {
    let node = Connection::open(&args.node)?;
    if !node.is_local() || args.node.acting_as.is_some() {
        return Err(Failure::new("run this on the host of the node that is cut off, without --as"));
    }
    let made = node.call(AddConsoleCode {})?;
    match args.format.format {
        Format::Json => print_json(&made),
        Format::Table => print_lines(&format!(
            "{}\n\nOpen the console at this node's own address, not through a load balancer, and enter the code.\n\
             It shows all that an owner may see. It ends when the node is in contact again or restarts, at the latest at {}.",
            made.code, made.expires
        )),
    }
}
