//! Taking access away never fails for another part of the request, and that part is listed as skipped.

use serde_json::{Value, json};
use watchword_api::{self as api, UserState};

use super::client::{ScimClient, patch};
use crate::harness::{Outcome as _, Scene, flow};

/// What the list of skipped entries says about `name`.
async fn skipped(at: &Scene, name: &str) -> String {
    let list = at.perform(api::ListPassedOver { name: "idp".to_owned() }).await.done();
    list.people.into_iter().filter(|one| one.username == name).map(|one| one.detail).collect()
}

fn members(ids: &[&str]) -> Value {
    ids.iter().map(|id| json!({ "value": id })).collect()
}

#[test]
fn a_stale_or_nested_member_is_skipped_and_listed() {
    flow(async |at| {
        let client = ScimClient::connect(&at, "idp").await;
        let (ann, ben) = (client.add_user("ann").await, client.add_user("ben").await);
        let gone = client.add_user("gone").await;
        client.expect(204, &format!("DELETE /Users/{gone}"), Value::Null).await;
        let inner = client.add("/Groups", json!({ "displayName": "inner" })).await;
        let vpn = |ids: &[&str]| json!({ "displayName": "vpn", "members": members(ids) });
        let path = format!("/Groups/{}", client.add("/Groups", vpn(&[&ann, &gone])).await);
        assert_eq!(at.view("ann").await.groups, ["vpn"]);

        client.expect(200, &format!("PUT {path}"), vpn(&[&ben, &gone])).await;
        assert!(at.view("ann").await.groups.is_empty());
        assert_eq!(at.view("ben").await.groups, ["vpn"]);
        assert!(skipped(&at, "group vpn").await.contains(&gone));

        let add = json!({ "op": "Add", "path": "members", "value": members(&[&ann, &inner]) });
        client.patch(&path, json!([add])).await;
        assert_eq!(at.view("ann").await.groups, ["vpn"]);
        assert!(skipped(&at, "group vpn").await.contains("nested"));

        client.expect(200, &format!("PUT {path}"), vpn(&[&ben])).await;
        assert_eq!(skipped(&at, "group vpn").await, "");
    });
}

#[test]
fn a_member_leaves_whatever_else_the_request_says() {
    flow(async |at| {
        let client = ScimClient::connect(&at, "idp").await;
        let (ann, ben) = (client.add_user("ann").await, client.add_user("ben").await);
        for name in ["g1", "g2"] {
            client.add("/Groups", json!({ "displayName": name })).await;
        }
        let vpn = json!({ "displayName": "vpn", "members": members(&[&ann]) });
        let path = format!("/Groups/{}", client.add("/Groups", vpn.clone()).await);
        let remove = json!({ "op": "remove", "path": "members", "value": members(&[&ann]) });
        let with = |path: &str, value: Value| {
            patch(json!([{ "op": "add", "path": path, "value": value }, remove]))
        };
        let malformed = json!([{ "value": ben, "type": [] }, { "display": "nobody" }]);
        for (method, status, body, says) in [
            ("PATCH", 204, with("displayName", json!("g1")), "g1"),
            ("PATCH", 204, with("colour", json!("red")), "colour"),
            ("PUT", 200, json!({ "displayName": "g2", "members": [] }), "g2"),
            ("PUT", 200, json!({ "members": [] }), "displayName"),
            ("PUT", 200, json!({ "displayName": "vpn", "members": malformed }), "nobody"),
        ] {
            client.expect(200, &format!("PUT {path}"), vpn.clone()).await;
            client.expect(status, &format!("{method} {path}"), body).await;
            assert!(at.view("ann").await.groups.is_empty(), "{says}");
            let listed = skipped(&at, "group vpn").await;
            assert!(listed.contains(says), "{says}: {listed}");
        }
        client.expect(400, &format!("PUT {path}"), json!({})).await;
        assert_eq!(at.view("ben").await.groups, ["vpn"]);
        client.expect(204, &format!("DELETE {path}"), Value::Null).await;
        assert_eq!(skipped(&at, "group vpn").await, "");
    });
}

#[test]
fn a_user_is_deactivated_whatever_else_the_request_says() {
    for (attribute, value, says) in [
        ("userName", json!("taken"), "already in use"),
        ("userName", json!("local"), "already in use"),
        ("emails", json!([{ "value": "none" }]), "email address"),
        ("phoneNumbers", json!(7), "phoneNumbers"),
        ("title", json!("x".repeat(10_000)), "8192 bytes"),
    ] {
        flow(async move |at| {
            at.user("local").await;
            let client = ScimClient::connect(&at, "idp").await;
            client.add_user("taken").await;
            for (method, name) in [("PUT", "ann"), ("PATCH", "ben")] {
                let route = format!("{method} /Users/{}", client.add_user(name).await);
                let mut body = json!({ "userName": name, "active": false });
                body[attribute] = value.clone();
                if method == "PATCH" {
                    body = patch(json!([{ "op": "replace", "value": body }]));
                }
                assert_eq!(client.expect(200, &route, body).await["active"], false);
                assert_eq!(at.view(name).await.state, UserState::Disabled);
                let listed = skipped(&at, name).await;
                assert!(listed.contains(says), "{method} {attribute}: {listed}");
            }
        });
    }
}

#[test]
fn an_existing_user_who_is_posted_as_inactive_is_disabled_despite_a_malformed_value() {
    flow(async |at| {
        at.user("jo").await;
        let client = ScimClient::connect(&at, "idp").await;
        client.add("/Users", json!({ "userName": "jo", "active": false, "emails": 7 })).await;
        assert_eq!(at.view("jo").await.state, UserState::Disabled);
        assert!(skipped(&at, "jo").await.contains("emails"));
    });
}
