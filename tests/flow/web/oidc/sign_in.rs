//! What an application can ask of a sign-in, and what it is told about it.

use std::collections::BTreeMap;

use serde_json::json;
use watchword_api::{OidcClientChange, SignIn};

use super::application::{
    CALLBACK, GOODBYE, ISSUER, PASSWORD, PKCE, SILENT, STATE, VERIFIER, sign_out, with_wiki,
};
use crate::harness::authenticator::Authenticator;
use crate::harness::{Outcome as _, WebTab, days, text, texts};

const ONE: &str = "urn:watchword:acr:1fa";
const TWO: &str = "urn:watchword:acr:2fa";

#[test]
fn acr_and_amr_name_only_what_was_shown() {
    with_wiki(async |app| {
        let trusting =
            app.at.edit_client("wiki", |it| it.trusted_networks = texts(&["192.0.2.0/24"]));
        trusting.await.done();
        let mut tab = app.at.web_tab();
        let claims = app.sign_in(&mut tab, &[]).await?.claims;
        assert_eq!((&claims["acr"], &claims["amr"]), (&json!(ONE), &json!(["pwd"])));

        // The application asks for more than the trusted network gives.
        let two = ("acr_values", TWO);
        app.gets_error(&mut tab, &[two, SILENT[0]], "login_required").await?;
        app.send(&mut tab, &[two]).await;
        tab.assert_says("needs a second step");
        app.answer_pages(&mut tab).await;
        let raised = app.finish(&tab, &[]).await?.claims;
        assert_eq!((&raised["acr"], &raised["amr"]), (&json!(TWO), &json!(["pwd", "otp", "mfa"])));
        assert_eq!(raised["sid"], claims["sid"]);
        assert_eq!(
            app.sign_in_silently(&mut tab, &[("acr_values", ONE)]).await?.claims["acr"],
            ONE
        );

        // This policy asks for no second factor, whatever the application wants.
        app.at.edit_client("wiki", |it| it.second_factor = text("none")).await.done();
        let mut tab = app.at.web_tab();
        assert_eq!(app.sign_in(&mut tab, &[two]).await?.claims["acr"], ONE);
        let essential = json!({"id_token": {"acr": {"essential": true, "values": [TWO]}}});
        let essential = essential.to_string();
        let error = "unmet_authentication_requirements";
        app.gets_error(&mut tab, &[("claims", &essential)], error).await?;
        app.administrator_reads("requires MFA").await
    });
}

async fn show(key: &Authenticator<'_>, tab: &mut WebTab) {
    let form = tab.page.all("form").into_iter().find(|it| it.has("data-passkey"));
    let form = form.expect("it asks for a passkey");
    let signed = key.sign(&form.get("data-passkey"));
    let fields = [
        ("credential", signed.credential.as_str()),
        ("client_data", signed.client_data.as_str()),
        ("authenticator_data", signed.authenticator_data.as_str()),
        ("signature", signed.signature.as_str()),
    ];
    tab.post(&form.get("action"), &fields).await;
}

