//! The groups of a SCIM client: their names, the brake on losing members, and rules that exclude.

use serde_json::{Value, json};
use watchword_api::{self as api, AlertCode, SourceState, UserState};

use super::client::ScimClient;
use crate::harness::{
    Accepted, Outcome as _, Rejected, Scene, assert_says, flow, flow_at_both_levels, press, text,
    texts,
};

fn idp() -> String {
    "idp".to_owned()
}

/// Adds the users `u0`, `u1` and so on. Returns their ids.
async fn add_users(client: &ScimClient, count: usize) -> Vec<String> {
    let mut ids = Vec::new();
    for number in 0..count {
        ids.push(client.add_user(&format!("u{number}")).await);
    }
    ids
}

fn group(name: &str, members: &[String]) -> Value {
    let members: Value = members.iter().map(|id| json!({ "value": id })).collect();
    json!({ "displayName": name, "members": members })
}

async fn rename(client: &ScimClient, id: &str, name: &str) {
    let operations = json!([{ "op": "replace", "path": "displayName", "value": name }]);
    client.patch(&format!("/Groups/{id}"), operations).await;
}

async fn source(at: &Scene) -> api::SourceView {
    at.perform(api::ShowSource { name: idp() }).await.done().record
}

async fn preview(at: &Scene, change: Value) -> api::PreviewView {
    let body = serde_json::from_value(json!({ "change": change })).done();
    at.perform(api::PreviewSource { name: idp(), body }).await.done()
}

/// Changes the source, and waits for the run that follows.
async fn edit(at: &Scene, change: Value) {
    let body = serde_json::from_value(change).done();
    at.perform(api::EditSource { name: idp(), body }).await.done();
    at.perform(api::RunSource { name: idp(), body: api::RunSpec::default() }).await.done();
}

async fn alert(at: &Scene, code: AlertCode) -> Option<String> {
    let all = at.perform(api::ListAlerts {}).await.done();
    all.into_iter().find(|alert| alert.code == Some(code)).map(|alert| alert.text)
}

#[test]
fn members_of_an_emptied_group_lose_it_at_once() {
    flow_at_both_levels(async |at| {
        let client = ScimClient::connect(&at, "idp").await;
        let ids = add_users(&client, 2).await;
        let put = format!("PUT /Groups/{}", client.add("/Groups", group("vpn", &ids)).await);
        client.expect(200, &put, group("vpn", &[])).await;
        assert!(at.view("u1").await.groups.is_empty());
        assert_eq!(source(&at).await.state, SourceState::Ok);
    });
}

#[test]
fn only_member_of_an_emptied_and_deleted_group_keeps_its_policy_until_approval() {
    flow_at_both_levels(async |at| {
        let client = ScimClient::connect(&at, "idp").await;
        let ids = add_users(&client, 1).await;
        let codes = at.add_codes("u0", 1).await;
        let id = client.add("/Groups", group("admins", &ids)).await;
        let vpn = at
            .client_with("vpn", |it| {
                it.first_factor = text("none");
                it.second_factor_of = texts(&["admins: hotp"]);
            })
            .await;
        client.expect(200, &format!("PUT /Groups/{id}"), group("admins", &[])).await;
        client.expect(204, &format!("DELETE /Groups/{id}"), Value::Null).await;
        assert_eq!(vpn.login("u0", &codes[0]).await, Rejected);
        let text = alert(&at, AlertCode::MembershipRemovalPending).await.expect("an alert");
        assert!(text.starts_with("1 membership in group \"admins\""), "{text}");

        let mut tab = at.console("ann", "owner", &[]).await;
        tab.open("/directories/source/idp").await;
        assert_says(&tab, "1 group membership is pending removal.");
        tab.open("/directories/source/idp/waiting").await;
        assert_says(&tab, "Remove 1 user from admins");
        press(&mut tab, "Remove 1 membership", &[]).await;
        assert_eq!(vpn.login("u0", &codes[0]).await, Accepted);
        assert_eq!(source(&at).await.state, SourceState::Ok);
        assert_eq!(alert(&at, AlertCode::MembershipRemovalPending).await, None);
    });
}

#[test]
fn a_run_that_takes_a_strict_group_from_all_members_holds_its_policy_as_its_preview_says() {
    flow(async |at| {
        let client = ScimClient::connect(&at, "idp").await;
        let ids = add_users(&client, 3).await;
        client.add("/Groups", group("board", &ids)).await;
        at.client_with("vpn", |it| it.second_factor_of = texts(&["board: hotp"])).await;
        let limits = json!({ "limits": { "groups": [] } });
        let name = "board".to_owned();
        let expected = api::GroupTurnover { name, added: 0, removed: 3, needs_approval: true };
        assert_eq!(preview(&at, limits.clone()).await.groups, [expected]);

        edit(&at, limits).await;
        let held = source(&at).await;
        assert_eq!(held.waiting_memberships, 3);
        assert_eq!(held.ignored_groups, ["board"]);
        assert!(at.view("u0").await.groups.is_empty());

        edit(&at, json!({ "limits": {} })).await;
        assert_eq!(source(&at).await.waiting_memberships, 0);
        assert_eq!(at.view("u0").await.groups, ["board"]);
    });
}

