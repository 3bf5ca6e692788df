//! The nodes: how they are, and how to drain, add, replace and remove them.

use std::time::Duration;

use axum::routing::{get, post};
use futures::future::join_all;
use watchword_api::{
    AddJoinToken, DrainMember, LeaderView, ListJoinTokens, ListMembers, MemberQuery, MemberRole,
    MemberState, MemberView, RemoveJoinToken, RemoveMember, ShowNode, ShowStatus, StatusView,
    TokenSpec, TokenView, TransferLeadership,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{
    Action, Actions, Card, Cell, Live, ProgressBar, SecretBox, Stack, Table, Text, Tone, View,
    capital, figure,
};
use crate::console::overview;
use crate::console::request::ConsoleRequest;
use crate::console::route::{Route, get_or_post};

/// How long a node may take to say how it is, besides the round trips.
const TIMEOUT: Duration = Duration::from_millis(500);
/// How long a join token lasts, in seconds.
const TOKEN_SECONDS: u64 = 3_600;

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new("/nodes", ListMembers::NEEDS, get(list)).with_alerts(),
        Route::new("/nodes/act", DrainMember::NEEDS, post(act)),
        Route::new("/nodes/remove", RemoveMember::NEEDS, get_or_post(remove)),
    ]
}

/// How many nodes may fail, in a sentence.
pub(super) fn tolerance(status: &StatusView) -> String {
    match (status.voters.len(), status.failure_tolerance) {
        (1, _) => "It has one node. With three, sign-ins go on when one fails.".to_owned(),
        (nodes, 0) => format!("It can lose no other of its {nodes} nodes."),
        (nodes, spare) => format!("It can lose {spare} of its {nodes} nodes and keep going."),
    }
}

async fn list(cx: ConsoleRequest) -> PageResult {
    let (status, tokens, mut alerts, table) = futures::try_join!(
        cx.call(ShowStatus {}),
        cx.call(ListJoinTokens {}),
        overview::alerts(&cx),
        table(&cx, false)
    )?;
    alerts.retain(|alert| alert.kind.is_of_nodes());
    let may_revoke = cx.may::<RemoveJoinToken>();
    let row = |token: &TokenView| {
        let revoke =
            button("Revoke", "revoke").field("token", &token.id).about(&token.id).when(may_revoke);
        vec![
            Cell::text(&token.id),
            Cell::text(&token.expires),
            Cell::number(token.uses_left.into()),
            Cell::actions(revoke),
        ]
    };
    let tokens = (!tokens.is_empty()).then(|| {
        Card::new("Join tokens")
            .with(Table::new(&["Id", "Ends", "Uses left", "Actions"], tokens.iter().map(row)))
    });
    let view = View::new("Nodes")
        .lead(tolerance(&status))
        .offering(button("Add a node", "token").when(cx.may::<AddJoinToken>()));
    cx.show(
        view.with_all(overview::notices(&cx, &alerts))
            .with(Card::of(Live::new("nodes", table)))
            .with_all(tokens),
    )
}

fn button(label: &str, act: &str) -> Action {
    Action::post(label, "nodes/act").field("act", act)
}

/// The nodes as the asked one sees them. It answers also while there is no leader.
pub(super) async fn table(cx: &ConsoleRequest, is_brief: bool) -> Result<Stack, PageError> {
    let members = cx.call(ListMembers { query: MemberQuery { known: true } }).await?;
    let statuses =
        join_all(members.iter().map(async |member| status_of(cx, member, is_brief).await)).await;
    let rows = members.iter().zip(&statuses).map(|(member, status)| {
        let mut row = summary(member, is_brief);
        if !is_brief {
            row.extend(details(cx, member, status.as_ref()));
        }
        row
    });
    let columns = [
        "Node",
        "State",
        "Behind",
        "Clock",
        "Round trip",
        "Free disk",
        "Certificate ends",
        "Actions",
    ];
    let table = Table::new(columns.get(..4).filter(|_| is_brief).unwrap_or(&columns), rows);
    if is_brief {
        return Ok(Stack::default().with(table));
    }
    // A node that joins cannot be asked yet, but the sender knows how far it is.
    let transfers: Vec<_> = statuses.iter().flatten().flat_map(|it| &it.transfers).collect();
    let bars = members.iter().filter_map(|member| {
        let incoming = transfers.iter().filter(|transfer| transfer.to == member.node);
        let transfer = incoming.min_by_key(|it| it.stalled_seconds)?;
        let label = capital(&transfer.summary).replace(" %", "\u{a0}%");
        Some(ProgressBar { label, percent: transfer.percent })
    });
    // Behind a load balancer, each update of the page may come from another node.
    let here = cx.call(ShowStatus {}).await?.node;
    let origin = Text::quiet(format!("Clocks and round trips are measured from node {here}."));
    Ok(Stack::default().with_all(bars).with(table).with(origin))
}

