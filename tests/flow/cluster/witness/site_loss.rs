//! One of the three places is lost, and nobody does anything.

use std::time::Duration;

use watchword_api as api;
use watchword_cluster::Role;

use super::{TwoSites, flow_with_witness};
use crate::harness::{Accepted, Outcome, Rejected};

#[test]
fn logins_go_on_without_any_one_of_two_sites_and_a_witness() {
    flow_with_witness(async |sites| {
        let TwoSites { frankfurt, dublin, witness, .. } = &sites;
        let losses = [(frankfurt, dublin), (dublin, frankfurt), (witness, dublin)];
        for (counter, (lost, left)) in (0..).zip(losses) {
            lost.kill().await;
            assert_eq!(sites.login(left, counter).await, Accepted, "without {}", lost.number());
            lost.power_on().await;
            left.settle().await;
            left.wait(Duration::from_secs(2)).await;
        }
    });
}

#[test]
fn a_passcode_that_only_a_lost_site_and_the_witness_know_to_be_used_stays_used() {
    flow_with_witness(async |sites| {
        let TwoSites { frankfurt, dublin, witness, .. } = &sites;
        dublin.kill().await;
        assert_eq!(sites.login(frankfurt, 0).await, Accepted);
        frankfurt.kill().await;

        // Dublin lacks the entry, so the witness cannot vote for it, and must bring it the entry.
        dublin.power_on().await;
        assert_eq!(sites.login(dublin, 0).await, Rejected);
        assert_eq!(sites.login(dublin, 1).await, Accepted);
        assert_eq!(dublin.replica_status().role, Role::Leader);
        assert_eq!(witness.replica_status().role, Role::Follower);

        frankfurt.power_on().await;
        assert_eq!(sites.login(frankfurt, 1).await, Rejected);
        assert_eq!(sites.login(frankfurt, 2).await, Accepted);
    });
}

#[test]
fn the_last_site_and_the_witness_start_again_by_themselves() {
    flow_with_witness(async |sites| {
        let TwoSites { frankfurt, dublin, witness, .. } = &sites;
        assert_eq!(sites.login(frankfurt, 0).await, Accepted);
        for node in [frankfurt, dublin, witness] {
            node.kill().await;
        }
        witness.power_on().await;
        dublin.power_on().await;
        assert_eq!(sites.login(dublin, 0).await, Rejected);
        assert_eq!(sites.login(dublin, 1).await, Accepted);
    });
}

#[test]
#[ignore = "slow"]
fn a_witness_does_not_stand_in_for_the_last_node_that_serves_logins() {
    flow_with_witness(async |TwoSites { frankfurt, dublin, .. }| {
        dublin.kill().await;
        frankfurt.wait(Duration::from_secs(3)).await;
        frankfurt.perform(api::RemoveMember { id: 1 }).await.refused();
        frankfurt
            .perform(api::TransferLeadership { body: api::LeaderView { leader: Some(3) } })
            .await
            .refused();
        let refused = frankfurt.perform(api::DrainThisNode { body: true }).await.refused();
        assert!(refused.contains("users may be unable to sign in"), "{refused}");
    });
}
