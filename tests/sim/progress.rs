//! While a majority of the voters is connected, the cluster decides something.
//!
//! The invariants say what must never happen, so a cluster that does nothing keeps them all. This
//! rule needs to know the faults, too.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use watchword_cluster::NodeId;

use crate::environment::distance::patience;
use crate::environment::entropy;
use crate::observe::NodeObservation;

/// How long a connected majority of close nodes may decide nothing. The simulated network never
/// repeats a lost segment, so after a fault the nodes may first have to give up their connections.
const STALL: Duration = Duration::from_secs(10);

/// Watches the log grow.
#[derive(Default)]
pub(crate) struct Progress {
    /// The last entry that any node has applied.
    applied: u64,
    /// When that changed, or a clock was last wrong: a node that doubts its clock decides nothing.
    since: Duration,
    /// When each run of a node was first seen, by host and start.
    started: BTreeMap<(usize, u64), Duration>,
}

impl Progress {
    /// Checks the rule at `now`, while clients ask. `is_sound` says whether the link between two
    /// hosts has carried every message since a given time.
    ///
    /// # Errors
    /// Names a majority that has decided nothing.
    pub(crate) fn check(
        &mut self,
        now: Duration,
        nodes: &[NodeObservation],
        is_sound: impl Fn(usize, usize, Duration) -> bool,
    ) -> Result<(), String> {
        for seen in nodes {
            self.started.entry((seen.host, seen.start)).or_insert(now);
        }
        let applied = nodes.iter().map(|seen| seen.applied).max().unwrap_or(0);
        if applied > self.applied || entropy::wrong_clocks() > 0 {
            (self.applied, self.since) = (applied.max(self.applied), now);
        }
        let stall = patience(STALL);
        let Some(from) = now.checked_sub(stall).filter(|from| self.since < *from) else {
            return Ok(());
        };
        let steady: Vec<_> =
            nodes.iter().filter(|seen| self.started[&(seen.host, seen.start)] <= from).collect();
        for chosen in 1..1_u32 << steady.len() {
            let group = steady.iter().enumerate().filter(|(bit, _)| chosen & (1 << bit) != 0);
            let group: Vec<_> = group.map(|(_, seen)| *seen).collect();
            let is_connected = group.iter().all(|one| {
                group
                    .iter()
                    .all(|other| one.host >= other.host || is_sound(one.host, other.host, from))
            });
            let ids: BTreeSet<NodeId> = group.iter().map(|seen| seen.node).collect();
            // In the middle of a change the nodes know different sets of voters. Each one counts.
            let mut known = nodes.iter().flat_map(|seen| &seen.configurations);
            let is_majority =
                known.all(|voters| voters.intersection(&ids).count() * 2 > voters.len());
            if is_connected
                && is_majority
                && group.iter().all(|seen| !seen.configurations.is_empty())
            {
                return Err(format!(
                    "nodes {ids:?} were connected for {stall:?}, and decided nothing"
                ));
            }
        }
        Ok(())
    }
}
