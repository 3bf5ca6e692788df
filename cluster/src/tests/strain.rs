//! Slow disks delay a cluster, but cause no election, no repeated entry and no outage.

use std::time::Duration;

use futures::future::join_all;
use tokio::time::sleep;
use watchword_core::Applied;

use super::add_user;
use super::company::{Company, Process, until};
use crate::{ProposeError, Role};

const SYNC: Duration = Duration::from_secs(2);

async fn slow_company(voters: u64) -> Company {
    let company = Company::of(voters).await;
    company.main.iter().for_each(|node| node.disk.set_sync_delay(SYNC));
    company
}

/// Each of the `nodes` adds ten users, one a second, without repeating a proposal.
async fn add_users(nodes: &[Process], first: u64) {
    let proposals = (0..10).flat_map(|second| {
        nodes.iter().map(move |node| async move {
            sleep(Duration::from_secs(second)).await;
            node.cluster.propose(add_user(first + 10 * node.cluster.node_id() + second)).await
        })
    });
    for result in join_all(proposals).await {
        assert_eq!(result, Ok(Applied::Done));
    }
}

#[tokio::test(start_paused = true)]
async fn proposals_outlast_slow_syncs_without_an_election() {
    let company = slow_company(3).await;
    let term = company.main[0].cluster.status().term;
    add_users(&company.main, 0).await;
    assert_eq!(company.main[0].cluster.status().term, term);
}

#[tokio::test(start_paused = true)]
async fn one_election_replaces_a_dead_leader_on_slow_disks() {
    for voters in [3, 5] {
        let company = slow_company(voters).await;
        add_users(&company.main, 0).await;
        let (leader, others) = company.main.split_first().expect("nodes");
        let term = leader.cluster.status().term;
        leader.disk.set_sync_delay(Duration::ZERO);
        leader.stop().await;
        until("the leader is missed", || others.iter().all(|it| !it.cluster.status().in_contact))
            .await;
        add_users(others, 100).await;
        assert_eq!(others[0].cluster.status().term, term + 1, "{voters} voters");
    }
}

#[tokio::test(start_paused = true)]
async fn purge_on_a_slow_disk_stops_no_heartbeat() {
    let company = Company::of(3).await;
    let leader = &company.main[0];
    let covered = leader.cluster.snapshot().await.expect("a snapshot");
    let term = leader.cluster.status().term;
    leader.disk.set_sync_delay(SYNC);
    leader.cluster.inner.raft.trigger().purge_log(covered).await.expect("it runs");
    sleep(SYNC * 2).await;
    let status = leader.cluster.status();
    assert_eq!((status.role, status.term, status.purged), (Role::Leader, term, Some(covered)));
}

#[tokio::test(start_paused = true)]
async fn leader_with_a_slow_disk_hands_over() {
    let company = Company::of(3).await;
    let slow = &company.main[0];
    slow.disk.set_sync_delay(SYNC);
    add_users(&company.main, 0).await;
    until("another node leads", || slow.cluster.status().role == Role::Follower).await;
}

#[tokio::test(start_paused = true)]
async fn repeated_proposal_does_not_join_one_that_hangs_in_the_log() {
    let company = Company::of(3).await;
    let leader = &company.main[0].cluster;
    company.main.iter().for_each(|node| node.disk.hang(true));
    let begun = tokio::time::Instant::now();
    assert_eq!(leader.propose(add_user(1)).await, Err(ProposeError::OutcomeUnknown));
    assert!(begun.elapsed() < Duration::from_secs(60));
    let last = leader.status().last_log;
    assert_eq!(company.main[1].cluster.propose(add_user(1)).await, Err(ProposeError::NoLeader));
    assert_eq!(leader.status().last_log, last);

    company.main.iter().for_each(|node| node.disk.hang(false));
    company.main[1].decides(2).await;
    assert_eq!(company.main[1].cluster.state().user_count(), 2);
}
