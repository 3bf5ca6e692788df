//! The emails to administrators about frauds and alerts.

use std::sync::Arc;

use watchword_admin_kit::outbox::{MessageSource, Recipient};
use watchword_admin_kit::{Replica, Result};
use watchword_auth::fraud_mail;
use watchword_base::compiled_here;
use watchword_core::command::TrackMessages;
use watchword_core::outbox::{MessageId, Priority, SendOutcome, Topic, address_digest};
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_delivery::Message;

pub(super) struct FraudReports;

#[compiled_here]
impl MessageSource for FraudReports {
    fn owns(&self, id: MessageId) -> bool {
        matches!(id.topic, Topic::FraudReport(..))
    }

    fn recipient(&self, state: &State, id: MessageId, _: Timestamp) -> Option<Recipient> {
        let Topic::FraudReport(_, digest) = id.topic else { return None };
        recipient_among(&state.fraud_recipients(), digest)
    }

    async fn write(&self, state: &State, id: MessageId, to: Arc<str>) -> Result<Option<Message>> {
        let Some(record) = state.outbox().get(id) else { return Ok(None) };
        Ok(record.fraud.as_ref().map(|details| fraud_mail(state, details, record.queued, to)))
    }
}

/// An alert must go out when the log takes no entry, so [`crate::alert`] sends and repeats it. The outbox leaves
/// room for it at the provider, and shows the addresses at which it fails.
pub(super) struct FailedAlerts;

#[compiled_here]
impl MessageSource for FailedAlerts {
    fn owns(&self, id: MessageId) -> bool {
        matches!(id.topic, Topic::Alert(_))
    }

    fn recipient(&self, state: &State, id: MessageId, _: Timestamp) -> Option<Recipient> {
        let Topic::Alert(digest) = id.topic else { return None };
        recipient_among(&state.alert_routes().mail, digest)
    }

    async fn write(&self, _: &State, _: MessageId, _: Arc<str>) -> Result<Option<Message>> {
        Ok(None)
    }
}

fn recipient_among(addresses: &[Arc<str>], digest: u64) -> Option<Recipient> {
    let address = addresses.iter().find(|address| address_digest(address) == digest)?;
    Recipient::mail(address.clone(), Priority::Security)
}

/// Records why the latest alert to `address` has failed, or that it has not.
pub(crate) async fn note_alert(
    replica: &Replica,
    address: &str,
    failure: Option<&str>,
) -> Result<()> {
    let id = MessageId { user: None, topic: Topic::Alert(address_digest(address)) };
    let state = replica.cluster.state();
    let outcome = match (failure, state.outbox().get(id)) {
        (Some(reason), None) if state.rules().has_outbox => {
            let start =
                TrackMessages { started: vec![(id, Priority::Security)], ..Default::default() };
            replica.propose_alone(start.into()).await?;
            SendOutcome::Rejected(reason.into())
        }
        (None, Some(record)) => SendOutcome::Dropped(record.queued),
        _ => return Ok(()),
    };
    replica
        .propose_alone(TrackMessages { ended: vec![(id, outcome)], ..Default::default() }.into())
        .await
}
