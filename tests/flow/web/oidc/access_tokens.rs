//! Access tokens that an API can check: by their signature, or by introspection.

use anyhow::Result;
use data_encoding::BASE64URL_NOPAD;
use serde_json::{Value, json};
use watchword_api::{self as api, BlockSpec, OidcClientChange, PolicyChange};

use super::application::{Application, ISSUER, PKCE, unsigned, verify, with_wiki};
use crate::harness::{Outcome as _, flow, minutes, text, texts};

const ORDERS: &str = "https://orders.example.org";
const BILLING: &str = "https://billing.example.org";

async fn shop(app: &Application) -> Application {
    app.another("shop", |oidc| oidc.audience = text(ORDERS)).await
}

/// Adds an API, which signs nobody in.
async fn add_api(app: &Application, name: &str, audience: &str) -> Application {
    app.another(name, |oidc| (oidc.audience, oidc.redirect_uris) = (text(audience), texts(&[])))
        .await
}

async fn introspect(caller: &Application, token: &str) -> Result<Value> {
    caller.post("/oidc/introspect", &[("token", token)]).await.json()
}

fn inactive() -> Value {
    json!({"active": false})
}

#[test]
fn an_application_with_an_audience_gets_a_jwt_that_ends_like_any_token() {
    with_wiki(async |app| {
        let (shop, mut tab) = (shop(&app).await, app.at.web_tab());
        let first = shop.sign_in(&mut tab, &[("scope", "openid groups")]).await?;
        let parts: Vec<_> = first.access.split('.').collect();
        let header: Value = serde_json::from_slice(&BASE64URL_NOPAD.decode(parts[0].as_bytes())?)?;
        assert_eq!(header["typ"], "at+jwt");
        let (_, claims) = verify(&first.access, &app.keys().await?)?;
        let id = &first.claims;
        let expected = json!({
            "iss": ISSUER, "aud": ORDERS, "client_id": "shop", "scope": "openid groups",
            "sub": id["sub"], "sid": id["sid"], "auth_time": id["auth_time"], "acr": id["acr"],
            "amr": id["amr"], "groups": ["staff"],
            "iat": claims["iat"], "exp": claims["exp"], "jti": claims["jti"],
        });
        assert_eq!(claims, expected);
        let told = shop.user_info(&first.access).await.json()?;
        assert_eq!(told, json!({"sub": id["sub"], "groups": ["staff"]}));

        let mut changed = claims.clone();
        changed["groups"] = json!(["admins"]);
        let payload = BASE64URL_NOPAD.encode(changed.to_string().as_bytes());
        let jti = claims["jti"].as_str().expect("an id");
        for token in [
            [parts[0], payload.as_str(), parts[2]].join("."),
            unsigned(&claims),
            jti.to_owned(),
            format!("wwa_{jti}"),
            first.id.clone(),
        ] {
            shop.user_info(&token).await.is_error(401, "invalid_token")?;
            assert_eq!(introspect(&shop, &token).await?, inactive());
        }
        shop.gets_error(&mut tab, &[("id_token_hint", &first.access)], "invalid_request").await?;
        shop.administrator_reads("a different kind of token").await?;

        let second = shop.tokens(shop.refresh(&first.refresh).await).await?;
        shop.user_info(&first.access).await.is_error(401, "invalid_token")?;
        let form = [("token", second.access.as_str())];
        app.post("/oidc/revoke", &form).await.is_error(400, "invalid_grant")?;
        shop.user_info(&second.access).await.json()?;
        assert_eq!(shop.post("/oidc/revoke", &form).await.status, 200);
        shop.user_info(&second.access).await.is_error(401, "invalid_token")?;
        shop.refresh(&second.refresh).await.is_error(400, "invalid_grant")
    });
}

