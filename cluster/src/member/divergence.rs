//! Ends a node whose committed entries the leader does not have.
//!
//! Raft promises that every later leader has all committed entries. That fails if a voter was
//! reverted to an old copy of its data, and has helped to elect a leader before anybody could remind
//! it (`rollback_guard.rs`). openraft relies on the promise: up to its commit index, it takes any log
//! id for its own. So it would skip the leader's entries there, and go on with another state.
//! Therefore each message of a leader is checked here first. A node that has diverged stays
//! readable, like one that was left behind, because it may have the only copy of those entries.

use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::raft::AppendEntriesRequest;
use openraft::storage::IOFlushed;
use tonic::Status;

use crate::Cluster;
use crate::log::medium::{Medium, StoreRequest};
use crate::member::left_behind::ask_shares_history;
use crate::raft_types::{LogId, NodeId, TypeConfig, Vote};
use crate::witness::kind::NodeKind;

/// What a node that has diverged tells its operator.
pub(crate) const DIVERGED: &str = "this node stopped because the cluster has lost changes that it committed, probably because \
     another node was reverted to a snapshot; review the lost changes on this host with \
     `watchword audit --lost`, then rebuild this node with `watchword replace`";

/// What it tells its peers. It must never tell them that they were removed: that may be a lost change.
pub(crate) const REFUSAL: &str = "this node's log has diverged from the cluster's";

/// How long a snapshot waits for the comparison of the histories. Its sender waits longer.
const COMPARISON_TIMEOUT: Duration = Duration::from_secs(10);

impl Cluster {
    /// Checks entries or a heartbeat before openraft sees them.
    ///
    /// # Errors
    /// When openraft must not see them, or has stopped.
    pub(crate) async fn check_entries(
        &self,
        request: &AppendEntriesRequest<TypeConfig>,
    ) -> Result<(), Status> {
        let mut named: Vec<_> = request.entries.iter().map(|entry| entry.log_id).collect();
        named.extend(request.prev_log_id);
        named.extend(request.leader_commit);
        // The metrics spare nearly every message a question to openraft.
        let committed = self.inner.raft.metrics().borrow_watched().local_committed;
        if committed.is_some_and(|own| named.iter().all(|id| fit_one_log(own, *id))) {
            return Ok(());
        }
        match self.owed_by(request.vote).await? {
            Some(own) if !named.iter().all(|id| fit_one_log(own, *id)) => {
                Err(self.diverge(request.vote.leader_id.node_id, own))
            }
            Some(_) | None => Ok(()),
        }
    }

    /// Checks a snapshot that ends with the entry `last`, before openraft sees it.
    ///
    /// # Errors
    /// When openraft must not see it, or has stopped.
    pub(crate) async fn check_snapshot(
        &self,
        vote: Vote,
        last: Option<LogId>,
    ) -> Result<(), Status> {
        // Before the commit index, so that this history does not go beyond that.
        let (records, digest) = self.look(|it| (it.history().next(), it.history().digest()));
        let (Some(own), Some(last)) = (self.owed_by(vote).await?, last) else { return Ok(()) };
        let leader = vote.leader_id.node_id;
        if !fit_one_log(own, last) {
            return Err(self.diverge(leader, own));
        }
        let network = &self.inner.network;
        if last <= own || records == 0 || !network.obeys(leader) {
            return Ok(());
        }
        // The log id of a later snapshot says nothing about the entries in it. The history does.
        let peer = self.address_of(leader).and_then(|address| network.peer(leader, &address));
        let Some(mut peer) = peer else { return Ok(()) };
        match ask_shares_history(&mut peer, records, digest, COMPARISON_TIMEOUT).await {
            Ok(true) => Ok(()),
            Ok(false) => Err(self.diverge(leader, own)),
            Err(reason) => {
                tracing::info!(
                    leader,
                    reason,
                    "installing a snapshot without comparing audit logs"
                );
                Ok(())
            }
        }
    }

    /// The last committed entry, if the leader with `vote` must have it. A deposed leader need not,
    /// and openraft refuses its messages.
    async fn owed_by(&self, vote: Vote) -> Result<Option<LogId>, Status> {
        let raft = &self.inner.raft;
        let own = raft.with_raft_state(|it| (*it.vote_ref(), it.local_committed().copied())).await;
        let (own_vote, committed) = own.map_err(|fatal| Status::unavailable(fatal.to_string()))?;
        Ok(committed.filter(|_| vote >= own_vote))
    }

    /// Ends this node, because `leader` lacks the entry `committed`. Returns the answer to `leader`.
    fn diverge(&self, leader: NodeId, committed: LogId) -> Status {
        let (network, me) = (&self.inner.network, self.inner.node_id);
        if !network.obeys(leader) {
            let problem =
                "ignoring a witness whose log lacks committed entries; replace the witness";
            return network.boundary().refusal(leader, problem, committed);
        }
        tracing::error!(leader, %committed, "the leader's log lacks a committed entry");
        match network.own_kind() {
            NodeKind::Full => network.note_diverged(),
            // It has nothing that anybody could read.
            NodeKind::Witness => network.note_forgotten(format!(
                "this witness has committed entries that the cluster has lost; run `watchword \
                 replace {me} --yes` on another node, empty this node's data directory and join \
                 again"
            )),
        }
        Status::failed_precondition(REFUSAL)
    }
}

/// Whether one log can hold both entries. In a log, the ids grow with the indexes.
///
/// This finds every fork: before the node gets past its committed entry, the leader must name its
/// own entry at that index.
fn fit_one_log(one: LogId, other: LogId) -> bool {
    one.cmp(&other) == one.index.cmp(&other.index)
}

/// Has the commit mark written when no entry follows that would take it along. After a crash, only
/// the entries up to that mark are known to be committed, and protected.
#[derive(Default)]
pub(crate) struct CommitMarkWriter {
    queued: Option<LogId>,
}

impl CommitMarkWriter {
    /// Queues an empty group if the mark has moved since the last call.
    pub(crate) fn write(&mut self, medium: &Medium) {
        let committed = medium.progress().committed();
        if std::mem::replace(&mut self.queued, committed) != committed {
            // Nobody waits for the result: a store that fails reports that by itself.
            medium.submit(StoreRequest::Append { entries: Vec::new(), done: IOFlushed::noop() });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::log::block::log_id;

    #[test]
    fn two_entries_fit_one_log_if_their_leaders_and_indexes_are_in_the_same_order() {
        let committed = log_id(4, 2, 100);
        for (term, node, index) in [(4, 2, 100), (4, 2, 99), (3, 9, 99), (4, 2, 101), (5, 1, 101)] {
            assert!(fit_one_log(committed, log_id(term, node, index)), "{term} {node} {index}");
        }
        for (term, node, index) in [(5, 1, 100), (4, 3, 100), (5, 1, 7), (3, 2, 100), (3, 2, 101)] {
            assert!(!fit_one_log(committed, log_id(term, node, index)), "{term} {node} {index}");
        }
    }
}
