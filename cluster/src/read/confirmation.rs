//! Confirms the lead for a fresh read in one round trip, when the voters are far away.
//!
//! openraft has one heartbeat under way to each voter, and sends the next one only after the answer.
//! A read that comes just after a heartbeat has left waits for two round trips. So the leader sends
//! heartbeats of its own for that read. The rule is still ReadIndex: a quorum of the latest
//! membership accepts this node's vote after the read has begun.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use openraft::ReadPolicy;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::network::{RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::AppendEntriesRequest;
use openraft::type_config::TypeConfigExt;

use crate::Cluster;
use crate::member::leader_quorum::is_quorum;
use crate::raft_types::TypeConfig;

/// With a quorum that is nearer, the wait is short, and openraft's one heartbeat serves many reads.
const WORTHWHILE: Duration = Duration::from_millis(10);

impl Cluster {
    /// The index that a fresh read must wait for. `None` if this way is no faster than openraft's, or
    /// has not confirmed the lead.
    pub(super) async fn confirm_lead(&self) -> Option<u64> {
        let (raft, me) = (&self.inner.raft, self.inner.node_id);
        if self.has_quorum_nearby() {
            return None;
        }
        // This only fetches the index. The lease proves nothing, because it rests on clocks.
        let read = raft.get_read_linearizer(ReadPolicy::LeaseRead).await.ok()?.read_log_id();
        // The metrics may be older than the read.
        let state = raft.with_raft_state(|state| {
            let members = state.membership_state.effective().clone();
            (*state.vote_ref(), state.local_committed().copied(), members)
        });
        let (vote, leader_commit, members) = state.await.ok()?;
        if !vote.committed || vote.leader_id != *read.committed_leader_id() {
            return None;
        }

        let others = members.voter_ids().filter(|voter| *voter != me);
        let others = others.filter_map(|voter| Some((voter, members.get_node(&voter)?.clone())));
        let calls = others.map(|(voter, node)| {
            let mut network = self.inner.network.clone();
            let option = RPCOption::new(self.timeouts().quorum_silence());
            let heartbeat =
                AppendEntriesRequest { vote, prev_log_id: None, entries: vec![], leader_commit };
            // In a task, so that the calls that come after the quorum are not reset.
            TypeConfig::spawn(async move {
                let mut peer = network.new_heartbeat_client(voter, &node).await;
                let answer = peer.append_entries(heartbeat, option).await;
                matches!(answer, Ok(Ok(_))).then_some(voter)
            })
        });
        let mut calls: FuturesUnordered<_> = calls.collect();
        let mut accepted = BTreeSet::from([me]);
        while !is_quorum(members.membership(), |voter| accepted.contains(&voter)) {
            accepted.extend(calls.next().await?.ok().flatten());
        }
        Some(read.index())
    }

    fn has_quorum_nearby(&self) -> bool {
        let members = self.inner.raft.server_metrics().borrow_watched().membership_config.clone();
        let round_trips = self.timeouts().round_trips();
        is_quorum(members.membership(), |voter| {
            voter == self.inner.node_id
                || round_trips.distance(voter).is_some_and(|distance| distance < WORTHWHILE)
        })
    }
}
