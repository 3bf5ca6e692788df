//! Each change can carry a ticket or justification into the audit log.

use std::ops::ControlFlow;
use std::time::Duration;

use serde_json::{Value, json};
use watchword_api::{self as api, AuditQuery, AuditView, TICKET};
use watchword_cluster::Order;
use watchword_core::State;
use watchword_core::format::FEATURE_LEVEL;
use watchword_core::history::visibility::Visibility;

use super::{ann_as, listed};
use crate::admin::evidence::session;
use crate::admin::history::verified;
use crate::harness::{
    Loaded, Outcome as _, Scene, assert_says, flow, flow_at_level, flow_of_three, minutes, press,
    text,
};

const BLOCK: &str = r#"POST /users/jo/block {"reason": "lost phone"}"#;

async fn send(at: &Scene, secret: &str, route: &str, ticket: &str) -> Loaded {
    at.request(secret, route, &[(TICKET, ticket)]).await
}

/// The answer to a request that succeeds.
async fn change(at: &Scene, secret: &str, route: &str, ticket: &str) -> Value {
    let answer = send(at, secret, route, ticket).await;
    assert!(answer.status < 300, "{route}: {}", answer.text);
    serde_json::from_str(&answer.text).unwrap_or_default()
}

async fn search(at: &Scene, ticket: &str) -> Vec<AuditView> {
    let query = AuditQuery { ticket: text(ticket), ..AuditQuery::default() };
    at.perform(api::ListChanges { query }).await.done().items
}

/// The action and the target of each record with this ticket.
async fn found(at: &Scene, ticket: &str) -> Vec<String> {
    let mut all: Vec<_> =
        search(at, ticket).await.iter().map(|it| format!("{} {}", it.action, it.about)).collect();
    all.sort();
    all
}

#[test]
fn ticket_is_stored_beside_the_reason_and_with_each_change_of_a_file() {
    flow(async |at| {
        at.user("jo").await;
        let olga = session(&at, "olga", "owner").await;
        change(&at, &olga, BLOCK, " INC-4711 Zoë ").await;
        change(&at, &olga, "DELETE /users/jo/block", "").await;
        let [block] = &search(&at, "").await[..] else { panic!("one record has a ticket") };
        assert_eq!(block.ticket(), Some("INC-4711 Zoë"));
        assert!(block.summary().contains("lost phone"), "{}", block.summary());
        assert_eq!(found(&at, "4711 ZOË").await, ["user.block jo"]);

        let file =
            json!({ "configuration": { "groups": { "sales": {} }, "policies": { "remote": {} } } });
        change(&at, &olga, &format!("POST /configuration {file}"), "CHG-1").await;
        let records = search(&at, "chg-1").await;
        assert_eq!(Vec::from_iter(records.iter().map(|it| &*it.about)), ["sales", "remote"]);
    });
}

#[test]
fn each_row_of_a_job_has_the_latest_ticket_also_from_another_node() {
    flow_of_three(async |at| {
        at.user("jo").await;
        at.user("kim").await;
        let olga = session(&at, "olga", "owner").await;
        let prepare = r#"POST /jobs/actions {"action": "disable", "users": ["jo", "kim"]}"#;
        let job = change(&at, &olga, prepare, "CHG-1").await;
        let id = job["id"].as_str().expect("an id");
        change(&at.node(2), &olga, &format!("POST /jobs/{id}/start {{}}"), "").await;
        at.wait(minutes(1)).await;
        change(&at.node(2), &olga, &format!("POST /jobs/{id}/undo {{}}"), "CHG-2").await;
        at.wait(minutes(1)).await;
        for ticket in ["CHG-1", "CHG-2"] {
            assert_eq!(found(&at, ticket).await, ["user.edit jo", "user.edit kim"], "{ticket}");
        }
    });
}

#[test]
fn invalid_ticket_changes_nothing() {
    flow(async |at| {
        at.user("jo").await;
        let olga = session(&at, "olga", "owner").await;
        for ticket in [&*"x".repeat(257), "a\tb", "a\u{85}b", "a\u{2028}b", "INC-\u{202e}1174"] {
            let answer = send(&at, &olga, BLOCK, ticket).await;
            assert!(answer.status >= 400 && answer.text.contains("one line"), "{}", answer.text);
        }
        assert_eq!(found(&at, "").await, [""; 0]);
        change(&at, &olga, BLOCK, &"x".repeat(256)).await;
    });
}

#[test]
fn ticket_is_refused_rather_than_lost_before_the_upgrade_is_finished() {
    flow_at_level(FEATURE_LEVEL - 1, async |at| {
        at.user("jo").await;
        let olga = session(&at, "olga", "owner").await;
        let answer = send(&at, &olga, BLOCK, "INC-1").await;
        assert!(answer.text.contains("until the upgrade is finished"), "{}", answer.text);
        change(&at, &olga, "GET /users/jo", "INC-1").await;
        change(&at, &olga, BLOCK, "").await;
    });
}

