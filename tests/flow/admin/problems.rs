//! An error of the API has a code and a pointer, so that no program must read its words.

use std::time::Duration;

use serde_json::{Value, json};

use crate::harness::{Call, Reply, Scene, flow_of_three};

async fn send(at: &Scene, secret: &str, route: &str, body: &Value) -> Reply {
    let (route, body) = (route.to_owned(), body.to_string());
    let key = format!("{} {route} {}", at.node_id(), body.len());
    at.send(&Call { secret: secret.to_owned(), key, route, body }).await
}

#[test]
fn every_node_names_the_same_cause_and_field() {
    flow_of_three(async |at| {
        at.user("jo").await;
        let secret = at.shop_key(&["users.edit", "settings.edit"]).await;
        let groups = Vec::from_iter((0..1_501).map(|number| format!("g{number}")));
        for (route, body, wanted) in [
            (
                "POST /users",
                json!({ "username": "jo" }),
                json!([409, "already_exists", "/username"]),
            ),
            ("PATCH /users/jo", json!({ "mail": "jo" }), json!([400, null, "/mail"])),
            ("PATCH /users/jo", json!({ "groups": groups }), json!([409, "limit_exceeded", null])),
            (
                "PATCH /settings",
                json!({ "changes": { "app.url": "ftp://a" } }),
                json!([400, null, "/changes/app.url"]),
            ),
        ] {
            for node in at.nodes() {
                let Reply { status, body, .. } = send(&node, &secret, route, &body).await;
                assert_eq!(json!([status, body["code"], body["pointer"]]), wanted, "{body}");
            }
        }
    });
}

#[test]
fn a_code_has_its_values() {
    flow_of_three(async |at| {
        at.user("jo").await;
        let secret = at.shop_key(&["users.edit"]).await;
        let Reply { body, .. } =
            send(&at, &secret, "POST /users/jo/pin", &json!({ "pin": "1" })).await;
        let wanted = json!(["pin_length", { "min": "4", "max": "16" }]);
        assert_eq!(json!([body["code"], body["values"]]), wanted, "{body}");
    });
}

#[test]
#[ignore = "slow"]
fn a_node_that_is_cut_off_says_that_it_has_no_quorum() {
    flow_of_three(async |at| {
        let secret = at.shop_key(&["users.edit"]).await;
        at.cut_off();
        at.wait(Duration::from_secs(5)).await;
        let reply = send(&at, &secret, "POST /users", &json!({ "username": "jo" })).await;
        assert_eq!((reply.status, &reply.body["code"]), (503, &json!("no_quorum")), "{reply:?}");
    });
}
