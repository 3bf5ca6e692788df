//! Log matching: if two logs have an entry with the same index and leader, these entries are equal,
//! and so are all entries before them.
//!
//! The second part holds if the entry right before the same entry always has the same leader.

use std::collections::BTreeMap;

use sha2::{Digest, Sha256};

use watchword_cluster::{InspectedEntry, NodeId};

use crate::invariant::{Invariant, Logs, Moment};
use crate::observe::{Ballot, NodeObservation};

/// An index, and the leader that made the entry there.
type Place = (u64, Ballot);

#[derive(Default)]
pub(crate) struct LogMatching {
    /// The digest of each entry, and the node whose log showed it first.
    entries: BTreeMap<Place, ([u8; 32], NodeId)>,
    /// The leader of the entry before, and the node whose log showed it first.
    before: BTreeMap<Place, (Ballot, NodeId)>,
    logs: Logs,
}

impl LogMatching {
    fn check_content(
        &mut self,
        seen: &NodeObservation,
        entry: &InspectedEntry,
    ) -> Result<(), String> {
        let digest: [u8; 32] = Sha256::digest(&entry.content).into();
        let place = (entry.index, entry.leader);
        let (first, by) = *self.entries.entry(place).or_insert((digest, seen.node));
        if first != digest {
            return Err(format!(
                "nodes {by} and {} have different entries at index {} of ballot {:?}",
                seen.node, entry.index, entry.leader
            ));
        }
        Ok(())
    }

    /// The entry before may be unknown, because a snapshot covers it.
    fn check_before(
        &mut self,
        seen: &NodeObservation,
        changed: &[InspectedEntry],
    ) -> Result<(), String> {
        let log = self.logs.follow(seen);
        for InspectedEntry { index, leader, .. } in changed {
            let before = index.checked_sub(1).and_then(|index| log.get(&index).copied());
            let Some(before) = before else { continue };
            let (first, by) = *self.before.entry((*index, *leader)).or_insert((before, seen.node));
            if first != before {
                return Err(format!(
                    "before index {index} of ballot {leader:?} stands {first:?} in the log of node {by}, \
                     and {before:?} in that of node {}",
                    seen.node
                ));
            }
        }
        Ok(())
    }
}

impl Invariant for LogMatching {
    fn name(&self) -> &'static str {
        "log matching"
    }

    fn check(&mut self, moment: &Moment<'_>) -> Result<(), String> {
        for seen in moment.members() {
            let Some(changed) = &seen.changed else { continue };
            // Two seals of the same entry differ.
            let mut plain = changed.iter().filter(|entry| !(seen.is_witness && entry.is_sealed));
            plain.try_for_each(|entry| self.check_content(seen, entry))?;
            self.check_before(seen, changed)?;
        }
        Ok(())
    }
}
