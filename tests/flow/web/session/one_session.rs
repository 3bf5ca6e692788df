//! One sign-in opens all applications, for one person and for a time.

use serde_json::json;
use watchword_api as api;

use super::*;
use crate::harness::{Outcome as _, flow, flow_of_three, minutes};

#[test]
#[ignore = "slow"]
fn one_sign_in_opens_two_applications_although_a_node_dies_on_the_way() {
    flow_of_three(async |at| {
        let jo = with_token(&at, "jo").await;
        let wiki = Application::add(&at, "wiki", |_| {}).await;
        let shop = Application::add(&at, "shop", |_| {}).await;
        let mut tab = at.web_tab();
        tab.open(&wiki.link()).await;
        tab.assert_says("Continue to wiki");
        tab.type_password("jo", PASSWORD).await;
        let dead = at.leader();
        dead.kill().await;
        let at = at.node((dead.number() + 1) % 3);
        at.wait(minutes(1) / 6).await;
        at.settle().await;
        tab.type_passcode(&jo, 0).await;
        let first = wiki.claims(&at, &tab).await;
        assert_eq!(first["amr"], json!(["pwd", "otp", "mfa"]));

        tab.open(&shop.link()).await;
        let second = shop.claims(&at, &tab).await;
        for claim in ["sub", "amr", "auth_time"] {
            assert_eq!(first[claim], second[claim], "{claim}");
        }
        let attempts = at.attempts().await;
        let clients: Vec<_> = attempts.iter().map(|it| (it.client.as_str(), it.accepted)).collect();
        assert_eq!(clients, [("wiki", true), ("shop", true)]);
        assert!(attempts.iter().all(|it| it.request.is_empty()), "it would open the session");
    });
}

#[test]
fn two_tabs_return_to_their_own_applications() {
    flow(async |at| {
        let jo = with_token(&at, "jo").await;
        let wiki = Application::add(&at, "wiki", |_| {}).await;
        let shop = Application::add(&at, "shop", |_| {}).await;
        let mut one = at.web_tab();
        let mut other = one.clone();
        for (tab, application) in [(&mut one, &wiki), (&mut other, &shop)] {
            tab.open(&application.link()).await;
            tab.type_password("jo", PASSWORD).await;
        }
        one.type_passcode(&jo, 0).await;
        other.type_passcode(&jo, 1).await;
        // The second sign-in has gone on with the session of the first.
        wiki.tokens(&at, &one).await;
        shop.tokens(&at, &other).await;

        let mut stranger = at.web_tab();
        stranger.open(&one.address).await;
        stranger.assert_says("This sign-in has ended");
    });
}

#[test]
fn the_next_person_at_a_browser_inherits_nothing() {
    flow(async |at| {
        let (jo, _) = (with_token(&at, "jo").await, with_token(&at, "alice").await);
        let (wiki, canteen) =
            (Application::add(&at, "wiki", |_| {}).await, Application::canteen(&at).await);
        let mut tab = at.web_tab();
        wiki.sign_in(&mut tab, ("jo", &jo), 0).await;
        let (tokens, session) = (wiki.tokens(&at, &tab).await, tab.cookie("watchword"));

        tab.open(&format!("{}&prompt=login", canteen.link())).await;
        tab.type_password("alice", PASSWORD).await;
        assert_eq!(canteen.claims(&at, &tab).await["amr"], json!(["pwd"]));
        assert!(!wiki.refreshes(&at, &tokens).await);
        at.perform_as(&session.expect("a session"), api::ShowCaller {}).await.refused();
        tab.open(&wiki.link()).await;
        tab.assert_says("Signing in as alice");
        tab.assert_says(STEP_UP);
        tab.press("Not you?", &[]).await;
        tab.assert_says(ASKS_PASSWORD);
    });
}

