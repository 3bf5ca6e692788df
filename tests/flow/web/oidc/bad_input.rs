//! Each mistake is refused as its specification says, and the administrator can read why.

use std::time::Duration;

use anyhow::ensure;
use watchword_api::OidcClientChange;

use super::application::{
    CALLBACK, GOODBYE, PKCE, Pairs, SILENT, VERIFIER, sign_out, unsigned, with_wiki,
};
use crate::harness::texts;

#[test]
fn a_browser_returns_only_to_a_registered_address() {
    with_wiki(async |app| {
        for address in [
            "",
            "http://wiki.example.org/callback",
            "https://WIKI.example.org/callback",
            "https://wiki.example.org:8443/callback",
            "https://wiki.example.org/callback?a=b",
            "https://wiki.example.org/callback#a",
            "https://wiki.example.org/callback/../other",
            "https://wiki.example.org.example.com/callback",
            GOODBYE,
            "https://wiki.example.org/callback/",
        ] {
            app.gets_error_page(&[("redirect_uri", address), SILENT[0]]).await?;
        }
        let both = format!("Received: \"{CALLBACK}/\". Closest match: \"{CALLBACK}\"");
        app.administrator_reads(&both).await?;
        app.gets_error_page(&[("redirect_uri", CALLBACK), ("redirect_uri", GOODBYE)]).await?;
        app.administrator_reads("duplicate redirect_uri").await?;
        app.gets_error_page(&[("client_id", "Wiki")]).await?;
        app.administrator_reads("the client ID \"Wiki\"").await?;

        // The address is removed while somebody signs in.
        let mut tab = app.at.web_tab();
        app.send(&mut tab, &[]).await;
        let redirect_uris = texts(&["https://wiki.example.org/new"]);
        app.edit(OidcClientChange { redirect_uris, ..OidcClientChange::default() }).await;
        app.answer_pages(&mut tab).await;
        tab.assert_says("a request that we cannot accept");
        Ok(())
    });
}

