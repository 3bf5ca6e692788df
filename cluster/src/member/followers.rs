//! What a leader remembers about the other members. The next leader begins anew.

use std::collections::BTreeMap;
use std::time::Duration;

use openraft::type_config::TypeConfigExt;
use openraft::{Instant as _, RaftMetrics};

use crate::raft_types::{Instant, NodeId, TypeConfig};
use crate::status::Status;

/// Entries by which a follower that has kept up may be behind.
const LAG_MAX: u64 = 1_000;

/// The facts that a leader remembers about its followers.
pub(super) struct Followers {
    /// How long a follower must have kept up.
    settle: Duration,
    /// Since when each follower has kept up.
    kept_up: BTreeMap<NodeId, Instant>,
    /// Since when members have been down.
    down: BTreeMap<NodeId, Instant>,
    /// Nodes whose step has failed, and until when they are skipped.
    backed_off: BTreeMap<NodeId, Instant>,
}

impl Followers {
    pub(super) fn new(settle: Duration) -> Self {
        Self {
            settle,
            kept_up: BTreeMap::new(),
            down: BTreeMap::new(),
            backed_off: BTreeMap::new(),
        }
    }

    pub(super) fn note(&mut self, metrics: &RaftMetrics<TypeConfig>, status: &Status) {
        let now = TypeConfig::now();
        self.backed_off.retain(|_, until| *until > now);
        let since = |id: NodeId| (id, self.down.get(&id).copied().unwrap_or(now));
        self.down = status.down().into_iter().map(since).collect();
        let Some(replication) = &metrics.replication else { return self.kept_up.clear() };
        let behind = metrics.last_log_index.unwrap_or(0).saturating_sub(LAG_MAX);
        for (&id, matched) in replication {
            // While little is written, even a dead node is not far behind.
            let is_away =
                status.peers.iter().any(|peer| peer.id == id && (!peer.is_up() || peer.drained));
            if !is_away && matched.as_ref().is_some_and(|matched| matched.index >= behind) {
                self.kept_up.entry(id).or_insert(now);
            } else {
                self.kept_up.remove(&id);
            }
        }
    }

    /// Whether `id` has kept up for long enough, and is not skipped.
    pub(super) fn is_ready(&self, id: NodeId) -> bool {
        let has_kept_up = |since: &Instant| *since + self.settle <= TypeConfig::now();
        !self.is_backed_off(id) && self.kept_up.get(&id).is_some_and(has_kept_up)
    }

    /// How long this leader has seen `id` down.
    pub(super) fn down_for(&self, id: NodeId) -> Duration {
        self.down.get(&id).map_or(Duration::ZERO, |since| since.elapsed())
    }

    pub(super) fn is_backed_off(&self, id: NodeId) -> bool {
        self.backed_off.contains_key(&id)
    }

    /// Skips `id` for a while, so that it does not keep others waiting.
    pub(super) fn back_off(&mut self, id: NodeId, pause: Duration) {
        self.backed_off.insert(id, TypeConfig::now() + pause);
    }
}
