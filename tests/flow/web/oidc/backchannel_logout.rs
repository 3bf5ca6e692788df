//! Applications learn that a session has ended (Back-Channel Logout 1.0).

use std::time::Duration;

use anyhow::{Context, Result};
use data_encoding::BASE64URL_NOPAD;
use serde_json::{Value, json};
use watchword_api::{self as api, AlertCode, BlockSpec, OidcClientChange};
use watchword_base::clock;

use super::application::{Application, ISSUER, SILENT, sign_out, verify, with_wiki};
use crate::harness::{LogoutEndpoint, Outcome as _, Scene, days, flow_of_three, minutes, texts};

/// Gives `app` a back-channel logout URI on the host `name`.
async fn listen(app: &Application, name: &'static str) -> LogoutEndpoint {
    let endpoint = app.at.logout_endpoint(name).await;
    let backchannel_logout_uri = Some(endpoint.uri.clone());
    app.edit(OidcClientChange { backchannel_logout_uri, ..OidcClientChange::default() }).await;
    endpoint
}

async fn block_jo(at: &Scene) {
    let body = BlockSpec { reason: "laptop stolen".to_owned(), ..BlockSpec::default() };
    at.perform(api::BlockUser { user: "jo".to_owned(), body }).await.done();
}

/// Checks that `token` is a logout token for the session of `id_claims`, and says nothing else. Returns
/// its `jti`.
async fn check(app: &Application, token: &str, id_claims: &Value) -> Result<String> {
    let header =
        BASE64URL_NOPAD.decode(token.split('.').next().context("no header")?.as_bytes())?;
    assert_eq!(serde_json::from_slice::<Value>(&header)?["typ"], "logout+jwt");
    let (_, claims) = verify(token, &app.keys().await?)?;
    let issued = claims["iat"].as_u64().context("no iat")?;
    let id = claims["jti"].as_str().context("no jti")?;
    assert!((issued..issued + 120).contains(&clock::now().seconds()), "{claims}");
    let expected = json!({
        "iss": ISSUER,
        "aud": app.name,
        "iat": issued,
        "exp": issued + 120,
        "jti": id,
        "sub": id_claims["sub"],
        "sid": id_claims["sid"],
        "events": {"http://schemas.openid.net/event/backchannel-logout": {}},
    });
    assert_eq!(claims, expected);
    Ok(id.to_owned())
}

fn pending(at: &Scene) -> usize {
    at.look(|state| state.logouts().pending_count())
}

/// The subjects of the alerts about logouts.
async fn alerts(at: &Scene) -> Vec<String> {
    let all = at.perform(api::ListAlerts {}).await.done().into_iter();
    all.filter(|it| it.code == Some(AlertCode::LogoutFailed)).map(|it| it.subject).collect()
}

#[test]
#[ignore = "slow"]
fn signing_out_a_block_and_leaving_the_group_each_end_the_right_session() {
    with_wiki(async |app| {
        let (at, endpoint) = (&app.at, listen(&app, "wiki").await);
        at.edit_client("wiki", |it| it.groups = texts(&["staff"])).await.done();
        let mut laptop = at.web_tab();
        let on_laptop = app.sign_in(&mut laptop, &[]).await?;
        let on_phone = app.sign_in(&mut at.web_tab(), &[]).await?;
        let of_kim = app.for_new_user("kim").await.sign_in(&mut at.web_tab(), &[]).await?;

        sign_out(&mut laptop, &[("id_token_hint", on_laptop.id.as_str())]).await;
        check(&app, &endpoint.token(0).await, &on_laptop.claims).await?;
        at.wait(Duration::from_secs(2)).await;
        assert_eq!((endpoint.count(), pending(at)), (1, 0), "the other sessions stay");

        block_jo(at).await;
        check(&app, &endpoint.token(1).await, &on_phone.claims).await?;

        at.edit_user("kim", |kim| kim.groups = Some(Vec::new())).await.done();
        check(&app, &endpoint.token(2).await, &of_kim.claims).await?;
        at.wait(Duration::from_secs(2)).await;
        assert_eq!((endpoint.count(), pending(at)), (3, 0));
        let accepted = r#"watchword_logout_requests_total{client="wiki",result="accepted"}"#;
        assert_eq!(at.counted(accepted), 3);
        Ok(())
    });
}

#[test]
#[ignore = "slow"]
fn applications_that_hang_or_reject_delay_no_other_and_are_given_up() {
    with_wiki(async |wiki| {
        let (at, mut tab) = (&wiki.at, wiki.at.web_tab());
        let (stuck, picky) =
            (wiki.another("stuck", |_| {}).await, wiki.another("picky", |_| {}).await);
        let (hanging, rejecting) = (listen(&stuck, "stuck").await, listen(&picky, "picky").await);
        hanging.status.set(None);
        rejecting.status.set(Some(400));
        let working = listen(&wiki, "wiki").await;
        let tokens = wiki.sign_in(&mut tab, &[]).await?;
        stuck.sign_in_silently(&mut tab, &SILENT).await?;
        picky.sign_in_silently(&mut tab, &SILENT).await?;

        block_jo(at).await;
        hanging.token(0).await;
        check(&wiki, &working.token(0).await, &tokens.claims).await?;
        let failed = r#"watchword_logout_requests_total{client="stuck",result="failed"}"#;
        assert_eq!(at.counted(failed), 0, "the first request still hangs");

        rejecting.token(2).await;
        at.wait(Duration::from_secs(2)).await;
        assert_eq!((working.count(), rejecting.count(), pending(at)), (1, 3, 1));
        assert!(hanging.count() > 1, "it is retried");
        stuck.administrator_reads("to http://stuck failed: no response within 5 seconds").await?;
        picky.administrator_reads("the application returned 400 Bad Request").await?;
        assert_eq!(alerts(at).await, Vec::<String>::new());
        at.pass(minutes(10)).await;
        assert_eq!(alerts(at).await, ["logout stuck"]);

        at.pass(days(1)).await;
        at.wait(Duration::from_secs(70)).await;
        assert_eq!((pending(at), alerts(at).await.len()), (0, 0));
        assert_eq!(at.counted(r#"watchword_logouts_expired_total{client="stuck"}"#), 1);
        Ok(())
    });
}

#[test]
#[ignore = "slow"]
fn a_new_leader_delivers_what_the_old_one_could_not() {
    flow_of_three(async |at| {
        at.lead().await;
        let app = Application::wiki(&at).await;
        let endpoint = listen(&app, "wiki").await;
        let tokens = app.sign_in(&mut at.web_tab(), &[]).await.done();
        endpoint.status.set(Some(503));
        block_jo(&at).await;
        let first = check(&app, &endpoint.token(0).await, &tokens.claims).await.done();

        at.kill().await;
        let (app, tried) = (app.at_node(1), endpoint.count());
        endpoint.status.set(Some(200));
        let token = endpoint.token(tried).await;
        app.at.wait(Duration::from_secs(2)).await;
        assert_ne!(check(&app, &token, &tokens.claims).await.done(), first, "it is signed anew");
        assert_eq!((endpoint.count(), pending(&app.at)), (tried + 1, 0));
    });
}
