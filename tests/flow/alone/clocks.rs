//! Clocks that are wrong by hours during a cut.

use crate::alone::*;
use crate::harness::{Accepted, Asked, Rejected};

const OFF: Duration = Duration::from_secs(3 * 60 * 60);
const OFF_STEPS: u64 = 360;

/// Moves the clocks of both nodes in Frankfurt, and waits until they use the new time.
async fn move_clocks(it: &Branch, set: fn(&Scene, Duration)) {
    for node in [0, 1] {
        set(&it.head.node(node), OFF);
    }
    // `settle` would judge the nodes by the clock of the test.
    it.head.wait(seconds(5)).await;
    it.head.catch_up().await.expect("they have a leader");
}

#[test]
#[ignore = "slow"]
fn a_deputy_whose_clock_jumps_is_silent_until_it_is_right_again() {
    flow_with_deputy(async |it| {
        it.cut().await;
        let step = it.odd().await;
        it.deputy.put_ahead(OFF);
        assert_eq!(it.at_branch(step + OFF_STEPS).await, None);
        let status = it.deputy.run(async |node| node.logins.deputy.deputy_status()).await;
        assert!(status.obstacle.as_ref().is_some_and(|it| it.contains("clock")), "{status:?}");
        it.deputy.put_back(2 * OFF);
        assert_eq!(it.at_branch(step - OFF_STEPS).await, None);
        assert_eq!(it.at_branch(step).await, None);
        it.deputy.put_ahead(OFF);
        assert_eq!(it.at_branch(step).await, Some(Accepted));
    });
}

#[test]
#[ignore = "slow"]
fn a_deputy_whose_clock_is_wrong_before_the_cut_does_not_begin() {
    flow_with_deputy(async |it| {
        it.deputy.put_back(OFF);
        it.head.wait(seconds(2)).await;
        it.deputy.cut_off();
        it.head.wait(seconds(10)).await;
        assert_eq!(it.at_branch(it.odd().await - OFF_STEPS).await, None);
        assert_eq!(it.deputy.deputy_status().alone, None);
    });
}

#[test]
#[ignore = "slow"]
fn a_cluster_whose_clocks_run_past_the_lease_and_back_takes_no_step_of_the_deputy() {
    flow_with_deputy(async |it| {
        it.cut().await;
        move_clocks(&it, Scene::put_ahead).await;
        let step = it.odd().await;
        assert_eq!(it.at_branch(step).await, Some(Accepted));
        // Another step of the deputy: a denied passcode is not compared again, and `step` must be, below.
        assert_eq!(it.at_head(step - 2).await, Rejected);
        assert_eq!(it.at_head(step + OFF_STEPS).await, Accepted);

        move_clocks(&it, Scene::put_back).await;
        let is_right = || it.head.look(|state| state.time().0) <= entropy::true_time_ms();
        until("the state's time is corrected", is_right).await;
        assert_eq!(it.at_head(step).await, Asked);
        it.heal().await;
        assert_eq!(it.at_head(step).await, Rejected);
        assert_eq!(it.at_head(it.odd().await).await, Accepted);
    });
}

#[test]
#[ignore = "slow"]
fn a_cluster_whose_clocks_fall_behind_takes_no_step_of_the_deputy() {
    flow_with_deputy(async |it| {
        it.cut().await;
        move_clocks(&it, Scene::put_back).await;
        let step = it.odd().await;
        assert_eq!(it.at_branch(step).await, Some(Accepted));
        // Another step of the deputy: a denied passcode is not compared again, and `step` must be, below.
        assert_eq!(it.at_head(step - 2).await, Rejected);
        assert_eq!(it.at_head(step - OFF_STEPS).await, Asked);

        move_clocks(&it, Scene::put_ahead).await;
        assert_eq!(it.at_head(step).await, Asked);
        it.heal().await;
        assert_eq!(it.at_head(step).await, Rejected);
    });
}
