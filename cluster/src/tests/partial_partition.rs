//! A leader loses its quorum, but still reaches a voter that the others need. Times are simulated.

use std::time::Duration;

use watchword_core::node::VotePolicy;

use super::company::{Company, Process, address, until};
use super::slow_link::FAR;
use crate::Role;

#[tokio::test(start_paused = true)]
async fn a_leader_without_a_quorum_lets_its_last_follower_elect_another() {
    let company = Company::of(3).await;
    let far = company.join(4, [FAR, FAR], VotePolicy::Automatic).await;
    company.until_voters(4).await;
    far.decides(1).await;
    until("the far node hears all", || far.cluster.status().up.len() == 4).await;
    assert_eq!(company.main[0].cluster.transfer(Some(4)).await, Ok(4));
    let follows_far = |it: &Process| {
        let status = it.cluster.status();
        status.is_ready() && status.leader == Some(4)
    };
    until("the far node leads", || company.main.iter().all(follows_far)).await;

    // Three of the four are a quorum, so nodes 2 and 3 need the vote of node 1.
    company.link.mute(&address(2));
    company.link.mute(&address(3));
    let begun = tokio::time::Instant::now();
    let goes_on = |it: &Process| {
        let status = it.cluster.status();
        status.is_ready() && status.leader != Some(4)
    };
    until("a near node leads", || company.main.iter().all(goes_on)).await;
    assert!(begun.elapsed() < Duration::from_secs(8), "{:?}", begun.elapsed());
    until("the far node steps down", || far.cluster.status().role != Role::Leader).await;
    company.main[1].decides(2).await;
}
