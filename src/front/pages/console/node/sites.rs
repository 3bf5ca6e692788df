//! The page of all sites: which losses the cluster survives, and how each node is.

use std::cmp::Reverse;
use std::time::Duration;

use askama::Template;
use watchword_api::{
    AddJoinToken, AlertKind, EditMember, EditSettings, LeaseState, LeasesView, ListJoinTokens,
    MemberRole, MemberState, MemberView, RemoveJoinToken, ShowStatus, SiteAdviceKind, SiteView,
    SurvivalView, TokenView, listed,
};
use watchword_base::clock::in_words;
use watchword_sign_in::{PageError, PageResult};

use super::{
    alone, button, clock, duties, members, milliseconds, name_cell, page_of, problem, state_pill,
    status_of, title, tolerance, transfers,
};
use crate::console::component::{
    Action, Card, Cell, Live, Stack, Table, Text, Tone, View, capital, counted, figure, sentence,
};
use crate::console::shared::request::ConsoleRequest;
use crate::console::{alerts, gateway};

/// Of more nodes than these, the overview shows only the voters and those with a problem.
const TABLE_ROWS_MAX: usize = 7;

/// A card for each site.
#[derive(Template)]
#[template(path = "console/sites.html")]
struct SiteCards {
    /// The heading of the page. It says what the cards show, so the script keeps it up to date, too.
    heading: String,
    sites: Vec<SiteCard>,
}

struct SiteCard {
    title: String,
    note: String,
    /// The name, the state and the problem of each node.
    nodes: Vec<(Cell, Cell, String)>,
}

pub(super) async fn show(cx: ConsoleRequest) -> PageResult {
    let (tokens, mut alerts, (heading, part)) =
        futures::try_join!(cx.call(ListJoinTokens {}), alerts::current(&cx), live_part(&cx))?;
    // The live part says the rest, and stops saying it when it is over.
    alerts.retain(|alert| matches!(alert.kind, AlertKind::Certificate | AlertKind::Disk));
    let actions = [
        Some(Action::link("Capacity", "nodes/headroom")),
        Some(Action::link("Upgrade and key rotation", "nodes/maintenance")),
        Action::link("Preferred site", "nodes/preferred").when(cx.may::<EditSettings>()),
        Action::link("Add node", "nodes/add").first().when(cx.may::<AddJoinToken>()),
    ];
    let view = View::new(heading).offering(actions.into_iter().flatten());
    cx.show(
        view.with(gateway::tabs("nodes"))
            .with_all(alerts::notices(&cx, &alerts))
            .with(Live::new("nodes", part))
            .with_all((!tokens.is_empty()).then(|| token_card(&cx, &tokens))),
    )
}

/// The heading of the page, and all on it that follows the nodes.
pub(in crate::console) async fn live_part(
    cx: &ConsoleRequest,
) -> Result<(String, Stack), PageError> {
    let (status, members) = futures::try_join!(cx.call(ShowStatus {}), members(cx))?;
    let Some(survival) = &status.survival else {
        let text = Text::new("Status information for other nodes is not available yet.");
        return Ok(("Cluster".to_owned(), Stack::default().with(text)));
    };
    // The leader sends snapshots and the log, so no other node need be asked each second.
    let leader = match members.iter().find(|member| member.role == MemberRole::Leader) {
        Some(leader) => status_of(cx, leader).await,
        None => None,
    };
    let own = status.alone.leases.iter().find(|lease| lease.state == LeaseState::Alone);
    let heading = match own {
        Some(lease) => format!("{} is in offline mode", lease.site),
        None if survival.has_sites() || !survival.has_quorum => {
            capital(&survival.summary("sign-ins"))
        }
        None => "Cluster".to_owned(),
    };
    let mut sites: Vec<_> = survival.sites.iter().collect();
    sites.sort_by_key(|site| Reverse((site.is_preferred, site.votes, site.has_full_node)));
    let cards = sites.iter().map(|site| card(site, &members, own.map(|it| it.deputy))).collect();
    let what_if = survival.has_sites() && survival.has_quorum;
    let part = Stack::default()
        .with_all(survival.has_quorum.then(|| Text::quiet(tolerance(&status))))
        .with_all(silent_sites(survival).filter(|_| own.is_none()))
        .with_all(alone::notices(cx, &status.alone))
        .with_all(advice(cx, survival, &members).filter(|_| own.is_none()))
        .with_all(status.drill.as_ref().map(gateway::drill::running_notice))
        .with_all(
            status
                .gateway_risks
                .iter()
                .map(|risk| gateway::risk_notice(risk).link("View gateways", gateway::PAGE)),
        )
        .with_all(transfers(leader))
        .with(SiteCards { heading: heading.clone(), sites: cards })
        .with_all(what_if.then(|| consequences(&sites, &status.alone)));
    Ok((heading, part))
}

