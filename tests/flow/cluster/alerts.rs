//! Who sends alerts, and how often.

use watchword_admin::BackgroundTask;
use watchword_api as api;

use crate::harness::{Outcome as _, Question, Scene, days, flow, flow_of_three, minutes};

/// Has all nodes send alerts to one address.
async fn send_alerts(at: &Scene) {
    at.set("alert.mail", "ann@example.org").await;
    for node in at.nodes() {
        node.run(async |node| drop(tokio::spawn(node.admin.run(BackgroundTask::Alerts)))).await;
    }
}

#[test]
fn alerts_go_to_the_owners_until_somebody_names_recipients() {
    flow(async |at| {
        let server = at.mail_server().await;
        for (name, role) in [("olga", "owner"), ("otto", "owner"), ("hal", "helpdesk")] {
            at.user(name).await;
            at.edit_user(name, |it| it.mail = Some(format!("{name}@example.org"))).await.done();
            let body = api::GrantView { role: role.to_owned(), groups: Vec::new() };
            at.perform(api::AddAdministrator { user: name.to_owned(), body }).await.done();
        }
        at.edit_user("otto", |it| it.enabled = Some(false)).await.done();
        let test = async || {
            let earlier = server.recipients().len();
            at.perform(api::TestAlerts {}).await.done();
            server.recipients().split_off(earlier)
        };
        at.wait(minutes(1)).await;
        assert_eq!(test().await, ["olga@example.org"]);
        at.set("alert.mail", "ops@example.org").await;
        assert_eq!(test().await, ["ops@example.org"]);
    });
}

/// The codes of the alerts that are true now.
async fn codes(at: &Scene) -> Vec<String> {
    let alerts = at.perform(api::ListAlerts {}).await.done();
    alerts.into_iter().filter_map(|alert| Some(alert.code?.to_string())).collect()
}

#[test]
#[ignore = "slow"]
fn a_new_leader_does_not_repeat_alerts() {
    flow_of_three(async |at| {
        let server = at.mail_server().await;
        at.lead().await;
        send_alerts(&at).await;
        at.node(2).kill().await;
        at.wait(minutes(1)).await;
        let first = server.mails();
        assert!(first.iter().any(|mail| mail.contains("Node 3 at")), "{first:?}");

        at.node(1).lead().await;
        at.wait(minutes(2)).await;
        assert_eq!(server.mails(), first);

        // The new leader does send what somebody has not got yet.
        at.set("alert.mail", "ann@example.org, bob@example.org").await;
        at.wait(minutes(1)).await;
        let each = ["ann@example.org", "bob@example.org"].map(|to| vec![to; first.len()]);
        assert_eq!(server.recipients(), each.concat());
    });
}

#[test]
#[ignore = "slow"]
fn the_leader_says_once_that_a_clock_is_wrong_and_then_that_the_node_is_down() {
    flow_of_three(async |at| {
        let server = at.mail_server().await;
        let count = |words: &str| server.mails().iter().filter(|it| it.contains(words)).count();
        at.lead().await;
        send_alerts(&at).await;
        at.node(2).put_ahead(minutes(1));
        at.wait(minutes(1)).await;
        assert_eq!(codes(&at).await, ["clock_out_of_sync"]);
        assert_eq!(count("Node 3 is not ready: the node's clock is"), 1);

        at.node(2).put_back(minutes(1));
        at.wait(minutes(1)).await;
        assert_eq!(codes(&at).await, [""; 0]);

        at.node(2).kill().await;
        at.wait(minutes(1)).await;
        assert_eq!(count("Node 3 at"), 1);
    });
}

#[test]
fn wrong_clock_raises_no_certificate_alert() {
    flow(async |at| {
        let server = at.mail_server().await;
        send_alerts(&at).await;
        at.put_ahead(days(100 * 365));
        at.wait(minutes(1)).await;
        let mails = server.mails();
        assert!(mails.iter().any(|mail| mail.contains("Clock out of sync")), "{mails:?}");
        assert!(!mails.iter().any(|mail| mail.contains("Certificate expiring")), "{mails:?}");
    });
}

#[test]
fn a_single_node_that_doubts_its_clock_says_so_itself() {
    flow(async |at| {
        let server = at.mail_server().await;
        send_alerts(&at).await;
        at.put_ahead(days(3));
        at.wait(minutes(1)).await;
        let mails = server.mails();
        assert!(mails.iter().any(|mail| mail.contains("Clock out of sync")), "{mails:?}");
        assert!(!mails.iter().any(|mail| mail.contains("Node disconnected")), "{mails:?}");
    });
}

#[test]
#[ignore = "slow"]
fn a_drained_node_is_listed_at_once_but_not_mailed_during_maintenance() {
    flow_of_three(async |at| {
        let server = at.mail_server().await;
        at.lead().await;
        send_alerts(&at).await;
        at.node(2).perform(api::DrainThisNode { body: true }).await.done();
        at.wait(minutes(1)).await;
        assert_eq!(codes(&at).await, ["node_drained"]);
        assert_eq!(server.mails(), [""; 0]);
    });
}

#[test]
#[ignore = "slow"]
fn a_node_that_starts_without_a_quorum_names_the_connections_that_fail() {
    flow_of_three(async |at| {
        for node in at.nodes() {
            node.kill().await;
        }
        at.power_on().await;
        at.wait(minutes(1)).await;
        let reason = at.replica_status().unready().expect("it is alone");
        assert!(reason.contains("cannot connect to node 2 at "), "{reason}");
    });
}

#[test]
fn an_alert_about_a_failed_request_says_when_that_was() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        let stranger = vpn.knowing("another-secret-than-the-node-has");
        stranger.send(&Question::login("jo", "a password"));
        at.wait(minutes(1)).await;
        let alerts = at.perform(api::ListAlerts {}).await.done();
        assert!(alerts.iter().any(|alert| alert.text.contains("Last seen at 20")), "{alerts:?}");
    });
}
