//! The nodes: how they are, and how to drain, add, replace and remove them.

use std::time::Duration;

use futures::future::join_all;
use serde_json::json;
use watchword_admin::{DrainView, MemberView, NewToken, RemovalView, StatusView, TokenView};

use super::desk::{Desk, View, segment};
use super::overview;
use super::part::{Action, Actions, Card, Cell, Live, Secret, Table, Text, Tone, capital, figure};
use crate::nodes::Problem;
use crate::page::Shown;

/// How long a node may take to say how it is.
const TIMEOUT: Duration = Duration::from_millis(500);
/// How long a join token lasts, in seconds.
const TOKEN_SECONDS: u64 = 3_600;

/// How many nodes may fail, in a sentence.
pub(super) fn tolerance(status: &StatusView) -> String {
    match (status.voters.len(), status.failure_tolerance) {
        (1, _) => "It has one node. With three, sign-ins go on when one fails.".to_owned(),
        (nodes, 0) => format!("It can lose no other of its {nodes} nodes."),
        (nodes, spare) => format!("It can lose {spare} of its {nodes} nodes and keep going."),
    }
}

pub(super) async fn list(desk: Desk) -> Shown {
    let api = desk.api();
    let (status, tokens, mut alerts, table) = futures::try_join!(
        api.get::<StatusView>("/status"),
        api.list::<TokenView>("/members/tokens"),
        overview::alerts(&desk),
        table(&desk, false)
    )?;
    alerts.retain(|alert| alert.kind.is_of_nodes());
    let may_edit = desk.may("nodes.edit");
    let row = |token: &TokenView| {
        let revoke =
            button("Revoke", "revoke").field("token", &token.id).about(&token.id).when(may_edit);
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
        .lead(format!("Node {} has made this page.", status.node))
        .offering(button("Add a node", "token").when(may_admit(&desk)));
    desk.show(
        view.with_all(overview::notices(&desk, &alerts))
            .with(Card::of(Live::new("nodes", table)))
            .with_all(tokens),
    )
}

/// Somebody with a node of their own may do everything there, so only owners let nodes join.
fn may_admit(desk: &Desk) -> bool {
    desk.may("nodes.edit") && desk.may("administrators.edit")
}

fn button(label: &str, act: &str) -> Action {
    Action::post(label, "nodes/act").field("act", act)
}

/// The nodes as the asked one sees them. It answers also while there is no leader.
pub(super) async fn table(desk: &Desk, is_brief: bool) -> Result<Table, Problem> {
    let members: Vec<MemberView> = desk.api().list("/members?known=true").await?;
    let rows = join_all(members.iter().map(async |member| {
        let mut row = summary(member, is_brief);
        if !is_brief {
            row.extend(details(desk, member).await);
        }
        row
    }));
    let columns = ["Node", "State", "Behind", "Clock", "Free disk", "Certificate ends", "Actions"];
    Ok(Table::new(columns.get(..4).filter(|_| is_brief).unwrap_or(&columns), rows.await))
}

fn summary(member: &MemberView, is_brief: bool) -> Vec<Cell> {
    let tone = match &*member.state {
        "ready" | "up" => Tone::Good,
        "down" => Tone::Bad,
        _ => Tone::Warn,
    };
    let role = match &*member.role {
        "leader" => ", leads".to_owned(),
        "voter" | "down" => String::new(),
        role => format!(", {role}"),
    };
    let version = member.version.as_ref().filter(|_| !is_brief);
    let version = version.map(|version| format!(" · version\u{a0}{version}")).unwrap_or_default();
    vec![
        Cell::text(format!("Node {}{role}", member.node))
            .note(format!("{}{version}", member.address)),
        Cell::pill(tone, &member.state)
            .note(member.problem.as_deref().map(capital).unwrap_or_default()),
        Cell::text(member.lag.map(figure).unwrap_or_default()),
        Cell::text(member.clock_offset_ms.map(|ms| format!("{ms:+}\u{a0}ms")).unwrap_or_default()),
    ]
}

async fn details(desk: &Desk, member: &MemberView) -> [Cell; 3] {
    let (api, path, is_up) =
        (desk.api(), format!("/members/{}/status", member.node), member.state != "down");
    let status = match is_up {
        // The column State says why a node does not answer.
        true => tokio::time::timeout(TIMEOUT, api.get::<StatusView>(&path))
            .await
            .ok()
            .and_then(Result::ok),
        false => None,
    };
    let free = status.as_ref().and_then(|status| status.disk_free_bytes);
    let first = status
        .as_ref()
        .and_then(|status| status.certificates.iter().min_by_key(|one| one.expires_ms));
    let node = member.node;
    let button = |label, act| button(label, act).field("node", node.to_string());
    let actions = [
        button("Drain", "drain").when(is_up && member.state != "drained"),
        button("Back into service", "undrain").when(member.state == "drained"),
        button("Make it lead", "transfer").when(member.state == "ready" && member.role == "voter"),
        Action::link("Replace", format!("nodes/remove?node={node}&replace=yes"))
            .when(may_admit(desk)),
        Some(Action::link("Remove", format!("nodes/remove?node={node}"))),
    ];
    let actions = actions.into_iter().flatten().filter(|_| desk.may("nodes.edit"));
    [
        Cell::text(
            free.map(|bytes| format!("{:.1}\u{a0}GB", bytes as f64 / 1e9)).unwrap_or_default(),
        ),
        first.map(|one| Cell::text(&one.expires).note(&one.name)).unwrap_or_default(),
        Cell::actions(actions.map(|action| action.about(format!("node {node}")))),
    ]
}

/// What takes one click, because it can be taken back.
pub(super) async fn act(desk: Desk) -> Shown {
    let (api, form) = (desk.api(), desk.form());
    let news = match form.get("act") {
        "token" => return desk.show(View::new("Add a node").with(joining(&desk, None).await?)),
        "revoke" => {
            api.delete(&format!("/members/tokens/{}", segment(form.get("token")))).await?;
            "The token admits no node any more.".to_owned()
        }
        "transfer" => {
            let node = form.number("node")?;
            api.tell("/transfer", json!({"leader": node})).await?;
            heard(&desk, node, |member| member.role == "leader").await?;
            format!("Node {node} leads.")
        }
        act @ ("drain" | "undrain") => {
            let (node, is_drain) = (form.number("node")?, act == "drain");
            let drained: DrainView = api.post(&format!("/members/{node}/drain"), is_drain).await?;
            heard(&desk, node, |member| (member.state == "drained") == is_drain).await?;
            let warnings =
                drained.warnings().into_iter().map(|warning| format!(" {}.", capital(warning)));
            match is_drain {
                true => format!("Node {node} is out of service.{}", warnings.collect::<String>()),
                false => format!("Node {node} is in service again."),
            }
        }
        _ => return Err(Problem::Refused("There is no such action.".to_owned())),
    };
    desk.done("nodes", &news)
}

/// Waits a moment until this node knows what was done to another. Nodes ask each other once a second,
/// and the next page should not contradict its news.
async fn heard(
    desk: &Desk,
    node: u64,
    is_done: impl Fn(&MemberView) -> bool,
) -> Result<(), Problem> {
    for _ in 0..6 {
        let members: Vec<MemberView> = desk.api().list("/members?known=true").await?;
        if members.iter().any(|member| member.node == node && is_done(member)) {
            break;
        }
        tokio::time::sleep(TIMEOUT).await;
    }
    Ok(())
}

/// Makes a token, and says how a node joins by it. It does not turn to the node that is `leaving`.
async fn joining(desk: &Desk, leaving: Option<u64>) -> Result<Card, Problem> {
    let members: Vec<MemberView> = desk.api().list("/members").await?;
    let door = members
        .iter()
        .filter(|member| Some(member.node) != leaving)
        .min_by_key(|member| member.state != "ready");
    let token: NewToken =
        desk.api().post("/members/tokens", json!({"seconds": TOKEN_SECONDS, "uses": 1})).await?;
    let text = format!(
        "watchword join {} --token {}",
        door.map_or("ADDRESS", |member| &member.address),
        token.token
    );
    let how = format!(
        "Install Watchword on the new host, and run this there with an empty data directory. It works once, until {}.",
        token.expires
    );
    Ok(Card::of(Text::new(how))
        .with(Secret { text })
        .with(Actions::new([Action::link("Back to the nodes", "nodes")])))
}

pub(super) async fn remove(desk: Desk) -> Shown {
    let (node, replaces) = (desk.query.number("node")?, desk.query.has("replace"));
    let verb = if replaces { "Replace" } else { "Remove" };
    let status: StatusView = desk.api().get("/status").await?;
    let next = if replaces {
        " The next page has the command by which another takes its place."
    } else {
        ""
    };
    let what = format!(
        "The node leaves the cluster for ever, and its data is of no use any more.{next} As the cluster is now: {}",
        tolerance(&status)
    );
    desk.ask(desk.warning(format!("{verb} node {node}?"), &what, &format!("{verb} node {node}"), "nodes"), async {
        // The token comes first: the node that makes this page may be the one that leaves.
        let joining = if replaces { Some(joining(&desk, Some(node)).await?) } else { None };
        let removal: RemovalView = desk.api().remove(&format!("/members/{node}")).await?;
        let news = match removal.left {
            true => format!("Node {node} is removed. You can switch it off."),
            false => format!("Node {node} is leaving. Its vote is still needed: let it run until it is gone from the list."),
        };
        match joining {
            Some(joining) => desk.show(View::new(format!("Replace node {node}")).with(Text::notice(Tone::Good, "", news)).with(joining)),
            None => desk.done("nodes", &news),
        }
    })
    .await
}
