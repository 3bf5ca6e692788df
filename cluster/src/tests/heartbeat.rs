//! Heartbeats to a follower whose disk hangs.

use std::time::Duration;

use futures::{StreamExt, stream};
use openraft::BasicNode;
use openraft::errors::RPCError;
use openraft::network::{RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{AppendEntriesRequest, AppendResult};
use tokio::time::timeout;

use super::company::{Company, address, until};
use crate::Cluster;
use crate::raft_types::{NodeId, TypeConfig, Vote};

const FOLLOWER: NodeId = 2;
const TTL: Duration = Duration::from_secs(4);

async fn send_heartbeat(
    leader: &Cluster,
    term: u64,
) -> Result<AppendResult<TypeConfig>, RPCError<TypeConfig>> {
    let node = BasicNode::new(address(FOLLOWER));
    let mut peer = leader.inner.network.clone().new_heartbeat_client(FOLLOWER, &node).await;
    let vote = Vote::new_committed(term, leader.node_id());
    let heartbeat =
        AppendEntriesRequest { vote, prev_log_id: None, entries: vec![], leader_commit: None };
    let call = async {
        let mut answers =
            peer.stream_append(stream::iter([heartbeat]), RPCOption::new(TTL)).await?;
        answers.next().await.expect("an answer")
    };
    timeout(TTL, call).await.expect("the call ends by itself")
}

#[tokio::test(start_paused = true)]
async fn heartbeat_does_not_wait_for_entries_that_are_being_written() {
    let company = Company::of(3).await;
    let leader = &company.main[0];
    let follower = &company.main[1];
    follower.disk.hang(true);
    leader.decides(1).await;
    let last = leader.cluster.status().last_log;
    until("the follower has the entry", || follower.cluster.status().last_log >= last).await;
    let answer = send_heartbeat(&leader.cluster, leader.cluster.status().term).await;
    assert_eq!(answer, Ok(Ok(None)));
}

#[tokio::test(start_paused = true)]
async fn heartbeat_to_a_stuck_follower_times_out() {
    let company = Company::of(3).await;
    let leader = &company.main[0].cluster;
    company.main[1].disk.hang(true);
    // The follower must write the new term before it answers.
    let answer = send_heartbeat(leader, leader.status().term + 1).await;
    assert!(matches!(answer, Err(RPCError::Timeout(_))), "{answer:?}");
}
