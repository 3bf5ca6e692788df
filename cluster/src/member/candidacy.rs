//! Whether this node stands for election.
//!
//! A node that must decide nothing never stands. A node that was taken out of service leaves
//! elections to the others, and stands only when none of them leads. Otherwise the cluster would
//! stop when its last nodes in service fail.

use std::sync::atomic::Ordering;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use openraft::Instant as _;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::type_config::TypeConfigExt;

use crate::Cluster;
use crate::raft_types::{Instant, TypeConfig};

/// How long the others have for an election among themselves, as a multiple of the silence after
/// which a leader counts as gone.
const ELECTIONS: u32 = 3;

/// The last moment at which there was a leader.
pub(crate) struct Candidacy {
    led_at: Mutex<Instant>,
    /// Silence after which a leader counts as gone.
    timeout: Duration,
}

impl Candidacy {
    /// Makes a candidacy. The others' time for an election begins now.
    pub(crate) fn new(timeout: Duration) -> Self {
        Self { led_at: Mutex::new(TypeConfig::now()), timeout }
    }

    /// Whether a node that was taken out of service stands for election. `is_led`: whether there is
    /// a leader now.
    fn is_last_resort(&self, is_led: bool) -> bool {
        let mut led_at = self.led_at.lock().unwrap_or_else(PoisonError::into_inner);
        if is_led {
            *led_at = TypeConfig::now();
        }
        led_at.elapsed() >= self.timeout * ELECTIONS
    }
}

impl Cluster {
    /// Tells openraft whether this node stands for election now.
    pub(crate) fn note_fitness(&self) {
        let is_led = self.in_contact(&self.inner.raft.metrics().borrow_watched());
        let is_last_resort = self.inner.candidacy.is_last_resort(is_led);
        let is_drained = self.inner.drained.load(Ordering::Relaxed);
        let stands = self.unfit().is_none() && (!is_drained || is_last_resort);
        self.inner.raft.runtime_config().elect(stands);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_node_out_of_service_lets_the_others_try_first() {
        let second = Duration::from_secs(1);
        let candidacy = Candidacy::new(second);
        tokio::time::advance(2 * second).await;
        assert!(!candidacy.is_last_resort(false) && !candidacy.is_last_resort(true));
        tokio::time::advance(2 * second).await;
        assert!(!candidacy.is_last_resort(false), "there was a leader since");
        tokio::time::advance(second).await;
        assert!(candidacy.is_last_resort(false));
    }
}