fn summary(member: &MemberView, is_brief: bool) -> Vec<Cell> {
    let tone = match member.state {
        MemberState::Ready | MemberState::Up => Tone::Good,
        MemberState::Down => Tone::Bad,
        MemberState::NotReady | MemberState::Drained => Tone::Warn,
    };
    let role = match member.role {
        MemberRole::Leader => ", leads".to_owned(),
        MemberRole::Voter | MemberRole::Down => String::new(),
        role @ (MemberRole::Learner | MemberRole::Joining | MemberRole::Leaving) => {
            format!(", {role}")
        }
    };
    let version = member.version.as_ref().filter(|_| !is_brief);
    let version = version.map(|version| format!(" · version\u{a0}{version}")).unwrap_or_default();
    vec![
        Cell::text(format!("Node {}{role}", member.node))
            .note(format!("{}{version}", member.address)),
        Cell::pill(tone, member.state.as_str())
            .note(member.problem.as_deref().map(capital).unwrap_or_default()),
        Cell::text(member.lag.map(figure).unwrap_or_default()),
        Cell::text(member.clock_offset_ms.map(|ms| format!("{ms:+}\u{a0}ms")).unwrap_or_default()),
    ]
}

async fn status_of(cx: &ConsoleRequest, member: &MemberView, is_brief: bool) -> Option<StatusView> {
    // The column State says why a node does not answer.
    if is_brief || member.state == MemberState::Down {
        return None;
    }
    let timeout = TIMEOUT + Duration::from_millis(member.round_trip_ms.unwrap_or(0)) * 4;
    tokio::time::timeout(timeout, cx.call(ShowNode { id: member.node })).await.ok()?.ok()
}

fn details(cx: &ConsoleRequest, member: &MemberView, status: Option<&StatusView>) -> [Cell; 4] {
    let is_up = member.state != MemberState::Down;
    let free = status.and_then(|status| status.disk_free_bytes);
    let first =
        status.and_then(|status| status.certificates.iter().min_by_key(|one| one.expires_ms));
    let node = member.node;
    let button = |label, act| button(label, act).field("node", node.to_string());
    let actions = [
        button("Drain", "drain").when(is_up && member.state != MemberState::Drained),
        button("Back into service", "undrain").when(member.state == MemberState::Drained),
        button("Make it lead", "transfer")
            .when(member.state == MemberState::Ready && member.role == MemberRole::Voter),
        Action::link("Replace", format!("nodes/remove?node={node}&replace=yes"))
            .when(cx.may::<AddJoinToken>()),
        Some(Action::link("Remove", format!("nodes/remove?node={node}"))),
    ];
    let actions = actions.into_iter().flatten().filter(|_| cx.may::<DrainMember>());
    [
        Cell::text(member.round_trip_ms.map(|ms| format!("{ms}\u{a0}ms")).unwrap_or_default()),
        Cell::text(
            free.map(|bytes| format!("{:.1}\u{a0}GB", bytes as f64 / 1e9)).unwrap_or_default(),
        ),
        first.map(|one| Cell::text(&one.expires).note(&one.name)).unwrap_or_default(),
        Cell::actions(actions.map(|action| action.about(format!("node {node}")))),
    ]
}

