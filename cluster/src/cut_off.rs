//! Whether this node is cut off from the majority, and how old its state is then.
//!
//! Such a node can give no fresh read, but people may still want to see what it knows. Nothing here
//! may be used to decide something: it relies on clocks.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use openraft::Instant as _;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::type_config::TypeConfigExt;
use watchword_core::time::Timestamp;

use crate::raft_types::{Instant, TypeConfig};
use crate::{Cluster, read};

/// Pause between two looks. The age of a state is too high by at most this.
const PERIOD: Duration = Duration::from_secs(1);

/// When this node was last in contact with a majority.
pub(crate) struct LastContact(Mutex<Contact>);

#[derive(Clone, Copy)]
struct Contact {
    /// The last look that found it in contact, or else the start of the node.
    seen_at: Instant,
    /// The last time at which it had everything that was committed, by its own clock.
    current_at: Timestamp,
}

impl LastContact {
    /// Makes the record of a node that has just started.
    pub(crate) fn new() -> Self {
        Self(Mutex::new(Contact { seen_at: TypeConfig::now(), current_at: Timestamp(0) }))
    }

    fn lock(&self) -> MutexGuard<'_, Contact> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Notes the contact for as long as the replica runs.
pub(crate) async fn keep(cluster: Cluster) {
    while cluster.inner.raft.metrics().borrow_watched().running_state.is_ok() {
        if let Some(silence) = cluster.silence_of_majority() {
            let is_current = cluster.lagging().is_none();
            let silence_ms = u64::try_from(silence.as_millis()).unwrap_or(u64::MAX);
            let heard_at = Timestamp((cluster.inner.clock)().0.saturating_sub(silence_ms));
            let mut contact = cluster.inner.last_contact.lock();
            contact.seen_at = TypeConfig::now();
            if is_current {
                contact.current_at = heard_at;
            }
        }
        TypeConfig::sleep(PERIOD).await;
    }
}

impl Cluster {
    /// Returns the time up to which this node's state is complete. After a restart without a
    /// majority, that is the time of its last entry. `None` if it has no state to show: it has not
    /// got one yet, or it has failed or was removed.
    pub fn state_complete_until(&self) -> Option<Timestamp> {
        let last_entry = self.look(|state| state.nodes().authority().map(|_| state.time()))?;
        let current_at = self.inner.last_contact.lock().current_at;
        self.fault().is_none().then_some(current_at.max(last_entry))
    }

    /// Returns the same time, but only if this node has had no contact with a majority for longer
    /// than a fresh read waits. That is more than an election takes.
    pub fn cut_off_since(&self) -> Option<Timestamp> {
        let seen_at = self.inner.last_contact.lock().seen_at;
        let is_long = seen_at.elapsed() >= self.timeouts().for_failover(read::TIMEOUT);
        if is_long && self.silence_of_majority().is_none() {
            self.state_complete_until()
        } else {
            None
        }
    }

    /// The time since this node has heard the leader, or as the leader a quorum. `None` if it is
    /// not in contact.
    fn silence_of_majority(&self) -> Option<Duration> {
        let metrics = self.inner.raft.metrics().borrow_watched().clone();
        if !self.in_contact(&metrics) {
            return None;
        }
        if metrics.current_leader != Some(self.inner.node_id) {
            return self.inner.contact.last().map(|message| message.at.elapsed());
        }
        // A sole voter gets no answers, and needs none.
        Some(metrics.last_quorum_acked.map_or(Duration::ZERO, |acked| acked.elapsed()))
    }
}