fn silent_sites(survival: &SurvivalView) -> Option<Text> {
    let silent = survival.sites.iter().filter(|site| !site.is_up);
    let silent: Vec<_> = silent.map(SiteView::label).collect();
    let verb = match silent.len() {
        0 => return None,
        1 => "is",
        _ => "are",
    };
    let strong = capital(&format!("{} {verb} not responding.", listed(&silent, "and")));
    Some(match survival.has_quorum {
        true => Text::notice(Tone::Warn, strong, "Sign-in remains available at the other sites."),
        false => Text::notice(Tone::Bad, strong, "This site may be disconnected from the cluster."),
    })
}

/// What to do next, with a link to the page on which it is done.
fn advice(cx: &ConsoleRequest, survival: &SurvivalView, members: &[MemberView]) -> Option<Text> {
    let advice = survival.advice.as_ref()?;
    let first = members.iter().find(|member| advice.nodes.first() == Some(&member.node));
    let link = match advice.kind {
        SiteAdviceKind::BringBack => first.map(|member| ("View node", page_of(member))),
        SiteAdviceKind::NameSites | SiteAdviceKind::ReleaseVotes => first
            .filter(|_| cx.may::<EditMember>())
            .map(|member| ("Edit node", format!("nodes/edit?node={}", member.node))),
        SiteAdviceKind::AddWitness => {
            (cx.may::<AddJoinToken>()).then(|| ("Add witness", "nodes/add?kind=witness".to_owned()))
        }
        SiteAdviceKind::AddSite | SiteAdviceKind::Wait | SiteAdviceKind::AcceptConnections => None,
    };
    let (tone, aim) = match advice.kind {
        _ if !survival.has_quorum => (Tone::Bad, "To restore sign-ins:"),
        SiteAdviceKind::NameSites => (Tone::Plain, "To check site redundancy:"),
        _ if survival.has_sites() => (Tone::Warn, "To tolerate the failure of any site:"),
        _ => (Tone::Plain, "To tolerate the failure of any site:"),
    };
    let text = Text::notice(tone, aim, sentence(&advice.text));
    Some(link.into_iter().fold(text, |text, (label, to)| text.link(label, to)))
}

/// `lone_deputy` is this node, if it decides alone.
fn card(site: &SiteView, members: &[MemberView], lone_deputy: Option<u64>) -> SiteCard {
    let nodes: Vec<_> = members.iter().filter(|member| site.nodes.contains(&member.node)).collect();
    let contact = match site.is_up {
        true if nodes.iter().any(|member| member.role == MemberRole::Leader) => {
            Some("hosts the leader".to_owned())
        }
        true => site
            .leader_round_trip_ms
            .map(|ms| format!("{} round trip to the leader", milliseconds(ms))),
        false => (nodes.iter().filter_map(|member| member.last_contact_ms).min())
            .map(|ms| format!("last contact {} ago", in_words(Duration::from_millis(ms)))),
    };
    let notes = site.is_preferred.then(|| "preferred site".to_owned()).into_iter().chain(contact);
    let row = |member: &&MemberView| match lone_deputy == Some(member.node) {
        true => (name_cell(member), Cell::pill(Tone::Warn, "offline mode"), String::new()),
        false => (name_cell(member), state_pill(member), problem(member)),
    };
    SiteCard {
        title: site.name.clone().unwrap_or_else(|| "No site".to_owned()),
        note: capital(&notes.collect::<Vec<_>>().join("; ")),
        nodes: nodes.iter().map(row).collect(),
    }
}

