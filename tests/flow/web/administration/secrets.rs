//! The secrets of applications that speak OpenID Connect.

use axum::body::Body;
use axum::http::Request;
use axum::http::header::CONTENT_TYPE;
use serde_json::{Value, json};
use watchword_api::{self as api, AuditQuery};

use super::{assert_has, edit, oidc};
use crate::harness::{Outcome, Scene, days, flow, text};

/// Whether the token endpoint takes this secret of `wiki`, and so goes on to look at the code.
async fn counts(at: &Scene, secret: &str) -> bool {
    let form = format!(
        "client_id=wiki&client_secret={secret}&grant_type=authorization_code&code=x&redirect_uri=x"
    );
    let request = Request::post("/sso/oidc/token")
        .header(CONTENT_TYPE, "application/x-www-form-urlencoded")
        .body(Body::from(form));
    let answer = at.serve_web(request.expect("a request")).await.text;
    match serde_json::from_str::<Value>(&answer).expect("JSON")["error"].as_str() {
        Some("invalid_grant") => true,
        Some("invalid_client") => false,
        _ => panic!("{answer}"),
    }
}

#[test]
fn a_secret_is_shown_once_and_is_replaced_with_or_without_an_overlap() {
    flow(async |at| {
        let name = || "wiki".to_owned();
        let first = at.add_web_client("wiki", oidc(), |_| {}).await.1.expect("a secret");
        assert!(first.len() == 40 && first.bytes().all(|byte| byte.is_ascii_alphanumeric()));
        assert!(counts(&at, &first).await && !counts(&at, "another").await);

        let renewed = at.perform(api::RenewSecret { name: name() }).await.done();
        let second = renewed.secret.expect("a secret");
        assert!(renewed.application.old_secret_until.is_some());
        assert!(renewed.setup.values.iter().any(|line| line.value == second));
        assert!(counts(&at, &first).await && counts(&at, &second).await);
        at.pass(days(1)).await;
        assert!(!counts(&at, &first).await && counts(&at, &second).await);

        let change = async |oidc| edit(&at, "wiki", json!({"protocol": {"oidc": oidc}})).await;
        let secret = |client: api::ClientView| client.oidc.expect("OpenID Connect").secret;
        let third = secret(change(json!({"new_secret": true})).await.done()).expect("a secret");
        assert!(!counts(&at, &second).await && counts(&at, &third).await);
        let changes = at.perform(api::ListChanges { query: AuditQuery::default() }).await.done();
        let mut fields = changes.items.into_iter().flat_map(|change| change.fields);
        assert!(fields.any(|it| it.field.ends_with("secret.number") && it.after == text("3")));
        assert_has(
            &change(json!({"keep_old_secret_seconds": 9})).await.refused(),
            "when a new secret is generated",
        );

        let shown = format!(
            "{:?}{:?}{:?}",
            at.perform(api::ListApplications {}).await.done(),
            at.perform(api::ShowApplicationSetup { name: name() }).await.done(),
            at.perform(api::ListChanges { query: AuditQuery::default() }).await.done().items,
        );
        assert!([first, second, third.clone()].iter().all(|it| !shown.contains(it)), "{shown}");

        assert_eq!(secret(change(json!({"public": true})).await.done()), None);
        assert_has(&change(json!({"new_secret": true})).await.refused(), "has no client secret");
        assert_has(&at.perform(api::RenewSecret { name: name() }).await.refused(), "has no secret");
        let fourth = secret(change(json!({"public": false})).await.done()).expect("a secret");
        assert!(!counts(&at, &third).await && counts(&at, &fourth).await);
    });
}
