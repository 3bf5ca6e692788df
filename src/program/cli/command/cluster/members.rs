//! `members`, `transfer`, `remove`, `replace`, `drain`: manages the nodes of the cluster.

use clap::{Args, Subcommand};
use watchword_api::{
    AddJoinToken, DrainMember, DrainThisNode, EditMember, LeaderView, ListMembers, MemberEdit,
    MemberQuery, MemberRole, MemberView, RemovalView, RemoveMember, TokenSpec, TransferLeadership,
    TransferOwnLeadership,
};

use crate::cli::client::connection::Connection;
use crate::cli::terminal::output::{
    Format, FormatArgs, Listing, print_line, print_lines, print_note, table,
};
use crate::cli::{Done, Failure, NodeArgs};

#[derive(Args)]
#[command(
    args_conflicts_with_subcommands = true,
    after_help = "Examples:\n  watchword members --format json\n  watchword members edit 2 --priority 200"
)]
pub(crate) struct MembersArgs {
    #[command(subcommand)]
    command: Option<MemberCommand>,
    /// Show what this node knows by itself: it works without a leader, but may be old
    #[arg(long)]
    known: bool,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Subcommand)]
enum MemberCommand {
    /// Change a node's address, or its priority as leader
    Edit(EditMemberArgs),
}

#[derive(Args)]
#[command(after_help = "Examples:\n  watchword members edit 2 --priority 200\n  \
                  watchword members edit 3 --address node3.example.org:7400")]
struct EditMemberArgs {
    /// The node's id
    id: u64,
    /// Where the other nodes reach it: host and port
    #[arg(long, required_unless_present = "priority")]
    address: Option<String>,
    /// Of the nodes that can lead, the one with the highest priority leads; 100 is usual
    #[arg(long)]
    priority: Option<u8>,
    #[command(flatten)]
    node: NodeArgs,
}

pub(crate) fn members(args: &MembersArgs) -> Done {
    if let Some(MemberCommand::Edit(args)) = &args.command {
        let edit = MemberEdit {
            address: args.address.clone(),
            priority: args.priority,
            ..MemberEdit::default()
        };
        args.node.call(EditMember { id: args.id, body: edit })?;
        return print_line(&format!("node {} is changed", args.id));
    }
    let node = Connection::open(&args.node)?;
    let read = |known| node.call(ListMembers { query: MemberQuery { known } });
    let members = match read(args.known) {
        // Programs get the current list or an error. Users also see what this node knows, and the
        // reason.
        Err(Failure(reason)) if args.format.format == Format::Table && !args.known => {
            let members = read(true).map_err(|_| Failure::new(reason.clone()))?;
            print_note(&format!("watchword: {reason}; this is what the node knows by itself"));
            members
        }
        members => members?,
    };
    args.format.print(&members, |members| listing(members))
}

fn listing(members: &[MemberView]) -> Listing {
    let mut table = table(&[
        "NODE",
        "ROLE",
        "STATE",
        "ADDRESS",
        "PRIORITY",
        "TERM",
        "LAG",
        "VERSION",
        "CLOCK",
        "LAST CONTACT",
        "ROUND TRIP",
        "ADMITTED",
        "PROBLEM",
    ])
    .sparing(&[
        "ADMITTED",
        "VERSION",
        "TERM",
        "PRIORITY",
        "LAG",
        "CLOCK",
        "LAST CONTACT",
        "ROUND TRIP",
    ]);
    for member in members {
        let number = |value: Option<u64>| value.map_or_else(String::new, |v| v.to_string());
        table.add_row([
            member.node.to_string(),
            member.role.to_string(),
            member.state.to_string(),
            member.address.clone(),
            member.priority.to_string(),
            number(member.term),
            number(member.lag),
            member.version.clone().unwrap_or_default(),
            member.clock_offset_ms.map_or_else(String::new, |ms| format!("{ms:+} ms")),
            member.last_contact_ms.map_or("never".to_owned(), |ms| format!("{ms} ms ago")),
            member.round_trip_ms.map_or_else(String::new, |ms| format!("{ms} ms")),
            member.admitted.clone(),
            member.problem.clone().unwrap_or_default(),
        ]);
    }
    table
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword transfer 2")]
pub(crate) struct TransferArgs {
    /// The new leader's id [default: the node with the highest priority; of several, the most advanced]
    to: Option<u64>,
    #[command(flatten)]
    node: NodeArgs,
}

pub(crate) fn transfer(args: &TransferArgs) -> Done {
    let (node, body) = (Connection::open(&args.node)?, LeaderView { leader: args.to });
    // On a node's host, the command concerns that node. From elsewhere, it concerns the leader.
    let leader = match node.is_local() {
        true => node.call(TransferOwnLeadership { body })?,
        false => node.call(TransferLeadership { body })?,
    };
    print_line(&describe_leader(&leader))
}

#[derive(Args)]
#[command(
    after_help = "Examples:\n  watchword drain          before maintenance\n  watchword drain --undo   afterwards"
)]
pub(crate) struct DrainArgs {
    /// The id of another node than this one
    id: Option<u64>,
    /// Put the node back into service
    #[arg(long)]
    undo: bool,
    #[command(flatten)]
    node: NodeArgs,
}

