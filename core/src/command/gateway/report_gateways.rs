//! Records what a node has learnt about gateways.

use core::net::IpAddr;
use std::sync::Arc;

use crate::command::{Apply, Moment, Refusal};
use crate::gateway::GatewayReport;
use crate::node::NodeId;
use crate::state::State;

/// Records the requests that have just reached a node, and the shared addresses that lead to it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReportGateways {
    /// The node.
    pub node: NodeId,
    /// What the requests have shown.
    pub reports: Vec<GatewayReport>,
    /// Its virtual addresses, and the load balancers that check its health. They replace the earlier ones.
    pub routes: Arc<[IpAddr]>,
}

impl Apply for ReportGateways {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let coverage = &mut state.gateways.coverage;
        coverage.sweep(at.now);
        if self.routes.is_empty() {
            coverage.node_routes.remove(&self.node);
        } else {
            coverage.node_routes.insert(self.node, self.routes.clone());
        }
        for report in &self.reports {
            state.note_gateway(report, self.node, at.now);
        }
        Ok(())
    }
}