#[test]
fn a_token_is_never_issued_for_another_audience() {
    with_wiki(async |app| {
        let (shop, mut tab) = (shop(&app).await, app.at.web_tab());
        let (ours, other) = (("resource", ORDERS), ("resource", BILLING));
        shop.gets_error(&mut tab, &[other], "invalid_target").await?;
        shop.gets_error(&mut tab, &[ours, other], "invalid_target").await?;
        let code = shop.code(&mut tab, &[ours]).await?;
        shop.redeem(&code, &[other]).await.is_error(400, "invalid_target")?;
        shop.tokens(shop.redeem(&code, &[ours]).await).await?;
        assert!(app.sign_in(&mut tab, &[other]).await?.access.starts_with("wwa_"));

        // The wiki would take such a token for its own ID token.
        let change = OidcClientChange { audience: text("wiki"), ..OidcClientChange::default() };
        let why = shop.refusal_of(change).await;
        assert!(why.contains("the audience wiki is the client ID of wiki"), "{why}");
        let change = OidcClientChange { client_id: text(ORDERS), ..OidcClientChange::default() };
        let why = app.refusal_of(change).await;
        assert!(why.contains("is the audience of shop"), "{why}");
        Ok(())
    });
}

#[test]
fn introspection_tells_only_the_holder_and_its_api_and_notices_a_block() {
    with_wiki(async |app| {
        let (shop, mut tab) = (shop(&app).await, app.at.web_tab());
        let orders = add_api(&app, "orders", ORDERS).await;
        let billing = add_api(&app, "billing", BILLING).await;
        let (opaque, used) =
            (app.sign_in(&mut tab, &[]).await?, shop.sign_in(&mut tab, &[]).await?);
        let jwt = shop.tokens(shop.refresh(&used.refresh).await).await?;
        let active = [
            (&app, &opaque.access, "wiki"),
            (&app, &opaque.refresh, "wiki"),
            (&shop, &jwt.access, "shop"),
            (&shop, &jwt.refresh, "shop"),
            (&orders, &jwt.access, "shop"),
        ];
        for (caller, token, holder) in active {
            let about = introspect(caller, token).await?;
            let told = json!([about["active"], about["client_id"], about["sub"], about["scope"]]);
            assert_eq!(told, json!([true, holder, jwt.claims["sub"], "openid"]));
        }
        assert_eq!(introspect(&orders, &jwt.access).await?["aud"], ORDERS);
        for (caller, token) in [
            (&billing, &jwt.access),
            (&app, &jwt.access),
            (&orders, &jwt.refresh),
            (&orders, &opaque.access),
            (&orders, &used.access),
            (&shop, &used.refresh),
        ] {
            assert_eq!(introspect(caller, token).await?, inactive(), "{} {token}", caller.name);
        }
        // A question about a used refresh token is no second use.
        shop.user_info(&jwt.access).await.json()?;

        let script = app.another("script", |oidc| oidc.public = Some(true)).await;
        let own = script.sign_in(&mut tab, &PKCE).await?;
        let refused = script.post("/oidc/introspect", &[("token", &own.access)]).await;
        refused.is_error(401, "invalid_client")?;
        assert!(refused.header("www-authenticate").starts_with("Basic "), "{refused:?}");

        let body = BlockSpec { reason: "laptop stolen".to_owned(), ..BlockSpec::default() };
        app.at.perform(api::BlockUser { user: "jo".to_owned(), body }).await.done();
        for (caller, token, _) in active {
            assert_eq!(introspect(caller, token).await?, inactive());
        }
        Ok(())
    });
}

#[test]
fn a_request_names_one_token() {
    with_wiki(async |app| {
        let access = app.sign_in(&mut app.at.web_tab(), &[]).await?.access;
        for path in ["/oidc/introspect", "/oidc/revoke"] {
            app.post(path, &[]).await.is_error(400, "invalid_request")?;
            let twice = [("token", access.as_str()), ("token", "another")];
            app.post(path, &twice).await.is_error(400, "invalid_request")?;
        }
        let (bearer, field) = (format!("Bearer {access}"), ("access_token", access.as_str()));
        for refused in [
            app.call("POST", "/oidc/userinfo", &[("authorization", &bearer)], &[field]).await,
            app.call("POST", "/oidc/userinfo", &[], &[field, field]).await,
        ] {
            refused.is_error(400, "invalid_request")?;
            assert!(refused.header("www-authenticate").ends_with("error=\"invalid_request\""));
        }
        Ok(())
    });
}

