//! Records how gateways have answered Disconnect-Requests.

use crate::command::{Apply, Moment, Refusal};
use crate::gateway::{DisconnectOutcome, SessionKey, SessionStatus};
use crate::state::State;
use crate::time::Timestamp;

/// Takes sessions out of the queue.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SettleDisconnects(pub Vec<DisconnectResult>);

/// The outcome for one session.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DisconnectResult {
    /// The session.
    pub session: SessionKey,
    /// When it was queued. It may have been settled and queued again since.
    pub queued: Timestamp,
    /// The outcome.
    pub outcome: DisconnectOutcome,
}

impl Apply for SettleDisconnects {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        for result in &self.0 {
            let counts =
                state.gateways.sessions.get(result.session).is_some_and(|it| match it.status {
                    SessionStatus::Pending => it.updated == result.queued,
                    // Two nodes have asked, and the one that came second has reported first.
                    SessionStatus::Finished(earlier) => {
                        earlier != result.outcome
                            && result.outcome == DisconnectOutcome::Disconnected
                    }
                    SessionStatus::Connected | SessionStatus::Stopped | SessionStatus::Held(_) => {
                        false
                    }
                });
            if counts {
                state.set_session_status(result.session, SessionStatus::Finished(result.outcome));
            }
        }
        Ok(())
    }
}
