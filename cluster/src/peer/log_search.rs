//! Shortens a new leader's search for the end of a follower's log.
//!
//! openraft finds that end by bisection, with one round trip for each step: sixteen for a log of
//! 400,000 entries. Until then the leader commits nothing. But the health poll already knows up to
//! which entry the follower has applied the log. These entries are committed, so they are the same
//! in every log. This module answers the probes below that entry in the follower's place, and then
//! has openraft send everything from there on.
//!
//! No such answer may count as a sign that the follower still accepts this leader, or a fresh read
//! could be stale. openraft counts an answer only if it concerns an entry of the probe. So these
//! answers concern none. That is true of the pinned release of openraft; check it before an update.

use std::time::Duration;

use openraft::raft::{AppendEntriesRequest, StreamAppendError, StreamAppendResult};

use crate::log::block::log_id;
use crate::raft_types::TypeConfig;

/// With a shorter round trip, the search is faster than sending again what the follower has got
/// since its last report.
pub(super) const WORTHWHILE: Duration = Duration::from_millis(10);

/// The search for one follower, as long as no probe was sent to it.
pub(super) struct LogSearch {
    /// Index of the last entry that the follower has reported as applied.
    applied: u64,
    /// Index of the last entry that was confirmed in its place.
    confirmed: Option<u64>,
}

impl LogSearch {
    /// Begins the search for a follower that has applied the log up to `applied`.
    pub(super) fn new(applied: u64) -> Self {
        Self { applied, confirmed: None }
    }

    /// The answer to `probe`, and the search if it goes on. `None`: the follower must answer this
    /// probe and all further ones.
    pub(super) fn answer(
        self,
        probe: &AppendEntriesRequest<TypeConfig>,
    ) -> Option<(StreamAppendResult<TypeConfig>, Option<Self>)> {
        let before = probe.prev_log_id.filter(|_| !probe.entries.is_empty())?;
        if before.index <= self.applied && Some(before.index) > self.confirmed {
            // The follower has the entry before the probe, and has taken none of the probe's own.
            return Some((Ok(Some(before)), Some(Self { confirmed: Some(before.index), ..self })));
        }
        // A conflict right behind the confirmed entry ends the search. openraft takes the index
        // from it; the term sorts it behind all entries of the probe.
        let behind = log_id(u64::MAX, 0, self.confirmed? + 1);
        Some((Err(StreamAppendError::Conflict(behind)), None))
    }
}

#[cfg(test)]
mod tests {
    use openraft::entry::RaftEntry as _;

    use super::*;
    use crate::log::payload::Payload;
    use crate::raft_types::{RaftEntry, Vote};

    /// A probe with one entry behind the entry `before`.
    fn probe(before: u64) -> AppendEntriesRequest<TypeConfig> {
        AppendEntriesRequest {
            vote: Vote::new_committed(2, 1),
            prev_log_id: Some(log_id(1, 1, before)),
            entries: vec![RaftEntry::new(log_id(1, 1, before + 1), Payload::Blank)],
            leader_commit: None,
        }
    }

    #[test]
    fn only_what_the_follower_has_applied_is_confirmed_in_its_place() {
        assert!(LogSearch::new(499).answer(&probe(500)).is_none());
        for (next, why) in [(500, "the search does not advance"), (750, "it may lack that")] {
            let (answer, search) = LogSearch::new(700).answer(&probe(500)).expect("an answer");
            assert_eq!(answer.ok(), Some(probe(500).prev_log_id), "no entry of the probe");
            let (answer, search) = search.expect("it goes on").answer(&probe(next)).expect(why);
            let Err(StreamAppendError::Conflict(at)) = answer else { panic!("{why}: {answer:?}") };
            assert!(at.index == 501 && at > log_id(2, 1, u64::MAX) && search.is_none(), "{why}");
        }
    }

    #[test]
    fn a_request_without_entries_is_no_probe() {
        let commit = AppendEntriesRequest { entries: Vec::new(), ..probe(500) };
        assert!(LogSearch::new(700).answer(&commit).is_none());
    }
}
