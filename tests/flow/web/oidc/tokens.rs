//! How long tokens last, what ends them, and what signs them.

use anyhow::Result;
use data_encoding::BASE64;
use futures::future::join_all;
use watchword_api::{self as api, BlockSpec, OidcClientChange, SigningKeySpec, SigningPurpose};

use super::application::{Application, CALLBACK, SILENT, sign_out, verify, with_wiki};
use crate::harness::{Outcome as _, days, flow_of_three, minutes, text};

const OFFLINE: [(&str, &str); 1] = [("scope", "openid offline_access")];

fn with_three_nodes(test: impl AsyncFnOnce(Application) -> Result<()> + Send + 'static) {
    flow_of_three(async move |at| {
        test(Application::wiki(&at).await).await.expect("the test passes")
    });
}

async fn allow_offline(app: &Application) {
    let offline_seconds = Some(days(3).as_secs());
    app.edit(OidcClientChange { offline_seconds, ..OidcClientChange::default() }).await;
}

#[test]
#[ignore = "slow"]
fn a_code_and_a_refresh_token_without_grace_count_once_at_whichever_node() {
    with_three_nodes(async |app| {
        app.edit(OidcClientChange { refresh_repeat_seconds: Some(0), ..Default::default() }).await;
        let (nodes, mut tab) = ([0, 1, 2].map(|number| app.at_node(number)), app.at.web_tab());
        let code = app.code(&mut tab, &[]).await?;
        let first = app.tokens(nodes[2].redeem(&code, &[]).await).await?;
        nodes[1].user_info(&first.access).await.json()?;
        let second = app.tokens(nodes[1].refresh(&first.refresh).await).await?;

        let code = app.code(&mut tab, &[]).await?;
        let redeemed = join_all(nodes.iter().map(|node| node.redeem(&code, &[]))).await;
        let refreshed = join_all(nodes.iter().map(|node| node.refresh(&second.refresh))).await;
        for answers in [redeemed, refreshed] {
            // The others may have revoked the winner's tokens before it has answered.
            let refused = answers.iter().filter(|it| it.is_error(400, "invalid_grant").is_ok());
            assert!(refused.count() >= 2, "{answers:?}");
        }
        Ok(())
    });
}

#[test]
#[ignore = "slow"]
fn a_repeated_refresh_gets_the_same_tokens_at_every_node_until_they_are_used() {
    with_three_nodes(async |app| {
        let nodes = [0, 1, 2].map(|number| app.at_node(number));
        let first = app.sign_in(&mut app.at.web_tab(), &[]).await?;
        let at_once = join_all(nodes.iter().map(|node| node.refresh(&first.refresh))).await;
        let second = app.tokens(app.refresh(&first.refresh).await).await?;
        assert_ne!(second.refresh, first.refresh);
        for answer in at_once {
            let tokens = app.tokens(answer).await?;
            assert_eq!((&tokens.access, &tokens.refresh), (&second.access, &second.refresh));
        }
        app.user_info(&second.access).await.json()?;

        // Now the first token is two steps old, and its grace period does not help.
        let third = app.tokens(nodes[1].refresh(&second.refresh).await).await?;
        app.refresh(&first.refresh).await.is_error(400, "invalid_grant")?;
        app.user_info(&third.access).await.is_error(401, "invalid_token")?;
        for ended in [second, third] {
            app.refresh(&ended.refresh).await.is_error(400, "invalid_grant")?;
        }
        Ok(())
    });
}

#[test]
#[ignore = "slow"]
fn a_node_that_cannot_decide_refuses_nothing() {
    with_three_nodes(async |app| {
        let mut tab = app.at.web_tab();
        let tokens = app.sign_in(&mut tab, &[]).await?;
        let code = app.code(&mut tab, &[]).await?;
        app.at.settle().await;
        let leader = app.at_node(app.at.leader().number());
        let apart = app.at_node((leader.at.number() + 1) % 3);
        apart.at.fall_silent();
        app.at.wait(minutes(1) / 6).await;
        leader.tokens(leader.redeem(&code, &[]).await).await?;
        for answer in [
            apart.redeem(&code, &[]).await,
            apart.redeem("sealed under a newer key", &[]).await,
            apart.refresh(&tokens.refresh).await,
            apart.user_info(&tokens.access).await,
            apart.post("/oidc/introspect", &[("token", &tokens.access)]).await,
            apart.post("/oidc/revoke", &[("token", &tokens.access)]).await,
        ] {
            answer.is_error(503, "temporarily_unavailable")?;
        }
        apart.keys().await?;
        leader.refresh(&tokens.refresh).await.json().map(drop)
    });
}

#[test]
fn a_block_and_signing_out_everywhere_end_even_offline_tokens() {
    with_wiki(async |app| {
        allow_offline(&app).await;
        for is_block in [false, true] {
            let (mut tab, user) = (app.at.web_tab(), "jo".to_owned());
            let tokens = app.sign_in(&mut tab, &OFFLINE).await?;
            let code = app.code(&mut tab, &[]).await?;
            if is_block {
                let body = BlockSpec { reason: "laptop stolen".to_owned(), ..BlockSpec::default() };
                app.at.perform(api::BlockUser { user, body }).await.done();
            } else {
                app.at.perform(api::EndSessions { user }).await.done();
            }
            app.user_info(&tokens.access).await.is_error(401, "invalid_token")?;
            app.refresh(&tokens.refresh).await.is_error(400, "invalid_grant")?;
            app.redeem(&code, &[]).await.is_error(400, "invalid_grant")?;
            app.gets_error(&mut tab, &SILENT, "login_required").await?;
        }
        Ok(())
    });
}

