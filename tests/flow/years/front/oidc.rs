//! The wiki, an OpenID Connect application with offline access and back-channel logout.

use anyhow::{Context, Result, ensure};
use axum::body::Body;
use axum::http::Request;
use data_encoding::{BASE64, BASE64URL_NOPAD};
use serde_json::Value;
use watchword_api::{ClientProtocol, OidcClientChange};
use watchword_base::clock;
use watchword_core::time::Timestamp;

use super::{Credential, Entry, Input, OFFLINE_HOURS, page, use_all_sources};
use crate::harness::{Loaded, LogoutEndpoint, Scene, texts};
use crate::years::model::{App, Place};

const CALLBACK: &str = "https://wiki.example.org/callback";
/// An access token lasts 15 minutes. Its age is known to within a second.
const FRESH_MS: u64 = 899_000;
const EXPIRED_MS: u64 = 901_000;

pub(crate) struct Wiki {
    at: Scene,
    /// The header with its client ID and secret.
    authorization: String,
}

pub(crate) struct Tokens {
    access: String,
    refresh: String,
    issued: Timestamp,
}

impl Wiki {
    pub(super) async fn add(at: &Scene, logouts: &LogoutEndpoint) -> Result<Self> {
        let protocol = ClientProtocol::Oidc(OidcClientChange {
            redirect_uris: texts(&[CALLBACK]),
            offline_seconds: Some(OFFLINE_HOURS * 60 * 60),
            backchannel_logout_uri: Some(logouts.uri.clone()),
            ..OidcClientChange::default()
        });
        let (_, secret) = at.add_web_client(App::Wiki.name(), protocol, use_all_sources).await;
        let credentials = format!("wiki:{}", secret.context("no client secret")?);
        let authorization = format!("Basic {}", BASE64.encode(credentials.as_bytes()));
        Ok(Self { at: at.clone(), authorization })
    }

    pub(super) async fn sign_in(
        &self,
        name: &str,
        place: Place,
        input: &Input,
    ) -> Result<Option<Entry>> {
        let url = format!(
            "/sso/oidc/authorize?client_id=wiki&redirect_uri={CALLBACK}&response_type=code\
             &scope=openid+offline_access"
        );
        let Some(back) = page::sign_in(&self.at, &url, name, place, input).await else {
            return Ok(None);
        };
        let code = back.departure.fields.get("code").context("no authorization code")?;
        let form = [
            ("grant_type", "authorization_code"),
            ("code", code.as_str()),
            ("redirect_uri", CALLBACK),
        ];
        let answer = self.post("token", &self.authorization, &form).await?;
        let body: Value = serde_json::from_str(&answer.text)?;
        let credentials = vec![
            Credential::Tokens(Tokens::read(&body)?),
            Credential::ApplicationSession { sid: sid_in(&field(&body, "id_token")?)? },
        ];
        Ok(Some(Entry { took_code: back.took_code, credentials }))
    }

    /// Refreshes `tokens`. Until it expires, the access token must work exactly if the refresh token does.
    pub(super) async fn accepts(&self, tokens: &mut Tokens) -> Result<bool> {
        let age_ms = clock::now().ms_since(tokens.issued);
        let form = [("token", tokens.access.as_str())];
        let introspection = self.post("introspect", &self.authorization, &form).await?;
        let is_active = serde_json::from_str::<Value>(&introspection.text)?["active"] == true;
        if age_ms < FRESH_MS {
            let user_info =
                self.post("userinfo", &format!("Bearer {}", tokens.access), &[]).await?;
            ensure!((user_info.status == 200) == is_active, "UserInfo and introspection differ");
        }
        let form = [("grant_type", "refresh_token"), ("refresh_token", tokens.refresh.as_str())];
        let answer = self.post("token", &self.authorization, &form).await?;
        let body: Value = serde_json::from_str(&answer.text)?;
        let is_refreshed = body["error"] != "invalid_grant";
        if is_refreshed {
            *tokens = Tokens::read(&body)?;
        }
        ensure!(age_ms < EXPIRED_MS || !is_active, "an expired access token is active");
        ensure!(
            age_ms >= FRESH_MS || is_active == is_refreshed,
            "the access token works: {is_active}; the refresh token works: {is_refreshed}"
        );
        Ok(is_refreshed)
    }

    async fn post(&self, path: &str, authorization: &str, form: &[(&str, &str)]) -> Result<Loaded> {
        let request = Request::post(format!("/sso/oidc/{path}"))
            .header("content-type", "application/x-www-form-urlencoded")
            .header("authorization", authorization)
            .body(Body::from(serde_urlencoded::to_string(form)?))?;
        let answer = self.at.serve_web(request).await;
        ensure!([200, 400, 401].contains(&answer.status), "{path} returned {answer:?}");
        Ok(answer)
    }
}

impl Tokens {
    fn read(body: &Value) -> Result<Self> {
        let access = field(body, "access_token")?;
        Ok(Self { access, refresh: field(body, "refresh_token")?, issued: clock::now() })
    }
}

/// The session that an ID token or a logout token names.
pub(crate) fn sid_in(token: &str) -> Result<String> {
    let claims = token.split('.').nth(1).context("not a JWT")?;
    field(&serde_json::from_slice(&BASE64URL_NOPAD.decode(claims.as_bytes())?)?, "sid")
}

fn field(object: &Value, name: &str) -> Result<String> {
    object[name].as_str().map(str::to_owned).with_context(|| format!("no {name} in {object}"))
}
