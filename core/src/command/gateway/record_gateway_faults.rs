//! Records which gateways have stopped working, and which work again.

use crate::command::{Apply, Moment, Refusal};
use crate::gateway::{GatewayFault, RadiusGateway};
use crate::state::State;

/// Records what has changed in the leader's judgement of the gateways.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecordGatewayFaults {
    /// Each gateway's fault from now on. `None`: it has none any more.
    pub faults: Vec<(RadiusGateway, Option<GatewayFault>)>,
}

impl Apply for RecordGatewayFaults {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        let coverage = &mut state.gateways.coverage;
        for (gateway, fault) in &self.faults {
            if let Some(fault) = fault
                && coverage.has(*gateway)
            {
                coverage.faults.insert(*gateway, fault.clone());
            } else {
                coverage.faults.remove(gateway);
            }
        }
        Ok(())
    }
}
