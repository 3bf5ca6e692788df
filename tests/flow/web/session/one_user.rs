//! A browser has one user, and a page says that the user is signed out only if that is so.

use std::time::Duration;

use watchword_api::PORTAL_PAGE;

use super::*;
use crate::harness::{flow, flow_of_three};

async fn sign_in_to_portal(tab: &mut WebTab, (name, user): (&str, &User), counter: u64) {
    tab.open(PORTAL_PAGE).await;
    tab.type_password(name, PASSWORD).await;
    tab.type_passcode(user, counter).await;
    tab.assert_says("Sign out");
}

#[test]
fn sign_in_of_another_user_ends_the_sessions_of_the_browser() {
    flow(async |at| {
        let (sam, ned) = (with_token(&at, "sam").await, with_token(&at, "ned").await);
        let (wiki, mut tab) = (Application::add(&at, "wiki", |_| {}).await, at.web_tab());
        wiki.sign_in(&mut tab, ("sam", &sam), 0).await;
        let tokens = wiki.tokens(&at, &tab).await;
        sign_in_to_portal(&mut tab, ("ned", &ned), 0).await;
        assert!(!wiki.refreshes(&at, &tokens).await);
        tab.open(&wiki.link()).await;
        tab.assert_says(ASKS_PASSWORD);

        // His own sign-in leaves his other session alone, and hers ends it.
        wiki.sign_in(&mut tab, ("ned", &ned), 1).await;
        tab.open(PORTAL_PAGE).await;
        tab.assert_says("Sign out");
        tab.open(&format!("{}&prompt=login", wiki.link())).await;
        tab.type_password("sam", PASSWORD).await;
        tab.type_passcode(&sam, 1).await;
        tab.open(PORTAL_PAGE).await;
        tab.assert_says(ASKS_PASSWORD);
    });
}

#[test]
fn sign_out_without_a_quorum_says_that_it_failed_and_can_be_repeated() {
    for page in ["/sso/", PORTAL_PAGE] {
        flow_of_three(async move |at| {
            let sam = with_token(&at, "sam").await;
            let (wiki, mut tab) = (Application::add(&at, "wiki", |_| {}).await, at.web_tab());
            wiki.sign_in(&mut tab, ("sam", &sam), 0).await;
            let tokens = wiki.tokens(&at, &tab).await;
            sign_in_to_portal(&mut tab, ("sam", &sam), 1).await;
            tab.open(page).await;

            at.nodes().iter().for_each(Scene::cut_off);
            tab.press("Sign out", &[]).await;
            tab.assert_says("Sign-out failed");
            assert_eq!((tab.status, tab.cookie("watchword")), (503, None));
            tab.open("/sso/").await;
            tab.assert_says("Sign-out failed");

            at.nodes().iter().for_each(Scene::reconnect);
            at.wait(Duration::from_secs(10)).await;
            tab.press("Try again", &[]).await;
            tab.assert_says("You are signed out");
            assert!(!wiki.refreshes(&at, &tokens).await);
            let open = at.perform(watchword_api::ListSessions {}).await.expect("a list");
            assert!(open.is_empty(), "{open:?}");
        });
    }
}
