//! The pages say which method an application requires, and keep a weaker one from removing it.

use watchword_api::{self as api, ClientProtocol, OidcClientChange, SignIn};

use super::help_desk::issue_pass;
use super::passkey::{enrol_key, with_password};
use super::steps::{HOME, PASSWORD, after_password, answer, choose, follow, touch};
use crate::harness::{Outcome as _, Pages, Scene, assert_says, days, flow, press, text, texts};

const BACK: &str = "https://payroll.example.org/back";
const ASK_AN_OWNER: &str = "Ask an owner for a temporary access pass";

async fn add_payroll(at: &Scene) {
    let oidc = OidcClientChange {
        client_id: text("payroll"),
        redirect_uris: texts(&[BACK]),
        ..OidcClientChange::default()
    };
    at.add_web_client("payroll", ClientProtocol::Oidc(oidc), |it| {
        it.second_factor = text("passkey");
    })
    .await;
}

async fn payroll_says(at: &Scene, words: &str) {
    let query = format!("response_type=code&scope=openid&client_id=payroll&redirect_uri={BACK}");
    let mut tab = at.web_tab();
    tab.open(&format!("/sso/oidc/authorize?{query}")).await;
    tab.type_password("jo", PASSWORD).await;
    tab.assert_says(words);
}

#[test]
fn a_passkey_that_a_token_has_added_waits_and_then_only_a_passkey_removes_it() {
    flow(async |at| {
        add_payroll(&at).await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let with_token = async |counter| {
            let mut tab = after_password(&at, Pages::Portal, PASSWORD).await;
            choose(&mut tab, "passcode").await;
            answer(&mut tab, &jo.passcode(counter)).await;
            tab
        };
        payroll_says(&at, "Accepted methods: Passkey").await;
        enrol_key(&at, SignIn { passcode: Some(jo.passcode(0)), ..with_password() }).await;
        payroll_says(&at, "Your new passkey does not work here yet").await;
        let tab = with_token(1).await;
        assert_says(&tab, "Does not work yet with: payroll");
        assert_says(&tab, "Works from:");
        assert!(!tab.page.text().contains("You need another method"), "{}", tab.page.text());

        at.pass(days(1)).await;
        payroll_says(&at, "Use your passkey").await;
        let mut tab = with_token(2).await;
        assert!(!tab.page.text().contains("Does not work"), "{}", tab.page.text());
        follow(&mut tab, "Change Passkey").await;
        let mut replacing = tab.clone();
        follow(&mut replacing, "Replace").await;
        assert_says(&replacing, "Verify with your passkey to continue");
        follow(&mut tab, "Remove").await;
        assert_says(&tab, "you need another method to sign in to: payroll");
        press(&mut tab, "Remove", &[("what", "remove")]).await;
        press(&mut tab, "Verify now", &[]).await;
        touch(&mut tab, 7).await;
        assert_says(&tab, "Your change was not saved");
        assert_eq!(at.view("jo").await.devices.len(), 2);
        press(&mut tab, "Remove", &[("what", "remove")]).await;
        assert_says(&tab, "The method has been removed.");
    });
}

#[test]
fn an_administrator_without_the_method_of_the_console_is_sent_for_a_pass() {
    flow(async |at| {
        add_payroll(&at).await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        at.edit_client("console", |it| {
            it.second_factor = text("passkey");
            it.passkeys = Some(api::PasskeyGrade::DeviceBound);
        })
        .await
        .done();
        let body = api::GrantView { role: "helpdesk".to_owned(), groups: Vec::new() };
        at.perform(api::AddAdministrator { user: "jo".to_owned(), body }).await.done();

        assert_says(&after_password(&at, Pages::Console, "guess").await, "password is incorrect");
        let console = after_password(&at, Pages::Console, PASSWORD).await;
        for words in ["Accepted methods: Passkey", "Synced passkeys are not accepted", ASK_AN_OWNER]
        {
            assert_says(&console, words);
        }
        let mut tab = after_password(&at, Pages::Portal, PASSWORD).await;
        answer(&mut tab, &jo.passcode(0)).await;
        assert_says(&tab, HOME);
        follow(&mut tab, "Add a method").await;
        assert_says(&tab, ASK_AN_OWNER);

        // The test's passkey is a synced one.
        at.edit_client("console", |it| it.passkeys = Some(api::PasskeyGrade::Any)).await.done();
        let passcode = Some(issue_pass(&at).await);
        enrol_key(&at, SignIn { passcode, ..with_password() }).await;
        let mut console = after_password(&at, Pages::Console, PASSWORD).await;
        touch(&mut console, 7).await;
        assert_says(&console, "Sign out");
    });
}
