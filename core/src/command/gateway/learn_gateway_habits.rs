//! Updates the habits of gateways.

use crate::command::{Apply, Moment, Refusal};
use crate::gateway::{GatewayHabits, RadiusGateway};
use crate::state::State;
use crate::time::Timestamp;

/// Sets the usual level of gateways in one hour of the week.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LearnGatewayHabits {
    /// A time in that hour.
    pub hour: Timestamp,
    /// The levels that change.
    pub levels: Vec<(RadiusGateway, u8)>,
    /// These work at another address now, so nothing is expected of them in any hour.
    pub moved: Vec<RadiusGateway>,
}

impl Apply for LearnGatewayHabits {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        let details = &mut state.gateways.coverage.details;
        for (gateway, level) in &self.levels {
            if let Some(details) = details.get_mut(gateway) {
                details.habits.set(self.hour, *level);
            }
        }
        for gateway in &self.moved {
            if let Some(details) = details.get_mut(gateway) {
                details.habits = GatewayHabits::default();
            }
        }
        Ok(())
    }
}
