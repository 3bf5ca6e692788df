//! When one provider may get the next message.

use std::collections::BTreeMap;
use std::time::Duration;

use tokio::time::Instant;
use watchword_core::outbox::Priority;
use watchword_core::outbox::limits::Allowance;
use watchword_core::provider::Provider;
use watchword_delivery::Fault;

/// A sender that is late by this much may catch up, so that its rounds need not be exact.
const SLACK: Duration = Duration::from_millis(500);
/// So many urgent messages need not wait for their turn. Bulk pays for them afterwards.
const URGENT_BURST: u32 = 3;
/// The pause after a failure. It doubles up to the second value, or the third if somebody has to repair it.
const PAUSE: [Duration; 3] =
    [Duration::from_secs(1), Duration::from_secs(30), Duration::from_secs(300)];
/// What bulk waits after a deferral, which may be a throttle. Deferrals double it, and successes halve it.
const PENALTY: [Duration; 2] = [Duration::from_millis(250), Duration::from_secs(2)];
const FAILURES_PER_NEW_MESSAGE: u32 = 16;

pub(super) struct Pace {
    /// The provider's revision. A change may have repaired it.
    pub revision: u64,
    allowance: Allowance,
    next_turn: Instant,
    penalty: Duration,
    /// Each priority finds out by itself that the provider fails, so that none waits for another's pause.
    pauses: BTreeMap<Priority, Pause>,
}

#[derive(Clone, Copy)]
struct Pause {
    until: Instant,
    length: Duration,
    failures: u32,
}

impl Pace {
    pub(super) fn new(provider: &Provider, now: Instant) -> Self {
        Self {
            revision: provider.revision,
            allowance: provider.fields.allowance(),
            next_turn: now,
            penalty: Duration::ZERO,
            pauses: BTreeMap::new(),
        }
    }

    pub(super) fn is_paused(&self, priority: Priority, now: Instant) -> bool {
        self.pauses.get(&priority).is_some_and(|pause| now < pause.until)
    }

    /// Whether the next message only finds out if a failure is over. Now and then a new message must try, in
    /// case those that have failed are the cause.
    pub(super) fn wants_probe(&self, priority: Priority) -> bool {
        self.pauses
            .get(&priority)
            .is_some_and(|pause| pause.failures % FAILURES_PER_NEW_MESSAGE != 0)
    }

    /// Whether a message may start while so many of its priority are under way.
    pub(super) fn has_turn(&self, priority: Priority, under_way: u32, now: Instant) -> bool {
        let advance = match priority {
            Priority::Bulk => Duration::ZERO,
            _ => self.interval().max(self.penalty) * URGENT_BURST,
        };
        // One message is enough to learn whether a failure is over.
        let is_probing = self.pauses.contains_key(&priority);
        let connections = if is_probing { 1 } else { self.allowance.connections(priority) };
        under_way < connections && self.next_turn <= now + advance
    }

    /// Counts so many emails or segments.
    pub(super) fn spend(&mut self, units: u32, now: Instant) {
        let earliest = now.checked_sub(SLACK).unwrap_or(now);
        self.next_turn = self.next_turn.max(earliest) + self.interval().max(self.penalty) * units;
    }

    /// The provider works, whatever it has said of the recipient.
    pub(super) fn note_answer(&mut self) {
        self.pauses.clear();
        self.penalty /= 2;
    }

    pub(super) fn note_deferral(&mut self) {
        let [least, most] = PENALTY;
        self.pauses.clear();
        self.penalty = (2 * self.penalty).clamp(least, most);
    }

    pub(super) fn note_failure(&mut self, priority: Priority, fault: Fault, now: Instant) {
        // Messages that were under way together count once.
        if self.is_paused(priority, now) {
            return;
        }
        let [first, passing, lasting] = PAUSE;
        let doubled = self.pauses.get(&priority).map_or(first, |pause| 2 * pause.length);
        let length = match fault {
            Fault::Moment { after_ms: Some(ms) } => Duration::from_millis(ms).clamp(first, lasting),
            Fault::Ours | Fault::Theirs => doubled.min(lasting),
            _ => doubled.min(passing),
        };
        let failures = self.pauses.get(&priority).map_or(0, |pause| pause.failures).wrapping_add(1);
        self.pauses.insert(priority, Pause { until: now + length, length, failures });
    }

    pub(super) fn interval(&self) -> Duration {
        Duration::from_micros(self.allowance.interval_us())
    }
}