#[test]
fn erasure_takes_the_persons_names_out_of_all_tickets() {
    flow(async |at| {
        at.user("jo").await;
        at.edit_user("jo", |it| {
            it.full_name = text("Joanna Müller");
            it.mail = text("j.mueller@example.org");
        })
        .await
        .done();
        let olga = session(&at, "olga", "owner").await;
        change(&at, &olga, BLOCK, "T-1 Joanna has called").await;
        let group = r#"POST /groups {"name": "sales"}"#;
        change(&at, &olga, group, "T-2 for CORP\\Jo (j.mueller@example.org), not joe").await;
        change(&at, &olga, "DELETE /users/jo?erase=true", "T-3 Joanna Müller, jo's request").await;
        at.user("jo").await;
        change(&at, &olga, BLOCK, "T-4 the new jo").await;

        let records = search(&at, "T-").await;
        let expected = [
            "T-2 for [erased] ([erased]), not joe",
            "T-3 [erased] [erased], [erased]'s request",
            "T-4 the new jo",
        ];
        assert_eq!(Vec::from_iter(records.iter().filter_map(AuditView::ticket)), expected);
        assert_eq!(found(&at, "mueller").await, [""; 0], "a search must not confirm the name");
    });
}

/// All records in the node's archive, including those that its state hides.
async fn in_files(at: &Scene) -> String {
    at.run(async |node| {
        let mut text = String::new();
        let see = |_, record| {
            text += &format!("{record:?}\n");
            ControlFlow::Continue(())
        };
        let all = Visibility::of(&State::default());
        let order = Order::OldestFirst;
        let visited =
            node.cluster.visit_visible_history(&all, 0..u64::MAX, order, None, |_| true, see);
        visited.expect("the archive is readable");
        text
    })
    .await
}

#[test]
fn erased_names_leave_the_files_of_all_nodes_also_if_a_namesake_was_erased_before() {
    flow_of_three(async |at| {
        let olga = session(&at, "olga", "owner").await;
        for (name, surname) in [("jmueller", "Müller"), ("jzeller", "Zeller")] {
            at.user(name).await;
            at.edit_user(name, |it| it.full_name = Some(format!("Joanna {surname}"))).await.done();
            let group = format!(r#"POST /groups {{"name": "team-{}"}}"#, name.len());
            change(&at, &olga, &group, "T-1 for Joanna").await;
            let search = "GET /users?q=Joanna";
            assert_eq!(at.request(&olga, search, &[(api::EXPORT, "yes")]).await.status, 200);
            at.settle().await;
            assert!(in_files(&at).await.contains("T-1 for Joanna"));

            change(&at, &olga, &format!("DELETE /users/{name}?erase=true"), "").await;
            at.wait(Duration::from_secs(10)).await;
            for node in at.nodes() {
                let text = in_files(&node).await;
                assert!(text.contains("T-1 for [erased]") && text.contains("q=[erased]"), "{text}");
                assert!(["Joanna", surname, name].iter().all(|it| !text.contains(it)), "{text}");
                verified(&node).await;
            }
        }
    });
}

#[test]
fn button_that_acts_at_once_takes_a_ticket_and_keeps_that_of_the_form_before() {
    flow(async |at| {
        let mut tab = ann_as(&at, "owner").await;
        let review = serde_urlencoded::to_string([
            ("values", r#"{"bypass.seconds": "77"}"#),
            ("ticket", "CHG-1"),
        ]);
        tab.go(tab.to("/settings/apply", Some(review.expect("a form")))).await;
        assert!(tab.page.all("form").iter().any(|form| form.has("data-instant")));
        press(&mut tab, "Apply", &[]).await;
        assert_eq!(search(&at, "CHG-1").await.len(), 1, "{}", tab.page.text());

        at.user("jo").with_hotp().await;
        change(&at, &session(&at, "olga", "owner").await, BLOCK, "").await;
        tab.open("/people/named/jo").await;
        // The page's script adds this field.
        press(&mut tab, "Unblock", &[("ticket", "CHG-2")]).await;
        assert_eq!(found(&at, "CHG-2").await, ["user.unblock jo"]);
    });
}

#[test]
fn console_form_takes_a_ticket_that_stays_text_in_the_log_and_its_export() {
    const MARKUP: &str = "=1+1 <b>INC-7</b>";
    flow(async |at| {
        at.client("vpn").await;
        let mut tab = ann_as(&at, "owner").await;
        tab.open("/applications/named/vpn/edit").await;
        let typed = [("denied_networks", "203.0.113.0/24"), ("ticket", &*"x".repeat(300))];
        press(&mut tab, "Save", &typed).await;
        assert!(tab.page.all("p").iter().any(|it| it.get("id") == "post-ticket-mistake"));
        press(&mut tab, "Save", &[("ticket", MARKUP)]).await;

        let rows = listed(&mut tab, "/audit?ticket=inc-7").await;
        assert_eq!(rows.len(), 1, "{rows:?}");
        assert_says(&tab, &format!("Ticket: “{MARKUP}”."));
        assert!(tab.page.all("b").iter().all(|it| it.text() != "INC-7"));
        assert_eq!(listed(&mut tab, "/audit?ticket=inc-8").await, [""; 0]);

        let file =
            tab.ask(&tab.to("/audit/export?ticket=inc-7", None)).await.text.replace('\0', "");
        assert!(file.contains(&format!("ticket: {MARKUP}")), "{file}");
    });
}
