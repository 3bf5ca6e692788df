//! An export is read back, however many records it has. Other requests keep their limits.

use serde_json::json;

use super::{apply, export};
use crate::admin::evidence::session;
use crate::harness::{Call, Outcome as _, Scene, flow};

async fn post(at: &Scene, secret: &str, path: &str, body: &str) -> u16 {
    let route = format!("POST {path}");
    let call = Call {
        secret: secret.to_owned(),
        key: path.replace('/', "k"),
        route,
        body: body.to_owned(),
    };
    at.send(&call).await.status
}

#[test]
#[ignore = "slow"]
fn export_with_more_records_than_a_request_has_fields_is_read_back() {
    flow(async |at| {
        let owner = session(&at, "olga", "owner").await;
        let groups: String = (0..5_100).map(|number| format!("[groups.g{number}]\n")).collect();
        apply(&at, &groups).await.done();
        let exported = export(&at).await;
        let body = json!({ "configuration": exported, "delete": true }).to_string();
        assert_eq!(post(&at, &owner, "/configuration", &body).await, 200);
        assert_eq!(export(&at).await, exported);
    });
}

#[test]
fn only_a_caller_who_may_apply_a_configuration_can_send_a_large_body() {
    flow(async |at| {
        let owner = session(&at, "olga", "owner").await;
        let desk = session(&at, "desk", "helpdesk").await;
        let body = json!({ "configuration": {} }).to_string() + &" ".repeat(9 * 1024 * 1024);
        assert_eq!(post(&at, &owner, "/configuration", &body).await, 200);
        assert_eq!(post(&at, &desk, "/configuration", &body).await, 403);
        assert_eq!(post(&at, &owner, "/groups", &body).await, 413);
    });
}