fn consequences(sites: &[&SiteView], leases: &LeasesView) -> Card {
    let row = |site: &&SiteView| {
        let lost = match site.others_go_on {
            true => Cell::pill(Tone::Good, "Other sites remain available"),
            false => Cell::pill(Tone::Bad, "All sites unavailable"),
        };
        let has_deputy = alone::allowed(leases, site)
            .is_some_and(|lease| lease.state == LeaseState::Ready || lease.state.may_be_alone());
        let cut_off = match (site.has_full_node, site.goes_on_alone, site.others_go_on) {
            (true, false, true) if has_deputy => {
                Cell::pill(Tone::Good, "Available in offline mode")
            }
            (true, false, false) if has_deputy => {
                Cell::pill(Tone::Warn, "Only this site available (offline mode)")
            }
            (_, false, false) => Cell::pill(Tone::Bad, "All sites unavailable"),
            (false, ..) => Cell::pill(Tone::Good, "Other sites remain available"),
            (true, true, _) => Cell::pill(Tone::Warn, "Only this site available"),
            (true, false, true) => Cell::pill(Tone::Plain, "Only this site unavailable"),
        };
        vec![
            Cell::text(site.name.clone().unwrap_or_else(|| capital(&site.label()))),
            lost.labelled(),
            cut_off.labelled(),
            Cell::text(site.login_ms.map(milliseconds).unwrap_or_default()),
        ]
    };
    let columns = ["Site", "Site down", "Site disconnected", "Sign-in latency"];
    let note = "Sign-in latency is the network time between nodes for a passcode sign-in.";
    Card::new("Failure scenarios")
        .offering([Action::link(alone::TITLE, alone::PAGE)])
        .with(Table::new(&columns, sites.iter().map(row)))
        .with(Text::quiet(note))
}

fn token_card(cx: &ConsoleRequest, tokens: &[TokenView]) -> Card {
    let row = |token: &TokenView| {
        let revoke = button("Revoke", "revoke").field("token", &token.id).about(&token.id);
        vec![
            Cell::text(&token.id).note(if token.witness { "Witness only" } else { "" }),
            Cell::text(&token.expires),
            Cell::number(token.uses_left.into()),
            Cell::actions(revoke.when(cx.may::<RemoveJoinToken>())),
        ]
    };
    Card::new("Join tokens")
        .with(Table::new(&["ID", "Expires", "Remaining uses", "Actions"], tokens.iter().map(row)))
}

/// The nodes in brief, for the overview.
pub(in crate::console) async fn table(cx: &ConsoleRequest) -> Result<Stack, PageError> {
    let members = members(cx).await?;
    let (shown, hidden): (Vec<_>, Vec<_>) = members.iter().partition(|member| {
        members.len() <= TABLE_ROWS_MAX || member.votes || member.state != MemberState::Ready
    });
    let row = |member: &MemberView| {
        let site = member.site.as_ref().map(|site| format!("{site}: ")).unwrap_or_default();
        let name = Cell::text(title(member)).to(page_of(member));
        vec![
            name.note(site + &duties(member)),
            state_pill(member).note(problem(member)),
            Cell::text(member.lag.map(figure).unwrap_or_default()),
            Cell::text(clock(member)),
        ]
    };
    let table = Table::new(
        &["Node", "Status", "Replication lag", "Clock skew"],
        shown.into_iter().map(row),
    );
    let more = counted(hidden.len() as u64, "more non-voting node is", "more non-voting nodes are");
    let more = (!hidden.is_empty()).then(|| Text::quiet(format!("{more} ready.")));
    Ok(Stack::default().with(table).with_all(more))
}
