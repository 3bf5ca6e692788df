//! Failover drills: their verdicts, their cost, and their end.

use std::time::Duration;

use watchword_admin::AdminError;
use watchword_api::DrillVerdict::{DidNotFailOver, FailedOver, SentNothing, Unaffected};
use watchword_api::{self as api, AlertCode, DrillEnding, DrillSpec, DrillView};
use watchword_radius::attribute::AttributeType;

use super::{PASSWORD, REPORTING, TIMEOUT, gateway, gateways, risks, sign_in};
use crate::harness::{Outcome as _, Placement, Question, Scene, flow, flow_of, flow_of_three};

/// Longer than the nodes take to begin a drill, or to notice its end.
const MOMENT: Duration = Duration::from_millis(600);
/// Longer than the nodes take to notice that one has failed.
const DETECTION: Duration = Duration::from_secs(5);

async fn start(at: &Scene, node: u64, seconds: u64) -> Result<DrillView, AdminError> {
    let started = at
        .perform(api::StartDrill { body: DrillSpec { node: Some(node), site: None, seconds } })
        .await;
    at.wait(MOMENT).await;
    started
}

async fn shown(at: &Scene, id: u64) -> DrillView {
    at.perform(api::ShowDrill { id }).await.done()
}

#[test]
fn each_gateway_gets_its_verdict_and_loses_at_most_one_sign_in() {
    flow_of_three(async |at| {
        for user in ["ann", "bob", "cy"] {
            at.user(user).with_password(PASSWORD).await;
        }
        let mut all = Vec::new();
        for name in ["single", "retries", "switches", "elsewhere", "idle"] {
            let added = gateway(&at, name).await;
            assert!(sign_in(&added, &[0], "ann").await);
            all.push(added);
        }
        at.wait(REPORTING).await;
        let drill = start(&at, 1, 15).await.done();
        assert!(start(&at, 2, 15).await.refused().contains("drill 1 is still running"));

        let single = async {
            let meanwhile = async {
                at.wait(MOMENT).await;
                sign_in(&all[0], &[0], "bob").await
            };
            assert_eq!(tokio::join!(sign_in(&all[0], &[0], "ann"), meanwhile), (false, true));
            at.wait(2 * TIMEOUT).await;
            assert!(sign_in(&all[0], &[0], "ann").await, "it is answered again");
        };
        let retries = async {
            for user in ["ann", "ann", "bob"] {
                assert!(sign_in(&all[1], &[0, 1], user).await);
                at.wait(MOMENT).await;
            }
        };
        // Like strongSwan, it gives the first sign-in up. Its next user comes much later.
        let switches = async {
            assert!(!sign_in(&all[2], &[0], "ann").await);
            at.wait(4 * TIMEOUT).await;
            assert!(sign_in(&all[2], &[2], "cy").await);
        };
        let elsewhere = async { assert!(sign_in(&all[3], &[1], "bob").await) };
        tokio::join!(single, retries, switches, elsewhere);
        assert!(at.replica_status().voters.iter().any(|voter| voter.id == 1));
        assert_eq!(at.perform(api::ListAlerts {}).await.done().len(), 0);
        at.wait(Duration::from_secs(6)).await;

        let result = shown(&at, drill.id).await;
        assert_eq!((result.ending, result.seconds), (Some(DrillEnding::Completed), 15));
        let rows = result.gateways.iter().map(|it| {
            (&*it.application, it.verdict, it.seconds, it.delayed_sign_ins, it.failed_sign_ins)
        });
        let expected = [
            ("single", DidNotFailOver, None, 0, 1),
            ("switches", FailedOver, Some(5), 0, 1),
            ("retries", FailedOver, Some(2), 3, 0),
            ("elsewhere", Unaffected, None, 0, 0),
            ("idle", SentNothing, None, 0, 0),
        ];
        assert_eq!(rows.collect::<Vec<_>>(), expected);
        let risks = risks(&at).await.concat();
        assert!(
            risks.contains("single") && risks.contains("idle") && !risks.contains("retries"),
            "{risks}"
        );
        let listed = gateways(&at).await.gateways.pop().expect("a gateway");
        assert_eq!(listed.last_drill.map(|it| it.verdict), Some(FailedOver));

        let changes =
            at.perform(api::ListChanges { query: api::AuditQuery::default() }).await.done().items;
        let actions =
            changes.iter().map(|it| &*it.action).filter(|action| action.starts_with("drill"));
        assert_eq!(actions.collect::<Vec<_>>(), ["drill.start", "drill.end"]);
    });
}