#[test]
fn each_token_lasts_as_long_as_was_set() {
    with_wiki(async |app| {
        let shop = shop(&app).await;
        let lifetimes = |access, id| OidcClientChange {
            access_token_seconds: Some(access),
            id_token_seconds: Some(id),
            ..OidcClientChange::default()
        };
        for change in [lifetimes(59, 60), lifetimes(60, 86_401)] {
            let why = shop.refusal_of(change).await;
            assert!(why.contains("1 minute to 24 hours"), "{why}");
        }
        shop.edit(lifetimes(120, 3_600)).await;
        let tokens = shop.sign_in(&mut app.at.web_tab(), &[]).await?;
        let lifetime = |claims: &Value| Some(claims["exp"].as_u64()? - claims["iat"].as_u64()?);
        assert_eq!(lifetime(&tokens.claims), Some(3_600));
        // The access token is dated before the log has granted it, and signed afterwards.
        let (_, claims) = verify(&tokens.access, &app.keys().await?)?;
        assert!(matches!(lifetime(&claims), Some(119 | 120)), "{claims}");

        app.at.pass(minutes(1)).await;
        shop.user_info(&tokens.access).await.json()?;
        app.at.pass(minutes(2)).await;
        shop.user_info(&tokens.access).await.is_error(401, "invalid_token")?;
        assert_eq!(introspect(&shop, &tokens.access).await?, inactive());
        let renewed = shop.refresh(&tokens.refresh).await.json()?;
        assert!(matches!(renewed["expires_in"].as_u64(), Some(119 | 120)), "{renewed}");
        Ok(())
    });
}

async fn is_active(caller: &Application, token: &str) -> bool {
    introspect(caller, token).await.done()["active"] == true
}

#[test]
fn introspection_applies_the_policy_of_the_api() {
    flow(async |at| {
        let app = Application::wiki(&at).await;
        let shop = shop(&app).await;
        let orders = add_api(&app, "orders", ORDERS).await;
        at.user("fay").in_groups(&["finance"]).await;
        let token = shop.sign_in(&mut at.web_tab(), &[]).await.done().access;

        let cases = [
            (json!({"allowed_groups": ["finance"]}), false),
            (json!({"allowed_groups": ["finance", "staff"]}), true),
            (json!({"second_factor": "passkey"}), false),
            (json!({"second_factor": "hotp,passkey"}), true),
            (json!({"second_factor_of": ["staff: app"]}), false),
            (json!({"second_factor_of": ["finance: app"]}), true),
            // Older tokens do not know their address.
            (json!({"denied_networks": ["192.0.2.0/24"]}), false),
            (json!({"denied_networks": ["203.0.113.0/24"]}), true),
        ];
        for (change, expected) in cases {
            let policy: PolicyChange = serde_json::from_value(change.clone()).done();
            at.edit_client("orders", |it| *it = policy).await.done();
            assert_eq!(is_active(&orders, &token).await, expected, "{change}");
            assert!(is_active(&shop, &token).await, "its own application is not affected");
        }
    });
}

#[test]
fn token_without_mfa_is_inactive_at_an_api_that_lists_methods() {
    flow(async |at| {
        let app = Application::wiki(&at).await;
        let shop = shop(&app).await;
        let orders = add_api(&app, "orders", ORDERS).await;
        at.edit_client("shop", |it| it.second_factor = text("none")).await.done();
        let token = shop.sign_in(&mut at.web_tab(), &[]).await.done().access;
        assert!(is_active(&orders, &token).await, "an API without a policy of its own");
        at.edit_client("orders", |it| it.second_factor = text("hotp,passkey")).await.done();
        assert!(!is_active(&orders, &token).await);
        let shown = at.perform(api::ShowApplication { name: "orders".to_owned() }).await.done();
        let advice = shown.record.advice.expect("a warning");
        assert!(advice.contains("a token that shop issued without MFA is inactive"), "{advice}");

        let shown = at.edit_client("orders", |it| it.second_factor = text("any")).await.done();
        assert_eq!(shown.advice, None);
        assert!(is_active(&orders, &token).await);
    });
}
