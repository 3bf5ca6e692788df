//! Access tokens of OAuth 2.0 for a program that acts by itself: by its client secret (RFC 6749
//! section 4.4), or by the key of a Google service account (RFC 7523).

use std::io;
use std::sync::Arc;
use std::time::Duration;

use aws_lc_rs::signature::{RSA_PKCS1_SHA256, RsaKeyPair};
use hyper::header::CONTENT_TYPE;
use hyper::{Request, StatusCode};
use rustls::pki_types::PrivatePkcs8KeyDer;
use rustls::pki_types::pem::PemObject;
use serde_json::{Value, json};
use tokio::sync::Mutex;
use tokio::time::timeout;
use watchword_base::{clock, random};
use watchword_core::provider::{OAuth, OAuthGrant};
use watchword_keys::jwt;
use watchword_keys::tls::CertificateProblem;
use zeroize::Zeroizing;

use super::http::percent_encoded;
use super::http_client::{HttpClient, HttpResponse};
use super::{Fault, ProviderError, ProviderSetting, malformed, no_key};

const JWT_BEARER: &str = "urn:ietf:params:oauth:grant-type:jwt-bearer";
/// How long a signed request for a token is valid, in seconds: the longest that Google accepts.
const ASSERTION_SECONDS: u64 = 60 * 60;
/// How long before its end a token is replaced, in seconds.
const MARGIN_SECONDS: u64 = 5 * 60;

/// Gets the tokens of one client, and keeps the present one.
pub(super) struct AccessTokens {
    http: HttpClient,
    timeout: Duration,
    client: OAuth,
    proof: Proof,
    /// The present token, and the time until which it is used.
    held: Mutex<Option<(Arc<str>, u64)>>,
}

enum Proof {
    Secret(Zeroizing<String>),
    /// With the user for whom the service account acts, if there is one.
    Key(RsaKeyPair, Option<Arc<str>>),
}

impl AccessTokens {
    /// `secret` is the client's secret, or its key: PKCS#8 in PEM.
    pub(super) fn new(
        http: HttpClient,
        client: OAuth,
        secret: Zeroizing<String>,
        user: Option<Arc<str>>,
        timeout: Duration,
    ) -> Result<Self, ProviderError> {
        let proof = match client.grant {
            OAuthGrant::ClientSecret => Proof::Secret(secret),
            OAuthGrant::ServiceAccount => {
                let key = PrivatePkcs8KeyDer::from_pem_slice(secret.as_bytes()).ok();
                let key = key.and_then(|key| RsaKeyPair::from_pkcs8(key.secret_pkcs8_der()).ok());
                Proof::Key(key.ok_or_else(no_key)?, user)
            }
        };
        Ok(Self { http, timeout, client, proof, held: Mutex::default() })
    }

    /// Returns the present token, or a new one. If another task is already getting one, this waits
    /// for it, for up to the time-out.
    pub(super) async fn token(&self) -> Result<Arc<str>, ProviderError> {
        let token = timeout(self.timeout, self.present_or_new()).await;
        let silent = |why: String| {
            ProviderError::Connect(io::Error::other(format!("cannot get an access token: {why}")))
        };
        match token {
            // No message was sent yet, so a retry is safe.
            Ok(Err(ProviderError::Unknown(why))) => Err(silent(why)),
            Ok(Err(ProviderError::Connect(why))) if CertificateProblem::behind(&why).is_none() => {
                Err(silent(why.to_string()))
            }
            Ok(token) => token,
            Err(late) => Err(silent(late.to_string())),
        }
    }

    /// Drops the present token. Call this when a server has refused it.
    pub(super) async fn forget(&self) {
        *self.held.lock().await = None;
    }

    async fn present_or_new(&self) -> Result<Arc<str>, ProviderError> {
        let mut held = self.held.lock().await;
        let now = clock::now().seconds();
        if let Some((token, until)) = &*held
            && now < *until
        {
            return Ok(token.clone());
        }
        let request = Request::post(&*self.client.token_url)
            .header(CONTENT_TYPE, "application/x-www-form-urlencoded")
            .body(self.form(now)?.into());
        let request = request.map_err(|_| malformed("the token URL is invalid"))?;
        let answer = self.http.ask(request).await?;
        let granted: Value = serde_json::from_slice(&answer.body).unwrap_or_default();
        let token = granted.get("access_token").and_then(Value::as_str);
        let Some(token) = token.filter(|_| answer.status == StatusCode::OK) else {
            return Err(self.refusal(&answer, &granted));
        };
        // The lifetime is optional, and Microsoft's older endpoints send it as a string.
        let lifetime = granted.get("expires_in");
        let lifetime = lifetime.and_then(|it| it.as_u64().or_else(|| it.as_str()?.parse().ok()));
        let token: Arc<str> = token.into();
        let until = now.saturating_add(lifetime.unwrap_or(0).saturating_sub(MARGIN_SECONDS));
        *held = Some((token.clone(), until));
        Ok(token)
    }

    fn form(&self, now: u64) -> Result<String, ProviderError> {
        let OAuth { token_url, client_id, scope, .. } = &self.client;
        let (key, user) = match &self.proof {
            Proof::Secret(secret) => {
                let [id, secret, scope] =
                    [&**client_id, secret.as_str(), &**scope].map(percent_encoded);
                let client = format!("client_id={id}&client_secret={secret}");
                return Ok(format!("grant_type=client_credentials&{client}&scope={scope}"));
            }
            Proof::Key(key, user) => (key, user),
        };
        let mut claims = json!({
            "iss": &**client_id,
            "scope": &**scope,
            "aud": &**token_url,
            "iat": now,
            "exp": now + ASSERTION_SECONDS,
        });
        if let (Some(claims), Some(user)) = (claims.as_object_mut(), user) {
            claims.insert("sub".to_owned(), json!(&**user));
        }
        let assertion = jwt::token(&json!({"alg": "RS256", "typ": "JWT"}), &claims, |text| {
            let mut signature = vec![0; key.public_modulus_len()];
            key.sign(&RSA_PKCS1_SHA256, &random::generator(), text, &mut signature)
                .map(|()| signature)
        });
        let assertion = assertion.map_err(|_| malformed("cannot sign with the private key"))?;
        Ok(format!("grant_type={}&assertion={assertion}", percent_encoded(JWT_BEARER)))
    }

    /// Reads an error (RFC 6749 section 5.2). It concerns every message, whatever its status.
    fn refusal(&self, answer: &HttpResponse, error: &Value) -> ProviderError {
        let text = |name: &str| error.get(name).and_then(Value::as_str).unwrap_or_default();
        // Microsoft appends trace ids to the description.
        let description = text("error_description").split("Trace ID").next().unwrap_or_default();
        let mut reason = format!("{} {description}", text("error"));
        if let Proof::Secret(secret) = &self.proof {
            reason = reason.replace(secret.as_str(), "…");
        }
        let said = format!("cannot get an access token: {}: {}", answer.status, reason.trim());
        let is_passing =
            answer.status.is_server_error() || answer.status == StatusCode::TOO_MANY_REQUESTS;
        ProviderError::Refused {
            fault: if is_passing { Fault::NOT_NOW } else { Fault::Ours },
            said,
            setting: (text("error") == "invalid_client").then_some(ProviderSetting::Password),
        }
    }
}
