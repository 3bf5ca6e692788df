//! A partner's source gets no name, address, group or user that is not its own.

use serde_json::{Value, json};
use watchword_api::{self as api, UserState};

use super::client::{ScimClient, patch};
use crate::harness::{Outcome as _, Scene, flow, text};

async fn limit(at: &Scene) {
    let limits = json!({ "limits": { "domains": ["Partner.Example"], "groups": ["Partners"] } });
    let body = serde_json::from_value(limits).done();
    at.perform(api::EditSource { name: "partner".to_owned(), body }).await.done();
    let run = api::RunSource { name: "partner".to_owned(), body: api::RunSpec::default() };
    at.perform(run).await.done();
}

fn user(name: &str, mail: &str) -> Value {
    json!({ "userName": name, "emails": [{ "value": mail }] })
}

async fn join(client: &ScimClient, group: &str, member: &str) {
    client.add("/Groups", json!({ "displayName": group, "members": [{ "value": member }] })).await;
}

#[test]
fn a_partner_gets_only_its_own_domains_and_groups() {
    flow(async |at| {
        at.user("ann").with_hotp().await;
        at.user("pia").await;
        at.edit_user("pia", |it| it.mail = text("pia@partner.example")).await.done();
        let client = ScimClient::connect(&at, "partner").await;
        limit(&at).await;

        for name in ["ceo@corp.example", "CORP\\ceo", "ceo", "ann", "ceo@sub.partner.example"] {
            let refused = client.expect(400, "POST /Users", json!({ "userName": name })).await;
            assert!(refused.to_string().contains("allowed domains"), "{refused}");
        }
        let inactive = json!({ "userName": "ann", "active": false });
        client.expect(400, "POST /Users", inactive).await;
        client.expect(409, "POST /Users", json!({ "userName": "ann@partner.example" })).await;
        let ann = at.view("ann").await;
        assert!(ann.source.is_none() && ann.state == UserState::Enabled);
        client.expect(409, "POST /Users", json!({ "userName": "pia@partner.example" })).await;
        let pairs = at.perform(api::ListLinkCandidates { name: "partner".to_owned() }).await.done();
        let offered: Vec<_> = pairs.iter().map(|pair| &*pair.username).collect();
        assert_eq!(offered, ["pia"], "only her address is in an allowed domain");

        let eve = client.add("/Users", user("eve@partner.example", "ceo@corp.example")).await;
        for group in ["board", "PARTNERS"] {
            join(&client, group, &eve).await;
        }
        let shown = at.view("eve").await;
        assert_eq!((&*shown.mail, shown.groups), ("", vec!["Partners".to_owned()]));
        let application_name = at.view("eve").await.application_name;
        assert_eq!(
            application_name,
            text("eve@partner.example"),
            "`eve` may be somebody else there"
        );
        let skipped = at.perform(api::ListPassedOver { name: "partner".to_owned() }).await.done();
        assert!(skipped.people[0].detail.contains("ceo@corp.example"), "{skipped:?}");

        let rename = json!([{ "op": "replace", "path": "userName", "value": "ceo@corp.example" }]);
        client.send(&format!("PATCH /Users/{eve}"), patch(rename)).await;
        assert_eq!(at.view("eve").await.state, UserState::Disabled);
        at.perform(api::ShowUser { user: "ceo@corp.example".to_owned() }).await.refused();
    });
}

#[test]
fn limits_take_away_what_a_source_has_claimed_before() {
    flow(async |at| {
        let client = ScimClient::connect(&at, "partner").await;
        let eve = client.add("/Users", user("eve@partner.example", "ceo@corp.example")).await;
        join(&client, "board", &eve).await;
        client.add_user("cfo@corp.example").await;
        limit(&at).await;
        let eve = at.view("eve").await;
        assert!(eve.mail.is_empty() && eve.groups.is_empty(), "{eve:?}");
        assert_eq!(
            (eve.state, at.view("cfo").await.state),
            (UserState::Enabled, UserState::Disabled)
        );
    });
}
