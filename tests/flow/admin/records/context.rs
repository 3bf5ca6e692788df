//! A record keeps who and what it was about, and its reason is the real one.

use watchword_api::{self as api, AttemptQuery, AttemptView, ReasonCode};
use watchword_core::format::FEATURE_LEVEL;

use super::{ann_as, listed};
use crate::harness::{
    Accepted, Call, Outcome as _, Question, Rejected, Scene, flow, flow_at_level, minutes, text,
};

async fn test(at: &Scene, client: Option<&str>, username: &str, credential: &str) {
    let body = api::TestLogin {
        username: username.to_owned(),
        credential: credential.to_owned(),
        challenge: None,
        client: client.map(str::to_owned),
    };
    at.perform(api::TryLogin { body }).await.done();
}

async fn found(at: &Scene, query: AttemptQuery) -> Vec<AttemptView> {
    at.perform(api::ListAttempts { query }).await.done().items
}

/// The numbers of the sign-ins that show `name`. Both directions of reading must agree.
async fn numbers_at(at: &Scene, name: &str) -> Vec<u64> {
    let query = AttemptQuery { application: text(name), ..AttemptQuery::default() };
    let latest = found(at, query.clone()).await;
    let first = found(at, AttemptQuery { from: Some(0), ..query }).await;
    let numbers = |all: Vec<AttemptView>| all.iter().map(|it| it.number).collect::<Vec<_>>();
    let latest = numbers(latest);
    assert_eq!(latest, numbers(first), "{name}");
    latest
}

#[test]
fn a_test_is_logged_as_a_test_of_its_application() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        at.ldap_application("wiki", "192.0.2.9", |_| {}).await;
        let jo = at.user("jo").with_password("horse").with_hotp().await;
        test(&at, Some("vpn"), "jo", &jo.both(0)).await;
        test(&at, Some("wiki"), "jo", "wrong").await;
        test(&at, None, "jo", &jo.both(1)).await;
        test(&at, Some("vpn"), "nobody", "wrong").await;

        let log = at.attempts().await;
        let shown: Vec<_> = log.iter().map(|it| it.application.as_str()).collect();
        assert_eq!(shown, ["vpn", "wiki", "No application", "vpn"]);
        let by = log[0].test.clone().and_then(|test| test.by).expect("the administrator");
        assert_eq!(log[0].text, format!("Test of vpn by {by}"));
        let mut tab = ann_as(&at, "auditor").await;
        assert_eq!(listed(&mut tab, "/sign-ins?result=tests").await.len(), 4);
        assert!(tab.page.text().contains(&format!("test by {by}")), "{}", tab.page.text());
        let counting =
            api::CountLogins { query: api::UsageQuery { daily: true, periods: Some(2) } };
        let counted = at.perform(counting).await.done().periods;
        let all: u64 = counted.iter().map(|day| day.accepted + day.refused).sum();
        assert_eq!(all, 1, "only Ann has signed in");

        assert_eq!(vpn.login("jo", &jo.both(2)).await, Accepted);
        let own = at.attempts().await.pop().expect("a sign-in").number;
        assert_eq!(numbers_at(&at, "vpn").await, [0, 3, own]);
        assert_eq!(numbers_at(&at, "wiki").await, [1]);
        assert_eq!(numbers_at(&at, "No application").await, [2]);
        assert!(numbers_at(&at, "console").await.iter().all(|number| *number > 3));
    });
}

#[test]
#[ignore = "slow"]
fn a_test_keeps_its_application_in_the_archive() {
    flow(async |at| {
        at.set("attempts.kept", "1024").await;
        at.client("vpn").await;
        let busy = at.client("busy").await;
        at.user("jo").await;
        for (client, name) in [("vpn", "jo"), ("busy", "jo"), ("vpn", "nobody")] {
            test(&at, Some(client), name, "wrong").await;
        }
        for _ in 0..25 {
            busy.ask_all(&vec![Question::login("stranger", "wrong,000000"); 100]).await;
        }
        assert_eq!(numbers_at(&at, "vpn").await, [0, 2]);
        for number in [0, 2] {
            let shown = at.perform(api::ShowAttempt { number }).await.done();
            assert_eq!(shown.application, "vpn");
        }
        for user in ["jo", "nobody"] {
            let query =
                AttemptQuery { user: text(user), client: text("vpn"), ..Default::default() };
            assert_eq!(found(&at, query).await.len(), 1, "{user}");
        }
    });
}

