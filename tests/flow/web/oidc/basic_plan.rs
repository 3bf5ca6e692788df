//! The Foundation's plans Basic OP and Form Post OP.
//!
//! What they only warn about is a failure here, with two exceptions: `scope-profile` warns unless UserInfo
//! has every standard claim of the scope, and `scope-email` if the ID token has the address, too. They skip
//! `scope-address`, `scope-phone` and `scope-all`, because discovery lacks those scopes. Here, such a scope
//! must be ignored.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};
use watchword_api::OidcClientChange;

use super::application::{
    Application, CALLBACK, ISSUER, PKCE, Pairs, SILENT, STATE, Tokens, encoded, unsigned,
};
use super::plan::Plan;
use crate::harness::flow;

const ELSEWHERE: &str = "https://wiki.example.org/callback/unregistered";

#[test]
fn the_basic_plan_passes() {
    flow(async |at| run(Application::wiki(&at).await).await);
}

#[test]
#[ignore = "slow"]
fn the_form_post_plan_passes() {
    flow(async |at| {
        let mut app = Application::wiki(&at).await;
        app.wants_form = true;
        run(app).await;
    });
}

async fn run(app: Application) {
    let (app, mut plan) = (&app, Plan::default());
    plan.test("server", server(app)).await;
    plan.test("server-client-secret-post", secret_in_body(app)).await;
    let succeeding: [(&str, Pairs<'_>); 9] = [
        ("ensure-request-without-nonce-succeeds-for-code-flow", &[("nonce", "")]),
        ("ensure-request-with-valid-pkce-succeeds", &PKCE),
        ("ensure-request-with-unknown-parameter-succeeds", &[("extra", "foobar")]),
        ("display-page", &[("display", "page")]),
        ("display-popup", &[("display", "popup")]),
        ("login-hint", &[("login_hint", "buffy@mfa.example.org")]),
        ("ui-locales", &[("ui_locales", "se")]),
        ("claims-locales", &[("claims_locales", "se")]),
        // Each ID token is checked for RS256, a `kid` and its signature.
        ("idtoken-signature", &[]),
    ];
    for (name, changes) in succeeding {
        plan.test(name, async { sign_in(app, changes).await.map(drop) }).await;
    }
    plan.test("idtoken-unsigned", never_unsigned(app)).await;
    plan.test("alternate-happy-flow", other_order(app)).await;
    plan.test("ensure-post-request-succeeds", posted(app)).await;
    plan.test("ensure-request-with-acr-values-succeeds", acr_values(app)).await;
    claims(app, &mut plan).await;
    sessions(app, &mut plan).await;
    refusals(app, &mut plan).await;
    plan.test("refresh-token", refresh(app)).await;
    plan.finish(38);
}

async fn claims(app: &Application, plan: &mut Plan) {
    plan.test("userinfo-get", user_info(app, "GET", false)).await;
    plan.test("userinfo-post-header", user_info(app, "POST", false)).await;
    plan.test("userinfo-post-body", user_info(app, "POST", true)).await;
    let profile = json!({"name": "Jo Example", "preferred_username": "jo"});
    let email = json!({"email": "jo@example.org", "email_verified": true});
    let all = json!({
        "name": "Jo Example", "preferred_username": "jo", "email": "jo@example.org",
        "email_verified": true,
    });
    for (name, change, expected) in [
        ("scope-profile", ("scope", "openid profile"), profile.clone()),
        ("scope-email", ("scope", "openid email"), email),
        ("scope-address", ("scope", "openid address"), json!({})),
        ("scope-phone", ("scope", "openid phone"), json!({})),
        ("scope-all", ("scope", "openid address email phone profile"), all),
        ("claims-essential", ("claims", r#"{"userinfo":{"name":{"essential":true}}}"#), profile),
    ] {
        plan.test(name, opens(app, change, expected)).await;
    }
}

async fn sessions(app: &Application, plan: &mut Plan) {
    plan.test("prompt-login", asks_again(app, ("prompt", "login"))).await;
    plan.test("max-age-1", asks_again(app, ("max_age", "1"))).await;
    let mut new = app.at.web_tab();
    plan.test("prompt-none-not-logged-in", app.gets_error(&mut new, &SILENT, "login_required"))
        .await;
    plan.test("prompt-none-logged-in", asks_nothing(app, SILENT[0], false)).await;
    plan.test("max-age-10000", asks_nothing(app, ("max_age", "10000"), false)).await;
    plan.test("id-token-hint", asks_nothing(app, SILENT[0], true)).await;
}

async fn refusals(app: &Application, plan: &mut Plan) {
    let object = unsigned(&json!({"redirect_uri": CALLBACK, "state": STATE, "scope": "openid"}));
    for (name, change, error) in [
        ("response-type-missing", ("response_type", ""), "invalid_request"),
        (
            "unsigned-request-object-supported-correctly-or-rejected-as-unsupported",
            ("request", object.as_str()),
            "request_not_supported",
        ),
        (
            "request-uri-unsigned-supported-correctly-or-rejected-as-unsupported",
            ("request_uri", "https://wiki.example.org/request"),
            "request_uri_not_supported",
        ),
    ] {
        plan.test(name, app.gets_error(&mut app.at.web_tab(), &[change], error)).await;
    }
    let changes = [("redirect_uri", ELSEWHERE), ("request", object.as_str())];
    plan.test("ensure-registered-redirect-uri", app.gets_error_page(&changes[..1])).await;
    plan.test("ensure-request-object-with-redirect-uri", app.gets_error_page(&changes)).await;
    plan.test("codereuse", code_reuse(app, 0)).await;
    plan.test("codereuse-30seconds", code_reuse(app, 30)).await;
}

/// Signs in with a new browser.
async fn sign_in(app: &Application, changes: Pairs<'_>) -> Result<Tokens> {
    app.sign_in(&mut app.at.web_tab(), changes).await
}

async fn discovery(app: &Application) -> Result<Value> {
    app.call("GET", "/.well-known/openid-configuration", &[], &[]).await.json()
}

async fn server(app: &Application) -> Result<()> {
    let code = app.code(&mut app.at.web_tab(), &[]).await?;
    ensure!(code.len() >= 32, "the code is short: {code}");
    let tokens = app.tokens(app.redeem(&code, &[]).await).await?;
    let mut names: Vec<_> = tokens.claims.as_object().context("claims")?.keys().cloned().collect();
    names.sort();
    ensure!(names.join(" ") == "acr amr aud auth_time exp iat iss nonce sid sub", "{names:?}");
    let told = app.user_info(&tokens.access).await.json()?;
    ensure!(told == json!({"sub": tokens.claims["sub"]}), "{told}");
    Ok(())
}

async fn secret_in_body(app: &Application) -> Result<()> {
    let code = app.code(&mut app.at.web_tab(), &[]).await?;
    let mut in_body = app.clone();
    let secret = in_body.secret.take().context("a secret")?;
    app.tokens(in_body.redeem(&code, &[("client_secret", &secret)]).await).await.map(drop)
}

/// The suite skips this test for a provider that does not offer `none`.
async fn never_unsigned(app: &Application) -> Result<()> {
    let offered = &discovery(app).await?["id_token_signing_alg_values_supported"];
    ensure!(*offered == json!(["RS256"]), "{offered}");
    Ok(())
}

async fn other_order(app: &Application) -> Result<()> {
    let (mut tab, mut parameters) =
        (app.at.web_tab(), app.parameters(&[("scope", "email openid")]));
    parameters.reverse();
    tab.open(&format!("{ISSUER}/oidc/authorize?{}", encoded(&parameters))).await;
    app.answer_pages(&mut tab).await;
    let tokens = app.finish(&tab, &[]).await?;
    ensure!(tokens.scope == "openid email", "{tokens:?}");
    Ok(())
}

/// The second form comes without cookies, and finds the session all the same.
async fn posted(app: &Application) -> Result<()> {
    let (mut tab, address) = (app.at.web_tab(), format!("{ISSUER}/oidc/authorize"));
    tab.post_from_elsewhere(&address, &app.parameters(&[])).await;
    app.answer_pages(&mut tab).await;
    app.finish(&tab, &[]).await?;
    tab.post_from_elsewhere(&address, &app.parameters(&SILENT)).await;
    app.finish(&tab, &[]).await.map(drop)
}

async fn acr_values(app: &Application) -> Result<()> {
    let offered: Vec<String> =
        serde_json::from_value(discovery(app).await?["acr_values_supported"].take())?;
    let tokens = sign_in(app, &[("acr_values", &offered.join(" "))]).await?;
    ensure!(offered.iter().any(|acr| tokens.claims["acr"] == acr.as_str()), "{tokens:?}");
    Ok(())
}

async fn user_info(app: &Application, method: &str, is_in_body: bool) -> Result<()> {
    let tokens = sign_in(app, &[]).await?;
    let bearer = format!("Bearer {}", tokens.access);
    let told = match is_in_body {
        true => app.call(method, "/oidc/userinfo", &[], &[("access_token", &tokens.access)]).await,
        false => app.call(method, "/oidc/userinfo", &[("authorization", &bearer)], &[]).await,
    };
    let told = told.json()?;
    ensure!(told["sub"] == tokens.claims["sub"], "{told}");
    Ok(())
}

/// The claims are in UserInfo, and in the ID token, too.
async fn opens(app: &Application, change: (&str, &str), mut expected: Value) -> Result<()> {
    let tokens = sign_in(app, &[change]).await?;
    expected["sub"] = tokens.claims["sub"].clone();
    let told = app.user_info(&tokens.access).await.json()?;
    ensure!(told == expected, "{told}");
    ensure!(["name", "email"].iter().all(|it| tokens.claims[it] == told[it]), "{tokens:?}");
    Ok(())
}

async fn asks_again(app: &Application, change: (&str, &str)) -> Result<()> {
    let mut tab = app.at.web_tab();
    let first = app.sign_in(&mut tab, &[]).await?.claims;
    app.at.wait(Duration::from_secs(2)).await;
    app.send(&mut tab, &[change]).await;
    ensure!(tab.left_for.is_none() && tab.page.0.contains("name=\"password\""), "it has not asked");
    app.answer_pages(&mut tab).await;
    let second = app.finish(&tab, &[]).await?.claims;
    ensure!(second["auth_time"].as_u64() > first["auth_time"].as_u64(), "{first} {second}");
    Ok(())
}

async fn asks_nothing(app: &Application, change: (&str, &str), has_hint: bool) -> Result<()> {
    let mut tab = app.at.web_tab();
    let first = app.sign_in(&mut tab, &[("max_age", "15000")]).await?;
    app.at.wait(Duration::from_secs(2)).await;
    let hint = ("id_token_hint", if has_hint { first.id.as_str() } else { "" });
    let second = app.sign_in_silently(&mut tab, &[change, hint]).await?;
    let is_same =
        ["sub", "auth_time", "sid"].iter().all(|it| first.claims[it] == second.claims[it]);
    ensure!(is_same, "{first:?} {second:?}");
    Ok(())
}

async fn code_reuse(app: &Application, seconds: u64) -> Result<()> {
    let code = app.code(&mut app.at.web_tab(), &[]).await?;
    let tokens = app.tokens(app.redeem(&code, &[]).await).await?;
    app.at.pass(Duration::from_secs(seconds)).await;
    app.user_info(&tokens.access).await.json()?;
    app.redeem(&code, &[]).await.is_error(400, "invalid_grant")?;
    app.user_info(&tokens.access).await.is_error(401, "invalid_token")
}

async fn refresh(app: &Application) -> Result<()> {
    let other = app.another("second", |_| {}).await;
    app.edit(OidcClientChange { offline_seconds: Some(3_600), ..OidcClientChange::default() })
        .await;
    let first = sign_in(app, &[("scope", "openid offline_access"), ("prompt", "consent")]).await?;
    app.at.wait(Duration::from_secs(1)).await;
    other.refresh(&first.refresh).await.is_error(400, "invalid_grant")?;
    let form = [
        ("grant_type", "refresh_token"),
        ("refresh_token", first.refresh.as_str()),
        ("scope", "openid offline_access"),
    ];
    let second = app.tokens(app.post("/oidc/token", &form).await).await?;
    let is_same =
        ["sub", "auth_time", "acr"].iter().all(|it| first.claims[it] == second.claims[it]);
    let is_new = second.claims["iat"] != first.claims["iat"] && second.access != first.access;
    ensure!(is_same && is_new && second.claims["nonce"].is_null(), "{first:?} {second:?}");
    app.user_info(&second.access).await.json().map(drop)
}
