//! Tokens, pages, requests at the same time, and requests that are wrong.

use serde_json::{Value, json};
use watchword_api as api;

use super::client::{ScimClient, patch};
use crate::harness::{Outcome as _, flow};

#[test]
fn a_scim_token_reaches_only_its_own_source() {
    flow(async |at| {
        let [one, other] =
            [ScimClient::connect(&at, "one").await, ScimClient::connect(&at, "other").await];
        let jo = one.add_user("jo").await;
        let group = one.add("/Groups", json!({ "displayName": "IT" })).await;
        for path in ["/Users", "/Groups", r#"/Users?filter=userName eq "jo""#] {
            assert!(other.ids(path).await.is_empty(), "{path}");
        }
        other.expect(404, &format!("DELETE /Users/{jo}"), Value::Null).await;
        other.expect(404, &format!("DELETE /Groups/{group}"), Value::Null).await;
        other.expect(409, "POST /Users", json!({ "userName": "jo" })).await;
        at.perform_as(&one.token, api::ShowUser { user: "jo".to_owned() }).await.refused();
        for (permission, status) in [("users.edit", 403), ("users.provision", 400)] {
            let shop = ScimClient { token: at.shop_key(&[permission]).await, ..one.clone() };
            shop.expect(status, "GET /Users", Value::Null).await;
        }

        let token = at.perform(api::RenewScimToken { name: "one".to_owned() }).await.done().token;
        let refused = one.expect(401, "GET /Users", Value::Null).await;
        assert_eq!(refused["schemas"][0], "urn:ietf:params:scim:api:messages:2.0:Error");
        let one = ScimClient { token, ..one };
        assert_eq!(one.ids("/Users").await, [jo]);
        at.perform(api::RemoveSource { name: "one".to_owned() }).await.done();
        one.expect(401, "GET /Users", Value::Null).await;
    });
}

