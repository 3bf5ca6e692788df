//! `members`, `transfer`, `remove`, `replace`, `drain`: manages the nodes of the cluster.

use std::collections::BTreeSet;
use std::time::Duration;

use clap::{Args, Subcommand, ValueEnum};
use watchword_api::{
    AddJoinToken, DrainMember, DrainThisNode, EditMember, LeaderView, ListMembers, MemberEdit,
    MemberQuery, MemberRole, MemberView, MemberVote, NewNode, RemovalView, RemoveMember,
    ShowStatus, ShowStrandedGateways, TransferLeadership, TransferOwnLeadership, listed,
};
use watchword_base::clock;
use watchword_core::node::{NodeId, is_same_site};

use crate::client::connection::Connection;
use crate::terminal::output::{
    Format, FormatArgs, Listing, print_line, print_lines, print_note, table,
};
use crate::{Done, Failure, NodeArgs, exit_for_wrong_usage};

/// Asks for what the node knows by itself, which works without a leader.
const KNOWN: MemberQuery = MemberQuery { known: true };

/// How long `members edit` waits for a vote to move, and the pause between two looks.
const VOTE_TIMEOUT: Duration = Duration::from_secs(10);
const VOTE_PAUSE: Duration = Duration::from_millis(100);

#[derive(Args)]
#[command(
    args_conflicts_with_subcommands = true,
    after_help = "Examples:\n  watchword members --format json\n  watchword members edit 2 --site Dublin"
)]
pub struct MembersArgs {
    #[command(subcommand)]
    command: Option<MemberCommand>,
    /// Show this node's local view, which is available without a leader but may be out of date
    #[arg(long)]
    known: bool,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Subcommand)]
enum MemberCommand {
    /// Change a node's name, site, voting mode, address or leader priority
    Edit(EditMemberArgs),
}

#[derive(Args)]
#[command(after_help = "Examples:\n  watchword members edit 2 --name dub-1 --site Dublin\n  \
                  watchword members edit dub-1 --vote never\n  \
                  watchword members edit 3 --address node3.example.org:7400")]
struct EditMemberArgs {
    /// Node ID or name
    #[arg(value_name = "ID")]
    member: String,
    #[command(flatten)]
    change: MemberChangeArgs,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[group(required = true, multiple = true)]
struct MemberChangeArgs {
    /// Node name, which can be used instead of the ID in commands; an empty value clears it
    #[arg(long)]
    name: Option<String>,
    /// Site (failure domain) of the node, such as Frankfurt; an empty value clears it
    #[arg(long)]
    site: Option<String>,
    /// Voting mode
    #[arg(long, value_enum)]
    vote: Option<VoteArg>,
    /// Address that other nodes connect to, as HOST:PORT
    #[arg(long)]
    address: Option<String>,
    /// Leader priority, normally 100; the eligible node with the highest priority becomes leader
    #[arg(long)]
    priority: Option<u8>,
}

#[derive(Clone, Copy, ValueEnum)]
enum VoteArg {
    /// The cluster selects voters and distributes them across sites
    Automatic,
    /// Always a voter, even while the node is down
    Always,
    /// Never a voter or the leader
    Never,
}

/// The id of the node that `typed` means. A name is never a number.
pub(super) fn id_of(node: &Connection, typed: &str, query: MemberQuery) -> Result<NodeId, Failure> {
    match typed.parse() {
        Ok(id) => Ok(id),
        Err(_) => Ok(id_by_name(&node.call(ListMembers { query })?, typed)),
    }
}

/// A word that is neither an id nor a name is wrong usage, as it was before nodes had names.
fn id_by_name(members: &[MemberView], typed: &str) -> NodeId {
    // A node that is leaving may have given its name to a new one.
    let Some(meant) = members.iter().rfind(|member| member.is_called(typed)) else {
        let all = listed(members.iter().map(MemberView::label), "and");
        exit_for_wrong_usage(&format!("node {typed} not found; the cluster has {all}"))
    };
    meant.node
}

fn edit(args: &EditMemberArgs) -> Done {
    let (node, change) = (Connection::open(&args.node)?, &args.change);
    let id = id_of(&node, &args.member, KNOWN)?;
    let note = change.site.as_deref().and_then(|site| new_site_note(&node, site));
    let body = MemberEdit {
        name: change.name.clone(),
        site: change.site.clone(),
        vote: change.vote.map(|vote| match vote {
            VoteArg::Automatic => MemberVote::Automatic,
            VoteArg::Always => MemberVote::Always,
            VoteArg::Never => MemberVote::Never,
        }),
        address: change.address.clone(),
        priority: change.priority,
    };
    node.call(EditMember { id, body })?;
    let vote = change.vote.map(|vote| format!("; {}", vote_note(&node, id, vote)));
    let notes = [vote, note].into_iter().flatten().collect::<String>();
    print_line(&format!("node {id} updated{notes}"))
}

/// Waits until the vote has moved, and says whether it has. The change only records the wish: the
/// leader moves the vote afterwards, when that is safe.
fn vote_note(node: &Connection, id: NodeId, vote: VoteArg) -> &'static str {
    let (wanted, done, under_way) = match vote {
        VoteArg::Automatic => {
            return "the node's vote is assigned automatically; to check the result, run \
             `watchword members` in a few seconds";
        }
        VoteArg::Always => (
            true,
            "the node is a voter",
            "the node will become a voter when it is ready and in sync",
        ),
        VoteArg::Never => (
            false,
            "the node is not a voter",
            "the node is still a voter; keep it running until `watchword members` shows its \
             vote as never",
        ),
    };
    let begun = clock::monotonic();
    // The change is made, so the command must not fail because it may not list the nodes.
    while let Ok(members) = node.call(ListMembers { query: KNOWN }) {
        let Some(member) = members.iter().find(|member| member.node == id) else { break };
        if member.votes == wanted {
            return done;
        }
        if clock::monotonic().saturating_sub(begun) > VOTE_TIMEOUT {
            return under_way;
        }
        #[expect(clippy::disallowed_methods, reason = "no operation waits for a vote to move")]
        std::thread::sleep(VOTE_PAUSE);
    }
    "the voting change takes effect as soon as it is safe"
}

