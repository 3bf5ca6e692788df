//! What this node can tell of each deputy.
//!
//! Only a deputy knows that it is alone. The others see that its lease runs and that it does not
//! answer, which a dead deputy has in common with one that is cut off.

use watchword_admin_kit::Caller;
use watchword_admin_kit::history::attempt::ShownApplication;
use watchword_api::{LeaseState, LeaseView, LeasesView, TermsView};
use watchword_base::clock::{self, in_ms, rfc3339};
use watchword_core::alone::{Lease, Terms};
use watchword_core::command::ReclaimLeases;
use watchword_core::id::ClientId;
use watchword_core::node::NodeId;
use watchword_core::state::State;
use watchword_core::time::Timestamp;

/// For how long an objection is news.
const OBJECTION_MS: u64 = 24 * 60 * 60 * 1000;

/// The state of a deputy, with its times.
pub(super) struct Standing {
    pub(super) state: LeaseState,
    pub(super) since: Option<Timestamp>,
    pub(super) until: Option<Timestamp>,
}

/// The leases of `state`, without asking any other node.
pub fn leases(caller: &Caller, state: &State) -> LeasesView {
    let now = now(state);
    let view = |(deputy, lease): (NodeId, &Lease)| {
        let standing = standing(caller, state, deputy, lease);
        let own = (deputy == caller.node()).then(|| caller.logins.deputy.deputy_status());
        let current_terms = lease.terms.as_ref().filter(|_| !state.nodes().is_removed(deputy));
        let objection = lease.last_objection.filter(|time| now.ms_since(*time) < OBJECTION_MS);
        LeaseView {
            site: site_of(state, deputy),
            deputy,
            deputy_name: name_of(state, deputy),
            state: standing.state,
            since: standing.since.map(rfc3339),
            until: standing.until.map(rfc3339),
            terms: current_terms.map(|it| terms(state, it)),
            waiting_logins: own.as_ref().map(|own| own.waiting_logins),
            obstacle: own.and_then(|own| own.obstacle),
            closed_until: (lease.doubt_until > now).then(|| rfc3339(lease.doubt_until)),
            last_hand_in: lease.last_hand_in.map(rfc3339),
            recent_objection: objection.map(rfc3339),
        }
    };
    let mut leases: Vec<_> = state.leases().iter().map(view).collect();
    leases.sort_by(|one, other| one.site.cmp(&other.site));
    let lost_until = state.leases().lost_until(now);
    let lost_can_end_sooner = lost_until.is_some()
        && state
            .foresee(now, ReclaimLeases.into())
            .is_ok_and(|reclaimed| reclaimed.leases().lost_until(now) < lost_until);
    LeasesView { leases, lost_until: lost_until.map(rfc3339), lost_can_end_sooner }
}

pub(super) fn standing(caller: &Caller, state: &State, deputy: NodeId, lease: &Lease) -> Standing {
    let (is_running, until) = (lease.is_running(now(state)), lease.holder.map(|_| lease.until));
    let plain = |state| Standing { state, since: None, until };
    if state.nodes().is_removed(deputy) {
        return plain(if is_running { LeaseState::Removed } else { LeaseState::Ending });
    }
    let trouble = match deputy == caller.node() {
        true => own_trouble(caller, until),
        false => lost_contact(caller, deputy, until).filter(|_| is_running),
    };
    trouble.unwrap_or_else(|| match (&lease.terms, lease.holder) {
        (None, _) => plain(LeaseState::Ending),
        (Some(_), None) => plain(LeaseState::NotTaken),
        (Some(_), Some(_)) if is_running => plain(LeaseState::Ready),
        (Some(_), Some(_)) => plain(LeaseState::Lapsed),
    })
}

/// The standing of this node, if it is alone or should be.
fn own_trouble(caller: &Caller, until: Option<Timestamp>) -> Option<Standing> {
    let own = caller.logins.deputy.deputy_status();
    let state = match own.obstacle {
        Some(_) => LeaseState::Silent,
        None => own.alone.map(|_| LeaseState::Alone)?,
    };
    let since = own.alone.map(|period| period.since).or_else(|| caller.cluster.cut_off_since());
    Some(Standing { state, since, until: own.alone.map(|period| period.until).or(until) })
}

/// The standing of another node, if it may have lost the majority.
fn lost_contact(caller: &Caller, deputy: NodeId, until: Option<Timestamp>) -> Option<Standing> {
    let status = caller.cluster.status();
    if status.up.contains(&deputy) {
        let since = Some(caller.cluster.cut_off_since()?);
        return Some(Standing { state: LeaseState::ProbablyAlone, since, until });
    }
    let peer = status.peers.iter().find(|peer| peer.id == deputy);
    let since = peer.map(|peer| Timestamp(clock::now().0.saturating_sub(in_ms(peer.silence))));
    Some(Standing { state: LeaseState::OutOfReach, since, until })
}

/// The time by which leases are judged.
pub(super) fn now(state: &State) -> Timestamp {
    clock::now().max(state.time())
}

pub fn terms(state: &State, terms: &Terms) -> TermsView {
    let name = |id: &ClientId| ShownApplication::of(state, *id).client;
    let mut clients: Vec<_> = terms.clients.iter().map(name).collect();
    clients.sort();
    let groups = terms.groups.iter().map(ToString::to_string).collect();
    TermsView { hours: terms.hours, clients, groups }
}

/// What a sentence calls the site of `node`.
pub fn site_of(state: &State, node: NodeId) -> String {
    let site = state.nodes().get(node).and_then(|node| node.site.as_deref());
    site.map_or_else(|| format!("the site of node {node}"), Into::into)
}

/// What a sentence calls `node`.
pub(super) fn name_of(state: &State, node: NodeId) -> String {
    let name = state.nodes().get(node).and_then(|node| node.name.as_deref());
    name.map_or_else(|| format!("node {node}"), Into::into)
}
