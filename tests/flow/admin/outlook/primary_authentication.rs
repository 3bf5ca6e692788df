//! Turning primary authentication off or on, while the application sends what it did before.

use serde_json::json;
use watchword_api::{self as api, LoginSpec, LoginState};

use super::member::PASSWORD;
use super::{change, lines};
use crate::harness::{
    Accepted, Nas, Outcome as _, Question, Rejected, SECRET, Scene, flow, minutes, text,
};

const UNEXPECTED: [&str; 1] = ["jo loses-access password-unexpected"];
const EXEMPTION: &str = "unenrolled:7d";
const NEWCOMER: &str = "newcomer loses-access password-unexpected";

async fn turn_off(at: &Scene, application: &str) -> Vec<String> {
    lines(&change(at, application, json!({ "first_factor": "none" })).await)
}

#[test]
fn radius_denies_a_typed_password_unless_mfa_is_waived() {
    flow(async |at| {
        let vpn = at.client_with("vpn", |it| it.exempt = text(EXEMPTION)).await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        at.user("newcomer").with_password(PASSWORD).await;
        assert_eq!(vpn.login("jo", &jo.both(0)).await, Accepted);
        assert_eq!(vpn.login("newcomer", PASSWORD).await, Accepted);
        // The node learns in the background that the gateway signs.
        at.wait(minutes(1)).await;

        assert_eq!(turn_off(&at, "vpn").await, UNEXPECTED);
        assert_eq!(vpn.login("jo", &jo.both(1)).await, Rejected);
        assert_eq!(vpn.login("jo", PASSWORD).await, Rejected);
        assert_eq!(vpn.login("newcomer", PASSWORD).await, Accepted);
    });
}

#[test]
fn a_gateway_that_does_not_sign_also_denies_exempt_users() {
    flow(async |at| {
        let vpn = at.client_with("vpn", |it| it.exempt = text(EXEMPTION)).await;
        at.user("newcomer").with_password(PASSWORD).await;
        let unsigned = || Question::login("newcomer", PASSWORD).unsigned();
        assert_eq!(vpn.ask(&unsigned()).await.code, Accepted);
        assert_eq!(turn_off(&at, "vpn").await, [NEWCOMER]);
        assert_eq!(vpn.ask(&unsigned()).await.code, Rejected);
    });
}

#[test]
fn where_only_some_gateways_sign_exempt_users_of_the_others_are_denied() {
    flow(async |at| {
        let new = Nas::start(&at, "new").await;
        let old = Nas::start(&at, "old").await;
        let addresses = vec![new.address().to_owned(), old.address().to_owned()];
        let mut body = api::ClientSpec::radius("vpn".to_owned(), addresses, SECRET.to_owned());
        body.policy.exempt = text(EXEMPTION);
        at.perform(api::AddApplication { body }).await.done();
        for name in ["newcomer", "signed"] {
            at.user(name).with_password(PASSWORD).await;
        }
        let unsigned = || Question::login("newcomer", PASSWORD).unsigned();
        assert_eq!(new.login("signed", PASSWORD).await, Accepted);
        assert_eq!(old.ask(&unsigned()).await.code, Accepted);
        at.wait(minutes(1)).await;

        assert_eq!(turn_off(&at, "vpn").await, [NEWCOMER]);
        assert_eq!(new.login("signed", PASSWORD).await, Accepted);
        assert_eq!(old.ask(&unsigned()).await.code, Rejected);
    });
}

#[test]
fn an_ldap_application_cannot_turn_it_off() {
    flow(async |at| {
        at.ldap_application("wiki", "192.0.2.9", |_| {}).await;
        let body = serde_json::from_value(json!({"policy": {"first_factor": "none"}}));
        let preview = api::PreviewApplicationEdit {
            name: "wiki".to_owned(),
            query: api::ImpactQuery::default(),
            body: body.expect("an edit"),
        };
        let said = at.perform(preview).await.refused();
        assert!(said.contains("exactly one primary authentication source"), "{said}");
    });
}

#[test]
fn windows_logon_denies_a_forwarded_password() {
    flow(async |at| {
        let windows = at.plug_in("windows", |_| {}).await;
        at.edit_client("windows", |it| it.first_factor = text("local")).await.done();
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let asked = windows.check("jo", PASSWORD, "").await;
        let answered = windows.check("jo", &jo.passcode(0), &asked.transaction()).await;
        assert_eq!(answered.result(), "ACCEPT");
        assert_eq!(turn_off(&at, "windows").await, UNEXPECTED);
        assert_eq!(windows.check("jo", PASSWORD, "").await.result(), "REJECT");
    });
}

#[test]
fn the_api_rejects_a_missing_and_an_unexpected_password() {
    flow(async |at| {
        let key = at.shop_key(&["logins.decide"]).await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let is_accepted = async |password: Option<&str>, counter| {
            let body = LoginSpec {
                username: "jo".to_owned(),
                password: password.map(str::to_owned),
                passcode: text(&jo.passcode(counter)),
                ..LoginSpec::default()
            };
            let login = at.perform_as(&key, api::Authenticate { body }).await;
            login.is_ok_and(|login| login.status == LoginState::Accepted)
        };
        assert!(is_accepted(None, 0).await);

        let report = change(&at, "shop", json!({ "first_factor": "local" })).await;
        assert_eq!(lines(&report), ["jo loses-access password-not-sent"]);
        assert!(!is_accepted(None, 1).await);
        assert!(is_accepted(Some(PASSWORD), 1).await);

        assert_eq!(turn_off(&at, "shop").await, UNEXPECTED);
        assert!(!is_accepted(Some(PASSWORD), 2).await);
    });
}