#[test]
fn a_session_and_its_tokens_end_with_signing_out_and_with_their_time() {
    flow(async |at| {
        let jo = with_token(&at, "jo").await;
        let wiki = Application::add(&at, "wiki", |_| {}).await;
        at.set("web.session_hours", "1").await;
        let mut tab = at.web_tab();
        for (counter, ending) in (0..).zip(["here", "everywhere", "time"]) {
            wiki.sign_in(&mut tab, ("jo", &jo), counter).await;
            let probe = wiki.tokens(&at, &tab).await;
            assert!(wiki.refreshes(&at, &probe).await, "{ending}");
            tab.open(&wiki.link()).await;
            let tokens = wiki.tokens(&at, &tab).await;
            match ending {
                "here" => {
                    tab.open("/sso/").await;
                    tab.press("Sign out", &[]).await;
                    tab.assert_says("You are signed out");
                }
                "everywhere" => at.perform(api::EndSessions { user: "jo".into() }).await.done(),
                _ => at.pass(minutes(61)).await,
            }
            assert!(!wiki.refreshes(&at, &tokens).await, "{ending}");
            tab.open(&wiki.link()).await;
            tab.assert_says(ASKS_PASSWORD);
        }
    });
}

#[test]
fn a_session_for_applications_opens_neither_the_portal_nor_the_api() {
    flow(async |at| {
        let jo = with_token(&at, "jo").await;
        let wiki = Application::add(&at, "wiki", |_| {}).await;
        let mut tab = at.web_tab();
        wiki.sign_in(&mut tab, ("jo", &jo), 0).await;
        let secret = tab.cookie("watchword").expect("a session");
        assert!(at.perform_as(&secret, api::ShowCaller {}).await.done().permissions.is_empty());
        at.perform_as(&secret, api::ShowAccount {}).await.refused();
        at.perform_as(&secret, api::ListOwnSessions {}).await.refused();
        at.perform_as(&secret, api::ListSessions {}).await.refused();

        // Nor does that of the portal open an application.
        let (password, passcode) = (text(PASSWORD), Some(jo.passcode(1)));
        let username = "jo".to_owned();
        let body = api::SignIn { username, password, passcode, portal: true, ..Default::default() };
        let cookie = format!("watchword={}", at.sign_in(body).await);
        let request = Request::get(format!("{}&prompt=none", wiki.link())).header("cookie", cookie);
        let answer = at.serve_web(request.body(Body::empty()).expect("a request")).await;
        let to = answer.headers["location"].to_str().expect("an address");
        assert!(to.contains("error=login_required"), "{to}");
    });
}

#[test]
fn the_portal_names_the_applications_of_a_session_and_ends_it() {
    flow(async |at| {
        let jo = with_token(&at, "jo").await;
        let wiki = Application::add(&at, "wiki", |_| {}).await;
        let mut tab = at.web_tab();
        wiki.sign_in(&mut tab, ("jo", &jo), 0).await;
        let tokens = wiki.tokens(&at, &tab).await;
        let mut portal = at.web_tab();
        portal.open("/MultiFactorAuth/").await;
        portal.type_password("jo", PASSWORD).await;
        portal.type_passcode(&jo, 1).await;
        portal.open("/MultiFactorAuth/sessions").await;
        portal.assert_says("Web applications · wiki");
        portal.press("End session", &[]).await;
        assert!(!wiki.refreshes(&at, &tokens).await);
    });
}

#[test]
fn people_sign_out_everywhere_in_the_portal() {
    flow(async |at| {
        let wiki = Application::add(&at, "wiki", |_| {}).await;
        let (jo, kim) = (with_token(&at, "jo").await, with_token(&at, "kim").await);
        let (mut tab, mut other) = (at.web_tab(), at.web_tab());
        wiki.sign_in(&mut tab, ("jo", &jo), 0).await;
        let tokens = wiki.tokens(&at, &tab).await;
        wiki.sign_in(&mut other, ("kim", &kim), 0).await;
        let kims = wiki.tokens(&at, &other).await;
        let mut portal = at.web_tab();
        portal.open("/MultiFactorAuth/").await;
        portal.type_password("jo", PASSWORD).await;
        portal.type_passcode(&jo, 1).await;
        portal.open("/MultiFactorAuth/sessions").await;
        portal.press("Sign out everywhere", &[]).await;
        portal.assert_says(ASKS_PASSWORD);
        assert!(!wiki.refreshes(&at, &tokens).await);
        tab.open(&wiki.link()).await;
        tab.assert_says(ASKS_PASSWORD);
        assert!(wiki.refreshes(&at, &kims).await);
    });
}
