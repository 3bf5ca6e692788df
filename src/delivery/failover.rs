//! Failover between providers: which one is asked, in which order, and when a provider is asked
//! again.
//!
//! | cause | this message | the provider |
//! |---|---|---|
//! | the recipient or the message | goes to the next provider | keeps its place |
//! | wrong settings or a lasting fault | the same | last for a minute, then longer |
//! | no connection | the same, and one retry if there is time | last for a minute, then longer |
//! | "not now" | the same, and retries while there is time | last until it accepts messages again |
//!
//! "Last" means that the provider is asked after the others. An SMS or a call that a provider may
//! have accepted is never repeated here, and neither is a mail. A push may be, because a second one does
//! no harm. If an app does not accept pushes any more, no other provider is asked.
//!
//! A provider that is last raises an alert. So does one that refuses several recipients in a row,
//! whatever cause it gives: some blame the recipient for a wrong sender or an ended contract.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tokio::time::{Instant, sleep_until};
use watchword_core::id::ProviderId;
use watchword_core::provider::Provider;
use watchword_core::user::device::Phone;

use super::mail::MailTimeouts;
use super::message::{AnyCarrier, Message};
use super::{CallError, CallOutcome, Fault, ProviderError, relay};
use watchword_base::clock;
use watchword_base::error_chain::chain;
use watchword_base::random;
use watchword_base::server_health::Health;

/// How long a provider is asked last after its first failure, and after many. A user may have
/// waited for the text in vain.
const REST: [Duration; 2] = [Duration::from_secs(60), Duration::from_secs(600)];
/// How long to wait if a provider says "not now" without a time. Each retry waits twice as long, up
/// to `PAUSE_MAX`.
const PAUSE: Duration = Duration::from_millis(500);
const PAUSE_MAX: Duration = Duration::from_secs(60);
/// How many different recipients a provider may refuse in a row until that raises an alert.
const REFUSED_RECIPIENTS_MAX: usize = 3;

/// The client of one provider, and its recent failures.
pub(super) struct Carrier {
    pub(super) asked: Sender,
    timeout: Duration,
    health: Health,
    /// The time until which the provider wants no messages, by the monotonic clock.
    busy_until: Mutex<Duration>,
    refusals: Mutex<Refusals>,
    /// When it was last asked, by the monotonic clock.
    asked_at: Mutex<Duration>,
}

/// What a provider has refused since it last accepted a message.
#[derive(Default)]
struct Refusals {
    recipients: BTreeSet<Arc<str>>,
    /// The latest reason, once there are too many recipients.
    alert: Option<String>,
}

/// Who asks a provider.
pub(super) enum Sender {
    /// This node.
    Here(AnyCarrier),
    /// A delivery host.
    There(relay::RemoteProvider),
}

impl Carrier {
    pub(super) fn new(asked: Sender, timeout: Duration) -> Self {
        let [rest_min, rest_max] = REST;
        let health = Health::resting(rest_min, rest_max);
        let (busy_until, refusals, asked_at) = Default::default();
        Self { asked, timeout, health, busy_until, refusals, asked_at }
    }

    pub(super) async fn send(
        &self,
        name: &str,
        message: &Message,
        timeouts: MailTimeouts,
    ) -> Result<(), ProviderError> {
        let sent = match &self.asked {
            Sender::Here(client) => client.send(message, timeouts).await,
            Sender::There(host) => host.send(message, timeouts).await,
        };
        self.note(name, sent.as_ref().err());
        self.count_refusal(message.recipient(), sent.as_ref().err());
        sent
    }

    pub(super) async fn call(
        &self,
        name: &str,
        phone: &Phone,
        page: &str,
    ) -> Result<CallOutcome, CallError> {
        let called = match &self.asked {
            Sender::Here(client) => client.call(phone, page).await,
            Sender::There(host) => host.call(phone, page).await,
        };
        let error = match &called {
            Err(CallError::Provider(error)) => Some(error),
            _ => None,
        };
        self.note(name, error);
        self.count_refusal(Some(&phone.number), error);
        called
    }

    fn count_refusal(&self, recipient: Option<&Arc<str>>, error: Option<&ProviderError>) {
        let mut refusals = self.refusals.lock().unwrap_or_else(PoisonError::into_inner);
        match (recipient, error) {
            (_, None) => *refusals = Refusals::default(),
            (Some(recipient), Some(error @ ProviderError::Refused { .. })) => {
                if refusals.alert.is_none() {
                    refusals.recipients.insert(recipient.clone());
                }
                if refusals.recipients.len() >= REFUSED_RECIPIENTS_MAX {
                    let reason = chain(error);
                    refusals.alert = Some(format!(
                        "delivery failed for several consecutive recipients; {reason}"
                    ));
                }
            }
            (_, Some(_)) => {}
        }
    }

