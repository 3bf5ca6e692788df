//! A console session ends when nobody uses it, on all nodes and for good.

use std::time::Duration;

use watchword_api as api;
use watchword_core::time::Timestamp;

use crate::harness::{
    Outcome as _, Pages, Scene, Tab, assert_says, flow, flow_of_three, minutes, press,
};

const TIMEOUT: &str = "console.idle_minutes";
const TIMED_OUT: &str = "Your session timed out due to inactivity.";
/// A live view that ends at once, because there is no such source.
const LIVE: &str = "/live/source?name=none";
/// Enough for a node to record a use.
const MOMENT: Duration = Duration::from_secs(1);

async fn sign_in(bo: &mut Tab, passcode: &str) {
    bo.go(bo.to("/sign-in", Some("username=bo&password=horse".to_owned()))).await;
    bo.go(bo.to("/sign-in/next", Some(format!("answer={passcode}")))).await;
}

async fn signed_in(at: &Scene) -> Vec<String> {
    let sessions = at.perform(api::ListSessions {}).await.done();
    let mut names: Vec<_> = sessions.into_iter().map(|session| session.username).collect();
    names.sort();
    names
}

/// Opens a page, and returns the latest use of a session that the log has then.
async fn work(at: &Scene, tab: &mut Tab) -> Option<Timestamp> {
    tab.open("/people").await;
    assert_says(tab, "Sign out");
    at.wait(MOMENT).await;
    at.look(|state| state.accesses().iter().filter_map(|(_, access)| access.used).max())
}

#[test]
#[ignore = "slow"]
fn work_at_any_node_keeps_a_session_and_a_live_view_does_not() {
    flow_of_three(async |at| {
        let mut ann = at.console("ann", "owner", &[]).await;
        let user = at.user("bo").with_password("horse").with_hotp().await;
        let body = api::GrantView { role: "auditor".to_owned(), groups: Vec::new() };
        at.perform(api::AddAdministrator { user: "bo".to_owned(), body }).await.done();
        let mut bo = at.tab(Pages::Console);
        sign_in(&mut bo, &user.passcode(0)).await;
        for _ in 0..3 {
            at.pass(minutes(4)).await;
            work(&at, &mut ann).await;
            assert_eq!(bo.ask(&bo.to(LIVE, None)).await.status, 200);
        }
        at.pass(minutes(4)).await;
        for node in at.nodes() {
            assert_eq!(signed_in(&node).await, ["ann"]);
            work(&at, &mut ann).await;
        }

        // The live view learns it first, and must leave the reason for the next page.
        bo.open(LIVE).await;
        bo.open("/settings?topic=lock-out").await;
        assert_says(&bo, TIMED_OUT);
        sign_in(&mut bo, &user.passcode(1)).await;
        assert_says(&bo, "Console idle timeout");
    });
}

#[test]
fn upgrade_starts_the_default_timeout_without_signing_anybody_out() {
    crate::harness::flow_at_level(5, async |at| {
        at.console("ann", "owner", &[]).await;
        at.pass(minutes(60)).await;
        at.perform(api::FinishUpgrade { body: api::UpgradeEnd::default() }).await.done();
        assert_eq!(signed_in(&at).await, ["ann"]);
        at.pass(minutes(16)).await;
        assert!(signed_in(&at).await.is_empty());
    });
}

#[test]
fn a_new_timeout_signs_nobody_out_and_brings_nobody_back() {
    flow(async |at| {
        at.set(TIMEOUT, "0").await;
        let mut ann = at.console("ann", "owner", &[]).await;
        let mut bo = at.console("bo", "auditor", &[]).await;
        at.pass(minutes(60)).await;
        assert_eq!(work(&at, &mut ann).await, None, "nothing is recorded without a timeout");

        ann.open("/settings?topic=lock-out").await;
        press(&mut ann, "Review and apply", &[(TIMEOUT, "15")]).await;
        press(&mut ann, "Apply", &[]).await;
        assert_says(&ann, "Settings applied to all nodes");
        assert_eq!(signed_in(&at).await, ["ann", "bo"]);

        at.pass(minutes(10)).await;
        let noted = work(&at, &mut ann).await;
        assert_eq!(work(&at, &mut ann).await, noted, "once a minute is enough");
        at.pass(minutes(10)).await;
        for longer in ["600", "0"] {
            at.set(TIMEOUT, longer).await;
            assert_eq!(signed_in(&at).await, ["ann"]);
        }
        bo.open("/people").await;
        assert!(bo.visit.path.starts_with("/sign-in"), "{:?}", bo.visit);
    });
}