#[test]
fn a_deleted_group_that_is_in_use_alerts_and_its_name_goes_to_no_other() {
    flow(async |at| {
        let client = ScimClient::connect(&at, "idp").await;
        let ids = add_users(&client, 2).await;
        let id = client.add("/Groups", group("sales", &ids)).await;
        at.console("hal", "helpdesk", &["sales"]).await;
        client.expect(204, &format!("DELETE /Groups/{id}"), Value::Null).await;
        assert!(at.view("u0").await.groups.is_empty());
        let text = alert(&at, AlertCode::SyncedGroupMissing).await.expect("an alert");
        assert!(text.contains("is used by an administrator's role"), "{text}");

        let newcomer = client.add_user("new").await;
        client.add("/Groups", group("sales", &[newcomer])).await;
        assert_eq!(at.view("new").await.groups, ["sales (idp)"]);
    });
}

#[test]
fn members_get_what_the_new_name_of_their_group_is_allowed_or_given() {
    flow(async |at| {
        let client = ScimClient::connect(&at, "idp").await;
        let rules = json!([{ "group": { "name": "it" }, "groups": ["routers"] }, {}]);
        edit(&at, json!({ "rules": rules })).await;
        let id = client.add("/Groups", group("new", &add_users(&client, 2).await)).await;
        rename(&client, &id, "IT").await;
        assert_eq!(at.view("u1").await.groups, ["IT", "routers"]);
    });
    flow(async |at| {
        let client = ScimClient::connect(&at, "idp").await;
        edit(&at, json!({ "limits": { "groups": ["Partners"] } })).await;
        let id = client.add("/Groups", group("new", &add_users(&client, 2).await)).await;
        assert_eq!(source(&at).await.ignored_groups, ["new"]);
        rename(&client, &id, "partners").await;
        assert_eq!(at.view("u1").await.groups, ["Partners"]);
        assert!(source(&at).await.ignored_groups.is_empty());
    });
}

#[test]
fn an_exclusion_rule_deprovisions_those_whom_it_matches() {
    flow(async |at| {
        let client = ScimClient::connect(&at, "idp").await;
        let ids = add_users(&client, 2).await;
        client.add("/Groups", group("robots", &ids[..1])).await;
        let robots = json!({ "name": "robots" });
        for (rule, says) in [
            (json!({ "exclude": true }), "would exclude all users"),
            (json!({ "exclude": true, "group": robots, "invite": true }), "cannot assign"),
        ] {
            let body = serde_json::from_value(json!({ "rules": [rule] })).done();
            let refusal = at.perform(api::EditSource { name: idp(), body }).await.refused();
            assert!(refusal.contains(says), "{refusal}");
        }

        let change = json!({ "rules": [{ "exclude": true, "group": robots }, {}] });
        let shown = preview(&at, change.clone()).await;
        assert_eq!((shown.left.count, &*shown.left.people[0].detail), (1, "excluded by rule 1"));
        assert!(shown.warnings.is_empty(), "{shown:?}");
        edit(&at, change).await;
        let states = (at.view("u0").await.state, at.view("u1").await.state);
        assert_eq!(states, (UserState::Disabled, UserState::Enabled));
    });
}

async fn link(at: &Scene, name: &str) {
    let body = api::GroupLinkSpec { source: idp(), group: Some(name.to_owned()) };
    at.perform(api::LinkGroup { name: name.to_owned(), body }).await.done();
    at.perform(api::RunSource { name: idp(), body: api::RunSpec::default() }).await.done();
}

#[test]
fn only_member_of_a_recreated_group_keeps_its_stricter_policy() {
    flow(async |at| {
        let client = ScimClient::connect(&at, "idp").await;
        let ids = add_users(&client, 1).await;
        let strict = client.add("/Groups", group("admins", &ids)).await;
        let exempt = client.add("/Groups", group("kiosk", &ids)).await;
        at.client_with("vpn", |it| it.second_factor_of = texts(&["admins: hotp", "kiosk: none"]))
            .await;
        for id in [strict, exempt] {
            client.expect(204, &format!("DELETE /Groups/{id}"), Value::Null).await;
        }
        client.add("/Groups", group("admins", &ids)).await;
        let waiting = at.perform(api::ListWaitingLeavers { name: idp() }).await.done();
        assert_eq!((&*waiting.groups[0].name, waiting.groups[0].missing), ("admins", true));

        link(&at, "admins").await;
        assert_eq!(at.view("u0").await.groups, ["admins"]);
        assert_eq!(source(&at).await.waiting_memberships, 0);
    });
}

#[test]
fn group_named_like_an_exempt_local_group_inherits_nothing_until_it_is_linked() {
    flow(async |at| {
        let client = ScimClient::connect(&at, "idp").await;
        let ids = add_users(&client, 1).await;
        at.groups(&["kiosk"]).await;
        at.client_with("vpn", |it| it.second_factor_of = texts(&["kiosk: none"])).await;
        client.add("/Groups", group("kiosk", &ids)).await;
        assert_eq!(at.view("u0").await.groups, ["kiosk (idp)"]);
        assert!(alert(&at, AlertCode::GroupLinkPending).await.is_some());

        link(&at, "kiosk").await;
        assert_eq!(at.view("u0").await.groups, ["kiosk"]);
        assert_eq!(alert(&at, AlertCode::GroupLinkPending).await, None);
    });
}
