//! What administrators are told about their sites: by the status, and by the alert.

use std::time::Duration;

use watchword_api::{self as api, AlertKind, MemberEdit, MemberVote, SurvivalView};

use crate::harness::{Placement, Scene, flow_of};

async fn survival(at: &Scene) -> SurvivalView {
    let status = at.perform(api::ShowStatus {}).await.expect("a status");
    status.survival.expect("the node knows its sites")
}

async fn site_alerts(at: &Scene) -> Vec<String> {
    let alerts = at.perform(api::ListAlerts {}).await.expect("alerts").into_iter();
    alerts.filter(|alert| alert.kind == AlertKind::Site).map(|alert| alert.text).collect()
}

#[test]
fn two_sites_are_told_to_add_a_witness_until_only_one_of_them_may_vote() {
    let placements = ["Frankfurt", "Frankfurt", "Dublin"].map(Placement::at);
    flow_of(&placements, async |at| {
        for node in at.nodes() {
            assert_eq!(
                survival(&node).await.summary("logins"),
                "logins are unavailable if Frankfurt fails"
            );
        }
        let alert = "If Frankfurt fails, users cannot sign in: add a witness at a third site.";
        assert_eq!(site_alerts(&at).await, [alert]);

        let body = MemberEdit { vote: Some(MemberVote::Never), ..MemberEdit::default() };
        at.perform(api::EditMember { id: 3, body }).await.expect("the vote is taken");
        assert_eq!(site_alerts(&at).await, [""; 0], "that is what the administrator wants");
        assert!(!survival(&at).await.survives_any_site, "the status still says it");
    });
}

#[test]
#[ignore = "slow"]
fn the_alert_comes_when_the_witness_is_lost_and_goes_when_it_is_back() {
    let placements =
        [Placement::at("Frankfurt"), Placement::at("Dublin"), Placement::witness("Helsinki")];
    flow_of(&placements, async |at| {
        assert_eq!(
            survival(&at).await.summary("logins"),
            "logins remain available if any single site fails"
        );
        assert_eq!(site_alerts(&at).await, [""; 0]);

        at.node(2).kill().await;
        at.wait(Duration::from_secs(10)).await;
        let alert = "If Dublin or Frankfurt fails, users cannot sign in: bring node 3 back \
             online, or replace it.";
        assert_eq!(site_alerts(&at).await, [alert]);

        at.node(2).power_on().await;
        at.wait(Duration::from_secs(10)).await;
        assert_eq!(site_alerts(&at).await, [""; 0]);
    });
}

#[test]
#[ignore = "slow"]
fn two_sites_and_a_branch_that_never_votes_are_told_of_the_witness() {
    let placements = ["Frankfurt", "Dublin", "Lisbon"].map(Placement::at);
    flow_of(&placements, async |at| {
        let body = MemberEdit { vote: Some(MemberVote::Never), ..MemberEdit::default() };
        at.perform(api::EditMember { id: 3, body }).await.expect("the vote is taken");
        at.wait(Duration::from_secs(10)).await;
        let advice = survival(&at).await.advice.expect("a site is needed").text;
        assert!(
            advice.ends_with("to automatic for node 3, or add a witness at a third site"),
            "{advice}"
        );

        // A learner holds no election, so it remembers its last leader.
        let branch = at.node(2);
        branch.fall_silent();
        at.wait(Duration::from_secs(20)).await;
        let list = api::ListMembers { query: api::MemberQuery { known: true } };
        let members = branch.perform_on_host(list).await.expect("the nodes");
        assert!(members.iter().all(|it| it.role != api::MemberRole::Leader), "{members:?}");
    });
}
