//! Who sends alerts, and how often.

use crate::harness::{flow_of_three, minutes};

#[test]
fn a_new_leader_does_not_repeat_alerts() {
    flow_of_three(async |at| {
        let server = at.mail_server().await;
        at.lead().await;
        at.set("alert.mail", "ann@example.org").await;
        for node in at.nodes() {
            node.run(async |node| drop(tokio::spawn(node.admin.send_alerts()))).await;
        }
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
