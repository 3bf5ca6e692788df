//! The lead goes to the preferred site, else to where a majority is nearest, and stays there.

use watchword_api::{self as api, DryRun, MemberEdit, SettingsEdit};
use watchword_core::node::NodeId;

use super::{becomes, edit, seconds};
use crate::harness::{Outcome, Scene, flow, flow_of_three, text};

const PREFERRED: &str = "cluster.preferred_site";

async fn move_to(at: &Scene, id: NodeId, site: &str) {
    edit(at, id, MemberEdit { site: text(site), ..MemberEdit::default() }).await;
}

#[test]
fn a_mistyped_preferred_site_is_refused() {
    flow(async |at| {
        let prefer = async |site: &str| {
            let changes = [(PREFERRED.to_owned(), text(site))].into();
            let body = SettingsEdit { changes, ..SettingsEdit::default() };
            at.perform(api::EditSettings { query: DryRun::default(), body }).await
        };
        let refused = prefer("Frankfurt").await.refused();
        assert!(refused.contains("assign nodes to sites first"), "{refused}");
        move_to(&at, 1, "Frankfurt").await;
        let refused = prefer("Frankfrut").await.refused();
        assert!(refused.ends_with("available sites: Frankfurt"), "{refused}");
        prefer("frankfurt").await.done();
    });
}

async fn leader_becomes(at: &Scene, id: NodeId) {
    becomes(at, || at.replica_status().leader, Some(id)).await;
    at.settle().await;
}

async fn leader_stays(at: &Scene, count: u64) {
    let term = at.replica_status().term;
    at.wait(seconds(count)).await;
    assert_eq!(at.replica_status().term, term);
}

#[test]
#[ignore = "slow"]
fn the_preferred_site_leads_unless_a_priority_says_otherwise() {
    flow_of_three(async |at| {
        for (id, site) in [(1, "Dublin"), (2, "Frankfurt"), (3, "Lisbon")] {
            move_to(&at, id, site).await;
        }
        at.set(PREFERRED, "frankfurt").await;
        leader_becomes(&at, 2).await;
        at.node(1).kill().await;
        at.wait(seconds(3)).await;
        assert_ne!(at.replica_status().leader, Some(2));
        at.node(1).restart().await;
        leader_stays(&at, 3).await;
        leader_becomes(&at, 2).await;
        edit(&at, 3, MemberEdit { priority: Some(200), ..MemberEdit::default() }).await;
        leader_becomes(&at, 3).await;
        leader_stays(&at, 15).await;
    });
}

#[test]
#[ignore = "slow"]
fn the_lead_leaves_a_far_site_and_does_not_flap() {
    flow_of_three(async |at| {
        at.spread([150, 80, 20]).await;
        leader_stays(&at, 25).await;
        becomes(&at, || matches!(at.replica_status().leader, Some(2 | 3)), true).await;
        at.settle().await;
        leader_stays(&at, 70).await;
    });
}
