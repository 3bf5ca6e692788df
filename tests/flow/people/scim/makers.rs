//! The life of a user and a group, in the requests that each maker's client sends.

use serde_json::{Value, json};
use watchword_api::{self as api, EntryName, RuleSpec, SourceEdit, UserState};

use super::client::ScimClient;
use crate::harness::{Outcome as _, Scene, flow, flow_of_three};

const ENTERPRISE: &str = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User";

async fn set_rules(at: &Scene, source: &str, rules: Vec<RuleSpec>) {
    let body = SourceEdit { rules: Some(rules), ..SourceEdit::default() };
    at.perform(api::EditSource { name: source.to_owned(), body }).await.done();
}

#[test]
#[ignore = "slow"]
fn entra_id_adds_changes_disables_and_deletes() {
    flow_of_three(async |at| {
        let entra = ScimClient::connect(&at, "entra").await;
        set_rules(
            &at,
            "entra",
            vec![RuleSpec { phones: vec!["mobile".to_owned()], ..RuleSpec::default() }],
        )
        .await;
        // A load balancer may send each request to another node.
        let other = ScimClient { at: at.node(2), ..entra.clone() };
        let test = entra.get(r#"/Users?aadOptscim062020&filter=userName eq "4f1e-nobody""#).await;
        assert_eq!((&test["totalResults"], &test["Resources"]), (&json!(0), &json!([])));

        let sent = json!({
            "schemas": ["urn:ietf:params:scim:schemas:core:2.0:User", ENTERPRISE],
            "externalId": "0a21f0f2-8d2a-4f8e-bf98-7363c4aed4ef", "userName": "Jo.Doe@example.org", "active": true,
            "emails": [{ "primary": true, "type": "work", "value": "jo@example.org" }],
            "phoneNumbers": [{ "type": "mobile", "value": "+44 (0)7400 123456" }],
            "name": { "formatted": "Jo Doe", "familyName": "Doe", "givenName": "Jo" },
            "meta": { "resourceType": "User" }, "roles": [], ENTERPRISE: { "department": "Sales" },
        });
        let id = entra.add("/Users", sent.clone()).await;
        let path = format!("/Users/{id}");
        let read = other.get(&path).await;
        for name in ["schemas", "userName", "emails", "phoneNumbers", "name", ENTERPRISE] {
            assert_eq!(read[name], sent[name], "{name} comes back as it was sent");
        }
        assert_eq!(read["meta"]["location"], format!("https://mfa.example.org/scim/v2{path}"));
        for filter in [
            r#"userName eq "jo.doe@EXAMPLE.org""#,
            r#"externalId eq "0a21f0f2-8d2a-4f8e-bf98-7363c4aed4ef""#,
            r#"emails[type eq "work"].value eq "Jo@example.org""#,
        ] {
            assert_eq!(other.ids(&format!("/Users?filter={filter}")).await, [&*id], "{filter}");
        }
        assert_eq!(other.expect(409, "POST /Users", sent).await["scimType"], "uniqueness");
        let jo = at.view("jo@example.org").await;
        assert_eq!((&*jo.username, &*jo.full_name, jo.devices.len()), ("jo.doe", "Jo Doe", 1));

        let operations = json!([
            { "op": "Replace", "path": "emails[type eq \"work\"].value", "value": "roe@example.org" },
            { "op": "Replace", "path": "userName", "value": "jo.roe@example.org" },
            { "op": "Add", "path": "displayName", "value": "Jo Roe" },
            { "op": "Add", "path": "preferredLanguage", "value": "de-DE" },
            { "op": "Add", "path": format!("{ENTERPRISE}:manager"), "value": id },
        ]);
        other.patch(&path, operations).await;
        let roe = at.view("jo.roe").await;
        assert_eq!((&roe.id, &*roe.full_name, &*roe.mail), (&jo.id, "Jo Roe", "roe@example.org"));
        assert_eq!((roe.language.as_deref(), &roe.devices[0].id), (Some("de"), &jo.devices[0].id));

        let group =
            entra.add("/Groups", json!({ "externalId": "8aa1", "displayName": "VPN" })).await;
        let group_path = format!("/Groups/{group}");
        let members =
            |op| json!([{ "op": op, "path": "members", "value": [{ "$ref": null, "value": id }] }]);
        other.patch(&group_path, members("Add")).await;
        assert_eq!(at.view("jo.roe").await.groups, ["VPN"]);
        let found =
            entra.get(r#"/Groups?excludedAttributes=members&filter=displayName eq "vpn""#).await;
        let found = &found["Resources"][0];
        assert_eq!((&found["id"], &found["members"]), (&json!(group), &Value::Null));
        let is_member =
            format!(r#"/Groups?filter=id eq "{group}" and members eq "{id}"&attributes=id"#);
        assert_eq!(entra.ids(&is_member).await, [&*group]);
        let rename = json!([{ "op": "Replace", "path": "displayName", "value": "Remote" }]);
        entra.patch(&group_path, rename).await;
        assert_eq!(at.view("jo.roe").await.groups, ["Remote"]);
        entra.patch(&group_path, members("Remove")).await;
        assert!(
            at.view("jo.roe").await.groups.is_empty() && entra.ids(&is_member).await.is_empty()
        );
        entra.expect(204, &format!("DELETE {group_path}"), Value::Null).await;
        entra.expect(404, &format!("GET {group_path}"), Value::Null).await;

        for (word, state) in [("False", UserState::Disabled), ("True", UserState::Enabled)] {
            entra.patch(&path, json!([{ "op": "Replace", "path": "active", "value": word }])).await;
            assert_eq!(other.get(&path).await["active"], word == "True");
            assert_eq!(at.view("jo.roe").await.state, state);
        }
        entra.expect(204, &format!("DELETE {path}"), Value::Null).await;
        assert_eq!(other.expect(404, &format!("GET {path}"), Value::Null).await["status"], "404");
        assert!(other.ids("/Users").await.is_empty());
        assert_eq!(at.view("jo.roe").await.state, UserState::Disabled);
    });
}

#[test]
fn okta_replaces_users_and_pushes_groups() {
    flow(async |at| {
        let okta = ScimClient::connect(&at, "okta").await;
        assert_eq!(okta.get("/Users?startIndex=1&count=2").await["totalResults"], 0);
        let sent = json!({
            "userName": "jo@example.org", "name": { "givenName": "Jo", "familyName": "Doe" },
            "locale": "fr_FR", "externalId": "00ujl29u", "groups": [], "password": "1mz050nq",
            "active": true,
        });
        let (jo, mo) = (okta.add("/Users", sent).await, okta.add_user("mo@example.org").await);
        let view = at.view("jo").await;
        assert_eq!((&*view.full_name, view.language.as_deref()), ("Jo Doe", Some("fr")));

        let group =
            okta.add("/Groups", json!({ "displayName": "Staff", "members": [{ "value": jo }] }));
        let group = group.await;
        let path = format!("/Groups/{group}");
        let operations = json!([
            { "op": "replace", "value": { "id": group, "displayName": "Staff" } },
            { "op": "remove", "path": format!("members[value eq \"{jo}\"]") },
            { "op": "add", "path": "members", "value": [{ "value": mo, "display": "mo@example.org" }] },
        ]);
        okta.patch(&path, operations).await;
        assert_eq!((at.view("jo").await.groups.len(), at.view("mo").await.groups.len()), (0, 1));
        let all = json!({ "id": group, "displayName": "All", "members": [{ "value": jo }] });
        assert_eq!(okta.expect(200, &format!("PUT {path}"), all).await["members"][0]["value"], jo);
        assert!(at.view("mo").await.groups.is_empty());

        let mut read = okta.get(&format!("/Users/{jo}")).await;
        assert_eq!(
            (&read["groups"][0]["display"], &read["password"]),
            (&json!("All"), &Value::Null)
        );
        read["active"] = false.into();
        okta.expect(200, &format!("PUT /Users/{jo}"), read).await;
        assert_eq!(at.view("jo").await.state, UserState::Disabled);
        okta.set_active(&jo, true).await;
        assert_eq!(at.view("jo").await.groups, ["All"]);
        okta.expect(204, &format!("DELETE {path}"), Value::Null).await;
        assert!(at.view("jo").await.groups.is_empty());
    });
}

#[test]
fn the_first_rule_that_matches_a_scim_group_applies() {
    flow(async |at| {
        let client = ScimClient::connect(&at, "idp").await;
        let jo = client.add_user("jo").await;
        let rule = |group: Option<&str>, gives: &str| RuleSpec {
            group: group.map(EntryName::named),
            groups: vec![gives.to_owned()],
            ..RuleSpec::default()
        };
        set_rules(&at, "idp", vec![rule(Some("it"), "routers"), rule(None, "staff")]).await;
        at.wait(std::time::Duration::from_secs(3)).await;
        assert_eq!(at.view("jo").await.groups, ["staff"]);
        client.add("/Groups", json!({ "displayName": "IT", "members": [{ "value": jo }] })).await;
        assert_eq!(at.view("jo").await.groups, ["IT", "routers"]);
    });
}
