//! How leaders up to 1.0 record which alerts they have sent. See [`crate::incident`] for later ones.

use std::sync::Arc;

use crate::command::{Apply, Moment, Refusal};
use crate::state::State;

/// Replaces the list of the alerts that were sent and are still true. The leader proposes it after
/// it has sent them, so no alert waits for the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoteAlerts {
    /// For each alert and recipient, a digest of both.
    pub sent: Arc<[u64]>,
}

impl NoteAlerts {
    /// The longest list that is kept. A new leader repeats the others.
    pub const SENT_MAX: usize = 1_000;
}

impl Apply for NoteAlerts {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        state.sent_alerts = self.sent.iter().copied().take(Self::SENT_MAX).collect();
        Ok(())
    }
}

impl State {
    /// What the last [`NoteAlerts`] has recorded.
    pub fn sent_alerts(&self) -> Arc<[u64]> {
        self.sent_alerts.clone()
    }
}