#[test]
fn acr_is_phishing_resistant_only_after_a_passkey_and_only_if_that_is_wanted() {
    with_wiki(async |app| {
        let signal = |oidc: &mut OidcClientChange| oidc.phishing_resistant_signal = Some(true);
        let (vault, mut tab) = (app.another("vault", signal).await, app.at.web_tab());
        let essential = ("claims", r#"{"id_token":{"acr":{"essential":true,"value":"phr"}}}"#);
        let preferred = ("acr_values", "phr");
        assert_eq!(vault.sign_in(&mut tab, &[]).await?.claims["acr"], TWO);
        assert_eq!(vault.sign_in(&mut tab, &[preferred]).await?.claims["acr"], TWO);
        vault.gets_error(&mut tab, &[essential], "unmet_authentication_requirements").await?;
        vault.administrator_reads("did not use a passkey").await?;

        let (key, mut tab) = (Authenticator::device_bound(1), app.at.web_tab());
        app.at.user("ann").with_password(PASSWORD).await;
        let (username, password) = ("ann".into(), text(PASSWORD));
        let at_portal = SignIn { username, password, portal: true, ..SignIn::default() };
        app.at.open_enrolment().await;
        key.enrol(&app.at, &app.at.sign_in(at_portal).await).await;
        // A phished password could have enrolled it, so it proves nothing until it has waited.
        let mut early = app.at.web_tab();
        vault.send(&mut early, &[]).await;
        early.type_password("ann", PASSWORD).await;
        show(&key, &mut early).await;
        assert_eq!(vault.finish(&early, &[]).await?.claims["acr"], TWO);
        app.at.pass(days(2)).await;

        app.send(&mut tab, &[]).await;
        tab.type_password("ann", PASSWORD).await;
        show(&key, &mut tab).await;
        assert_eq!(app.finish(&tab, &[]).await?.claims["acr"], TWO);
        assert_eq!(app.sign_in_silently(&mut tab, &[preferred]).await?.claims["acr"], TWO);
        for asks in [preferred, essential] {
            assert_eq!(vault.sign_in_silently(&mut tab, &[asks]).await?.claims["acr"], "phr");
        }
        let two = [("acr_values", TWO)];
        assert_eq!(vault.sign_in_silently(&mut tab, &two).await?.claims["acr"], TWO);
        let first = vault.sign_in_silently(&mut tab, &[]).await?;
        let second = vault.tokens(vault.refresh(&first.refresh).await).await?;
        assert_eq!(json!([first.claims["acr"], second.claims["acr"]]), json!(["phr", "phr"]));
        Ok(())
    });
}

#[test]
fn the_subject_outlasts_a_new_name_and_never_goes_to_a_namesake() {
    with_wiki(async |app| {
        let tokens =
            app.sign_in(&mut app.at.web_tab(), &[("scope", "openid profile groups")]).await?;
        let (sub, name) = (app.at.view("jo").await.id, "李 <b>&\"مريم\" Ёж 🦊");
        let renamed = app.at.edit_user("jo", |edit| {
            (edit.username, edit.full_name) = (text("jo.new"), text(name));
        });
        renamed.await.done();
        let expected =
            json!({"sub": sub, "name": name, "preferred_username": "jo.new", "groups": ["staff"]});
        assert_eq!(app.user_info(&tokens.access).await.json()?, expected);

        let namesake = app.for_new_user("jo").await;
        let tokens = namesake.sign_in(&mut app.at.web_tab(), &[("scope", "openid email")]).await?;
        assert_ne!(tokens.claims["sub"], sub);
        // This user has no address.
        let told = app.user_info(&tokens.access).await.json()?;
        assert_eq!(told, json!({"sub": tokens.claims["sub"]}));
        Ok(())
    });
}

#[test]
fn the_id_token_has_the_claims_of_default_scopes_and_those_that_are_asked_for() {
    with_wiki(async |app| {
        let default_scopes = texts(&["groups"]);
        app.edit(OidcClientChange { default_scopes, ..OidcClientChange::default() }).await;
        let asked = [("claims", r#"{"id_token":{"email":null}}"#)];
        let tokens = app.sign_in(&mut app.at.web_tab(), &asked).await?;
        assert_eq!(tokens.scope, "openid groups");
        let told = ["groups", "email", "name"].map(|name| tokens.claims[name].clone());
        assert_eq!(told, [json!(["staff"]), json!("jo@example.org"), json!(null)]);
        Ok(())
    });
}

#[test]
fn a_program_on_the_users_computer_needs_no_secret_and_chooses_its_port() {
    with_wiki(async |app| {
        let program = app.another("program", |oidc| {
            oidc.public = Some(true);
            oidc.redirect_uris = texts(&["http://127.0.0.1/back?from=us"]);
        });
        let (program, mut tab) = (program.await, app.at.web_tab());
        let back = ("redirect_uri", "http://127.0.0.1:50123/back?from=us");
        program.send(&mut tab, &[back, PKCE[0], PKCE[1]]).await;
        program.answer_pages(&mut tab).await;
        let left = tab.departure();
        assert!(left.url.starts_with("http://127.0.0.1:50123/back?from=us&code="), "{left:?}");
        let answer = program.redeem(&left.fields["code"], &[back, VERIFIER]).await;
        assert_eq!(answer.header("access-control-allow-origin"), "*");
        let tokens = program.tokens(answer).await?;
        program.tokens(program.refresh(&tokens.refresh).await).await?;
        for address in ["http://localhost:50123/back?from=us", "http://127.0.0.1:50123/back"] {
            program.gets_error_page(&[("redirect_uri", address), PKCE[0], PKCE[1]]).await?;
        }

        // A browser asks before a script sends a token. Scripts can read no page.
        let asked = app.call("OPTIONS", "/oidc/userinfo", &[], &[]).await;
        assert_eq!((asked.status, asked.header("access-control-allow-origin")), (204, "*"));
        assert!(asked.header("access-control-allow-headers").contains("authorization"));
        assert_eq!(asked.header("access-control-allow-credentials"), "");
        let page = app.call("GET", "/oidc/authorize", &[], &[]).await;
        assert_eq!(page.header("access-control-allow-origin"), "");
        Ok(())
    });
}

#[test]
fn a_script_in_a_page_gets_its_answers_in_the_fragment() {
    with_wiki(async |app| {
        let script = app.another("script", |oidc| oidc.public = Some(true)).await;
        let (mut tab, mode) = (app.at.web_tab(), ("response_mode", "fragment"));
        let received = |tab: &WebTab| {
            let url = tab.departure().url;
            let (address, fragment) = url.split_once('#').expect("a fragment");
            let fields: BTreeMap<String, String> =
                serde_urlencoded::from_str(fragment).expect("fields");
            assert_eq!([address, &*fields["state"], &*fields["iss"]], [CALLBACK, STATE, ISSUER]);
            fields
        };
        script.send(&mut tab, &[mode, PKCE[0], PKCE[1], SILENT[0]]).await;
        assert_eq!(received(&tab)["error"], "login_required");

        // The second time, the session is enough.
        for _ in 0..2 {
            script.send(&mut tab, &[mode, PKCE[0], PKCE[1]]).await;
            script.answer_pages(&mut tab).await;
            let fields = received(&tab);
            script.tokens(script.redeem(&fields["code"], &[VERIFIER]).await).await?;
        }
        Ok(())
    });
}

#[test]
fn the_pages_speak_the_applications_language_and_keep_its_longest_request() {
    with_wiki(async |app| {
        let mut tab = app.at.web_tab();
        app.send(&mut tab, &[("ui_locales", "se DE-AT fr")]).await;
        assert!(tab.page.0.contains("<html lang=\"de\">"), "{}", tab.page.0);

        let address = format!("https://wiki.example.org/{}", "a".repeat(999));
        let redirect_uris = texts(&[&address]);
        app.edit(OidcClientChange { redirect_uris, ..OidcClientChange::default() }).await;
        let [state, nonce, name] = [2_500, 512, 256].map(|bytes| "x".repeat(bytes));
        let longest = [
            ("redirect_uri", address.as_str()),
            ("state", state.as_str()),
            ("nonce", nonce.as_str()),
            ("login_hint", name.as_str()),
            ("scope", "openid profile email groups"),
            PKCE[0],
            PKCE[1],
        ];
        app.send(&mut tab, &longest).await;
        app.answer_pages(&mut tab).await;
        let back = tab.departure().fields;
        assert_eq!(back["state"], state);
        let tokens = app.tokens(app.redeem(&back["code"], &[longest[0], VERIFIER]).await).await?;
        assert_eq!(tokens.claims["nonce"], nonce);
        Ok(())
    });
}

#[test]
fn somebody_outside_the_groups_gets_no_code() {
    with_wiki(async |app| {
        app.at.groups(&["finance"]).await;
        let (closed, mut tab) = (app.another("closed", |_| {}).await, app.at.web_tab());
        app.at.edit_client("closed", |it| it.groups = texts(&["finance"])).await.done();
        app.sign_in(&mut tab, &[]).await?;
        closed.gets_error(&mut tab, &SILENT, "access_denied").await?;
        closed.send(&mut tab, &[]).await;
        tab.press("Back to the application", &[]).await;
        assert_eq!(closed.received(&tab)?["error"], "access_denied");
        Ok(())
    });
}

#[test]
fn a_form_of_the_application_signs_out_and_a_form_of_another_site_does_not() {
    with_wiki(async |app| {
        let (mut tab, back) = (app.at.web_tab(), ("post_logout_redirect_uri", GOODBYE));
        app.another("other", |_| {}).await;
        let tokens = app.sign_in(&mut tab, &[]).await?;
        let hint = ("id_token_hint", tokens.id.as_str());
        tab.post_from_elsewhere(&format!("{ISSUER}/oidc/sign-out"), &[]).await;
        assert_eq!(tab.status, 403);
        sign_out(&mut tab, &[hint, back, ("client_id", "other")]).await;
        tab.assert_says("Do you want to sign out?");
        sign_out(&mut tab, &[hint, ("post_logout_redirect_uri", "https://wiki.example.org/")])
            .await;
        let both = format!("Received: \"https://wiki.example.org/\". Closest match: \"{GOODBYE}\"");
        app.administrator_reads(&both).await?;
        app.sign_in_silently(&mut tab, &SILENT).await?;

        // The second time, nobody is signed in.
        for _ in 0..2 {
            tab.post_from_elsewhere(&format!("{ISSUER}/oidc/logout"), &[hint, back]).await;
            assert_eq!(tab.departure().url, GOODBYE);
        }
        app.user_info(&tokens.access).await.is_error(401, "invalid_token")
    });
}