    /// Notes whether the provider has failed. Later messages depend on that.
    fn note(&self, name: &str, error: Option<&ProviderError>) {
        *self.asked_at.lock().unwrap_or_else(PoisonError::into_inner) = clock::monotonic();
        let answered = match error {
            Some(ProviderError::Refused { fault: Fault::Moment { after_ms }, .. }) => {
                let after = after_ms.map_or(PAUSE, Duration::from_millis);
                *self.busy_until() = clock::monotonic().saturating_add(after);
                Ok(())
            }
            Some(error) if !error.fault().is_about_recipient() => Err(error),
            _ => Ok(()),
        };
        self.health.note(&name, &answered);
    }

    /// Why it has failed. `None` while it is well.
    pub(super) fn failure(&self) -> Option<String> {
        let refusals = self.refusals.lock().unwrap_or_else(PoisonError::into_inner);
        self.health.failure().or_else(|| refusals.alert.clone())
    }

    /// How long ago it was last asked.
    pub(super) fn idle_time(&self) -> Duration {
        let asked_at = *self.asked_at.lock().unwrap_or_else(PoisonError::into_inner);
        clock::monotonic().saturating_sub(asked_at)
    }

    /// Whether it is asked in its turn, and not last.
    pub(super) fn is_due(&self) -> bool {
        *self.busy_until() <= clock::monotonic() && self.health.is_due(self.timeout)
    }

    fn busy_until(&self) -> std::sync::MutexGuard<'_, Duration> {
        self.busy_until.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The providers that can still be asked about one message.
pub(super) struct Candidates<'a> {
    waiting: Vec<Candidate<'a>>,
    until: Instant,
}

/// One provider's turn.
pub(super) struct Candidate<'a> {
    pub(super) id: ProviderId,
    pub(super) provider: &'a Provider,
    pub(super) carrier: Arc<Carrier>,
    due: Instant,
    /// How often it was already asked about this message.
    tries: u32,
    /// Whether it was well before this message.
    was_healthy: bool,
}

impl<'a> Candidates<'a> {
    /// Takes `carriers` in their order, but those that have lately failed last. The login waits for
    /// `timeout`. Retries may use half of that time, because the user needs the rest.
    pub(super) fn new(
        carriers: impl Iterator<Item = (ProviderId, &'a Provider, Arc<Carrier>)>,
        timeout: Duration,
    ) -> Self {
        let now = tokio::time::Instant::now();
        let (due, resting): (Vec<_>, Vec<_>) =
            carriers.partition(|(_, _, carrier)| carrier.is_due());
        let waiting = due.into_iter().chain(resting).map(|(id, provider, carrier)| {
            let was_healthy = carrier.health.rests().is_none();
            Candidate { id, provider, carrier, due: now, tries: 0, was_healthy }
        });
        Self { waiting: waiting.collect(), until: now + timeout / 2 }
    }

    /// Waits until the next provider is due, and returns it.
    pub(super) async fn next(&mut self) -> Option<Candidate<'a>> {
        let turns = self.waiting.iter().enumerate();
        let (place, _) = turns.min_by_key(|(_, turn)| turn.due)?;
        let turn = self.waiting.remove(place);
        sleep_until(turn.due).await;
        Some(turn)
    }

    /// Plans a retry with a provider that has not accepted the message, if that can help and there
    /// is time.
    pub(super) fn again(&mut self, turn: Candidate<'a>, error: &ProviderError) {
        let after_ms = match error.fault() {
            Fault::Moment { after_ms } => after_ms,
            Fault::Deferred => None,
            Fault::Recipient | Fault::Ours | Fault::Theirs => return,
        };
        let is_silent = matches!(error, ProviderError::Connect(_));
        // An unreachable provider gets one retry, and none if it was already down. Otherwise each
        // login would lose this time.
        if is_silent && (turn.tries > 0 || !turn.was_healthy) {
            return;
        }
        // Zero, or a date in the past, would repeat the request as fast as the provider refuses it.
        let wanted = after_ms.map(|ms| Duration::from_millis(ms).max(PAUSE));
        let pause = wanted.unwrap_or_else(|| pause(turn.tries));
        let due = tokio::time::Instant::now().checked_add(pause);
        if let Some(due) = due.filter(|due| *due < self.until) {
            self.waiting.push(Candidate { due, tries: turn.tries + 1, ..turn });
        }
    }
}

/// How long to wait after `tries` tries. The time is partly random, so that messages that were
/// refused together do not return together.
fn pause(tries: u32) -> Duration {
    let longest = PAUSE.saturating_mul(1 << tries.min(16)).min(PAUSE_MAX);
    let [share] = random::bytes().unwrap_or([u8::MAX]);
    longest / 2 + longest * u32::from(share) / (2 * u32::from(u8::MAX))
}
