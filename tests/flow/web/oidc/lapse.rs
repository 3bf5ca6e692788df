//! Tokens end with their reason.

use std::time::Duration;

use watchword_api::OidcClientChange;

use super::application::{Application, PASSWORD, Tokens};
use crate::harness::{Outcome as _, Scene, days, flow, minutes, texts};

const OFFLINE: [(&str, &str); 1] = [("scope", "openid offline_access")];

/// The wiki, with offline access for a year.
async fn wiki(at: &Scene) -> Application {
    let app = Application::wiki(at).await;
    let offline_seconds = Some(days(365).as_secs());
    app.edit(OidcClientChange { offline_seconds, ..OidcClientChange::default() }).await;
    app
}

async fn sign_in(app: &Application) -> Tokens {
    app.sign_in(&mut app.at.web_tab(), &OFFLINE).await.done()
}

/// Refreshes `tokens`, and returns whether that worked.
async fn refresh(app: &Application, tokens: &mut Tokens) -> bool {
    let answer = app.refresh(&tokens.refresh).await;
    if answer.status != 200 {
        answer.is_error(400, "invalid_grant").done();
        return false;
    }
    *tokens = app.tokens(answer).await.done();
    true
}

#[test]
fn inactivity_ends_idle_tokens_and_keeps_those_in_use() {
    flow(async |at| {
        let busy = wiki(&at).await;
        let idle = busy.for_new_user("kim").await;
        let mut busy_tokens = sign_in(&busy).await;
        let mut idle_tokens = sign_in(&idle).await;
        at.set("user.inactive_days", "2").await;
        for day in 0..4 {
            at.pass(days(1)).await;
            assert!(refresh(&busy, &mut busy_tokens).await, "day {day}");
        }
        assert!(!refresh(&idle, &mut idle_tokens).await);

        assert!(refresh(&busy, &mut busy_tokens).await);
        sign_in(&busy).await;
    });
}

#[test]
fn using_an_access_token_is_activity() {
    flow(async |at| {
        let app = wiki(&at).await;
        let access_token_seconds = Some(24 * 3_600);
        app.edit(OidcClientChange { access_token_seconds, ..OidcClientChange::default() }).await;
        at.set("user.inactive_days", "1").await;
        let mut tokens = sign_in(&app).await;
        // Within a day of the sign-in, so this refresh is not recorded.
        at.pass(minutes(23 * 60)).await;
        assert!(refresh(&app, &mut tokens).await);
        at.pass(minutes(23 * 60)).await;
        assert_eq!(app.user_info(&tokens.access).await.status, 200);
        at.wait(Duration::from_secs(1)).await;
        at.pass(minutes(23 * 60)).await;
        assert!(refresh(&app, &mut tokens).await);
    });
}

#[test]
fn a_token_that_was_refused_stays_revoked_when_its_user_rejoins_the_group() {
    flow(async |at| {
        let app = wiki(&at).await;
        at.edit_client("wiki", |it| it.groups = texts(&["staff"])).await.done();
        let mut tokens = sign_in(&app).await;
        for groups in [texts(&[]), texts(&["staff"])] {
            at.edit_user("jo", |jo| jo.groups = groups).await.done();
            assert!(!refresh(&app, &mut tokens).await);
        }
    });
}

#[test]
fn access_token_expires_with_its_bypass() {
    flow(async |at| {
        let app = wiki(&at).await;
        at.bypass("jo", Some(100)).await.done();
        let mut tab = at.web_tab();
        app.send(&mut tab, &OFFLINE).await;
        tab.type_password("jo", PASSWORD).await;
        let tokens = app.finish(&tab, &[]).await.done();
        let renewed = app.refresh(&tokens.refresh).await.json().done();
        assert!(matches!(renewed["expires_in"].as_u64(), Some(90..=100)), "{renewed}");
    });
}

#[test]
fn a_token_from_a_bypass_does_not_last_for_days() {
    flow(async |at| {
        let app = wiki(&at).await;
        at.bypass("jo", Some(600)).await.done();
        let mut tab = at.web_tab();
        app.send(&mut tab, &OFFLINE).await;
        tab.type_password("jo", PASSWORD).await;
        let mut tokens = app.finish(&tab, &[]).await.done();
        at.pass(minutes(9)).await;
        assert!(refresh(&app, &mut tokens).await);
        at.pass(minutes(2)).await;
        assert!(!refresh(&app, &mut tokens).await);
        at.pass(minutes(12 * 60)).await;
        assert!(!refresh(&app, &mut tokens).await);
    });
}
