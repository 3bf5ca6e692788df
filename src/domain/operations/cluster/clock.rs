//! The nodes' clocks, and how an administrator confirms that they are right.

use watchword_admin_kit::{Caller, Handler, Repetition, Result};
use watchword_api::{self as api, ClockView, ClocksView};
use watchword_base::clock::{self, rfc3339};
use watchword_base::compiled_here;
use watchword_core::state::State;
use watchword_core::time::{DAY_MS, Timestamp};

use crate::Nodes;

#[compiled_here]
impl Handler<api::AcceptTime> for Nodes {
    async fn handle(&self, caller: &Caller, _: api::AcceptTime) -> Result<ClocksView> {
        let warning = clocks(caller).warning;
        caller.cluster.accept_time().await?;
        Ok(ClocksView { warning, ..clocks(caller) })
    }

    fn repetition(_: &api::AcceptTime) -> Repetition {
        Repetition::Anew
    }
}

#[compiled_here]
impl Handler<api::ShowClocks> for Nodes {
    async fn handle(&self, caller: &Caller, _: api::ShowClocks) -> Result<ClocksView> {
        Ok(clocks(caller))
    }
}

/// Returns the times of the clocks, as far as this node knows. This also works when the cluster
/// can decide nothing.
fn clocks(caller: &Caller) -> ClocksView {
    let (status, now) = (caller.cluster.status(), clock::now());
    let own = ClockView { node: status.node_id, time: rfc3339(now) };
    // Nodes that have left are remembered for a while.
    let members = || status.voters.iter().chain(&status.learners);
    let is_member = |id| members().any(|member| member.id == id);
    let peers = status.peers.iter().filter(|peer| peer.is_up() && is_member(peer.id));
    let others = peers.map(|peer| {
        let offset = now.0.saturating_add_signed(peer.clock_offset_ms);
        ClockView { node: peer.id, time: rfc3339(Timestamp(offset)) }
    });
    ClocksView {
        clocks: [own].into_iter().chain(others).collect(),
        silent: status.down().into_iter().filter(|id| *id != status.node_id).collect(),
        latest_entry: rfc3339(caller.cluster.look(State::time)),
        problem: status.unfit,
        warning: caller.cluster.look(|state| jump_warning(state, now)),
    }
}

/// What happens if the state's time jumps to `now`. `None`: that is less than a day.
fn jump_warning(state: &State, now: Timestamp) -> Option<String> {
    let days = Some(now.ms_since(state.time()) / DAY_MS).filter(|days| *days > 0)?;
    let plural = if days == 1 { "" } else { "s" };
    Some(format!(
        "This clock is {days} day{plural} ahead of the latest log entry. Accepting it permanently ends \
         the sessions, exemptions, API keys and invitations that expire by then. No log records are deleted \
         until their retention period has really passed."
    ))
}