pub(crate) fn drain(args: &DrainArgs) -> Done {
    let drained = match args.id {
        Some(id) => args.node.call(DrainMember { id, body: !args.undo })?,
        None => args.node.call(DrainThisNode { body: !args.undo })?,
    };
    let leader = describe_leader(&LeaderView { leader: drained.leader });
    if args.undo {
        return print_line(&format!("in service again; {leader}"));
    }
    let warnings = drained.warnings().into_iter().map(|warning| format!("\nWARNING: {warning}"));
    print_lines(&format!("out of service; {leader}{}", warnings.collect::<String>()))
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword remove 3 --yes")]
pub(crate) struct RemoveMemberArgs {
    /// The node's id
    id: u64,
    /// Confirm the removal
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    node: NodeArgs,
}

fn describe_removal(node: u64, removal: RemovalView) -> String {
    if removal.left {
        return format!("node {node} is removed");
    }
    format!(
        "node {node} is removed, but its vote is still needed: if it runs, keep it running until `watchword \
         members` no longer shows it"
    )
}

pub(crate) fn remove(args: &RemoveMemberArgs) -> Done {
    check_meant(args.id, args.yes)?;
    let removal = args.node.call(RemoveMember { id: args.id })?;
    print_line(&describe_removal(args.id, removal))
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword replace 3 --yes\n\n\
                  This removes a node that is lost, or whose disk was wiped, and prints the command by which \
                  another node takes its place, on the same host or a new one.")]
pub(crate) struct ReplaceArgs {
    /// The id of the lost node
    id: u64,
    /// Confirm the removal
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    node: NodeArgs,
}

pub(crate) fn replace(args: &ReplaceArgs) -> Done {
    check_meant(args.id, args.yes)?;
    let node = Connection::open(&args.node)?;
    let members = node.call(ListMembers { query: MemberQuery::default() })?;
    // Make the token first. Then the removed node can be replaced even if a later step fails.
    let spec = TokenSpec { seconds: REPLACEMENT_SECONDS, uses: 1, witness: false };
    let token = node.call(AddJoinToken { body: spec })?;
    let removal = node.call(RemoveMember { id: args.id })?;
    let other =
        members.iter().find(|member| member.node != args.id && member.role == MemberRole::Leader);
    let other = other.or_else(|| members.iter().find(|member| member.node != args.id));
    let address = other.map_or("ADDRESS", |member| &*member.address);
    print_lines(&format!(
        "{}; until {}, another may take its place, with an empty data directory:\n\n  \
         watchword join {address} --token {} --config FILE",
        describe_removal(args.id, removal),
        token.expires,
        token.token
    ))
}

/// Refuses to remove a node without `--yes`.
fn check_meant(node: u64, yes: bool) -> Done {
    let refused = format!("this removes node {node} for ever; add --yes to do it");
    if yes { Ok(()) } else { Err(Failure::new(refused)) }
}

/// How long the token for the replacement is valid, in seconds.
const REPLACEMENT_SECONDS: u64 = 24 * 3600;

fn describe_leader(leader: &LeaderView) -> String {
    leader.leader.map_or("no leader is known".to_owned(), |id| format!("node {id} leads"))
}
