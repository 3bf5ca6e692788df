//! Records which gateways a node has seen.

use crate::command::{Apply, Moment, Refusal};
use crate::gateway::{RadiusGateway, Sighting};
use crate::node::NodeId;
use crate::state::State;

/// Records that these gateways have just sent requests to a node. From feature level 6 on, nodes send
/// [`ReportGateways`](crate::command::ReportGateways) instead.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoteGateways {
    /// The node.
    pub node: NodeId,
    /// The gateways.
    pub gateways: Vec<RadiusGateway>,
}

impl Apply for NoteGateways {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        state.gateways.coverage.sweep(at.now);
        for &gateway in &self.gateways {
            if state.has_gateway(gateway) {
                let sighting = Sighting { node: self.node, time: at.now, via: None };
                state.gateways.coverage.note(gateway, sighting);
            }
        }
        Ok(())
    }
}
