//! Which alerts this node still has to send, and which were sent, by it or by an earlier leader.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::Instant;
use watchword_core::command::NoteAlerts;

/// Pause before another try to send an alert.
const RETRY: Duration = Duration::from_secs(60);
/// An alert that comes back sooner than this is not sent again.
const QUIET: Duration = Duration::from_secs(10 * 60);
/// For how long the log keeps an alert that has ended. A new leader needs a moment to notice all
/// that is wrong, and an alert that comes and goes must not fill the log.
const RECORDED: Duration = Duration::from_secs(60);

/// The alerts of one node, each by the digest of the alert and its recipient.
#[derive(Default)]
pub(super) struct Outbox {
    alerts: BTreeMap<u64, PendingAlert>,
    /// Whether the node led at the last look.
    leads: bool,
}

/// An alert on its way to one recipient.
struct PendingAlert {
    /// When it was last true.
    seen: Instant,
    /// When to send it. `None`: it was sent.
    due: Option<Instant>,
}

impl Outbox {
    pub(super) fn clear(&mut self) {
        *self = Self::default();
    }

    /// `recorded` is what the log has as sent, if this node leads. A new leader takes that over.
    pub(super) fn begin_look(&mut self, recorded: Option<&[u64]>, now: Instant) {
        let led = std::mem::replace(&mut self.leads, recorded.is_some());
        if !led {
            let sent = |digest: &u64| (*digest, PendingAlert { seen: now, due: None });
            self.alerts.extend(recorded.into_iter().flatten().map(sent));
        }
    }

    /// Notes that an alert is true, and says whether to send it now. A new one waits until `due`.
    pub(super) fn is_due(&mut self, digest: u64, due: Instant, now: Instant) -> bool {
        let alert = self.alerts.entry(digest).or_insert(PendingAlert { seen: now, due: Some(due) });
        alert.seen = now;
        alert.due.is_some_and(|due| due <= now)
    }

    pub(super) fn note_try(&mut self, digest: u64, is_sent: bool, now: Instant) {
        let due = (!is_sent).then(|| now + RETRY);
        self.alerts.insert(digest, PendingAlert { seen: now, due });
    }

    /// Forgets the alerts that have ended. Returns what the log should have as sent.
    pub(super) fn end_look(&mut self, now: Instant) -> Arc<[u64]> {
        self.alerts
            .retain(|_, one| one.seen == now || (one.due.is_none() && now - one.seen < QUIET));
        let sent =
            self.alerts.iter().filter(|(_, one)| one.due.is_none() && now - one.seen < RECORDED);
        sent.map(|(digest, _)| *digest).take(NoteAlerts::SENT_MAX).collect()
    }
}
