//! The page of one node.

use watchword_api::{
    AddJoinToken, DrainMember, EditMember, MemberRole, MemberState, MemberView, MemberVote,
    RemoveMember, ShowStatus, StatusView,
};
use watchword_sign_in::PageResult;

use super::{
    button, clock, duties, find, members, milliseconds, problem, state_pill, status_of, title,
    transfers,
};
use crate::console::component::{Action, Actions, Card, Cell, Facts, Text, View, counted};
use crate::console::shared::request::ConsoleRequest;

pub(super) async fn show(cx: ConsoleRequest) -> PageResult {
    let id = cx.query.number("node")?;
    let (here, members) = futures::try_join!(cx.call(ShowStatus {}), members(&cx))?;
    let member = find(&members, id)?;
    let status = status_of(&cx, member).await;
    let kind = if member.is_witness { "witness" } else { "full node" };
    let site = member.site.as_ref().map(|site| format!(" at {site}")).unwrap_or_default();
    // Behind a load balancer, each page may come from another node.
    let origin = find(&members, here.node).map_or("this node".to_owned(), MemberView::label);
    let origin = format!("The clock and the round trip are measured from {origin}.");
    let card = Card::of(facts(member, status.as_ref())).with(Text::quiet(origin));
    let view = View::new(title(member)).lead(format!("Node {id}, a {kind}{site}"));
    cx.show(
        view.offering([Action::link("All sites and nodes", "nodes")])
            .with(Actions::new(actions(&cx, member)))
            .with_all(transfers(status))
            .with(card),
    )
}

fn facts(member: &MemberView, status: Option<&StatusView>) -> Facts {
    let vote = match member.vote {
        MemberVote::Automatic => "The cluster decides whether it votes.",
        MemberVote::Always => "An administrator has given it a vote.",
        MemberVote::Never => "An administrator has decided that it never votes.",
    };
    let free = status.and_then(|status| status.disk_free_bytes);
    let texts = [
        ("Address", Some(member.address.clone())),
        ("Priority as leader", (!member.is_witness).then(|| member.priority.to_string())),
        ("Behind", member.lag.map(|lag| counted(lag, "entry", "entries"))),
        ("Clock", member.clock_offset_ms.map(|_| clock(member))),
        ("Round trip", member.round_trip_ms.map(milliseconds)),
        ("Free disk", free.map(|bytes| format!("{:.1}\u{a0}GB", bytes as f64 / 1e9))),
        ("Version", member.version.clone()),
        ("Joined", Some(member.admitted.clone())),
    ];
    let first = [
        ("State".to_owned(), state_pill(member).note(problem(member))),
        ("Role".to_owned(), Cell::text(format!("It {}", duties(member))).note(vote)),
    ];
    let texts = texts.into_iter().filter_map(|(name, it)| Some((name.to_owned(), Cell::text(it?))));
    let certificates = status.into_iter().flat_map(|status| &status.certificates);
    let certificates = certificates.map(|one| {
        let kind = match one.name.as_str() {
            "peers" => "Cluster".to_owned(),
            protocol => protocol.to_uppercase(),
        };
        (format!("{kind} certificate ends"), Cell::text(&one.expires))
    });
    Facts::of_cells(first.into_iter().chain(texts).chain(certificates))
}

fn actions(cx: &ConsoleRequest, member: &MemberView) -> Vec<Action> {
    let (node, state) = (member.node, member.state);
    let button = |label, act| button(label, act).field("node", node.to_string());
    // A witness serves no clients and takes no orders.
    let may_order = cx.may::<DrainMember>() && !member.is_witness;
    let may_remove = cx.may::<RemoveMember>();
    let is_in_service = !matches!(state, MemberState::Down | MemberState::Drained);
    let can_lead = state == MemberState::Ready && member.role == MemberRole::Voter;
    let actions = [
        Action::link("Edit", format!("nodes/edit?node={node}")).when(cx.may::<EditMember>()),
        button("Drain", "drain").when(may_order && is_in_service),
        button("Back into service", "undrain").when(may_order && state == MemberState::Drained),
        button("Make it lead", "transfer").when(may_order && can_lead),
        Action::link("Replace", format!("nodes/remove?node={node}&replace=yes"))
            .when(may_remove && cx.may::<AddJoinToken>()),
        Action::link("Remove", format!("nodes/remove?node={node}")).when(may_remove),
    ];
    actions.into_iter().flatten().map(|action| action.about(member.label())).collect()
}