#[test]
fn a_mistake_in_a_request_goes_back_to_the_application() {
    with_wiki(async |app| {
        let (long, mut tab) = ("n".repeat(513), app.at.web_tab());
        let unknown_acr = r#"{"id_token":{"acr":{"essential":true,"value":"gold"}}}"#;
        let mistakes: [(Pairs<'_>, &str, &str); 13] = [
            (
                &[("response_type", "id_token")],
                "unsupported_response_type",
                "Only the authorization code flow",
            ),
            (
                &[("response_type", "code token")],
                "unsupported_response_type",
                "Only the authorization code flow",
            ),
            (&[("response_mode", "fragment")], "invalid_request", "query or form_post"),
            (&[("scope", "profile")], "invalid_scope", "openid scope is missing"),
            (&[("scope", "openid"), ("scope", "email")], "invalid_request", "duplicate scope"),
            (&[("prompt", "none login")], "invalid_request", "prompt=none"),
            (&[("max_age", "-1")], "invalid_request", "max_age"),
            (&[("claims", "[")], "invalid_request", "must be a JSON object"),
            (&[("claims", unknown_acr)], "unmet_authentication_requirements", "unsupported acr"),
            (&[("nonce", &long)], "invalid_request", "nonce is 513 bytes"),
            (&PKCE[..1], "invalid_request", "PKCE method to S256"),
            (&[PKCE[0], ("code_challenge_method", "plain")], "invalid_request", "to S256"),
            (&[("code_challenge", "short"), PKCE[1]], "invalid_request", "SHA-256 hash"),
        ];
        for (changes, error, why) in mistakes {
            app.gets_error(&mut tab, changes, error).await?;
            app.administrator_reads(why).await?;
        }
        let phone = app.another("phone", |oidc| oidc.public = Some(true)).await;
        phone.gets_error(&mut tab, &[], "invalid_request").await?;
        phone.administrator_reads("must use PKCE").await?;
        app.gets_error_page(&[("state", &"s".repeat(2_501))]).await?;
        app.administrator_reads("state is 2501 bytes").await
    });
}

#[test]
fn a_code_counts_once_and_only_with_all_that_belongs_to_it() {
    with_wiki(async |app| {
        let (other, mut tab) = (app.another("other", |_| {}).await, app.at.web_tab());
        let (mut guessing, mut without) = (app.clone(), app.clone());
        (guessing.secret, without.secret) = (other.secret.clone(), None);
        let (code, wrong) = (app.code(&mut tab, &PKCE).await?, "v".repeat(43));
        let try_wrongly = async || {
            let refused = guessing.redeem(&code, &[VERIFIER]).await;
            refused.is_error(401, "invalid_client")?;
            ensure!(refused.header("www-authenticate").starts_with("Basic "), "{refused:?}");
            app.administrator_reads("The client secret is invalid").await?;
            without.redeem(&code, &[VERIFIER]).await.is_error(400, "invalid_client")?;
            other.redeem(&code, &[VERIFIER]).await.is_error(400, "invalid_grant")?;
            other.administrator_reads("issued to a different application").await?;
            let mistakes: [(Pairs<'_>, &str); 4] = [
                (&[], "has no code_verifier"),
                (&[("code_verifier", &wrong)], "does not match the code_challenge"),
                (&[VERIFIER, ("redirect_uri", GOODBYE)], GOODBYE),
                (&[VERIFIER, ("code", &code[1..])], "code is invalid"),
            ];
            for (changes, why) in mistakes {
                app.redeem(&code, changes).await.is_error(400, "invalid_grant")?;
                app.administrator_reads(why).await?;
            }
            anyhow::Ok(())
        };

        // Neither before nor after its use does a failed check spoil anything.
        let entries = app.at.entries();
        try_wrongly().await?;
        assert_eq!(app.at.entries(), entries);
        let tokens = app.tokens(app.redeem(&code, &[VERIFIER]).await).await?;
        try_wrongly().await?;
        app.user_info(&tokens.access).await.json()?;

        app.redeem(&code, &[VERIFIER]).await.is_error(400, "invalid_grant")?;
        app.administrator_reads("The authorization code was already redeemed").await?;
        app.refresh(&tokens.refresh).await.is_error(400, "invalid_grant")?;

        let code = app.code(&mut tab, &[]).await?;
        app.redeem(&code, &[VERIFIER]).await.is_error(400, "invalid_grant")?;
        app.administrator_reads("the authorization request had no code_challenge").await?;
        app.redeem(&code, &[("redirect_uri", "")]).await.is_error(400, "invalid_grant")?;
        app.redeem(&code, &[("client_secret", "both")]).await.is_error(400, "invalid_request")?;
        let password = [("grant_type", "password")];
        app.redeem(&code, &password).await.is_error(400, "unsupported_grant_type")?;
        app.at.pass(Duration::from_secs(61)).await;
        app.redeem(&code, &[]).await.is_error(400, "invalid_grant")?;
        app.administrator_reads("more than one minute old").await
    });
}

#[test]
fn an_old_refresh_token_ends_its_successor_after_the_grace_period() {
    with_wiki(async |app| {
        let first = app.sign_in(&mut app.at.web_tab(), &[]).await?;
        let second = app.tokens(app.refresh(&first.refresh).await).await?;
        app.user_info(&first.access).await.is_error(401, "invalid_token")?;
        // No token does the work of another.
        app.refresh(&second.access).await.is_error(400, "invalid_grant")?;
        app.user_info(&second.refresh).await.is_error(401, "invalid_token")?;
        app.user_info(&second.id).await.is_error(401, "invalid_token")?;
        app.user_info(&second.access).await.json()?;

        app.at.pass(Duration::from_secs(11)).await;
        app.refresh(&first.refresh).await.is_error(400, "invalid_grant")?;
        app.administrator_reads("The refresh token was already used").await?;
        app.user_info(&second.access).await.is_error(401, "invalid_token")?;
        app.refresh(&second.refresh).await.is_error(400, "invalid_grant")
    });
}

#[test]
fn a_hint_counts_only_with_our_signature_and_our_issuer() {
    with_wiki(async |app| {
        let mut tab = app.at.web_tab();
        let tokens = app.sign_in(&mut tab, &[]).await?;
        let later = app.sign_in(&mut tab, &[("nonce", "another")]).await?;
        let signed = tokens.id.rsplit_once('.').expect("a token").0;
        let mixed = format!("{signed}.{}", later.id.rsplit_once('.').expect("a token").1);
        app.at.set("app.url", "https://other.example.org").await;
        let of_other = app.refresh(&later.refresh).await.json()?["id_token"].take();
        app.at.set("app.url", "https://mfa.example.org").await;
        for (hint, why) in [
            (unsigned(&tokens.claims), "not RS256"),
            (mixed, "its signature is invalid"),
            (of_other.as_str().expect("a token").to_owned(), "its issuer does not match"),
            ("<b>".to_owned(), "not a valid JSON Web Token"),
        ] {
            app.gets_error(&mut tab, &[("id_token_hint", &hint)], "invalid_request").await?;
            app.administrator_reads(why).await?;
        }
        Ok(())
    });
}

#[test]
fn two_people_in_one_browser_never_get_or_end_each_others_sign_in() {
    with_wiki(async |app| {
        let (for_alice, mut tab) = (app.for_new_user("alice").await, app.at.web_tab());
        let jo = app.sign_in(&mut tab, &[]).await?;
        let unused = app.code(&mut tab, &[]).await?;
        let alice = for_alice.sign_in(&mut tab, &[("prompt", "select_account")]).await?;
        assert_ne!(alice.claims["sub"], jo.claims["sub"]);
        assert_ne!(alice.claims["sid"], jo.claims["sid"]);
        app.redeem(&unused, &[]).await.is_error(400, "invalid_grant")?;

        let hint = ("id_token_hint", jo.id.as_str());
        let claims = format!(r#"{{"id_token":{{"sub":{{"value":{}}}}}}}"#, jo.claims["sub"]);
        for names_jo in [hint, ("claims", claims.as_str())] {
            app.gets_error(&mut tab, &[names_jo, SILENT[0]], "login_required").await?;
        }
        sign_out(&mut tab, &[hint, ("post_logout_redirect_uri", GOODBYE)]).await;
        tab.assert_says("Do you want to sign out? Account: alice");
        assert_eq!(
            app.sign_in_silently(&mut tab, &SILENT).await?.claims["sub"],
            alice.claims["sub"]
        );

        app.send(&mut tab, &[hint]).await;
        for_alice.answer_pages(&mut tab).await;
        tab.assert_says("The application has asked for a different account.");
        tab.press("Back to the application", &[]).await;
        ensure!(app.received(&tab)?.contains_key("error"));
        assert_eq!(app.sign_in(&mut tab, &[hint]).await?.claims["sub"], jo.claims["sub"]);
        Ok(())
    });
}

#[test]
fn markup_in_a_name_or_a_parameter_stays_text() {
    with_wiki(async |mut app| {
        let (markup, mut tab) = ("\"><script>alert(1)</script>", app.at.web_tab());
        app.wants_form = true;
        app.send(&mut tab, &[("login_hint", markup), ("state", markup)]).await;
        let shown = tab.page.all("input").into_iter().find(|it| it.get("name") == "username");
        assert_eq!(shown.expect("a field").get("value"), markup);
        app.answer_pages(&mut tab).await;
        assert_eq!(tab.departure().fields["state"], markup);
        assert!(!tab.page.0.contains("<script>alert"), "{}", tab.page.0);

        let back = ("post_logout_redirect_uri", GOODBYE);
        sign_out(&mut tab, &[("client_id", "wiki"), back, ("state", markup)]).await;
        assert!(!tab.page.0.contains("<script>alert"), "{}", tab.page.0);
        tab.press("Sign out", &[]).await;
        assert_eq!(tab.departure().fields["state"], markup);
        Ok(())
    });
}