#[test]
fn only_offline_access_that_is_allowed_outlasts_the_session() {
    with_wiki(async |app| {
        let mut tab = app.at.web_tab();
        let not_allowed = app.sign_in(&mut tab, &OFFLINE).await?;
        allow_offline(&app).await;
        let not_asked = app.sign_in(&mut tab, &[]).await?;
        let offline = app.sign_in(&mut tab, &OFFLINE).await?;
        assert_eq!([not_allowed.scope.as_str(), offline.scope.as_str()], ["openid", OFFLINE[0].1]);

        // An ID token that has expired is still a hint.
        app.at.pass(minutes(16)).await;
        app.user_info(&offline.access).await.is_error(401, "invalid_token")?;
        sign_out(&mut tab, &[("id_token_hint", &offline.id)]).await;
        tab.assert_says("You are signed out");
        for ended in [not_allowed, not_asked] {
            app.refresh(&ended.refresh).await.is_error(400, "invalid_grant")?;
        }
        app.at.pass(days(2)).await;
        let later = app.tokens(app.refresh(&offline.refresh).await).await?;
        assert_eq!(later.claims["auth_time"], offline.claims["auth_time"]);
        app.at.pass(days(1)).await;
        app.refresh(&later.refresh).await.is_error(400, "invalid_grant")
    });
}

#[test]
fn an_application_revokes_its_own_tokens_only() {
    with_wiki(async |app| {
        let (other, mut tab) = (app.another("other", |_| {}).await, app.at.web_tab());
        for by_refresh_token in [true, false] {
            let tokens = app.sign_in(&mut tab, &[]).await?;
            let token = if by_refresh_token { &tokens.refresh } else { &tokens.access };
            let form = [("token", token.as_str())];
            other.post("/oidc/revoke", &form).await.is_error(400, "invalid_grant")?;
            app.user_info(&tokens.access).await.json()?;
            for _ in 0..2 {
                assert_eq!(app.post("/oidc/revoke", &form).await.status, 200);
            }
            app.user_info(&tokens.access).await.is_error(401, "invalid_token")?;
            app.refresh(&tokens.refresh).await.is_error(400, "invalid_grant")?;
        }
        app.sign_in_silently(&mut tab, &SILENT).await.map(drop)
    });
}

#[test]
fn an_old_secret_lasts_as_long_as_was_said_and_a_client_id_may_be_encoded() {
    with_wiki(async |app| {
        let (mut tab, mut renewed) = (app.at.web_tab(), app.clone());
        let change = OidcClientChange {
            new_secret: true,
            keep_old_secret_seconds: 60,
            ..Default::default()
        };
        renewed.secret = app.edit(change).await;
        app.sign_in(&mut tab, &[]).await?;
        renewed.sign_in(&mut tab, &[]).await?;
        app.at.pass(minutes(2)).await;
        let code = app.code(&mut tab, &[]).await?;
        app.redeem(&code, &[]).await.is_error(401, "invalid_client")?;

        let id = "https://Wiki.example.org/a b";
        app.edit(OidcClientChange { client_id: text(id), ..OidcClientChange::default() }).await;
        let secret = renewed.secret.expect("a secret");
        for spelling in ["https%3A%2F%2FWiki.example.org%2Fa+b", id] {
            let code = app.code(&mut tab, &[("client_id", id)]).await?;
            let basic =
                format!("basic {}", BASE64.encode(format!("{spelling}:{secret}").as_bytes()));
            let form = [
                ("grant_type", "authorization_code"),
                ("code", code.as_str()),
                ("redirect_uri", CALLBACK),
            ];
            app.call("POST", "/oidc/token", &[("authorization", &basic)], &form).await.json()?;
        }
        Ok(())
    });
}

#[test]
fn a_signing_key_is_replaced_without_a_failed_sign_in() {
    with_wiki(async |app| {
        allow_offline(&app).await;
        let old = app.sign_in(&mut app.at.web_tab(), &OFFLINE).await?;
        let body = SigningKeySpec { purpose: SigningPurpose::Tokens };
        let new = app.at.perform(api::AddSigningKey { body }).await.done().id;
        // The application fetches the keys now, and never again.
        let cached = app.keys().await?;
        let waiting = app.sign_in(&mut app.at.web_tab(), &[]).await?;
        assert_eq!(verify(&waiting.id, &cached)?.0, old.key_id);

        app.at.pass(days(2) + minutes(1)).await;
        let (mut tab, hint) = (app.at.web_tab(), [("id_token_hint", old.id.as_str())]);
        let after = app.sign_in(&mut tab, &hint).await?;
        let refreshed = app.tokens(app.refresh(&old.refresh).await).await?;
        assert_eq!(verify(&after.id, &cached)?.0, new);
        assert_eq!(verify(&refreshed.id, &cached)?.0, new);
        verify(&old.id, &app.keys().await?)?;

        app.at.perform(api::RemoveSigningKey { id: old.key_id.clone() }).await.done();
        assert!(verify(&old.id, &app.keys().await?).is_err());
        app.gets_error(&mut tab, &hint, "invalid_request").await?;
        app.sign_in_silently(&mut tab, &SILENT).await.map(drop)
    });
}
