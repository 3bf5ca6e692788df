//! A change that turns MFA off is announced by default, whichever command makes it. No other edit is.

use serde_json::{Value, json};
use watchword_admin::BackgroundTask;
use watchword_api::{self as api, TICKET};
use watchword_core::format::FEATURE_LEVEL;
use watchword_core::history::notice::AuditTopic;

use super::session;
use crate::harness::{Outcome as _, Scene, flow, flow_at_level, minutes, text, texts};

fn notices(at: &Scene) -> usize {
    at.look(|state| {
        state.audit_notices().filter(|(_, it)| it.topic == AuditTopic::MfaDisabled).count()
    })
}

async fn is_announced(at: &Scene, change: impl Future) -> bool {
    let before = notices(at);
    change.await;
    notices(at) > before
}

async fn edit(at: &Scene, policy: &Value) {
    let policy = serde_json::from_value(policy.clone()).expect("a policy");
    at.edit_client("vpn", |it| *it = policy).await.done();
}

async fn office(at: &Scene) {
    at.groups(&["guests", "admins", "sales"]).await;
    at.client("vpn").await;
    at.set("alert.mail", "soc@example.org").await;
}

fn password_only(until: &str) -> Value {
    json!({ "second_factor": "none", "expiries": [{ "exemption": "password_only", "until": until }] })
}

#[test]
fn policy_edit_is_judged_by_its_effect() {
    let overrides = |all: &[&str]| json!({ "second_factor_of": all });
    let networks = |all: &[&str]| json!({ "trusted_networks": all });
    let steps = [
        (json!({ "second_factor": "totp" }), false),
        (json!({ "remember_seconds": 3600 }), false),
        (password_only("2h"), true),
        (password_only("1h"), false),
        (password_only("3h"), true),
        (password_only("never"), true),
        (overrides(&["admins: any"]), false),
        // The administrators fall back to the rule for everybody.
        (overrides(&[]), true),
        (json!({ "allowed_groups": ["guests"] }), false),
        (json!({ "allowed_groups": ["guests", "sales"] }), true),
        (json!({ "allow_all_users": true }), true),
        (
            json!({ "second_factor": "any", "second_factor_of": ["admins: any", "guests: none"] }),
            false,
        ),
        // An administrator who is a guest, too.
        (overrides(&["guests: none", "admins: any"]), true),
        (overrides(&["admins: any", "guests: none"]), false),
        (overrides(&["admins: none", "guests: none"]), true),
        // An exempt group that is allowed later: by its name, by another group, or with everybody.
        (json!({ "allowed_groups": ["admins"] }), false),
        (json!({ "allowed_groups": ["admins", "guests"] }), true),
        (json!({ "allowed_groups": ["admins", "sales"] }), true),
        (json!({ "allow_all_users": true }), true),
        (overrides(&[]), false),
        (json!({ "allowed_groups": ["admins"] }), false),
        (json!({ "allow_all_users": true }), false),
        (networks(&["10.1.0.0/16"]), true),
        (networks(&["10.1.2.0/24"]), false),
        (networks(&["0.0.0.0/0"]), true),
    ];
    flow(async move |at| {
        office(&at).await;
        for (policy, expected) in &steps {
            assert_eq!(is_announced(&at, edit(&at, policy)).await, *expected, "{policy}");
        }
    });
}

