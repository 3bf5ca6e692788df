//! People who leave and come back, and newcomers who have their names.

use std::time::Duration;

use serde_json::{Value, json};
use watchword_api::{self as api, UserState};

use super::client::{ScimClient, patch};
use crate::admin::owner::{PASSWORD, appoint};
use crate::harness::{Outcome as _, Scene, flow};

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
    let jo = at.view("jo@example.org").await;
    (jo.state, jo.devices.len())
}

#[test]
fn single_requests_add_up_to_the_leaver_limit() {
    flow(async |at| {
        let client = ScimClient::connect(&at, "idp").await;
        let mut ids = Vec::new();
        for number in 0..7 {
            ids.push(client.add_user(&format!("user{number}")).await);
        }
        for id in &ids[..6] {
            assert_eq!(client.set_active(id, false).await["active"], false);
        }
        client.expect(204, &format!("DELETE /Users/{}", ids[6]), Value::Null).await;
        let states = async || {
            let mut states = Vec::new();
            for name in ["user4", "user5", "user6"] {
                states.push(at.view(name).await.state == UserState::Disabled);
            }
            states
        };
        assert_eq!(states().await, [true, false, false]);
        assert_eq!(client.ids("/Users?filter=active eq false").await.len(), 6);
        let name = || "idp".to_owned();
        let waiting = at.perform(api::ListWaitingLeavers { name: name() }).await.done();
        assert_eq!(waiting.leavers.count, 2);
        let body = api::LeaverApproval { version: waiting.version };
        at.perform(api::ApproveLeavers { name: name(), body }).await.done();
        at.wait(Duration::from_secs(3)).await;
        assert_eq!(states().await, [true; 3]);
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
        let id = client.add("/Users", jo("1")).await;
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
        assert!(refused["detail"].to_string().contains("--link"), "{refused}");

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
