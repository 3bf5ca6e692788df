//! Somebody without a method sets one up on the way, under the portal's own rules.

use data_encoding::BASE32_NOPAD;
use futures::future::join;
use watchword_base::clock;
use watchword_core::factor::{Algorithm, Generator, totp};

use super::*;
use crate::harness::{flow, flow_of_three, minutes};

const SET_UP: &str = "Set it up now";

pub(super) async fn passcode(at: &Scene, key: &[u8]) -> String {
    let now = at.run(async move |_| clock::now()).await;
    Generator::new(key, Algorithm::Sha1, 6).passcode(totp::step(now, 30))
}

/// Adds an authenticator in the portal, and follows the link back. Returns its key.
pub(super) async fn add_authenticator(at: &Scene, tab: &mut WebTab) -> Vec<u8> {
    tab.assert_says("Choose a method");
    tab.press("Continue", &[("kind", "authenticator")]).await;
    let key = shown_key(tab);
    tab.press("Verify", &[("answer", &passcode(at, &key).await)]).await;
    tab.assert_says("Recovery codes");
    follow(tab, "Not now").await;
    tab.assert_says("You are ready to sign in.");
    at.pass(minutes(1)).await;
    follow(tab, "Back to sign-in").await;
    key
}

pub(super) fn shown_key(tab: &WebTab) -> Vec<u8> {
    let copy = tab.page.all("button").into_iter().find(|button| button.has("data-copy"));
    let key = copy.unwrap_or_else(|| panic!("no key: {}", tab.page.text())).get("data-copy");
    BASE32_NOPAD.decode(key.as_bytes()).expect("base32")
}

pub(super) async fn follow(tab: &mut WebTab, label: &str) {
    let link = tab.page.all("a").into_iter().find(|link| link.text() == label);
    let to = link.unwrap_or_else(|| panic!("no {label}: {}", tab.page.text())).get("href");
    tab.open(&to).await;
}

#[test]
#[ignore = "slow"]
fn a_newcomer_types_the_password_once_and_comes_back_with_a_method() {
    flow_of_three(async |at| {
        at.open_enrolment().await;
        at.user("jo").with_password(PASSWORD).await;
        let (wiki, mut tab) = (Application::add(&at, "wiki", |_| {}).await, at.web_tab());
        tab.open(&wiki.link()).await;
        tab.type_password("jo", "wrong").await;
        tab.assert_says("Your username or password is incorrect");
        tab.type_password("jo", PASSWORD).await;
        reload(&mut tab).await;
        tab.assert_says("you have no method that it accepts");
        assert_eq!(tab.cookie("watchword"), None);
        tab.press(SET_UP, &[]).await;
        let key = add_authenticator(&at, &mut tab).await;
        tab.press("Enter a code Use the code from your app or token.", &[]).await;
        tab.press("Continue", &[("answer", &passcode(&at, &key).await)]).await;
        assert_eq!(wiki.claims(&at, &tab).await["amr"][1], "otp");
    });
}

#[test]
#[ignore = "slow"]
fn a_double_click_leads_to_the_portal_as_one_click_does() {
    flow_of_three(async |at| {
        at.open_enrolment().await;
        at.user("jo").with_password(PASSWORD).await;
        let (wiki, mut tab) = (Application::add(&at, "wiki", |_| {}).await, at.web_tab());
        tab.open(&wiki.link()).await;
        tab.type_password("jo", PASSWORD).await;
        join(tab.clone().press(SET_UP, &[]), tab.press(SET_UP, &[])).await;
        add_authenticator(&at, &mut tab).await;
    });
}

#[test]
fn a_session_is_no_password_at_the_portal() {
    flow(async |at| {
        at.open_enrolment().await;
        at.user("jo").with_password(PASSWORD).await;
        let (wiki, canteen) =
            (Application::add(&at, "wiki", |_| {}).await, Application::canteen(&at).await);
        let mut tab = at.web_tab();
        tab.open(&canteen.link()).await;
        tab.type_password("jo", PASSWORD).await;
        tab.open(&wiki.link()).await;
        tab.press("Continue", &[]).await;
        tab.press(SET_UP, &[]).await;
        tab.assert_says(ASKS_PASSWORD);
        tab.press("Continue", &[("password", PASSWORD)]).await;
        let key = add_authenticator(&at, &mut tab).await;
        // A first method ends the sessions that the password alone has opened.
        tab.assert_says(ASKS_PASSWORD);
        tab.press("Continue", &[("password", PASSWORD)]).await;
        tab.press("Continue", &[("answer", &passcode(&at, &key).await)]).await;
        wiki.tokens(&at, &tab).await;
    });
}

#[test]
fn the_portal_keeps_its_rules_for_somebody_who_comes_from_an_application() {
    flow(async |at| {
        at.user("jo").with_password(PASSWORD).await;
        let alice = with_token(&at, "alice").await;
        let vault = Application::add(&at, "vault", |it| it.second_factor = text("passkey")).await;
        let arrive = async |name: &str| {
            let mut tab = at.web_tab();
            tab.open(&vault.link()).await;
            tab.type_password(name, PASSWORD).await;
            tab
        };
        // She has a method, so the password alone adds no other.
        let mut tab = arrive("alice").await;
        tab.press(SET_UP, &[]).await;
        tab.assert_says("Enter your code");
        tab.type_passcode(&alice, 0).await;
        tab.assert_says("Choose a method");

        let mut tab = arrive("jo").await;
        tab.press(SET_UP, &[]).await;
        tab.assert_says("Ask your help desk for an invitation.");

        at.set("portal.open", "0").await;
        let tab = arrive("jo").await;
        tab.assert_says("Contact your help desk.");
        assert!(!tab.page.text().contains(SET_UP));
    });
}

#[test]
fn somebody_who_is_exempt_until_enrolled_is_not_stopped() {
    flow(async |at| {
        at.user("jo").with_password(PASSWORD).await;
        let wiki = Application::add(&at, "wiki", |it| it.exempt = text("unenrolled:2999-01-31"));
        let (wiki, mut tab) = (wiki.await, at.web_tab());
        tab.open(&wiki.link()).await;
        tab.type_password("jo", PASSWORD).await;
        assert_eq!(wiki.claims(&at, &tab).await["acr"], "urn:watchword:acr:1fa");
    });
}
