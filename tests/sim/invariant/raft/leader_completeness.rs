//! Leader completeness: the log of every later leader has all committed entries, unchanged.
//!
//! Here an entry is committed as soon as a node has applied it. A node's own commit index may be
//! ahead of its log while a truncation waits for the disk.

use std::collections::BTreeMap;

use watchword_cluster::Role;

use crate::invariant::{Invariant, Logs, Moment};
use crate::observe::Ballot;

#[derive(Default)]
pub(crate) struct LeaderCompleteness {
    logs: Logs,
    /// The ballots of the committed entries.
    committed: BTreeMap<u64, Ballot>,
    /// The last index that each host had applied at the last check, by host and start.
    applied: BTreeMap<(usize, u64), u64>,
    /// The latest ballot under which each host has led.
    led: BTreeMap<usize, Ballot>,
}

impl Invariant for LeaderCompleteness {
    fn name(&self) -> &'static str {
        "leader completeness"
    }

    fn check(&mut self, moment: &Moment<'_>) -> Result<(), String> {
        for seen in moment.members() {
            let log = self.logs.follow(seen);
            let known = self.committed.last_key_value().map_or(0, |(index, _)| *index);
            let news = log.range(known + 1..).take_while(|(index, _)| **index <= seen.applied);
            self.committed.extend(news);
            // Nodes must have applied the same entry at the same index.
            let before = self.applied.insert((seen.host, seen.start), seen.applied).unwrap_or(0);
            for (index, ballot) in log.range(before.min(seen.applied)..=seen.applied) {
                match self.committed.get(index) {
                    Some(other) if other != ballot => {
                        return Err(format!(
                            "node {} has applied index {index} of ballot {ballot:?}; another node that \
                             of {other:?}",
                            seen.node
                        ));
                    }
                    _ => {}
                }
            }
            if seen.role == Role::Leader
                && self.led.insert(seen.host, seen.ballot) != Some(seen.ballot)
            {
                let first = seen.bounds.0 + 1;
                let missing = self.committed.range(first..).find(|(index, ballot)| {
                    **ballot < seen.ballot && log.get(index) != Some(*ballot)
                });
                if let Some((index, ballot)) = missing {
                    return Err(format!(
                        "node {} leads under ballot {:?} without index {index} of {ballot:?}, which is \
                         committed",
                        seen.node, seen.ballot
                    ));
                }
            }
        }
        Ok(())
    }
}
