//! `gateway …`: which nodes and secret each RADIUS gateway uses, blocks, and the disconnects that are not done.

use clap::{Args, Subcommand};
use watchword_api::{
    ApproveDisconnects, BlockGateway, DisconnectReview, DismissDisconnects, FaultDomain,
    ForgetGateway, GATEWAY_BLOCK_ADVICE, GatewayQuery, GatewaySecret, GatewayView, GatewaysView,
    ListDisconnects, ListGateways, UnblockGateway, quoted,
};

use crate::client::connection::Connection;
use crate::command::users::user::connections;
use crate::terminal::confirm::YesArgs;
use crate::terminal::output::{FormatArgs, Listing, counted, print_line, print_note, table};
use crate::terminal::value_parser::words;
use crate::{Done, Failure, NodeArgs};

#[derive(Subcommand)]
pub enum GatewayCommand {
    /// List gateways with their name, secret and last request at each site or node
    List(ListArgs),
    /// Drop all requests from one IP address of an application
    #[command(after_help = "Example:\n  watchword gateway block switches 10.0.0.17")]
    Block(GatewayArgs),
    /// Accept the requests of a blocked gateway again
    #[command(after_help = "Example:\n  watchword gateway unblock switches 10.0.0.17")]
    Unblock(GatewayArgs),
    /// Remove a retired or reconfigured gateway from the list
    #[command(after_help = "Example:\n  watchword gateway forget vpn 10.0.0.21")]
    Forget(GatewayArgs),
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
    /// Show only gateways whose name contains this text, or that have this IP address
    #[arg(long, value_name = "TEXT")]
    search: Option<String>,
    /// Show only gateways with this shared secret; unknown means no request since the rotation
    #[arg(long, value_parser = words::<GatewaySecret>(&["current", "previous", "unknown", "invalid"]))]
    secret: Option<GatewaySecret>,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
pub struct GatewayArgs {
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
        GatewayCommand::Block(GatewayArgs { application, address, node }) => {
            node.call(BlockGateway { application: application.clone(), address: address.clone() })?;
            print_line(&format!("gateway {address} of {application} blocked"))?;
            print_note(GATEWAY_BLOCK_ADVICE);
            print_note(&format!(
                "to replace a shared secret, run: watchword application secret {} --revoke-now",
                quoted(&application)
            ));
            Ok(())
        }
        GatewayCommand::Unblock(GatewayArgs { application, address, node }) => {
            let news = format!("gateway {address} of {application} unblocked");
            node.call(UnblockGateway { application, address })?;
            print_line(&news)
        }
        GatewayCommand::Forget(GatewayArgs { application, address, node }) => {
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
    let query =
        GatewayQuery { application: args.application, search: args.search, secret: args.secret };
    let listed = args.node.call(ListGateways { query })?;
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
            .chain(["LAST DRILL", "NAME", "SECRET", "STATUS"])
            .collect::<Vec<_>>(),
    );
    for gateway in &listed.gateways {
        let address =
            format!("{}{}", gateway.address, if gateway.is_shared { " (shared)" } else { "" });
        let seen = listed.domains.iter().map(|domain| last_request(gateway, domain));
        let drill = gateway.last_drill.as_ref().map_or_else(
            || "not tested".to_owned(),
            |it| format!("{} (drill {})", it.label(), it.drill),
        );
        let name = gateway.name.clone().unwrap_or_default();
        let secret = gateway.secret.map_or("", GatewaySecret::as_str).to_owned();
        let status = match &gateway.fault {
            Some(fault) => format!("{} since {}", fault.code, fault.since),
            None if gateway.is_blocked => "blocked".to_owned(),
            None => "allowed".to_owned(),
        };
        let first = [gateway.application.clone(), address];
        table.add_row(first.into_iter().chain(seen).chain([drill, name, secret, status]));
    }
    table
}

fn last_request(gateway: &GatewayView, domain: &FaultDomain) -> String {
    match gateway.seen_in(domain) {
        Some(sighting) => sighting.time.clone(),
        None if gateway.can_reach(domain) => format!("via {}", gateway.via.join(", ")),
        None => "never".to_owned(),
    }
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
