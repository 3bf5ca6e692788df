//! Each change can carry a ticket or justification into the audit log.

use serde_json::{Value, json};
use watchword_api::{self as api, AuditQuery, AuditView, TICKET};
use watchword_core::format::FEATURE_LEVEL;

use super::{ann_as, listed};
use crate::admin::evidence::session;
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
