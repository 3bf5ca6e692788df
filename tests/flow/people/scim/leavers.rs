//! People who leave and come back, and newcomers who have their names.

use std::time::Duration;

use serde_json::{Value, json};
use watchword_api::{self as api, UserState};

use super::client::{ScimClient, patch};
use crate::admin::evidence::session;
use crate::admin::owner::{PASSWORD, appoint};
use crate::harness::{
    Accepted, Outcome as _, Rejected, Scene, assert_says, flow, flow_at_both_levels,
    flow_of_three_at_level, press, text, texts,
};

const UUID: &str = "5f0c2a9e-7b3d-4c61-9a1e-0d6b8c2f4a71";

/// Adds jo with this `externalId` and with recovery codes. Returns the SCIM id.
async fn enrolled(client: &ScimClient, external_id: &str) -> String {
    let id = client.add("/Users", jo(external_id)).await;
    client.at.add_codes("jo", 2).await;
    id
}

fn jo(external_id: &str) -> Value {
    json!({ "userName": "jo@example.org", "externalId": external_id, "active": true })
}

/// The state of the user who is called jo now, and the number of that user's methods.
async fn standing(at: &Scene) -> (UserState, usize) {
    let jo = at.view("jo").await;
    (jo.state, jo.devices.len())
}

#[test]
fn fifty_scim_leavers_are_refused_at_once_and_return_with_their_tokens_groups_and_roles() {
    flow_at_both_levels(async |at| {
        let token = at.user("user49").with_hotp().await;
        let vpn = at.client_with("vpn", |it| it.first_factor = text("none")).await;
        let client = ScimClient::connect(&at, "idp").await;
        let mut ids = Vec::new();
        for number in 0..50 {
            let user =
                json!({ "userName": format!("user{number}"), "externalId": format!("{number}") });
            ids.push(client.add("/Users", user).await);
        }
        client
            .add("/Groups", json!({ "displayName": "staff", "members": [{ "value": ids[49] }] }))
            .await;
        appoint(&at, "user49", "helpdesk").await;
        for (number, id) in ids.iter().enumerate() {
            client.set_active(id, false).await;
            assert_eq!(at.view(&format!("user{number}")).await.state, UserState::Disabled);
        }
        assert_eq!(vpn.login("user49", &token.passcode(0)).await, Rejected);
        for id in &ids {
            client.set_active(id, true).await;
        }
        assert_eq!(vpn.login("user49", &token.passcode(1)).await, Accepted);
        assert_eq!(at.view("user49").await.groups, ["staff"]);
        assert_eq!(at.look(|state| state.administrators().count()), 1);
    });
}

#[test]
fn leaver_who_is_also_disabled_here_stays_disabled() {
    flow(async |at| {
        let client = ScimClient::connect(&at, "idp").await;
        let id = enrolled(&client, UUID).await;
        client.set_active(&id, false).await;
        at.edit_user("jo", |it| it.enabled = Some(false)).await.done();
        client.set_active(&id, true).await;
        assert_eq!(standing(&at).await, (UserState::Disabled, 1));
    });
}

#[test]
fn leaver_with_only_an_exemption_needs_a_confirmation_to_return() {
    flow(async |at| {
        at.client("vpn").await;
        let client = ScimClient::connect(&at, "idp").await;
        let id = client.add("/Users", jo("jo")).await;
        let exemption = json!({ "application": "vpn", "until": "never", "reason": "kiosk" });
        let body = serde_json::from_value(exemption).expect("an exemption");
        at.perform(api::ExemptUser { user: "jo".to_owned(), body }).await.done();
        client.set_active(&id, false).await;
        client.set_active(&id, true).await;
        assert_eq!(at.view("jo").await.state, UserState::Disabled);
    });
}

#[test]
fn clearing_active_brings_no_leaver_back() {
    flow(async |at| {
        let client = ScimClient::connect(&at, "idp").await;
        let id = enrolled(&client, UUID).await;
        client.set_active(&id, false).await;
        for operation in [
            json!({ "op": "remove", "path": "active" }),
            json!({ "op": "replace", "path": "active", "value": null }),
            json!({ "op": "replace", "value": { "active": null, "title": "x" } }),
        ] {
            client.expect(200, &format!("PATCH /Users/{id}"), patch(json!([operation]))).await;
            assert_eq!(standing(&at).await, (UserState::Disabled, 1), "{operation}");
        }
        client.set_active(&id, true).await;
        let both = json!([
            { "op": "replace", "path": "active", "value": false },
            { "op": "remove", "path": "active" },
        ]);
        let user = client.expect(200, &format!("PATCH /Users/{id}"), patch(both)).await;
        assert_eq!(user.get("active"), None);
        assert_eq!(standing(&at).await, (UserState::Disabled, 1));
    });
}

