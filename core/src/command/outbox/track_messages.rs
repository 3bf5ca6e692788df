//! Records what the leader starts to send, and what has become of it; see [`crate::outbox`].

use std::sync::Arc;

use crate::command::refusal::check_count;
use crate::command::{Apply, Countable, Moment, Refusal};
use crate::id::ProviderId;
use crate::limits::BATCH_PEOPLE_MAX;
use crate::outbox::{MessageId, Outbox, Priority, SendOutcome, Topic};
use crate::state::State;
use crate::time::Timestamp;

/// The results of the last messages together with the next ones, so that each round takes one entry.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TrackMessages {
    /// The providers that take nothing, with their reasons.
    pub failures: Vec<(ProviderId, Arc<str>)>,
    /// The tries that have ended.
    pub ended: Vec<(MessageId, SendOutcome)>,
    /// The tries that begin.
    pub started: Vec<(MessageId, Priority)>,
}

impl TrackMessages {
    /// Makes the changes in `outbox`. Below feature level 6, that is the leader's own.
    pub fn apply_to(&self, outbox: &mut Outbox, now: Timestamp) {
        for (provider, reason) in &self.failures {
            outbox.note_failure(*provider, reason, now);
        }
        for (id, outcome) in &self.ended {
            outbox.finish(*id, outcome, now);
        }
        for &(id, priority) in &self.started {
            outbox.start(id, priority, now);
        }
    }
}

impl Apply for TrackMessages {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let count = self.failures.len() + self.ended.len() + self.started.len();
        check_count(count, BATCH_PEOPLE_MAX, Countable::BatchPeople)?;
        // A record would bring back a user who was erased, or an invitation that was withdrawn.
        let mut current = self.clone();
        current.started.retain(|&(id, _)| match id.topic {
            Topic::Invitation | Topic::FraudReport(..) => {
                state.outbox.get(id).is_some() && !state.outbox.is_finished(id)
            }
            _ => id.user.is_none_or(|user| state.user(user).is_some()),
        });
        current.apply_to(&mut state.outbox, at.now);
        let is_bulk_invitation =
            |it: &&(MessageId, Priority)| (it.0.topic, it.1) == (Topic::Invitation, Priority::Bulk);
        for (id, _) in current.started.iter().filter(is_bulk_invitation) {
            id.user.into_iter().for_each(|user| state.restart_queued_invitation(user));
        }
        Ok(())
    }
}
