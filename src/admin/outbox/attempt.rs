//! One try of one message.

use std::sync::Arc;

use watchword_admin_kit::outbox::MessageSource;
use watchword_base::error_chain::chain;
use watchword_base::log_throttle;
use watchword_core::id::ProviderId;
use watchword_core::outbox::{MessageId, SendOutcome};
use watchword_core::provider::ProviderEntry;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_delivery::{Deliveries, Fault, Message, ProviderError};

/// A provider may say much more than the log should keep.
const REASON_CHARS_MAX: usize = 300;

pub(super) struct Attempt {
    pub id: MessageId,
    pub source: Arc<dyn MessageSource>,
    pub state: State,
    pub to: Arc<str>,
    /// When the message got its record.
    pub queued: Timestamp,
    pub provider: ProviderEntry,
    /// One of these may serve a recipient whom `provider` rejects.
    pub fallbacks: Vec<ProviderEntry>,
}

pub(super) struct AttemptResult {
    pub outcome: SendOutcome,
    /// What the first provider has said. `None`: it was not asked.
    pub reply: Option<Result<(), Fault>>,
    pub units: u32,
}

impl Attempt {
    pub(super) async fn run(self, deliveries: Arc<Deliveries>) -> AttemptResult {
        let Self { id, source, state, to, queued, provider, fallbacks } = self;
        let written = source.write(&state, id, to).await;
        // A slow provider must not keep an old state in memory.
        drop(state);
        let message = match written {
            Ok(Some(message)) => message,
            Ok(None) => return AttemptResult::unsent(SendOutcome::Dropped(queued)),
            Err(error) => return AttemptResult::unsent(SendOutcome::Deferred(reason(&error))),
        };
        let sent = deliveries.send_queued(&provider, &message).await;
        let mut outcome = outcome_of(provider.0, &message, &sent);
        for fallback in &fallbacks {
            if !matches!(outcome, SendOutcome::Rejected(_)) {
                break;
            }
            let next =
                outcome_of(fallback.0, &message, &deliveries.send_queued(fallback, &message).await);
            if matches!(next, SendOutcome::Accepted(..) | SendOutcome::Unconfirmed(_)) {
                outcome = next;
            }
        }
        AttemptResult {
            outcome,
            reply: Some(sent.map_err(|error| error.fault())),
            units: message.units(),
        }
    }
}

impl AttemptResult {
    pub(super) fn unsent(outcome: SendOutcome) -> Self {
        Self { outcome, reply: None, units: 0 }
    }
}

fn outcome_of(
    provider: ProviderId,
    message: &Message,
    sent: &Result<(), ProviderError>,
) -> SendOutcome {
    let Err(error) = sent else { return SendOutcome::Accepted(provider, message.units()) };
    let reason = reason(error);
    match error.fault() {
        _ if matches!(error, ProviderError::Unknown(_)) => SendOutcome::Unconfirmed(reason),
        Fault::Recipient => SendOutcome::Rejected(reason),
        Fault::Deferred => SendOutcome::Deferred(reason),
        Fault::Ours | Fault::Theirs | Fault::Moment { .. } => {
            SendOutcome::ProviderFailed(provider, reason)
        }
    }
}

fn reason(error: &(dyn std::error::Error + 'static)) -> Arc<str> {
    let error = chain(error);
    log_throttle::once_a_second("outbox", |suppressed| {
        tracing::warn!(error, suppressed, "cannot send a message; see `watchword outbox`");
    });
    error.chars().take(REASON_CHARS_MAX).collect::<String>().into()
}