#[test]
fn another_name_inherits_an_account_only_by_a_random_id() {
    for (external_id, methods) in [("js1990", 0), ("0", 0), ("4711", 0), (UUID, 1)] {
        flow(async move |at| {
            let client = ScimClient::connect(&at, "idp").await;
            let john = client.add("/Users", smith_with("John", external_id)).await;
            at.add_codes("jo", 2).await;
            client.expect(204, &format!("DELETE /Users/{john}"), Value::Null).await;
            client.add("/Users", smith_with("Jane", external_id)).await;
            assert_eq!(standing(&at).await, (UserState::Enabled, methods), "{external_id}");
        });
    }
}

#[test]
fn active_user_does_not_become_another_person() {
    flow(async |at| {
        let client = ScimClient::connect(&at, "idp").await;
        let john = client.add("/Users", smith_with("John", UUID)).await;
        at.add_codes("jo", 2).await;
        let jane = smith_with("Jane", &UUID.replace('1', "2"));
        client.expect(404, &format!("PUT /Users/{john}"), jane.clone()).await;
        client.add("/Users", jane).await;
        assert_eq!(standing(&at).await, (UserState::Enabled, 0));
    });
}

#[test]
fn alias_of_a_local_user_links_nobody() {
    flow(async |at| {
        at.user("real").with_hotp().await;
        let body =
            api::NamesEdit { add: vec!["sales@example.org".to_owned()], ..Default::default() };
        at.perform(api::EditNames { user: "real".to_owned(), body }).await.done();
        let client = ScimClient::connect(&at, "idp").await;
        client.expect(409, "POST /Users", json!({ "userName": "sales@example.org" })).await;
        assert_eq!(at.view("real").await.devices.len(), 1);
    });
}

#[test]
fn user_who_is_deleted_and_posted_again_keeps_the_policy_of_an_emptied_group() {
    flow(async |at| {
        let token = at.user("jo").with_hotp().await;
        let client = ScimClient::connect(&at, "idp").await;
        let jo = json!({ "userName": "jo", "externalId": UUID });
        let id = client.add("/Users", jo.clone()).await;
        client
            .add("/Groups", json!({ "displayName": "strict", "members": [{ "value": id }] }))
            .await;
        let vpn = at.client_with("vpn", |it| {
            it.first_factor = text("none");
            it.second_factor_of = texts(&["strict: app"]);
        });
        let vpn = vpn.await;
        client.expect(204, &format!("DELETE /Users/{id}"), Value::Null).await;
        client.add("/Users", jo).await;
        assert_eq!(standing(&at).await, (UserState::Enabled, 1));
        assert_eq!(vpn.login("jo", &token.passcode(0)).await, Rejected);
    });
}

#[test]
fn held_token_neither_reactivates_its_owner_nor_gives_a_role() {
    flow(async |at| {
        let eve = session(&at, "eve", "administrator").await;
        let body = api::ScimSourceSpec { name: "idp".to_owned(), limits: None };
        let token = at.perform_as(&eve, api::AddScimSource { body }).await.done().token;
        let client = ScimClient { at: at.clone(), token };
        let user = json!({ "userName": "eve", "externalId": UUID });
        client.expect(409, "POST /Users", user.clone()).await;
        decide(&at, true).await;
        let id = client.add("/Users", user).await;
        let ann = client.add_user("ann").await;
        let desk = client.add("/Groups", json!({ "displayName": "desk" })).await;
        let body = api::GrantView { role: "helpdesk".to_owned(), groups: Vec::new() };
        at.perform(api::AddGroupRole { name: "desk".to_owned(), body }).await.done();
        client.set_active(&id, false).await;

        let activate = json!([{ "op": "replace", "path": "active", "value": true }]);
        client.expect(400, &format!("PATCH /Users/{id}"), patch(activate)).await;
        assert_eq!(at.view("eve").await.state, UserState::Disabled);
        let join = json!([{ "op": "add", "path": "members", "value": [{ "value": ann }] }]);
        client.send(&format!("PATCH /Groups/{desk}"), patch(join)).await;
        assert!(at.view("ann").await.groups.is_empty());
        client.set_active(&ann, false).await;
        assert_eq!(at.view("ann").await.state, UserState::Disabled);
    });
}

fn smith_with(given_name: &str, external_id: &str) -> Value {
    let mut user = smith(given_name);
    user["externalId"] = json!(external_id);
    user
}

/// A user as Entra ID sends it by default.
fn smith(given_name: &str) -> Value {
    json!({
        "userName": "jo@example.org", "externalId": "jo", "active": true,
        "displayName": format!("{given_name} Smith"),
    })
}

