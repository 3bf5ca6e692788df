//! A node that is cut off shows its last state to those who ask for it, and says how old it is.

use std::time::Duration;

use watchword_api::{self as api, CONSOLE_CODE_MARK, LAST_STATE, state_age};

use super::{CONSOLE_PAGES, PASSWORD, ann};
use crate::harness::{Outcome as _, Pages, Scene, flow_of_three};

const NOTICE: &str = "This node is disconnected";
/// Longer than any node takes to be sure that it is cut off.
const OUTAGE: Duration = Duration::from_secs(8);
/// Far less than a fresh read waits for a leader.
const AT_ONCE: Duration = Duration::from_millis(600);

async fn cut_off(at: &Scene) {
    at.fall_silent();
    at.wait(OUTAGE).await;
}

async fn reconnect(at: &Scene) {
    at.speak_again();
    while !at.perform_on_host(api::ShowStatus {}).await.done().ready {
        at.wait(Duration::from_millis(100)).await;
    }
}

#[test]
#[ignore = "slow"]
fn the_console_shows_the_last_state_and_changes_nothing() {
    flow_of_three(async |at| {
        let (ann, mut console) = ann(&at).await;
        let mut portal = at.browser(Pages::Portal);
        portal.sign_in("ann", PASSWORD, &ann.passcode(1)).await;
        let before = console.open("/people").await.text;
        assert!(before.contains("people/add") && !before.contains(NOTICE), "{before}");

        // It is the leader that loses the others.
        at.lead().await;
        cut_off(&at).await;
        for path in CONSOLE_PAGES {
            let page = console.open(path).await;
            assert!(page.status == 200 && page.took < AT_ONCE, "{path}: {page:?}");
            assert!(page.text.contains(NOTICE) && page.text.contains(" seconds ago"), "{page:?}");
            for untrue in ["has no fault tolerance", "No redundancy"] {
                assert!(!page.text.contains(untrue), "{path}: {page:?}");
            }
        }
        assert!(!console.open("/people").await.text.contains("people/add"));
        assert!(console.open("/people/named/nobody").await.text.contains(NOTICE));
        let refused = console.send("/people/add", "username=jo").await;
        assert!(
            refused.text.contains("No changes were made") && refused.took < AT_ONCE,
            "{refused:?}"
        );
        assert_eq!(portal.open("/").await.status, 503);

        reconnect(&at).await;
        assert!(!console.open("/people").await.text.contains(NOTICE));
    });
}

#[test]
#[ignore = "slow"]
fn a_program_gets_no_old_state_unasked() {
    flow_of_three(async |at| {
        let (ann, console) = ann(&at).await;
        let (session, key) = (console.secret(), at.shop_key(&["users.see"]).await);
        let (far, allow) = (at.node(2), [(LAST_STATE, "allow")]);
        at.lead().await;
        // The age counts from the last contact, not from the last entry.
        at.pass(Duration::from_secs(600)).await;
        let fresh = far.request(session, "GET /users", &allow).await;
        assert_eq!((fresh.status, state_age(&fresh.headers)), (200, None));
        assert_eq!(far.request(session, "GET /users", &[(LAST_STATE, "no")]).await.status, 400);

        cut_off(&far).await;
        for (route, status) in [("GET /users/ann", 200), ("GET /users/nobody", 404)] {
            let old = far.request(session, route, &allow).await;
            let age = state_age(&old.headers).unwrap_or_default().as_secs();
            assert!(old.status == status && (7..=11).contains(&age), "{old:?}");
        }
        let status = far.perform_on_host(api::ShowStatus {}).await.done();
        assert!(matches!(status.state_age_seconds, Some(7..=11)), "{status:?}");

        let alerts = far.request(session, "GET /alerts", &allow).await.text;
        assert!(
            alerts.contains("cannot reach the cluster leader")
                && !alerts.contains("not responding"),
            "{alerts}"
        );

        let passcode = ann.passcode(1);
        let sign_in = format!(
            r#"POST /sessions {{"username": "ann", "password": "{PASSWORD}", "passcode": "{passcode}"}}"#
        );
        let refused = tokio::join!(
            far.request(session, "GET /users", &[]),
            far.request(&key, "GET /users", &allow),
            far.request(session, "GET /account", &allow),
            far.request(session, &sign_in, &allow),
        );
        for answer in <[_; 4]>::from(refused) {
            assert_eq!(answer.status, 503, "{answer:?}");
        }
    });
}