#[test]
fn a_sign_in_has_the_name_of_its_application_then_and_now() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        assert_eq!(vpn.login("jo", "wrong").await, Rejected);
        test(&at, Some("vpn"), "jo", "wrong").await;
        let body = serde_json::from_str(r#"{"name": "gate"}"#).expect("an edit");
        at.perform(api::EditApplication { name: "vpn".to_owned(), body }).await.done();
        assert_eq!(vpn.login("jo", "wrong again").await, Rejected);
        let names = async || {
            let log = at.attempts().await;
            let own = log.iter().filter(|it| it.test.is_none());
            own.map(|it| it.with_note(&it.application)).collect::<Vec<_>>()
        };
        assert_eq!(names().await, ["gate (named vpn at the time)", "gate"]);

        at.perform(api::RemoveApplication { name: "gate".to_owned() }).await.done();
        assert_eq!(names().await, ["gate (removed) (named vpn at the time)", "gate (removed)"]);
        let by_name = AttemptQuery { client: text("gate"), ..AttemptQuery::default() };
        assert_eq!(found(&at, by_name).await.len(), 3);

        assert_eq!(at.client("gate").await.login("jo", "wrong").await, Rejected);
        assert_eq!(numbers_at(&at, "gate (removed)").await, [0, 1, 2]);
        assert_eq!(numbers_at(&at, "gate").await, [3]);
        let listed = at.perform(api::ListAttemptApplications {}).await.done();
        assert_eq!(listed, ["console", "gate", "gate (removed)", "portal"]);
    });
}

#[test]
fn nobody_who_has_a_local_password_is_said_to_have_none() {
    for (level, code) in [(5, ReasonCode::NoPassword), (FEATURE_LEVEL, ReasonCode::NotInDirectory)]
    {
        flow_at_level(level, async move |at| {
            at.directory(|_, _| None).await;
            let vpn = at.client_with("vpn", |policy| policy.first_factor = text("corp")).await;
            // A RADIUS server cannot tell namesakes apart, so it knows neither.
            let jo = at.user("jo@a.example").with_password("horse").with_hotp().await;
            at.user("jo@b.example").await;
            vpn.login("jo@a.example", &jo.both(0)).await;
            test(&at, Some("vpn"), "jo@a.example", &jo.both(0)).await;

            let log = at.attempts().await;
            assert_eq!(log.len(), 2);
            for attempt in &log {
                assert_eq!(attempt.reason_code, Some(code));
                assert!(!attempt.next_step.contains("no local password"), "{attempt:?}");
            }
            let tested = if level == 5 { "Unknown application" } else { "vpn" };
            assert!(log[1].test.is_some() && log[1].application == tested, "{log:?}");
        });
    }
}

#[test]
fn a_request_without_a_password_is_not_blamed_on_the_user() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        at.user("jo").with_password("horse").with_hotp().await;
        vpn.ask(&Question::named("jo")).await;
        let codes: Vec<_> = at.attempts().await.iter().map(|it| it.reason_code).collect();
        assert_eq!(codes, [Some(ReasonCode::UnsupportedPasswordProtocol)]);
    });
}

#[test]
fn a_change_by_a_job_links_to_the_job() {
    flow(async |at| {
        at.user("cy").await;
        let secret = at.shop_key(&["users.edit"]).await;
        let call = |route: &str, body: &str| Call {
            secret: secret.clone(),
            key: route.to_owned(),
            route: route.to_owned(),
            body: body.to_owned(),
        };
        let job = call("POST /jobs/actions", r#"{"action": "disable", "users": ["cy"]}"#);
        let job = at.send(&job).await.body;
        let id = job["id"].as_str().unwrap_or_else(|| panic!("{job}"));
        at.send(&call(&format!("POST /jobs/{id}/start"), "{}")).await;
        at.pass(minutes(1)).await;

        let mut tab = ann_as(&at, "owner").await;
        let rows = listed(&mut tab, "/audit?user=cy").await;
        assert_eq!(rows[0], "shop disabled cy. Part of a bulk job.");
        let link = tab.page.all("a").into_iter().find(|link| link.text() == "Bulk job");
        assert!(link.expect("a link").get("href").ends_with(&format!("people/jobs/named/{id}")));
    });
}
