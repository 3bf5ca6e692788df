//! Records what a node has seen during a failover drill.

use crate::command::{Apply, Moment, Refusal};
use crate::gateway::DrillRequest;
use crate::node::NodeId;
use crate::state::State;

/// Adds requests to the trials of their gateways. An empty list only gives up overdue sign-ins.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoteDrillRequests {
    /// The number of the drill.
    pub drill: u64,
    /// The node.
    pub node: NodeId,
    /// The requests.
    pub requests: Vec<DrillRequest>,
}

impl Apply for NoteDrillRequests {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let drills = &mut state.gateways.drills;
        if let Some(drill) = drills.running().filter(|running| running.number == self.drill) {
            let role = drill.role_of(self.node);
            drills.note(&self.requests, role, at.now);
        }
        Ok(())
    }
}