#[test]
fn shared_policies_groups_and_files_are_judged_by_their_effect() {
    flow(async |at| {
        office(&at).await;
        at.user("jo").await;
        let add = async {
            let spec = json!({ "name": "lax", "rules": { "second_factor_of": ["guests: none"] } });
            let body = serde_json::from_value(spec).expect("a policy");
            at.perform(api::AddPolicy { body }).await.done();
        };
        assert!(!is_announced(&at, add).await, "nobody uses it");
        assert!(is_announced(&at, edit(&at, &json!({ "shared_policy": "lax" }))).await);

        let join = async |groups: &[&str]| {
            at.edit_user("jo", |it| it.groups = texts(groups)).await.done();
        };
        assert!(!is_announced(&at, join(&["sales"])).await);
        assert!(is_announced(&at, join(&["guests"])).await);
        let rename = async {
            let body = serde_json::from_value(json!({ "name": "visitors" })).expect("a group");
            at.perform(api::RenameGroup { name: "guests".to_owned(), body }).await.done();
        };
        assert!(!is_announced(&at, rename).await);
        assert!(!is_announced(&at, join(&[])).await);

        let apply = async {
            let file = json!({
                "configuration": { "policies": { "lax": password_only("2027-03-31") } },
                "overwrite": ["policies.lax"],
            });
            let body = serde_json::from_value(file).expect("a file");
            at.perform(api::ApplyConfiguration { query: Default::default(), body }).await.done();
        };
        assert!(is_announced(&at, apply).await);
        let add = at.client_with("kiosk", |it| it.second_factor = text("none"));
        assert!(is_announced(&at, add).await);
    });
}

#[test]
fn new_users_and_wider_address_ranges_are_judged_by_their_effect() {
    flow(async |at| {
        office(&at).await;
        let olga = session(&at, "olga", "owner").await;
        let is_sent = async |route: &str| {
            let send = async {
                let answer = at.request(&olga, route, &[]).await;
                assert!(answer.status < 300, "{route}: {}", answer.text);
            };
            is_announced(&at, send).await
        };
        let addresses = |all: &[&str]| {
            let change = json!({ "protocol": { "radius": { "addresses": all } } });
            format!("PATCH /applications/vpn {change}")
        };
        assert!(!is_sent(&addresses(&["10.1.0.0/24", "10.1.1.0/24"])).await, "all need MFA");
        edit(&at, &json!({ "second_factor_of": ["guests: none"] })).await;
        assert!(!is_sent(&addresses(&["10.1.0.0/23"])).await);
        assert!(is_sent(&addresses(&["10.1.0.0/16"])).await);
        assert!(!is_sent(&addresses(&["10.1.2.3"])).await);
        for (denied, expected) in [("192.0.2.0/24", false), ("192.0.2.0/25", true)] {
            let policy = json!({ "denied_networks": [denied] });
            assert_eq!(is_announced(&at, edit(&at, &policy)).await, expected, "{denied}");
        }

        let body = serde_json::from_value(json!({ "name": "visitors" })).expect("a group");
        at.perform(api::RenameGroup { name: "guests".to_owned(), body }).await.done();
        assert!(!is_sent(r#"POST /users {"username": "jo", "groups": ["sales"]}"#).await);
        assert!(is_sent(r#"POST /users {"username": "kim", "groups": ["visitors"]}"#).await);
    });
}

#[test]
fn notice_names_the_initiator_and_the_ticket() {
    flow(async |at| {
        let server = at.mail_server().await;
        office(&at).await;
        at.run(async |node| drop(tokio::spawn(node.admin.run(BackgroundTask::Alerts)))).await;
        let olga = session(&at, "olga", "owner").await;
        let route = format!("PATCH /applications/vpn {}", json!({ "policy": password_only("2h") }));
        assert_eq!(at.request(&olga, &route, &[(TICKET, "INC-4711")]).await.status, 200);
        at.wait(minutes(1)).await;
        let mut mails = server.mails();
        mails.retain(|mail| mail.contains("MFA turned off by olga"));
        assert_eq!(mails.len(), 1, "{:?}", server.mails());
        assert!(mails[0].replace("=\r\n", "").contains("INC-4711"), "{mails:?}");
    });
}

#[test]
fn nodes_of_the_previous_release_get_no_such_notice() {
    flow_at_level(FEATURE_LEVEL - 1, async |at| {
        office(&at).await;
        assert!(!is_announced(&at, edit(&at, &password_only("2h"))).await);
    });
}
