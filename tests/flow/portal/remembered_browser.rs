//! Browsers that replace the second factor.

use watchword_api::{self as api, LoginState, NoFields, SignIn};

use crate::harness::{Outcome as _, Scene, flow, flow_of_three, text};

const PASSWORD: &str = "correct horse";

fn with_password(name: &str) -> SignIn {
    SignIn { username: name.into(), password: text(PASSWORD), portal: true, ..SignIn::default() }
}

/// Adds a user, who signs in and has the browser remembered. Returns its secret.
async fn remember(at: &Scene, name: &str) -> String {
    at.edit_client("portal", |it| it.remember_browser_seconds = Some(86_400)).await.done();
    let passcode = Some(at.user(name).with_password(PASSWORD).with_hotp().await.passcode(0));
    let session = at.sign_in(SignIn { passcode, ..with_password(name) }).await;
    at.perform_as(&session, api::RememberOwnBrowser { body: NoFields {} }).await.done().secret
}

async fn status(at: &Scene, step: SignIn, secrets: &[&str]) -> LoginState {
    let browsers = secrets.iter().map(|secret| (*secret).to_owned()).collect();
    at.perform(api::CreateSession { body: SignIn { browsers, ..step } }).await.done().login.status
}

#[test]
#[ignore = "slow"]
fn a_browser_replaces_only_the_second_factor_of_its_user_at_any_node() {
    flow_of_three(async |at| {
        let (of_jo, of_bo) = (remember(&at, "jo").await, remember(&at, "bo").await);
        at.rekey().await;
        at.settle().await;
        for node in at.nodes() {
            let both = status(&node, with_password("jo"), &[&of_bo, &of_jo]).await;
            assert_eq!(both, LoginState::Accepted);
        }
        assert_eq!(at.last_reason().await, "first factor, in a remembered browser");
        assert_eq!(status(&at, with_password("jo"), &[&of_bo]).await, LoginState::Open);
        let at_console = SignIn { portal: false, ..with_password("jo") };
        assert_eq!(status(&at, at_console, &[&of_jo]).await, LoginState::Open);
        let guess = SignIn { password: text("wrong"), ..with_password("jo") };
        assert_eq!(status(&at, guess, &[&of_jo]).await, LoginState::Refused);

        let listed = at.perform(api::ListBrowsers { user: "jo".into() }).await.done();
        let [browser] = listed.as_slice() else { panic!("{listed:?}") };
        assert!(browser.used.is_some() && browser.application == "portal", "{browser:?}");
        let forget = |user: &str| api::ForgetBrowser { user: user.into(), id: browser.id.clone() };
        assert_eq!(at.perform(forget("bo")).await.refused(), "remembered browser not found");
        at.perform(forget("jo")).await.done();
        assert_eq!(status(&at.node(2), with_password("jo"), &[&of_jo]).await, LoginState::Open);
        assert_eq!(status(&at, with_password("bo"), &[&of_bo]).await, LoginState::Accepted);
    });
}

#[test]
fn only_an_application_with_our_sign_in_page_has_rules_for_browsers() {
    flow(async |at| {
        at.client("vpn").await;
        let alone = at.edit_client("vpn", |it| it.passkey_alone = Some(true)).await;
        let remembers = at.edit_client("vpn", |it| it.remember_browser_seconds = Some(60)).await;
        for said in [alone.refused(), remembers.refused()] {
            assert!(said.contains("the Watchword sign-in page"), "{said}");
        }
    });
}