#[test]
fn pages_have_each_scim_user_once() {
    flow(async |at| {
        let client = ScimClient::connect(&at, "idp").await;
        for name in ["ann", "bob", "山田", "δήμητρα", "anna"] {
            client.add_user(name).await;
        }
        let group = client.add("/Groups", json!({ "displayName": "IT" })).await;
        let all = client.ids("/Users").await;
        for filter in ["", "&filter=userName pr"] {
            let mut paged = Vec::new();
            for start in [-1, 3, 5, 7] {
                paged.extend(
                    client.ids(&format!("/Users?startIndex={start}&count=2{filter}")).await,
                );
            }
            assert_eq!((paged.len(), &paged), (5, &all));
            let counted = client.get(&format!("//users/?count=0{filter}")).await;
            assert_eq!(
                (&counted["totalResults"], &counted["itemsPerPage"]),
                (&json!(5), &json!(0))
            );
        }
        assert_eq!(client.ids(r#"/Users?filter=userName sw "ANN""#).await.len(), 2);
        let last = client.expect(200, "POST /.search", json!({ "startIndex": 5 })).await;
        assert_eq!(
            (&last["totalResults"], &last["Resources"][1]["id"]),
            (&json!(6), &json!(group))
        );
    });
}

#[test]
fn scim_changes_at_the_same_time_all_take_effect() {
    flow(async |at| {
        let client = ScimClient::connect(&at, "idp").await;
        let path = format!("/Users/{}", client.add_user("jo").await);
        let set =
            |path, value: Value| patch(json!([{ "op": "add", "path": path, "value": value }]));
        let bodies =
            [set("active", false.into()), set("title", "a".into()), set("nickName", "b".into())];
        assert_eq!(client.send_at_once(&format!("PATCH {path}"), &bodies).await, [200; 3]);
        let jo = client.get(&path).await;
        assert_eq!(json!([jo["active"], jo["title"], jo["nickName"]]), json!([false, "a", "b"]));

        let twice = [json!({ "userName": "mo" }), json!({ "userName": "mo" })];
        let mut statuses = client.send_at_once("POST /Users", &twice).await;
        statuses.sort_unstable();
        assert_eq!(statuses, [201, 409]);
    });
}

#[test]
fn a_wrong_scim_request_changes_nothing_and_says_why() {
    flow(async |at| {
        let client = ScimClient::connect(&at, "idp").await;
        let (jo, mo) = (client.add_user("jo").await, client.add_user("mo").await);
        let group = client.add("/Groups", json!({ "displayName": "IT" })).await;
        let join = json!({ "op": "add", "path": "members", "value": [{ "value": jo }] });
        let join = patch(json!([join, { "op": "add", "path": "colour", "value": "red" }]));
        let long = json!({ "userName": "ann", "title": "x".repeat(10_000) });
        for (status, route, body, says) in [
            (400, "POST /Users".to_owned(), json!("jo"), "JSON object"),
            (400, "POST /Users".to_owned(), json!({ "displayName": "Jo" }), "userName is required"),
            (400, "POST /Users".to_owned(), long, "8192 bytes"),
            (409, format!("PUT /Users/{mo}"), json!({ "userName": "JO" }), "is already in use"),
            (404, "PUT /Users/7".to_owned(), json!({ "userName": "ann" }), "not found"),
            (400, "GET /Users?count=many".to_owned(), Value::Null, "must be an integer"),
            (409, "POST /Groups".to_owned(), json!({ "displayName": "it" }), "exists"),
            (400, "POST /Groups".to_owned(), json!({ "members": [] }), "displayName is required"),
            (400, format!("PATCH /Groups/{group}"), join, "colour"),
            (404, "GET /Users/Users/7".to_owned(), Value::Null, "https://mfa.example.org/scim/v2"),
            (405, "DELETE /Users".to_owned(), Value::Null, "GET, POST"),
        ] {
            let refused = client.expect(status, &route, body).await;
            assert!(refused["detail"].to_string().contains(says), "{route}: {refused}");
        }
        assert_eq!(client.get(&format!("/Users/{mo}")).await["userName"], "mo");
        assert_eq!((client.ids("/Users").await.len(), client.ids("/Groups").await.len()), (2, 1));
        assert!(at.view("jo").await.groups.is_empty());

        let body = api::SourceEdit { paused: Some(true), ..api::SourceEdit::default() };
        at.perform(api::EditSource { name: "idp".to_owned(), body }).await.done();
        let refused = client.expect(503, &format!("DELETE /Users/{jo}"), Value::Null).await;
        assert!(refused["detail"].to_string().contains("paused"), "{refused}");
    });
}

#[test]
fn a_scim_request_that_changes_nothing_writes_nothing() {
    flow(async |at| {
        let client = ScimClient::connect(&at, "idp").await;
        let jo = client.add_user("jo").await;
        let it = json!({ "displayName": "IT", "members": [{ "value": jo }] });
        let group = client.add("/Groups", it.clone()).await;
        let entries = at.entries();
        client.set_active(&jo, true).await;
        client.expect(200, &format!("PUT /Groups/{group}"), it).await;
        assert_eq!(at.entries(), entries);
    });
}

#[test]
fn a_preview_warns_of_slips_in_scim_rules_once_the_client_has_sent_somebody() {
    flow(async |at| {
        let client = ScimClient::connect(&at, "idp").await;
        let warnings = async || {
            let group = Some(api::EntryName::named("IT Stuff"));
            let phones = vec!["telephoneNumber".to_owned()];
            let rules = Some(vec![
                api::RuleSpec { group, ..api::RuleSpec::default() },
                api::RuleSpec { phones, ..api::RuleSpec::default() },
            ]);
            let change = api::SourceEdit { rules, ..api::SourceEdit::default() };
            let body = api::PreviewSpec { change, ..Default::default() };
            at.perform(api::PreviewSource { name: "idp".to_owned(), body }).await.done().warnings
        };
        assert_eq!(warnings().await, [""; 0]);
        let numbers = json!([{ "type": "work", "value": "+49 30 1234567" }]);
        client.add("/Users", json!({ "userName": "jo", "phoneNumbers": numbers })).await;
        assert_eq!(
            warnings().await,
            [
                "Rule 1 does not match any users.",
                "No users matched by rule 2 have a phone number in telephoneNumber."
            ]
        );
    });
}