#[test]
fn site_drill_waits_for_a_gateway_that_tries_both_of_its_nodes() {
    flow_of(&["Frankfurt", "Frankfurt", "Dublin"].map(Placement::at), async |at| {
        at.user("jo").with_password(PASSWORD).await;
        let vpn = gateway(&at, "vpn").await;
        let checked = gateway(&at, "balancer").await;
        let lonely = gateway(&at, "lonely balancer").await;
        for (sender, node) in [(&checked, 0), (&checked, 2), (&lonely, 0)] {
            sender.at(node).ask(&Question::status()).await;
        }
        at.wait(REPORTING).await;
        let body = |site: &str| DrillSpec { node: None, site: Some(site.to_owned()), seconds: 600 };
        assert!(
            at.perform(api::StartDrill { body: body("Paris") }).await.refused().contains("Paris")
        );
        at.perform(api::StartDrill { body: body("frankfurt") }).await.done();
        at.wait(MOMENT).await;

        assert!(sign_in(&vpn, &[0, 1, 2], "jo").await);
        checked.assert_dropped(&checked.sealed(&Question::status()).bytes, "drill").await;
        // Without an answer it would send nothing more, and its users would fail unseen.
        lonely.ask(&Question::status()).await;
        let stopped = at.perform(api::StopDrill {}).await.done();
        assert_eq!((&*stopped.silenced, stopped.ending), ("Frankfurt", Some(DrillEnding::Stopped)));
        assert_eq!(
            (stopped.gateways[0].verdict, stopped.gateways[0].seconds),
            (FailedOver, Some(4))
        );
        at.wait(MOMENT).await;
        assert!(sign_in(&vpn, &[0], "jo").await);
        assert!(at.perform(api::StopDrill {}).await.refused().contains("no drill is running"));
    });
}

#[test]
fn proxy_gets_no_answer_until_it_can_have_given_the_node_up() {
    flow_of_three(async |at| {
        at.user("cy").with_password(PASSWORD).await;
        let proxy = gateway(&at, "proxy").await;
        let request = |user| {
            proxy.sealed(&Question::login(user, PASSWORD).with(AttributeType::PROXY_STATE, b"hop"))
        };
        start(&at, 1, 600).await.done();
        proxy.assert_dropped(&request("ann").bytes, "drill").await;
        at.wait(Duration::from_secs(18)).await;
        let pending = request("bob");
        proxy.assert_dropped(&pending.bytes, "drill").await;
        at.wait(Duration::from_secs(5)).await;
        assert_eq!(shown(&at, 1).await.failed_sign_ins, 1);
        proxy.assert_dropped(&pending.bytes, "drill").await;

        assert!(sign_in(&proxy, &[1], "cy").await);
        at.wait(MOMENT).await;
        assert_eq!(shown(&at, 1).await.gateways[0].verdict, FailedOver);
    });
}

#[test]
fn drill_ends_when_another_node_fails_and_the_alert_is_raised() {
    flow_of_three(async |at| {
        at.user("jo").with_password(PASSWORD).await;
        let vpn = gateway(&at, "vpn").await;
        start(&at, 1, 600).await.done();
        at.node(2).kill().await;
        at.wait(DETECTION).await;
        assert!(sign_in(&vpn, &[0], "jo").await);
        let result = shown(&at, 1).await;
        assert_eq!((result.ending, result.ending_node), (Some(DrillEnding::NodeFailed), Some(3)));
        let alerts = at.perform(api::ListAlerts {}).await.done();
        assert!(alerts.iter().any(|alert| alert.code == Some(AlertCode::NodeDown)), "{alerts:?}");

        assert!(start(&at, 3, 600).await.refused().contains("not ready"));
        at.perform(api::DrainMember { id: 2, body: true }).await.done();
        at.wait(REPORTING).await;
        assert!(start(&at, 1, 600).await.refused().contains("no other node is ready"));
    });
}

#[test]
fn drill_ends_without_a_quorum_and_after_a_restart() {
    flow_of_three(async |at| {
        at.user("jo").with_password(PASSWORD).await;
        let vpn = gateway(&at, "vpn").await;
        start(&at, 1, 600).await.done();
        at.node(1).kill().await;
        at.node(2).kill().await;
        at.wait(DETECTION).await;
        vpn.send(&Question::login("jo", PASSWORD));
        at.wait(4 * DETECTION).await;
        assert_eq!(at.dropped("drill"), 0);
        at.node(1).power_on().await;
        at.node(2).power_on().await;
        at.settle().await;
        at.wait(REPORTING).await;
        assert!(shown(&at, 1).await.ended.is_some());

        start(&at, 2, 600).await.done();
        at.node(1).restart().await;
        assert!(sign_in(&vpn, &[1], "jo").await);
        at.wait(REPORTING).await;
        assert_eq!(shown(&at, 2).await.ending_node, Some(2));
    });
}

#[test]
fn only_node_is_never_silenced() {
    flow(async |at| {
        assert!(start(&at, 1, 600).await.refused().contains("no other node is ready"));
        assert!(start(&at, 7, 600).await.refused().contains("not found"));
    });
}
