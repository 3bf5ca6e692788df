//! The sites and their nodes: how they are, and how to add, change, drain and remove nodes.

pub(super) mod alone;
mod change;
mod details;
mod headroom;
mod joining;
mod sites;

use std::time::Duration;

use axum::routing::{get, post};
use watchword_api::{
    AddJoinToken, DrainMember, EditMember, EditSettings, ListMembers, MemberQuery, MemberRole,
    MemberState, MemberView, RemoveMember, ShowHeadroom, ShowNode, StatusView,
};
use watchword_sign_in::PageError;

pub(super) use joining::arrivals;
pub(super) use sites::{live_part, table};

use crate::console::component::{Action, Cell, ProgressBar, Tone, capital, sentence};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};

/// How long a node may take to say how it is, besides the round trips.
const TIMEOUT: Duration = Duration::from_millis(500);

pub(super) fn routes() -> Vec<Route> {
    let own = [
        Route::new("/nodes", ListMembers::NEEDS, get(sites::show)).with_alerts(),
        Route::new("/nodes/show", ShowNode::NEEDS, get(details::show)).with_alerts(),
        Route::new("/nodes/headroom", ShowHeadroom::NEEDS, get(headroom::show)),
        Route::new("/nodes/act", DrainMember::NEEDS, post(change::act)),
        Route::new("/nodes/edit", EditMember::NEEDS, get_or_post(change::edit)),
        Route::new("/nodes/preferred", EditSettings::NEEDS, get_or_post(change::prefer)),
        Route::new("/nodes/add", AddJoinToken::NEEDS, get_or_post(joining::add)),
        Route::new("/nodes/remove", RemoveMember::NEEDS, get_or_post(joining::remove)),
    ];
    own.into_iter().chain(alone::routes()).collect()
}

/// How many nodes may fail, in a sentence.
pub(super) fn tolerance(status: &StatusView) -> String {
    match (status.voters.len(), status.failure_tolerance) {
        (voters, _) if status.state_age_seconds.is_some() => {
            format!("No quorum: this node cannot reach a majority of the {voters} voting nodes.")
        }
        (1, _) => {
            "Single voting node, no redundancy. High availability requires three nodes.".to_owned()
        }
        (2, 0) => {
            "Two voting nodes, no redundancy. If either node fails, users cannot sign in. Add a \
             third node."
                .to_owned()
        }
        (voters, 0) => {
            format!(
                "No redundancy. If one more of the {voters} voting nodes fails, users cannot sign in."
            )
        }
        (voters, spare) => {
            format!("The cluster can tolerate the failure of {spare} of its {voters} voting nodes.")
        }
    }
}

/// The nodes as the asked one sees them. It answers also while there is no leader.
pub(super) async fn members(cx: &ConsoleRequest) -> Result<Vec<MemberView>, PageError> {
    cx.call(ListMembers { query: MemberQuery { known: true } }).await
}

fn find(members: &[MemberView], id: u64) -> Result<&MemberView, PageError> {
    let found = members.iter().find(|member| member.node == id);
    found.ok_or_else(|| PageError::NotFound(format!("node {id} not found")))
}

/// What a node says about itself. A witness is asked on its own host only.
pub(super) async fn status_of(cx: &ConsoleRequest, member: &MemberView) -> Option<StatusView> {
    if member.is_witness || member.state == MemberState::Down {
        return None;
    }
    let timeout = TIMEOUT + Duration::from_millis(member.round_trip_ms.unwrap_or(0)) * 4;
    tokio::time::timeout(timeout, cx.call(ShowNode { id: member.node })).await.ok()?.ok()
}

/// The transfers that this node sends or gets.
fn transfers(status: Option<StatusView>) -> impl Iterator<Item = ProgressBar> {
    status.into_iter().flat_map(|status| status.transfers).map(|transfer| ProgressBar {
        label: capital(&transfer.summary).replace(" %", "\u{a0}%"),
        percent: transfer.percent,
    })
}

fn page_of(member: &MemberView) -> String {
    format!("nodes/show?node={}", member.node)
}

/// What a heading calls the node. A name keeps its spelling.
fn title(member: &MemberView) -> String {
    member.name.clone().unwrap_or_else(|| capital(&member.label()))
}

/// Its name as a link, and below it what it does.
fn name_cell(member: &MemberView) -> Cell {
    Cell::text(title(member)).to(page_of(member)).note(duties(member))
}

fn duties(member: &MemberView) -> String {
    let role = match member.role {
        MemberRole::Leader => "Leader",
        MemberRole::Joining => "Joining",
        MemberRole::Leaving => "Leaving",
        MemberRole::Voter | MemberRole::Learner | MemberRole::Down if member.votes => "Voter",
        MemberRole::Voter | MemberRole::Learner | MemberRole::Down => "Learner (non-voting)",
    };
    let all = [
        Some(role),
        member.is_witness.then_some("witness (no data access)"),
        member.is_outbound_only.then_some("outbound connections only"),
    ];
    all.into_iter().flatten().collect::<Vec<_>>().join("; ")
}

fn state_pill(member: &MemberView) -> Cell {
    let tone = match member.state {
        MemberState::Ready | MemberState::Up => Tone::Good,
        MemberState::Down => Tone::Bad,
        MemberState::NotReady | MemberState::Drained => Tone::Warn,
    };
    Cell::pill(tone, member.state.as_str())
}

/// Why the node is not ready or not reached. Empty if it is well.
fn problem(member: &MemberView) -> String {
    let problem = member.problem.as_deref().unwrap_or_default();
    // It may begin with an address, which keeps its spelling.
    if problem.is_empty() { String::new() } else { sentence(problem) }
}

fn clock(member: &MemberView) -> String {
    member.clock_offset_ms.map(|ms| format!("{ms:+}\u{a0}ms")).unwrap_or_default()
}

fn milliseconds(ms: u64) -> String {
    if ms == 0 { "under 1\u{a0}ms".to_owned() } else { format!("{ms}\u{a0}ms") }
}

/// A button for what takes one click.
fn button(label: &str, act: &str) -> Action {
    Action::post(label, "nodes/act").field("act", act)
}
