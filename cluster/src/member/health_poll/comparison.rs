//! Compares this node's clock and state with those of the voters.
//!
//! The answer of a witness counts for the quorum, but its clock and its digests do not count.

use std::sync::PoisonError;
use std::sync::atomic::{AtomicU64, Ordering};

use super::checkpoints::Digest;
use super::{HealthPoll, ReceivedReport};
use crate::raft_types::NodeId;
use crate::time::clock_sync::RecordedTime;
use crate::witness::kind::NodeKind;

impl HealthPoll {
    /// Draws conclusions from the recent reports of the `others`, which are the voters except this
    /// node, and from what is `recorded`. Returns whether they and this node are a quorum. If not,
    /// it concludes nothing.
    pub(super) fn conclude(&self, others: &[NodeId], votes: bool, recorded: RecordedTime) -> bool {
        let heard = self.heard.lock().unwrap_or_else(PoisonError::into_inner);
        let mut fresh: Vec<_> = others
            .iter()
            .filter_map(|id| heard.get(id).map(|heard| (*id, heard)))
            .filter(|(_, heard)| self.is_fresh(heard))
            .collect();
        let voters = others.len() + usize::from(votes);
        if (fresh.len() + usize::from(votes)) * 2 <= voters {
            return false;
        }
        let counts = |id: &NodeId| !self.kinds.is_witness(*id);
        fresh.retain(|(id, _)| counts(id));
        let votes = votes && self.own_kind == NodeKind::Full;
        let voters = others.iter().filter(|id| counts(id)).count() + usize::from(votes);
        let own = votes.then(|| self.time.distance(self.time.shown()));
        let distances = fresh.iter().map(|(_, heard)| heard.clock_distance_ms).chain(own);
        match median(distances.collect(), recorded.limit_ms) {
            Some(right) => self.time.tell(right, recorded),
            None => self.time.note_dispute(),
        }
        for (index, digest) in self.checkpoints.latest() {
            let told = |(id, heard): &(NodeId, &ReceivedReport)| {
                let told = heard.report.checkpoints.iter().find(|(at, _)| *at == index)?;
                Some((*id, told.1))
            };
            let told: Vec<_> = fresh.iter().filter_map(told).collect();
            if told.len() == fresh.len() && told.iter().all(|(_, other)| *other == digest) {
                self.equal_at.fetch_max(index, Ordering::Relaxed);
            }
            self.compare(index, digest, &told, voters);
        }
        true
    }

    /// Compares this node's state at a checkpoint with the reports of the others.
    fn compare(&self, index: u64, own: Digest, told: &[(NodeId, Digest)], voters: usize) {
        let different: Vec<_> = told.iter().filter(|(_, digest)| *digest != own).collect();
        let Some((_, another)) = different.first() else { return };
        let first = |seen: &AtomicU64| {
            seen.compare_exchange(0, index, Ordering::Relaxed, Ordering::Relaxed).is_ok()
        };
        if first(&self.differs_at) {
            let nodes: Vec<_> = different.iter().map(|(id, _)| *id).collect();
            tracing::error!(index, ?nodes, "the states of these nodes and this one differ");
        }
        let agreeing = different.iter().filter(|(_, digest)| digest == another).count();
        if agreeing * 2 > voters && first(&self.is_alone_at) {
            tracing::error!(index, "this node's state is not what the others hold; rebuild it");
        }
    }
}

/// The middle value, or the mean of the two in the middle, if more than half of the values are no
/// further from it than `limit`. Otherwise nobody can tell which of them are wrong.
pub(super) fn median(mut values: Vec<i64>, limit: i64) -> Option<i64> {
    values.sort_unstable();
    let above = *values.get(values.len() / 2)?;
    let below = *values.get(values.len().checked_sub(1)? / 2)?;
    let middle = i64::midpoint(below, above);
    let agreeing =
        values.iter().filter(|value| value.saturating_sub(middle).saturating_abs() <= limit);
    (above.saturating_sub(below) <= limit && agreeing.count() * 2 > values.len()).then_some(middle)
}