#[test]
#[ignore = "slow"]
fn a_console_code_only_reads_and_ends_with_its_outage() {
    flow_of_three(async |at| {
        ann(&at).await;
        let (far, allow) = (at.node(2), [(LAST_STATE, "allow")]);
        at.lead().await;
        let early = far.perform_on_host(api::AddConsoleCode {}).await.refused();
        assert!(early.contains("is connected to the cluster"), "{early}");

        cut_off(&far).await;
        let mut console = far.browser(Pages::Console);
        assert!(console.open("/people").await.text.contains("watchword console-code"));
        let code = far.perform_on_host(api::AddConsoleCode {}).await.done().code;
        let wrong = console.send("/sign-in/code", "code=AAAA-AAAA-AAAA-AAAA").await;
        assert!(wrong.text.contains("The code is incorrect"), "{wrong:?}");
        let page = console.send("/sign-in/code", &format!("code=+{}", code.to_lowercase())).await;
        assert!(page.text.contains(NOTICE) && page.text.contains("people/named/ann"), "{page:?}");

        let secret = format!("{CONSOLE_CODE_MARK}{}", code.replace('-', ""));
        assert_eq!(far.request(&secret, "GET /users", &allow).await.status, 200);
        assert_eq!(far.request(&secret, "POST /drain true", &[]).await.status, 401);
        assert_eq!(far.request(&secret, "POST /drain true", &allow).await.status, 503);
        assert_eq!(at.request(&secret, "GET /users", &allow).await.status, 401);

        reconnect(&far).await;
        assert!(console.open("/people").await.text.contains(r#"name="password""#));
        at.wait(Duration::from_secs(2)).await;
        cut_off(&far).await;
        assert_eq!(far.request(&secret, "GET /users", &allow).await.status, 401);
    });
}

#[test]
#[ignore = "slow"]
fn work_at_a_node_that_is_cut_off_keeps_a_session_from_timing_out_there() {
    flow_of_three(async |at| {
        let (_, console) = ann(&at).await;
        let (far, allow) = (at.node(2), [(LAST_STATE, "allow")]);
        at.lead().await;
        at.set("console.idle_minutes", "1").await;
        at.settle().await;

        cut_off(&far).await;
        for _ in 0..4 {
            assert_eq!(far.request(console.secret(), "GET /users", &allow).await.status, 200);
            at.wait(Duration::from_secs(20)).await;
        }
        at.wait(Duration::from_secs(45)).await;
        let late = far.request(console.secret(), "GET /users", &allow).await;
        assert!(late.status == 401 && late.text.contains("session_timed_out"), "{late:?}");
    });
}

#[test]
#[ignore = "slow"]
fn session_counts_only_for_minutes_at_a_node_that_is_cut_off() {
    flow_of_three(async |at| {
        let (_, console) = ann(&at).await;
        let (far, allow) = (at.node(2), [(LAST_STATE, "allow")]);
        at.lead().await;
        cut_off(&far).await;
        assert_eq!(far.request(console.secret(), "GET /users", &allow).await.status, 200);
        at.wait(Duration::from_secs(300)).await;
        for route in ["GET /users", "GET /status"] {
            assert_eq!(far.request(console.secret(), route, &allow).await.status, 401, "{route}");
            assert_eq!(far.request(console.secret(), route, &[]).await.status, 503, "{route}");
        }
        reconnect(&far).await;
        assert_eq!(far.request(console.secret(), "GET /users", &allow).await.status, 200);
    });
}
