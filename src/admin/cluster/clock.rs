//! The nodes' clocks, and how an administrator confirms that they are right.

use watchword_api::{self as api, ClockView, ClocksView};
use watchword_base::clock::rfc3339;
use watchword_core::state::State;

use crate::{Admin, AdminError, Handler, Repetition};
use watchword_base::{clock, compiled_here};

#[compiled_here]
impl Handler<api::AcceptTime> for Admin {
    async fn handle(&self, _: api::AcceptTime) -> Result<ClocksView, AdminError> {
        self.cluster.accept_time().await?;
        Ok(self.clocks())
    }

    fn repetition(_: &api::AcceptTime) -> Repetition {
        Repetition::Anew
    }
}

#[compiled_here]
impl Handler<api::ShowClocks> for Admin {
    async fn handle(&self, _: api::ShowClocks) -> Result<ClocksView, AdminError> {
        Ok(self.clocks())
    }
}

impl Admin {
    /// Returns the times of the clocks, as far as this node knows. This also works when the cluster
    /// can decide nothing.
    fn clocks(&self) -> ClocksView {
        let (status, now) = (self.cluster.status(), clock::now());
        let own = ClockView { node: status.node_id, time: rfc3339(now) };
        // Nodes that have left are remembered for a while.
        let members = || status.voters.iter().chain(&status.learners);
        let is_member = |id| members().any(|member| member.id == id);
        let peers = status.peers.iter().filter(|peer| peer.is_up() && is_member(peer.id));
        let others = peers.map(|peer| {
            let offset = now.0.saturating_add_signed(peer.clock_offset_ms);
            ClockView { node: peer.id, time: rfc3339(watchword_core::time::Timestamp(offset)) }
        });
        ClocksView {
            clocks: [own].into_iter().chain(others).collect(),
            silent: status.down().into_iter().filter(|id| *id != status.node_id).collect(),
            latest_entry: rfc3339(self.cluster.look(State::time)),
            problem: status.unfit,
        }
    }
}
