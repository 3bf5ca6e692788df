//! The Foundation's plans Config OP and RP-Initiated Logout.

use anyhow::{Context, Result, ensure};
use data_encoding::BASE64URL_NOPAD;
use serde_json::Value;
use watchword_base::clock;
use watchword_keys::signing::{NewSigningKey, RsaSigner};

use super::application::{Application, GOODBYE, ISSUER, SILENT, STATE, Tokens, sign_out, unsigned};
use super::plan::Plan;
use crate::harness::flow;

const RETURN_TO: &str = "post_logout_redirect_uri";

#[test]
fn the_config_plan_passes() {
    flow(async |at| {
        let (app, mut plan) = (Application::wiki(&at).await, Plan::default());
        plan.test("discovery-endpoint-verification", configuration(&app)).await;
        plan.finish(1);
    });
}

#[test]
#[ignore = "slow"]
fn the_logout_plan_passes() {
    flow(async |at| {
        let (app, mut plan) = (Application::wiki(&at).await, Plan::default());
        plan.test("rp-initiated-logout-discovery-endpoint-verification", has_logout(&app)).await;
        let ours: HintOf = |tokens| tokens.id.clone();
        let none: HintOf = |_| String::new();
        let modified: HintOf = |tokens| unsigned(&tokens.claims);
        let bad: HintOf = foreign;
        let with_query = format!("{GOODBYE}?foo=bar");
        for (name, hint, address, state, expected) in [
            ("", ours, GOODBYE, STATE, Expected::Returns),
            ("-no-state", ours, GOODBYE, "", Expected::Returns),
            ("-no-post-logout-redirect-uri", ours, "", STATE, Expected::Stays),
            ("-no-params", none, "", "", Expected::Asks),
            ("-only-state", none, "", STATE, Expected::Asks),
            ("-bad-post-logout-redirect-uri", ours, "https://example.org/", STATE, Expected::Asks),
            (
                "-query-added-to-post-logout-redirect-uri",
                ours,
                with_query.as_str(),
                STATE,
                Expected::Asks,
            ),
            ("-no-id-token-hint", none, GOODBYE, STATE, Expected::Asks),
            ("-modified-id-token-hint", modified, GOODBYE, STATE, Expected::Asks),
            ("-bad-id-token-hint", bad, GOODBYE, STATE, Expected::Asks),
        ] {
            let test = logout(&app, hint, [(RETURN_TO, address), ("state", state)], expected);
            plan.test(&format!("rp-initiated-logout{name}"), test).await;
        }
        plan.finish(11);
    });
}

async fn discovery(app: &Application) -> Result<Value> {
    // The issuer must not follow the request.
    let host = [("host", "elsewhere.example.org")];
    app.call("GET", "/.well-known/openid-configuration", &host, &[]).await.json()
}

