//! A voter is reverted to an old copy of its disk, and a committed change is lost. Times are simulated.

use std::ops::ControlFlow;
use std::time::Duration;

use tokio::time::sleep;
use watchword_core::Applied;

use super::commands::finish_upgrade;
use super::company::{Company, Process, until};
use super::transfer::recorded_user;
use crate::Order;
use crate::log::block::log_id;
use crate::raft_types::Vote;

/// Nodes 2 and 3 run, and lack a change that node 1 has committed. Node 1 is down.
struct Fork {
    company: Company,
    second: Process,
    third: Process,
    /// The number of the record of that change.
    lost: u64,
}

impl Fork {
    /// The two sides make `lost_changes` and `later_changes` after the fork.
    async fn new(lost_changes: u64, later_changes: u64) -> Self {
        let company = Company::of(3).await;
        let [first, second, third] = &company.main[..] else { panic!("three nodes") };
        first.cluster.propose(finish_upgrade()).await.expect("enabled");
        change(first, 1).await;
        sleep(Duration::from_secs(3)).await;
        second.stop().await;
        third.stop().await;

        // The disk of `third` is the snapshot. It must not lead now and after the revert.
        let reverted_later = company.restart(third).await;
        reverted_later.cluster.drain(true).await.expect("drained");
        sleep(Duration::from_secs(3)).await;
        let lost = first.cluster.look(|state| state.history().next());
        for user in 100..100 + lost_changes {
            change(first, user).await;
        }
        sleep(Duration::from_secs(3)).await;
        first.stop().await;
        reverted_later.stop().await;

        let (second, third) = (company.restart(second).await, company.restart(third).await);
        until("they go on", || third.cluster.status().is_ready()).await;
        for user in 200..200 + later_changes {
            change(&second, user).await;
        }
        sleep(Duration::from_secs(3)).await;
        Self { company, second, third, lost }
    }

    /// Checks that node 1 stops, and finds the `count` lost changes.
    async fn assert_lists(&self, first: &Process, count: u64) {
        until("it stops", || first.cluster.status().fault.is_some()).await;
        let reason = first.cluster.status().unready().expect("not ready");
        assert!(reason.contains("audit --lost"), "{reason}");
        // The reverted node stops too, if node 1 has reminded it. Then no quorum is left.
        self.third.stop().await;
        sleep(Duration::from_secs(10)).await;

        assert_eq!(first.cluster.first_lost_record().await.expect("compared"), self.lost);
        let mut listed = 0;
        let see = |_, _| {
            listed += 1;
            ControlFlow::Continue(())
        };
        let visited =
            first.cluster.visit_history(self.lost..u64::MAX, Order::OldestFirst, None, see);
        visited.expect("readable");
        assert_eq!(listed, count);
        assert_eq!(self.second.cluster.status().fault, None);
    }
}

async fn change(process: &Process, user: u64) {
    until("it is ready", || process.cluster.status().is_ready()).await;
    assert_eq!(process.cluster.propose(recorded_user(user)).await, Ok(Applied::Done));
}

#[tokio::test(start_paused = true)]
#[ignore = "slow"]
async fn a_node_whose_applied_entries_are_overwritten_stops_and_lists_them() {
    // The leader's log is longer, and then shorter.
    for (lost_changes, later_changes) in [(1, 5), (5, 0)] {
        let fork = Fork::new(lost_changes, later_changes).await;
        let first = fork.company.restart(&fork.company.main[0]).await;
        fork.assert_lists(&first, lost_changes).await;
    }
}

#[tokio::test(start_paused = true)]
async fn no_snapshot_replaces_the_only_copy_of_a_change() {
    let fork = Fork::new(1, 5).await;
    let (vote, last) = (Vote::new_committed(99, 2), Some(log_id(99, 2, 1_000)));
    fork.third.cluster.check_snapshot(vote, last).await.expect("it has the same history");

    // At another address, so that no entry reaches it first.
    let stopped = &fork.company.main[0];
    let disk = stopped.disk.crash(usize::MAX);
    let first = fork.company.start(1, "elsewhere:7400", disk, stopped.dir.clone()).await;
    until("it knows the members", || first.cluster.status().voters.len() == 3).await;
    first.cluster.check_snapshot(vote, last).await.expect_err("it has another history");
    fork.assert_lists(&first, 1).await;
}

#[tokio::test(start_paused = true)]
async fn a_deposed_leader_may_lack_committed_entries() {
    let company = Company::of(3).await;
    let follower = &company.main[1];
    let other_entry = log_id(0, 3, follower.cluster.status().committed.expect("committed"));
    let checked = follower.cluster.check_snapshot(Vote::new_committed(0, 3), Some(other_entry));
    checked.await.expect("openraft refuses it");
    follower.decides(1).await;
}
