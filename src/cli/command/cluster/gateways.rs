//! `gateway …`: which nodes each RADIUS gateway uses, and the disconnects that are not done.

use clap::{Args, Subcommand};
use watchword_api::{
    ApproveDisconnects, DisconnectReview, DismissDisconnects, ForgetGateway, GatewayQuery,
    GatewaysView, ListDisconnects, ListGateways, quoted,
};

use crate::client::connection::Connection;
use crate::command::users::user::connections;
use crate::terminal::confirm::YesArgs;
use crate::terminal::output::{FormatArgs, Listing, counted, print_line, print_note, table};
use crate::{Done, Failure, NodeArgs};

#[derive(Subcommand)]
pub enum GatewayCommand {
    /// List gateways with their last request at each site or node
    List(ListArgs),
    /// Remove a retired or reconfigured gateway from the list
    Forget(ForgetArgs),
    /// List disconnects that await approval, are in progress or failed
    Disconnects(DisconnectsArgs),
    /// Approve a mass disconnect
    #[command(after_help = "Example:\n  watchword gateway approve vpn")]
    Approve(ReviewArgs),
    /// Dismiss a mass disconnect, so that its users stay connected
    #[command(after_help = "Example:\n  watchword gateway dismiss vpn")]
    Dismiss(ReviewArgs),
}

#[derive(Args)]
#[command(
    after_help = "Examples:\n  watchword gateway list\n  watchword gateway list --application vpn"
)]
pub struct ListArgs {
    /// Show only the gateways of this application
    #[arg(long, value_name = "NAME")]
    application: Option<String>,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword gateway forget vpn 10.0.0.21")]
pub struct ForgetArgs {
    /// Application name
    application: String,
    /// IP address of the gateway
    address: String,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword gateway disconnects")]
pub struct DisconnectsArgs {
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
pub struct ReviewArgs {
    /// Application name
    application: String,
    #[command(flatten)]
    yes: YesArgs,
    #[command(flatten)]
    node: NodeArgs,
}

pub fn run(command: GatewayCommand) -> Done {
    match command {
        GatewayCommand::List(args) => list(args),
        GatewayCommand::Forget(ForgetArgs { application, address, node }) => {
            node.call(ForgetGateway { application, address: address.clone() })?;
            print_line(&format!(
                "gateway {address} removed; it is listed again when it sends a request"
            ))
        }
        GatewayCommand::Disconnects(args) => disconnects(&args),
        GatewayCommand::Approve(args) => {
            let node = Connection::open(&args.node)?;
            let (body, users) = review(&node, &args, "Disconnect")?;
            node.call(ApproveDisconnects { body })?;
            print_line(&format!("disconnecting {users}"))
        }
        GatewayCommand::Dismiss(args) => {
            let node = Connection::open(&args.node)?;
            let (body, users) = review(&node, &args, "Dismiss the disconnect of")?;
            node.call(DismissDisconnects { body })?;
            print_line(&format!("disconnect of {users} dismissed"))
        }
    }
}

fn list(args: ListArgs) -> Done {
    let listed =
        args.node.call(ListGateways { query: GatewayQuery { application: args.application } })?;
    args.format.print(&listed, coverage)?;
    listed.risks.iter().for_each(|risk| print_note(&risk.warning()));
    if listed.is_full {
        print_note("too many gateways: new ones are not recorded until others are removed");
    }
    Ok(())
}

fn coverage(listed: &GatewaysView) -> Listing {
    let domains = listed.domains.iter().map(|domain| domain.name.as_str());
    let mut table = table(
        &["APPLICATION", "GATEWAY"]
            .into_iter()
            .chain(domains)
            .chain(["LAST DRILL"])
            .collect::<Vec<_>>(),
    );
    for gateway in &listed.gateways {
        let address =
            format!("{}{}", gateway.address, if gateway.is_shared { " (shared)" } else { "" });
        let seen = listed
            .domains
            .iter()
            .map(|it| gateway.seen_in(it).map_or("never", |it| &it.time).to_owned());
        let drill = gateway.last_drill.as_ref().map_or_else(
            || "not tested".to_owned(),
            |it| format!("{} (drill {})", it.label(), it.drill),
        );
        table
            .add_row([gateway.application.clone(), address].into_iter().chain(seen).chain([drill]));
    }
    table
}

fn disconnects(args: &DisconnectsArgs) -> Done {
    let listed = args.node.call(ListDisconnects {})?;
    args.format.print(&listed, |listed| connections::listing(&listed.connections))?;
    if listed.total > listed.connections.len() {
        print_note(&format!(
            "showing {} of {} connections",
            listed.connections.len(),
            listed.total
        ));
    }
    for waiting in &listed.waiting {
        let application = quoted(&waiting.application);
        print_note(&format!(
            "disconnecting {} requires approval; run: watchword gateway approve {application}",
            counted(waiting.users, "user")
        ));
    }
    Ok(())
}

/// Asks whether to `verb` the users who wait. Returns the review, and those users in words.
fn review(
    node: &Connection,
    args: &ReviewArgs,
    verb: &str,
) -> Result<(DisconnectReview, String), Failure> {
    let application = args.application.clone();
    let listed = node.call(ListDisconnects {})?;
    let waiting = listed.waiting.iter().find(|waiting| waiting.application == application);
    let waiting = waiting.ok_or_else(|| {
        let others = listed.waiting.iter().map(|it| format!("{:?}", it.application));
        Failure::new(if listed.waiting.is_empty() {
            "no disconnects await approval".to_owned()
        } else {
            let others = watchword_api::listed(others, "and");
            format!("no disconnects await approval at {application:?}, only at {others}")
        })
    })?;
    let users = counted(waiting.users, "user");
    args.yes.confirm(|| Ok(format!("{verb} {users} at {application}?")))?;
    Ok((DisconnectReview { application, version: listed.version }, users))
}