/// What takes one click, because it can be taken back.
async fn act(cx: ConsoleRequest) -> PageResult {
    let form = cx.form();
    let news = match form.get("act") {
        "token" => {
            return cx.show(View::new("Add a node").with(joining(&cx, None).await?));
        }
        "revoke" => {
            cx.call(RemoveJoinToken { id: form.get("token").into() }).await?;
            "The token admits no node any more.".to_owned()
        }
        "transfer" => {
            let node = form.number("node")?;
            cx.call(TransferLeadership { body: LeaderView { leader: Some(node) } }).await?;
            wait_until_seen(&cx, node, |member| member.role == MemberRole::Leader).await?;
            format!("Node {node} leads.")
        }
        act @ ("drain" | "undrain") => {
            let (node, is_drain) = (form.number("node")?, act == "drain");
            let drained = cx.call(DrainMember { id: node, body: is_drain }).await?;
            wait_until_seen(&cx, node, |member| (member.state == MemberState::Drained) == is_drain)
                .await?;
            let warnings =
                drained.warnings().into_iter().map(|warning| format!(" {}.", capital(warning)));
            match is_drain {
                true => format!("Node {node} is out of service.{}", warnings.collect::<String>()),
                false => format!("Node {node} is in service again."),
            }
        }
        _ => return Err(PageError::Refused("There is no such action.".to_owned())),
    };
    cx.done("nodes", &news)
}

/// Waits a moment until this node knows what was done to another. Nodes ask each other once a
/// second, and the next page should not contradict its news.
async fn wait_until_seen(
    cx: &ConsoleRequest,
    node: u64,
    is_done: impl Fn(&MemberView) -> bool,
) -> Result<(), PageError> {
    for _ in 0..6 {
        let members = cx.call(ListMembers { query: MemberQuery { known: true } }).await?;
        if members.iter().any(|member| member.node == node && is_done(member)) {
            break;
        }
        tokio::time::sleep(TIMEOUT).await;
    }
    Ok(())
}

/// Makes a token, and says how a node joins by it. It does not turn to the node that is `leaving`.
async fn joining(cx: &ConsoleRequest, leaving: Option<u64>) -> Result<Card, PageError> {
    let members = cx.call(ListMembers { query: MemberQuery::default() }).await?;
    let contact = members
        .iter()
        .filter(|member| Some(member.node) != leaving)
        .min_by_key(|member| member.state != MemberState::Ready);
    let token = cx
        .call(AddJoinToken { body: TokenSpec { seconds: TOKEN_SECONDS, uses: 1, witness: false } })
        .await?;
    let text = format!(
        "watchword join {} --token {}",
        contact.map_or("ADDRESS", |member| &member.address),
        token.token
    );
    let how = format!(
        "Install Watchword on the new host, and run this there with an empty data directory. It works once, until {}.",
        token.expires
    );
    Ok(Card::of(Text::new(how))
        .with(SecretBox { text })
        .with(Actions::new([Action::link("Back to the nodes", "nodes")])))
}

async fn remove(cx: ConsoleRequest) -> PageResult {
    let (node, replaces) = (cx.query.number("node")?, cx.query.has("replace"));
    let verb = if replaces { "Replace" } else { "Remove" };
    let status = cx.call(ShowStatus {}).await?;
    let next = if replaces {
        " The next page has the command by which another takes its place."
    } else {
        ""
    };
    let what = format!(
        "The node leaves the cluster for ever, and its data is of no use any more.{next} As the cluster is now: {}",
        tolerance(&status)
    );
    let button = format!("{verb} node {node}");
    cx.ask(cx.warning(format!("{button}?"), &what, &button, "nodes"), async {
        // The token comes first: the node that makes this page may be the one that leaves.
        let joining = if replaces { Some(joining(&cx, Some(node)).await?) } else { None };
        let news = match cx.call(RemoveMember { id: node }).await?.left {
            true => format!("Node {node} is removed. You can switch it off."),
            false => format!(
                "Node {node} is leaving. Its vote is still needed: let it run until it is gone \
                 from the list."
            ),
        };
        let Some(joining) = joining else { return cx.done("nodes", &news) };
        let view = View::new(format!("Replace node {node}"));
        cx.show(view.with(Text::notice(Tone::Good, "", news)).with(joining))
    })
    .await
}
