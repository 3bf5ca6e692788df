//! Nodes that nobody can connect to, under simulated time.

use std::sync::atomic::Ordering;
use std::time::Duration;

use tokio::time::sleep;
use watchword_core::node::VotePolicy;

use super::company::{Company, address, empty_disk, until};
use super::slow_link::FAR;

#[tokio::test(start_paused = true)]
#[ignore = "slow"]
async fn a_branch_behind_nat_works_through_a_cut_a_restart_and_a_change_of_leaders() {
    let company = Company::of(3).await;
    let branch = company.join(4, ["nat4:7400", FAR], VotePolicy::Never).await;
    branch.decides(1).await;
    let leader = &company.main[0];
    until("the leader shows it", || leader.cluster.status().is_outbound_only(4)).await;
    assert!(
        branch.cluster.status().is_outbound_only(4) && !leader.cluster.status().is_outbound_only(2)
    );

    company.link.cut();
    until("it notices the cut", || !branch.cluster.status().is_ready()).await;
    company.link.heal();
    branch.decides(2).await;

    branch.stop().await;
    let branch = company.start(4, FAR, branch.disk.crash(0), branch.dir.clone()).await;
    branch.decides(3).await;

    // Long enough for several pings.
    sleep(Duration::from_secs(130)).await;
    leader.stop().await;
    until("another leads", || branch.cluster.status().leader.is_some_and(|id| id != 1)).await;
    branch.decides(4).await;
}

#[tokio::test(start_paused = true)]
async fn a_branch_behind_nat_finds_a_leader_that_has_joined_while_it_was_cut_off() {
    let company = Company::of(1).await;
    let branch = company.join(2, ["nat2:7400", FAR], VotePolicy::Never).await;
    branch.decides(1).await;

    company.link.cut();
    let new = company.join(3, [&address(3), &address(3)], VotePolicy::Automatic).await;
    company.until_voters(2).await;
    new.decides(2).await;
    assert_eq!(company.main[0].cluster.transfer(Some(3)).await.expect("handed over"), 3);
    assert_eq!(branch.cluster.address_of(3), None);

    company.link.heal();
    until("it follows the new leader", || branch.cluster.status().leader == Some(3)).await;
    branch.decides(3).await;
}

#[tokio::test(start_paused = true)]
async fn one_node_behind_nat_votes_and_two_reach_each_other_through_the_leader() {
    let company = Company::of(2).await;
    let third = company.join(3, ["nat3:7400", FAR], VotePolicy::Automatic).await;
    company.until_voters(3).await;
    let fourth = company.join(4, ["nat4:7400", "elsewhere:7400"], VotePolicy::Automatic).await;
    fourth.decides(1).await;
    sleep(Duration::from_secs(10)).await;
    assert_eq!(fourth.cluster.status().voters.len(), 3, "two such voters could not elect anybody");

    assert_eq!(fourth.cluster.hand_out(b"key").await, Ok(vec![4, 1, 2, 3]));
    assert_eq!(third.keys.load(Ordering::Relaxed), 1);

    company.main[0].stop().await;
    until("the other node leads", || third.cluster.status().leader == Some(2)).await;
    third.decides(2).await;
}

#[tokio::test(start_paused = true)]
async fn a_node_that_all_voters_have_reached_never_offers_again() {
    let company = Company::of(3).await;
    let third = &company.main[2];
    until("it forgets its contacts", || !third.has_contacts()).await;
    third.stop().await;
    let moved = company.start(3, FAR, third.disk.crash(0), third.dir.clone()).await;
    sleep(Duration::from_secs(15)).await;
    assert!(!moved.cluster.status().is_ready(), "only an administrator records a move");
}

#[tokio::test(start_paused = true)]
async fn a_copy_does_not_take_the_place_of_a_node_by_offering_connections() {
    for recorded in ["nat2:7400", FAR] {
        let company = Company::of(1).await;
        let branch = company.join(2, [recorded, FAR], VotePolicy::Never).await;
        branch.decides(1).await;
        let dir = company.directory_of_a_newcomer();
        let copy = company.start(2, "copy:7400", empty_disk(), dir).await;
        sleep(Duration::from_secs(15)).await;
        let reason = copy.cluster.status().unfit.unwrap_or_default();
        assert!(reason.contains("another process is running as this node"), "{recorded}: {reason}");
        assert_eq!(copy.cluster.status().last_log, None, "it has got nothing");
        branch.decides(2).await;
    }
}
