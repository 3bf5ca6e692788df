//! `user connections` and `user disconnect`: a user's sessions at gateways.

use std::time::Duration;

use clap::Args;
use watchword_api::{ConnectionStatus, ConnectionView, DisconnectUser, ListConnections};

use crate::client::connection::Connection;
use crate::terminal::output::{FormatArgs, Listing, print_note, table};
use crate::{Done, NodeArgs};

/// How often `user disconnect` looks for the gateways' answers, and the pause before each look.
const LOOKS_MAX: usize = 20;
const PAUSE: Duration = Duration::from_millis(250);

#[derive(Args)]
pub struct ConnectionArgs {
    /// Username or alias
    user: String,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

pub(super) fn list(args: ConnectionArgs) -> Done {
    print(&args.node.call(ListConnections { user: args.user })?, args.format)
}

pub(super) fn disconnect(args: ConnectionArgs) -> Done {
    let node = Connection::open(&args.node)?;
    let mut connections = node.call(DisconnectUser { user: args.user.clone() })?;
    let is_pending =
        |all: &[ConnectionView]| all.iter().any(|it| it.status == ConnectionStatus::Disconnecting);
    for _ in 0..LOOKS_MAX {
        if !is_pending(&connections) {
            break;
        }
        #[expect(clippy::disallowed_methods, reason = "no operation waits for a gateway")]
        std::thread::sleep(PAUSE);
        connections = node.call(ListConnections { user: args.user.clone() })?;
    }
    print(&connections, args.format)?;
    if is_pending(&connections) {
        print_note("a gateway has not responded yet; the nodes keep retrying");
    }
    Ok(())
}

pub(crate) fn listing(connections: &[ConnectionView]) -> Listing {
    let mut table =
        table(&["USER", "APPLICATION", "GATEWAY", "FROM", "SIGNED IN", "STATUS", "NOTE"])
            .sparing(&["FROM", "SIGNED IN"]);
    table.add_rows(connections.iter().map(|connection| {
        [
            connection.user.clone().unwrap_or_else(|| "(deleted)".to_owned()),
            connection.application.clone(),
            connection.gateway.clone(),
            connection.remote.clone(),
            connection.since.clone(),
            connection.status.label().to_owned(),
            connection.note(),
        ]
    }));
    table
}

fn print(connections: &[ConnectionView], format: FormatArgs) -> Done {
    format.print(&connections, |all| listing(all))?;
    if connections.is_empty() {
        print_note("connections are recorded only for applications that use --disconnect");
    }
    Ok(())
}