/// Adds John Smith with recovery codes, and deactivates him. Returns his SCIM id.
async fn john_has_left(client: &ScimClient) -> String {
    let id = client.add("/Users", smith("John")).await;
    client.at.add_codes("jo", 2).await;
    client.set_active(&id, false).await;
    id
}

/// Decides about all pairs that wait. Returns their number.
async fn decide(at: &Scene, same_user: bool) -> usize {
    let pairs = at.perform(api::ListLinkCandidates { name: "idp".to_owned() }).await.done();
    let candidates = pairs.iter().map(|pair| pair.id.clone()).collect();
    let body = api::LinkDecisionSpec { candidates, same_user };
    at.perform(api::DecideLinks { name: "idp".to_owned(), body }).await.done();
    pairs.len()
}

#[test]
fn namesake_with_the_same_mail_nickname_gets_a_new_account_by_herself() {
    flow_at_both_levels(async |at| {
        let client = ScimClient::connect(&at, "idp").await;
        let john = john_has_left(&client).await;
        client.expect(404, &format!("PUT /Users/{john}"), smith("Jane")).await;
        client.add("/Users", smith("Jane")).await;
        assert_eq!(standing(&at).await, (UserState::Enabled, 0));
    });
}

#[test]
fn leaver_without_a_permanent_id_returns_as_an_administrator_decides() {
    for same_user in [true, false] {
        flow(async move |at| {
            let client = ScimClient::connect(&at, "idp").await;
            let john = john_has_left(&client).await;
            client.set_active(&john, true).await;
            assert_eq!(standing(&at).await, (UserState::Disabled, 1));
            assert_eq!(decide(&at, same_user).await, 1);
            assert_eq!(standing(&at).await, (UserState::Enabled, usize::from(same_user)));
        });
    }
}

#[test]
fn leaver_who_is_deleted_and_posted_again_can_get_his_methods_back() {
    flow(async |at| {
        let client = ScimClient::connect(&at, "idp").await;
        let john = john_has_left(&client).await;
        client.expect(204, &format!("DELETE /Users/{john}"), Value::Null).await;
        client.expect(409, "POST /Users", smith("John")).await;
        assert_eq!(decide(&at, true).await, 1);
        client.add("/Users", smith("John")).await;
        assert_eq!(standing(&at).await, (UserState::Enabled, 1));
    });
}

#[test]
fn at_level_5_a_node_refuses_links_and_returns_that_nothing_proves() {
    flow_of_three_at_level(5, async |at| {
        at.user("max").with_hotp().await;
        at.user("ann").in_groups(&["strict"]).await;
        let client = ScimClient::connect(&at, "idp").await;
        for name in ["max@partner.example", "ann"] {
            client.expect(400, "POST /Users", json!({ "userName": name })).await;
        }
        let john = john_has_left(&client).await;
        client.expect(409, &format!("PUT /Users/{john}"), smith("John")).await;

        at.perform(api::FinishUpgrade { body: api::UpgradeEnd::default() }).await.done();
        at.wait(Duration::from_secs(1)).await;
        client.set_active(&john, true).await;
        assert_eq!(standing(&at).await, (UserState::Disabled, 1));
    });
}

#[test]
fn imported_users_are_linked_by_one_confirmation_in_the_console() {
    flow(async |at| {
        let names = ["ann", "bo", "cy"];
        for name in names {
            at.user(name).with_hotp().in_groups(&["vpn"]).await;
        }
        let mut tab = at.console("olga", "owner", &[]).await;
        let client = ScimClient::connect(&at, "idp").await;
        let user = |name| json!({ "userName": format!("{name}@example.org") });
        for name in names {
            client.expect(409, "POST /Users", user(name)).await;
        }
        tab.open("/directories/source/idp").await;
        assert_says(&tab, "3 users are waiting to be linked.");
        tab.open("/directories/source/idp/link").await;
        assert_says(&tab, "bo is bo@example.org");
        press(&mut tab, "Confirm decision", &[]).await;
        for name in names {
            client.add("/Users", user(name)).await;
            let linked = at.view(name).await;
            assert_eq!((linked.devices.len(), linked.groups), (1, texts(&["vpn"]).expect("names")));
        }
    });
}

#[test]
fn pair_with_different_full_names_is_not_selected() {
    flow(async |at| {
        let mut tab = at.console("olga", "owner", &[]).await;
        let client = ScimClient::connect(&at, "idp").await;
        let same = json!({ "userName": "jo@example.org", "displayName": "DOE, Jo A." });
        let other = json!({ "userName": "joe@example.org", "displayName": "Jo Other" });
        for (name, user) in [("jo", &same), ("joe", &other)] {
            at.user(name).await;
            at.edit_user(name, |it| it.full_name = Some("Jo Doe".to_owned())).await.done();
            client.expect(409, "POST /Users", user.clone()).await;
        }
        tab.open("/directories/source/idp/link").await;
        assert_says(&tab, "full names differ");
        press(&mut tab, "Confirm decision", &[]).await;
        client.add("/Users", same).await;
        client.expect(409, "POST /Users", other).await;
    });
}

