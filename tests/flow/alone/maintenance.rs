//! What an administrator does to the cluster while a deputy cannot hear of it.

use watchword_api as api;

use crate::alone::*;
use crate::harness::{Accepted, Asked, Outcome as _, Rejected, minutes};

/// Checks that the deputy, which no longer belongs to the cluster, keeps its steps until an
/// administrator says that it is off.
async fn keeps_its_steps(it: &Branch) {
    assert_eq!(it.at_branch(it.odd().await).await, Some(Accepted));
    it.deputy.kill().await;
    // By then a restored cluster accepts passcodes again.
    it.head.pass(minutes(10)).await;
    assert_eq!(it.at_head(it.odd().await).await, Asked);
    assert_eq!(it.at_head(it.even().await).await, Accepted);
    it.head.perform(api::ReclaimLeases {}).await.done();
    assert_eq!(it.at_head(it.odd().await).await, Asked, "it may have accepted this one");
    it.head.pass(minutes(10)).await;
    assert_eq!(it.at_head(it.odd().await).await, Accepted);
}

#[test]
#[ignore = "slow"]
fn a_deputy_that_is_removed_during_the_cut_keeps_its_steps() {
    flow_with_deputy(async |it| {
        it.cut().await;
        it.head.perform(api::RemoveMember { id: it.deputy.node_id() }).await.done();
        keeps_its_steps(&it).await;
    });
}

#[test]
#[ignore = "slow"]
fn a_deputy_that_a_restore_leaves_behind_keeps_its_steps() {
    flow_with_deputy(async |it| {
        let backup = it.head.backup().await;
        it.cut().await;
        it.head.restore(backup).await;
        keeps_its_steps(&it).await;
    });
}

#[test]
#[ignore = "slow"]
fn a_deputy_that_recover_leaves_behind_keeps_its_steps() {
    flow_with_deputy(async |it| {
        it.cut().await;
        it.head.recover().await;
        keeps_its_steps(&it).await;
    });
}

#[test]
#[ignore = "slow"]
fn a_deputy_that_recovers_from_the_loss_of_the_others_knows_what_it_has_accepted() {
    flow_with_deputy(async |it| {
        for node in [0, 1] {
            it.head.node(node).kill().await;
        }
        until_alone(&it.deputy).await;
        let step = it.odd().await;
        assert_eq!(it.at_branch(step).await, Some(Accepted));
        it.deputy.recover().await;
        assert_ne!(it.at_branch(step).await, Some(Accepted));
        until("the journal is handed in", || handed_in(&it.deputy).len() == 1).await;
        assert_eq!(it.at_branch(step).await, Some(Rejected));
        // By then a recovered cluster accepts passcodes again.
        it.deputy.pass(minutes(10)).await;
        assert_eq!(it.at_branch(it.even().await).await, Some(Accepted));
    });
}

#[test]
#[ignore = "slow"]
fn a_deputy_hands_in_its_journal_before_it_gives_up_a_lease_that_was_forbidden() {
    flow_with_deputy(async |it| {
        it.cut().await;
        it.head.carry_out(SetDeputy { node: it.deputy.node_id(), terms: None }).await;
        let step = it.odd().await;
        assert_eq!(it.at_branch(step).await, Some(Accepted));
        assert_eq!(it.at_head(step).await, Asked);
        it.deputy.reconnect();
        until("the lease is gone", || lease_of(&it.deputy).is_none()).await;
        assert_eq!(it.at_head(step).await, Rejected);

        it.deputy.cut_off();
        it.head.wait(seconds(10)).await;
        let step = it.odd().await;
        assert_eq!(it.at_branch(step).await, None);
        assert_eq!(it.at_head(step).await, Accepted);
    });
}