async fn configuration(app: &Application) -> Result<()> {
    let found = discovery(app).await?;
    ensure!(found["issuer"] == ISSUER, "{found}");
    for name in ["authorization_endpoint", "token_endpoint", "userinfo_endpoint", "jwks_uri"] {
        ensure!(found[name].is_string(), "{name} is missing");
    }
    let all = found.as_object().context("an object")?;
    for (name, address) in all.iter().filter(|it| it.0.ends_with("_endpoint") || it.0 == "jwks_uri")
    {
        let path = address.as_str().and_then(|address| address.strip_prefix(ISSUER));
        let answer = app.call("GET", path.context(name.clone())?, &[], &[]).await;
        ensure!(answer.status != 404, "nothing is at {address}");
    }
    let list = |name: &str| serde_json::from_value::<Vec<String>>(found[name].clone());
    for (name, needed) in [
        ("response_types_supported", "code"),
        ("subject_types_supported", "public"),
        ("id_token_signing_alg_values_supported", "RS256"),
        ("grant_types_supported", "authorization_code"),
        ("scopes_supported", "openid"),
        ("claims_supported", "sub"),
        ("code_challenge_methods_supported", "S256"),
        ("ui_locales_supported", "en"),
    ] {
        let values = list(name).context(name)?;
        let is_word =
            |it: &String| it.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
        ensure!(values.iter().any(|it| it == needed) && values.iter().all(is_word), "{values:?}");
    }
    ensure!(found["introspection_endpoint"] == format!("{ISSUER}/oidc/introspect"), "{found}");
    for name in ["backchannel_logout_supported", "backchannel_logout_session_supported"] {
        ensure!(found[name].as_bool() == Some(true), "{name}: {found}");
    }
    // Left out, it would mean yes.
    ensure!(found["request_uri_parameter_supported"].as_bool() == Some(false), "{found}");
    let keys = app.keys().await?;
    ensure!(!keys.is_empty(), "there is no key");
    for key in keys {
        let modulus = BASE64URL_NOPAD.decode(key["n"].as_str().context("n")?.as_bytes())?;
        ensure!(key["kty"] == "RSA" && key["kid"].is_string() && modulus.len() == 256, "{key}");
        ensure!(["d", "p", "q"].iter().all(|private| key[private].is_null()), "{key}");
    }
    Ok(())
}

async fn has_logout(app: &Application) -> Result<()> {
    let found = discovery(app).await?;
    ensure!(found["end_session_endpoint"] == format!("{ISSUER}/oidc/logout"), "{found}");
    Ok(())
}

/// Makes an `id_token_hint`.
type HintOf = fn(&Tokens) -> String;

#[derive(Clone, Copy, PartialEq)]
enum Expected {
    /// The browser is signed out, and returns to the application.
    Returns,
    /// It is signed out, and a page says so.
    Stays,
    /// The same, but only after the user has agreed.
    Asks,
}

async fn logout(
    app: &Application,
    hint: HintOf,
    [address, state]: [(&str, &str); 2],
    expected: Expected,
) -> Result<()> {
    let mut tab = app.at.web_tab();
    let tokens = app.sign_in(&mut tab, &[]).await?;
    let hint = hint(&tokens);
    let mut parameters = vec![("id_token_hint", hint.as_str()), address, state];
    parameters.retain(|(_, value)| !value.is_empty());
    sign_out(&mut tab, &parameters).await;
    if expected == Expected::Asks {
        let page = tab.page.text();
        ensure!(tab.left_for.is_none() && page.contains("Do you want to sign out?"), "{page}");
        app.sign_in_silently(&mut tab.clone(), &SILENT).await?;
        tab.press("Sign out", &[]).await;
    }
    match (expected, &tab.left_for) {
        (Expected::Returns, Some(back)) => {
            let sent = Some(state.1).filter(|state| !state.is_empty());
            ensure!(back.url.split('?').next() == Some(GOODBYE), "{back:?}");
            ensure!(back.fields.get("state").map(String::as_str) == sent, "{back:?}");
            ensure!(back.fields.keys().all(|name| name == "state"), "{back:?}");
        }
        (_, left_for) => {
            let page = tab.page.text();
            ensure!(expected != Expected::Returns && left_for.is_none(), "{left_for:?} {page}");
            ensure!(page.contains("You are signed out"), "{page}");
        }
    }
    app.gets_error(&mut tab, &SILENT, "login_required").await?;
    app.refresh(&tokens.refresh).await.is_error(400, "invalid_grant")
}

/// The same ID token, signed by somebody else.
fn foreign(tokens: &Tokens) -> String {
    let key = NewSigningKey::generate("foreign", clock::now()).expect("a key");
    let (signed, _) = tokens.id.rsplit_once('.').expect("a token");
    let signature = RsaSigner::from_pkcs8(&key.key).and_then(|key| key.sign(signed.as_bytes()));
    format!("{signed}.{}", BASE64URL_NOPAD.encode(&signature.expect("a signature")))
}
