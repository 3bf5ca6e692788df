//! Queues the emails about a fraud report.

use std::sync::Arc;

use crate::command::{Apply, Moment, Refusal};
use crate::id::UserId;
use crate::outbox::{FraudDetails, MessageId, Priority, Topic, address_digest};
use crate::state::State;

/// Queues an email to each address in `notify.mail`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QueueFraudReport {
    /// The user who has reported it.
    pub user: UserId,
    /// The sign-in.
    pub details: Arc<FraudDetails>,
}

impl Apply for QueueFraudReport {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        state.user(self.user).ok_or(Refusal::UserUnknown)?;
        for address in state.fraud_recipients() {
            let topic = Topic::FraudReport(at.index, address_digest(&address));
            let id = MessageId::to(self.user, topic);
            state.outbox.queue(id, Priority::Security, Some(self.details.clone()), at.now);
        }
        Ok(())
    }
}

impl State {
    /// The addresses in `notify.mail`.
    pub fn fraud_recipients(&self) -> Vec<Arc<str>> {
        let addresses = self.settings.notify_mail();
        addresses.split(',').map(str::trim).filter(|it| !it.is_empty()).map(Arc::from).collect()
    }
}
