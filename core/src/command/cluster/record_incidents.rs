//! Records the progress of alerts, for the next leader.

use std::sync::Arc;

use crate::command::{Apply, Moment, Refusal};
use crate::incident::Incident;
use crate::limits::INCIDENTS_MAX;
use crate::state::State;

/// Adds, replaces and removes incidents.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RecordIncidents {
    /// The ids of those that are over.
    pub removed: Vec<u64>,
    /// New and changed ones, by id. New ones beyond [`INCIDENTS_MAX`] are left out.
    pub changed: Vec<(u64, Incident)>,
}

impl Apply for RecordIncidents {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        for id in &self.removed {
            state.incidents.remove(id);
        }
        for (id, incident) in &self.changed {
            // A former leader may be late with what it could not record.
            let is_current = match state.incidents.get(id) {
                Some(stored) => !stored.is_ahead_of(incident),
                None => state.incidents.len() < INCIDENTS_MAX,
            };
            if is_current {
                state.incidents.insert(*id, Arc::new(incident.clone()));
            }
        }
        Ok(())
    }
}
