//! The lost phone: a temporary access pass stands in for the second factor.

use watchword_api::{self as api, AuditQuery, DeviceType, LoginState, SignIn};

use super::{PASSWORD, issue, jo, show};
use crate::harness::passkey::PAGE;
use crate::harness::{
    Accepted, Asked, Outcome as _, Question, Rejected, Scene, assert_says, flow, flow_of_three,
    minutes, press, text,
};
use crate::people::{console, follow};
use crate::portal::passkey::{enrol_key, with_password};

/// Issues a pass, and returns it behind the password, as Jo types both into one field.
async fn typed_pass(at: &Scene, uses: Option<u32>) -> String {
    format!("{PASSWORD},{}", at.perform(issue(uses)).await.done().pass)
}

async fn uses_left(at: &Scene) -> Option<u32> {
    at.perform(show()).await.done().access_pass.map(|pass| pass.uses_left)
}

#[test]
fn a_lost_phone_from_the_call_to_the_new_method() {
    flow(async |at| {
        at.set("app.url", PAGE).await;
        let vpn = at.client("vpn").await;
        at.user("jo").with_password(PASSWORD).await;
        at.app("jo").await;
        let phone = at.view("jo").await.devices.remove(0).id;
        let mut tab = console(&at, "helpdesk", &[]).await;
        tab.open("/people/named/jo").await;
        follow(&mut tab, "Recover access").await;
        assert_says(&tab, "Caller not verified.");
        press(&mut tab, "Issue pass", &[("lost", &phone), ("uses", "0")]).await;
        assert!(tab.page.0.contains("post-uses-mistake"), "{:?}", tab.page);
        assert_eq!(at.view("jo").await.devices.len(), 1, "a refusal removes nothing");
        press(&mut tab, "Issue pass", &[("lost", &phone), ("uses", "5")]).await;
        let pass = tab.page.all("code").remove(0).text();
        assert_eq!(Vec::from_iter(pass.split('-').map(str::len)), [4; 4]);
        assert_says(&tab, &format!("{PAGE}/MultiFactorAuth/"));
        assert!(at.view("jo").await.devices.is_empty());

        for typed in [pass.clone(), format!("guess,{pass}")] {
            assert_eq!(vpn.login("jo", &typed).await, Rejected, "it needs the password");
        }
        let asked = vpn.ask(&Question::login("jo", PASSWORD)).await;
        assert_eq!(asked.code, Asked);
        assert_eq!(vpn.ask(&Question::login("jo", &pass).answering(&asked)).await.code, Accepted);
        let as_heard = pass.to_lowercase().replace('-', "");
        assert_eq!(vpn.login("jo", &format!("{PASSWORD},{as_heard}")).await, Accepted);
        assert_eq!(uses_left(&at).await, Some(3));

        tab.open("/people/named/jo").await;
        assert_says(&tab, "Revoke pass");
        let audit = at.perform(api::ListChanges { query: AuditQuery::default() }).await.done();
        let audit = serde_json::to_string(&audit.items).expect("JSON");
        assert!(audit.contains("user.issue_pass"));
        assert!(!audit.contains(&pass) && !tab.page.0.contains(&pass), "it is shown once");

        enrol_key(&at, SignIn { passcode: text(&pass), ..with_password() }).await;
        assert_eq!(at.view("jo").await.devices[0].kind, DeviceType::Passkey);
        assert_eq!(uses_left(&at).await, None, "the new method ends it");
        tab.open("/people/named/jo").await;
        assert_says(&tab, "Revoke pass");
        assert_ne!(vpn.login("jo", &format!("{PASSWORD},{pass}")).await, Accepted);
    });
}

#[test]
fn a_pass_ends_when_it_is_used_up_expired_replaced_or_revoked() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        at.user("jo").with_password(PASSWORD).with_hotp().await;
        let twice = typed_pass(&at, Some(2)).await;
        for code in [Accepted, Accepted, Rejected] {
            assert_eq!(vpn.login("jo", &twice).await, code);
        }

        let (replaced, typed) = (typed_pass(&at, None).await, typed_pass(&at, None).await);
        assert_eq!(uses_left(&at).await, Some(5));
        assert_eq!(vpn.login("jo", &replaced).await, Rejected);
        at.pass(minutes(8 * 60 - 1)).await;
        assert_eq!(vpn.login("jo", &typed).await, Accepted);
        at.pass(minutes(2)).await;
        assert_eq!(vpn.login("jo", &typed).await, Rejected);

        let typed = typed_pass(&at, None).await;
        let mut tab = console(&at, "helpdesk", &[]).await;
        tab.open("/people/named/jo").await;
        press(&mut tab, "Revoke pass", &[]).await;
        assert_says(&tab, "Pass revoked.");
        assert_eq!(vpn.login("jo", &typed).await, Rejected);
        assert!(
            at.perform(api::RevokeAccessPass { user: jo() }).await.refused().contains("not found")
        );
    });
}

#[test]
fn the_last_use_of_a_pass_goes_to_one_of_two_nodes() {
    flow_of_three(async |at| {
        let (one, other) = (at.client("vpn").await.at(1), at.client("wifi").await.at(2));
        at.user("jo").with_password(PASSWORD).with_hotp().await;
        let typed = typed_pass(&at, Some(1)).await;
        let codes = futures::join!(one.login("jo", &typed), other.login("jo", &typed));
        assert!([(Accepted, Rejected), (Rejected, Accepted)].contains(&codes), "{codes:?}");
    });
}

#[test]
fn a_pass_opens_neither_the_console_nor_an_application_for_passkeys() {
    flow(async |at| {
        let vault = at.client_with("vault", |it| it.second_factor = text("passkey")).await;
        at.user("jo").with_password(PASSWORD).with_hotp().await;
        let body = api::GrantView { role: "helpdesk".to_owned(), groups: Vec::new() };
        at.perform(api::AddAdministrator { user: jo(), body }).await.done();
        let pass = at.perform(issue(None)).await.done().pass;
        assert_eq!(vault.login("jo", &format!("{PASSWORD},{pass}")).await, Rejected);
        for portal in [false, true] {
            let body = SignIn { passcode: text(&pass), portal, ..with_password() };
            let login = at.perform(api::CreateSession { body }).await.done().login;
            assert_eq!(login.status == LoginState::Accepted, portal, "{login:?}");
        }
        assert_eq!(uses_left(&at).await, Some(4));
    });
}

#[test]
fn the_help_desk_is_warned_if_the_portal_checks_no_password_of_the_user() {
    flow(async |at| {
        at.set("app.url", PAGE).await;
        at.user("jo").with_hotp().await;
        let issued = at.perform(issue(None)).await.done();
        assert!(issued.portal_obstacle.is_some_and(|why| why.contains("no local password")));
        assert_eq!(issued.portal_url, None);
    });
}