#[test]
fn a_leaver_who_returns_has_everything_again() {
    flow(async |at| {
        let client = ScimClient::connect(&at, "idp").await;
        let id = enrolled(&client, "4711").await;
        client.set_active(&id, false).await;
        client
            .expect(200, &format!("PUT /Users/{id}"), json!({ "userName": "jo@example.org" }))
            .await;
        assert_eq!(standing(&at).await, (UserState::Disabled, 1), "nobody has said active");
        client.expect(409, "POST /Users", jo("4711")).await;
        client.set_active(&id, true).await;
        assert_eq!(standing(&at).await, (UserState::Enabled, 1));
        client.expect(204, &format!("DELETE /Users/{id}"), Value::Null).await;
        client.expect(404, &format!("DELETE /Users/{id}"), Value::Null).await;
        client.add("/Users", jo("4711")).await;
        assert_eq!(standing(&at).await, (UserState::Enabled, 1));
    });
}

#[test]
fn a_scim_newcomer_with_a_leavers_name_inherits_nothing() {
    flow(async |at| {
        let client = ScimClient::connect(&at, "idp").await;
        let is_new = async || assert_eq!(standing(&at).await, (UserState::Enabled, 0));
        // Okta and Entra ID find the leaver by the name, and send the newcomer under that id.
        let first = enrolled(&client, "1").await;
        client.set_active(&first, false).await;
        let refused = client.expect(404, &format!("PUT /Users/{first}"), jo("2")).await;
        assert!(refused["detail"].to_string().contains("a different externalId"), "{refused}");
        assert!(client.ids(r#"/Users?filter=userName eq "jo@example.org""#).await.is_empty());
        let second = client.add("/Users", jo("2")).await;
        is_new().await;

        at.add_codes("jo", 2).await;
        client.set_active(&second, false).await;
        let third = client.add("/Users", jo("Jo")).await;
        is_new().await;

        // By default, Entra ID sends a part of the name as the externalId. It identifies nobody.
        at.add_codes("jo", 2).await;
        client.expect(204, &format!("DELETE /Users/{third}"), Value::Null).await;
        client.add("/Users", jo("Jo")).await;
        is_new().await;
    });
}

#[test]
fn a_user_who_was_here_before_is_linked_and_the_last_owner_stays() {
    flow(async |at| {
        at.user("jo").with_password(PASSWORD).with_hotp().await;
        at.user("ann").with_password(PASSWORD).with_hotp().await;
        appoint(&at, "ann", "owner").await;
        let client = ScimClient::connect(&at, "idp").await;
        let id = client.add("/Users", json!({ "userName": "jo" })).await;
        assert_eq!(standing(&at).await, (UserState::Enabled, 1));
        let refused = client.expect(409, "POST /Users", json!({ "userName": "ann" })).await;
        assert!(refused["detail"].to_string().contains("a local user"), "{refused}");

        appoint(&at, "jo", "owner").await;
        let (user, query) = ("ann".to_owned(), api::RoleFilter::default());
        at.perform(api::RemoveAdministrator { user, query }).await.done();
        let disable = patch(json!([{ "op": "replace", "path": "active", "value": false }]));
        let refused = client.expect(400, &format!("PATCH /Users/{id}"), disable).await;
        assert!(refused["detail"].to_string().contains("only owner"), "{refused}");
        assert_eq!(standing(&at).await, (UserState::Enabled, 1));
    });
}

#[test]
fn a_scim_source_links_later_users_on_request_but_never_an_administrator() {
    flow(async |at| {
        at.user("ann").with_password(PASSWORD).with_hotp().await;
        appoint(&at, "ann", "owner").await;
        let client = ScimClient::connect(&at, "idp").await;
        at.wait(Duration::from_secs(1)).await;
        at.user("late").await;
        let refused = client.expect(409, "POST /Users", json!({ "userName": "late" })).await;
        assert!(refused["detail"].to_string().contains("sync link"), "{refused}");

        let body = api::RunSpec { link: true, ..api::RunSpec::default() };
        at.perform(api::RunSource { name: "idp".to_owned(), body }).await.done();
        client.add_user("late").await;
        assert!(at.view("late").await.source.is_some());
        client.expect(409, "POST /Users", json!({ "userName": "ann" })).await;

        for links_existing in [Some(false), Some(true)] {
            let body = api::SourceEdit { links_existing, ..api::SourceEdit::default() };
            at.perform(api::EditSource { name: "idp".to_owned(), body }).await.done();
        }
        client.expect(409, "POST /Users", json!({ "userName": "ann" })).await;
    });
}