/// Points out a site that has no node yet: a slip in its name would look like one more building. A
/// role that may not list the nodes gets no note.
fn new_site_note(node: &Connection, site: &str) -> Option<String> {
    let members = node.call(ListMembers { query: KNOWN }).ok()?;
    let known: BTreeSet<_> = members.iter().filter_map(|member| member.site.as_deref()).collect();
    let is_new = !site.trim().is_empty() && !known.iter().any(|known| is_same_site(known, site));
    (is_new && !known.is_empty())
        .then(|| format!("; {site} is a new site (existing sites: {})", listed(&known, "and")))
}

pub fn members(args: &MembersArgs) -> Done {
    if let Some(MemberCommand::Edit(args)) = &args.command {
        return edit(args);
    }
    let node = Connection::open(&args.node)?;
    let read = |known| node.call(ListMembers { query: MemberQuery { known } });
    let members = match read(args.known) {
        // Programs get the current list or an error. Users also see what this node knows, and the
        // reason.
        Err(Failure(reason)) if args.format.format == Format::Table && !args.known => {
            let members = read(true).map_err(|_| Failure::new(reason.clone()))?;
            print_note(&format!("watchword: {reason}; showing this node's local view"));
            members
        }
        members => members?,
    };
    args.format.print(&members, |members| listing(members))
}

