//! What a SCIM client sends becomes the attributes that its source has picked.

use serde_json::{Value, json};
use watchword_api::{self as api, SCIM_ENTERPRISE, SourceEdit, UserState};

use super::client::ScimClient;
use crate::harness::{Outcome as _, flow};

fn picking(attributes: Value) -> SourceEdit {
    serde_json::from_value(json!({ "user_attributes": attributes })).done()
}

#[test]
fn picked_attributes_reach_existing_users_and_a_bad_one_keeps_nobody_enabled() {
    flow(async |at| {
        let client = ScimClient::connect(&at, "entra").await;
        let name = || "entra".to_owned();
        let jo = json!({
            "userName": "jo", "externalId": "e-7",
            "name": { "givenName": "Jo", "familyName": "Doe" },
            "addresses": [{ "type": "work", "formatted": "1 Main St\nRome" }],
            SCIM_ENTERPRISE: { "department": "Sales" },
        });
        let jo = client.add("/Users", jo).await;
        let attributes = async || json!(at.view("jo").await.attributes);
        assert_eq!(attributes().await, json!({ "given_name": ["Jo"], "surname": ["Doe"] }));

        let body = picking(json!({ "secret": "password" }));
        let said = at.perform(api::EditSource { name: name(), body }).await.map(drop).refused();
        assert!(said.contains("not a SCIM attribute that Watchword stores"), "{said}");

        let change = picking(json!({
            "surname": "", "entra_id": "externalId",
            "department": format!("{SCIM_ENTERPRISE}:department"),
            "street": "addresses[type eq \"work\"].formatted",
        }));
        let body = api::PreviewSpec { change: change.clone(), ..Default::default() };
        let preview = at.perform(api::PreviewSource { name: name(), body }).await.done();
        let detail = &preview.changed.people[0].detail;
        assert!(detail.contains("department=Sales, entra_id=e-7, given_name=Jo"), "{detail}");
        assert!(preview.warnings.concat().contains("usable value in addresses"), "{preview:?}");

        at.perform(api::EditSource { name: name(), body: change }).await.done();
        at.perform(api::RunSource { name: name(), body: api::RunSpec::default() }).await.done();
        let expected =
            json!({ "department": ["Sales"], "entra_id": ["e-7"], "given_name": ["Jo"] });
        assert_eq!(attributes().await, expected);
        let skipped = at.perform(api::ListPassedOver { name: name() }).await.done();
        assert!(skipped.people[0].detail.contains("street must be a single line"), "{skipped:?}");

        let own = serde_json::from_value(json!({ "department": ["Board"] })).done();
        let said = at.edit_user("jo", |it| it.attributes = own).await.refused();
        assert!(said.contains("this user's attributes"), "{said}");

        let body = SourceEdit { default_attributes: true, ..SourceEdit::default() };
        let source = at.perform(api::EditSource { name: name(), body }).await.done().record;
        assert_eq!(source.user_attributes["surname"], "name.familyName");
        client.set_active(&jo, false).await;
        assert_eq!(at.view("jo").await.state, UserState::Disabled);
    });
}
