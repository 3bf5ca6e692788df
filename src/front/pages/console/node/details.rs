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
    let origin = format!("Clock skew and round-trip time are measured from {origin}.");
    let card = Card::of(facts(member, status.as_ref())).with(Text::quiet(origin));
    let view = View::new(title(member)).lead(format!("Node {id}: {kind}{site}"));
    cx.show(
        view.offering([Action::link("Back to cluster", "nodes")])
            .with(Actions::new(actions(&cx, member)))
            .with_all(transfers(status))
            .with(card),
    )
}

fn facts(member: &MemberView, status: Option<&StatusView>) -> Facts {
    let vote = match member.vote {
        MemberVote::Automatic => "Voting: automatic",
        MemberVote::Always => "Voting: always",
        MemberVote::Never => "Voting: never",
    };
    let free = status.and_then(|status| status.disk_free_bytes);
    let texts = [
        ("Cluster address", Some(member.address.clone())),
        ("Leader priority", (!member.is_witness).then(|| member.priority.to_string())),
        ("Replication lag", member.lag.map(|lag| counted(lag, "entry", "entries"))),
        ("Clock skew", member.clock_offset_ms.map(|_| clock(member))),
        ("Round-trip time", member.round_trip_ms.map(milliseconds)),
        ("Free disk space", free.map(|bytes| format!("{:.1}\u{a0}GB", bytes as f64 / 1e9))),
        ("Version", member.version.clone()),
        ("Joined", Some(member.admitted.clone())),
    ];
    let first = [
        ("Status".to_owned(), state_pill(member).note(problem(member))),
        ("Role".to_owned(), Cell::text(duties(member)).note(vote)),
    ];
    let texts = texts.into_iter().filter_map(|(name, it)| Some((name.to_owned(), Cell::text(it?))));
    let certificates = status.into_iter().flat_map(|status| &status.certificates);
    let certificates = certificates.map(|one| {
        let kind = match one.name.as_str() {
            "peers" => "Cluster".to_owned(),
            protocol => protocol.to_uppercase(),
        };
        (format!("{kind} certificate expires"), Cell::text(&one.expires))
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
        button("Return to service", "undrain").when(may_order && state == MemberState::Drained),
        button("Promote to leader", "transfer").when(may_order && can_lead),
        Action::link("Replace", format!("nodes/remove?node={node}&replace=yes"))
            .when(may_remove && cx.may::<AddJoinToken>()),
        Action::link("Remove", format!("nodes/remove?node={node}")).when(may_remove),
    ];
    actions.into_iter().flatten().map(|action| action.about(member.label())).collect()
}