fn listing(members: &[MemberView]) -> Listing {
    let mut table = table(&[
        "NODE",
        "NAME",
        "SITE",
        "ROLE",
        "STATUS",
        "VOTE",
        "ADDRESS",
        "PRIORITY",
        "TERM",
        "LAG",
        "VERSION",
        "CLOCK",
        "LAST CONTACT",
        "ROUND TRIP",
        "JOINED",
        "PROBLEM",
    ])
    .sparing(&[
        "JOINED",
        "VERSION",
        "TERM",
        "PRIORITY",
        "LAG",
        "CLOCK",
        "LAST CONTACT",
        "ROUND TRIP",
        "VOTE",
        "ADDRESS",
    ]);
    for member in members {
        let number = |value: Option<u64>| value.map_or_else(String::new, |v| v.to_string());
        table.add_row([
            member.node.to_string(),
            member.name.clone().unwrap_or_default(),
            member.site.clone().unwrap_or_default(),
            role(member),
            member.state.to_string(),
            vote(member),
            match member.is_outbound_only {
                true => format!("{} (outbound only)", member.address),
                false => member.address.clone(),
            },
            if member.is_witness { String::new() } else { member.priority.to_string() },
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

fn role(member: &MemberView) -> String {
    match (member.is_witness, member.role) {
        (false, role) => role.to_string(),
        (true, MemberRole::Voter | MemberRole::Learner | MemberRole::Down) => "witness".to_owned(),
        (true, role) => format!("witness, {role}"),
    }
}

/// Whether it votes now, and what an administrator has decided.
fn vote(member: &MemberView) -> String {
    match (member.vote, member.votes) {
        (MemberVote::Automatic, true) => "yes",
        (MemberVote::Automatic, false) => "no",
        (MemberVote::Always, true) => "always",
        (MemberVote::Always, false) => "pending",
        (MemberVote::Never, true) => "being removed",
        (MemberVote::Never, false) => "never",
    }
    .to_owned()
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword transfer 2")]
pub struct TransferArgs {
    /// ID or name of the new leader [default: the most suitable voter]
    to: Option<String>,
    #[command(flatten)]
    node: NodeArgs,
}

pub fn transfer(args: &TransferArgs) -> Done {
    let node = Connection::open(&args.node)?;
    let leader = args.to.as_deref().map(|to| id_of(&node, to, KNOWN)).transpose()?;
    let body = LeaderView { leader };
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
pub struct DrainArgs {
    /// Node ID or name [default: this node]
    #[arg(value_name = "ID")]
    member: Option<String>,
    /// Return the node to service
    #[arg(long)]
    undo: bool,
    #[command(flatten)]
    node: NodeArgs,
}

pub fn drain(args: &DrainArgs) -> Done {
    let (node, body) = (Connection::open(&args.node)?, !args.undo);
    let drained = match &args.member {
        Some(member) => node.call(DrainMember { id: id_of(&node, member, KNOWN)?, body })?,
        None => node.call(DrainThisNode { body })?,
    };
    let leader = describe_leader(&LeaderView { leader: drained.leader });
    if args.undo {
        return print_line(&format!("back in service; {leader}"));
    }
    let warnings = drained.warnings().into_iter().map(|warning| format!("\nWARNING: {warning}"));
    let undo = (!drained.others_serve)
        .then(|| "\nTo return the node to service, run: watchword drain --undo".to_owned());
    print_lines(&format!("out of service; {leader}{}", warnings.chain(undo).collect::<String>()))
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword remove 3 --yes")]
pub struct RemoveMemberArgs {
    /// Node ID or name
    #[arg(value_name = "ID")]
    member: String,
    /// Confirm the removal
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    node: NodeArgs,
}

fn describe_removal(node: u64, removal: &RemovalView) -> String {
    if removal.left {
        return format!("node {node} removed");
    }
    format!(
        "node {node} removed, but its vote is still required: if it is running, keep it running \
         until `watchword members` no longer lists it"
    )
}

pub fn remove(args: &RemoveMemberArgs) -> Done {
    let node = Connection::open(&args.node)?;
    // An old list could name the wrong node, and a removal is for ever.
    let id = id_of(&node, &args.member, MemberQuery::default())?;
    check_meant(&node, (id, &args.member), args.yes)?;
    let removal = node.call(RemoveMember { id })?;
    print_line(&describe_removal(id, &removal))?;
    warn_of_removal(&removal)
}

#[derive(Args)]
#[command(after_help = "Example:\n  \
                        watchword replace 3 --yes\n\n\
                        Removes a node that failed or whose disk was wiped, and prints the join \
                        command for its replacement, which can run on the same host or a new \
                        one.")]
pub struct ReplaceArgs {
    /// ID or name of the failed node
    #[arg(value_name = "ID")]
    member: String,
    /// Confirm the removal
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    node: NodeArgs,
}

pub fn replace(args: &ReplaceArgs) -> Done {
    let node = Connection::open(&args.node)?;
    let members = node.call(ListMembers { query: MemberQuery::default() })?;
    let id = args.member.parse().unwrap_or_else(|_| id_by_name(&members, &args.member));
    check_meant(&node, (id, &args.member), args.yes)?;
    let new = match members.iter().find(|member| member.node == id) {
        Some(old) => NewNode::in_place_of(old),
        // The node has left already. To remove it again changes nothing, and tells what it was.
        None => NewNode::in_place_of_removed(&node.call(RemoveMember { id })?, &members),
    };
    // Make the token first. Then the removed node can be replaced even if a later step fails.
    let token = node.call(AddJoinToken { body: new.token(NewNode::REPLACEMENT_SECONDS) })?;
    let removal = node.call(RemoveMember { id })?;
    print_lines(&format!(
        "{}; run the following command on the replacement node before {} (the data directory \
         must be empty):\n\n  {}",
        describe_removal(id, &removal),
        token.expires,
        new.join_command(&members, &token.token),
    ))?;
    warn_of_removal(&removal)
}

fn warn_of_removal(removal: &RemovalView) -> Done {
    let mut warnings = removal
        .lease_warning()
        .map(|it| it.to_string())
        .into_iter()
        .chain(removal.stranded.warning());
    warnings.try_for_each(|warning| print_line(&format!("WARNING: {warning}")))
}

/// Refuses to remove a node without `--yes`.
fn check_meant(node: &Connection, (id, typed): (NodeId, &str), yes: bool) -> Done {
    if yes {
        return Ok(());
    }
    // A role that may not see the nodes gets no advice.
    let leases = node.call(ShowStatus {}).map(|status| status.alone.leases).unwrap_or_default();
    let advice = leases.iter().find(|it| it.deputy == id && it.until.is_some()).map(|lease| {
        format!(
            "; it is the deputy node for {} and cannot release its lease or reconcile its \
             offline sign-ins after removal; if possible, first stop the node while it is \
             connected to the cluster",
            lease.site
        )
    });
    let stranded = node.call(ShowStrandedGateways { id }).ok().and_then(|it| it.warning());
    let advice: String = advice.into_iter().chain(stranded.map(|it| format!("; {it}"))).collect();
    Err(Failure::new(format!(
        "this permanently removes node {typed}{advice}; add --yes to confirm"
    )))
}

fn describe_leader(leader: &LeaderView) -> String {
    leader.leader.map_or("no known leader".to_owned(), |id| format!("node {id} is the leader"))
}
