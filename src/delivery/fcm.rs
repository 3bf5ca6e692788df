//! Pushes to the customer's own app on Android, through Firebase Cloud Messaging, HTTP v1. A
//! service account signs a request for an access token (RFC 7523), and each push carries that
//! token.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use aws_lc_rs::signature::{RSA_PKCS1_SHA256, RsaKeyPair};
use http_body_util::Full;
use hyper::body::Bytes;
use hyper::header::{AUTHORIZATION, CONTENT_TYPE};
use hyper::{Request, StatusCode};
use rustls::pki_types::PrivatePkcs8KeyDer;
use rustls::pki_types::pem::PemObject;
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::sync::Mutex;
use tokio::time::timeout;
use watchword_core::directory::Trust;

use super::http::percent_encoded;
use super::http_client::HttpClient;
use super::message::Account;
use super::{ProviderError, jwt, malformed, no_key};
use watchword_base::clock;
use watchword_base::connect::Dial;
use watchword_base::random;

const SCOPE: &str = "https://www.googleapis.com/auth/firebase.messaging";
const GRANT: &str = "urn:ietf:params:oauth:grant-type:jwt-bearer";
/// How long a signed request for a token is valid, in seconds: the longest that Google accepts.
const ASSERTION_SECONDS: u64 = 60 * 60;
/// How long before its end a token is replaced, in seconds.
const MARGIN_SECONDS: u64 = 5 * 60;

/// Sends pushes for one service account.
pub(super) struct FcmCarrier {
    exchange: HttpClient,
    timeout: Duration,
    url: Arc<str>,
    tokens: Arc<str>,
    account: Arc<str>,
    key: RsaKeyPair,
    /// The present token, and the time until which it is used.
    token: Mutex<Option<(Arc<str>, u64)>>,
}

/// The answer with the token (RFC 6749 section 5.1).
#[derive(Deserialize)]
struct TokenResponse {
    access_token: String,
    expires_in: u64,
}

impl FcmCarrier {
    /// Creates a client that sends pushes to `url` and gets its tokens from `tokens`. The account's
    /// password is its key: PKCS#8 in PEM.
    pub(super) fn new(
        dial: &Dial,
        (url, tokens): (Arc<str>, Arc<str>),
        trust: &Trust,
        account: Option<Account>,
        timeout: Duration,
    ) -> Result<Self, ProviderError> {
        let signing = |(account, key): Account| {
            let key = PrivatePkcs8KeyDer::from_pem_slice(key.as_bytes()).ok()?;
            Some((account, RsaKeyPair::from_pkcs8(key.secret_pkcs8_der()).ok()?))
        };
        let (account, key) = account.and_then(signing).ok_or_else(no_key)?;
        let exchange = HttpClient::new(dial, trust, timeout)?;
        Ok(Self { exchange, timeout, url, tokens, account, key, token: Mutex::default() })
    }

    /// Pushes `text`, a JSON object, to the app on `device`. The service drops it if it cannot
    /// deliver it within `of_use`.
    pub(super) async fn push(
        &self,
        device: &str,
        text: &str,
        of_use: Duration,
    ) -> Result<(), ProviderError> {
        let told: Value =
            serde_json::from_str(text).map_err(|_| malformed("expected a JSON object"))?;
        let ttl = format!("{}s", of_use.as_secs());
        let message = json!({
            "message": {"token": device, "data": told, "android": {"priority": "HIGH", "ttl": ttl}},
        });
        let request = Request::post(&*self.url)
            .header(AUTHORIZATION, format!("Bearer {}", self.token().await?))
            .header(CONTENT_TYPE, "application/json")
            .body(Full::new(Bytes::from(message.to_string())));
        let request = request.map_err(|_| malformed("its URL is invalid"))?;
        let answer = self.exchange.ask(request).await?;
        let said = answer.said();
        match answer.status {
            StatusCode::OK => Ok(()),
            StatusCode::NOT_FOUND if said.contains("UNREGISTERED") => Err(ProviderError::Gone),
            status => {
                if status == StatusCode::UNAUTHORIZED {
                    *self.token.lock().await = None;
                }
                Err(answer.harmless_refusal(&said))
            }
        }
    }

    /// Returns the present token, or a new one. If another task is already getting one, this waits
    /// for it, for up to the time-out.
    async fn token(&self) -> Result<Arc<str>, ProviderError> {
        let token = timeout(self.timeout, self.granted()).await;
        match token.unwrap_or_else(|error| Err(ProviderError::Connect(error.into()))) {
            // No push was sent yet, so a retry is safe.
            Err(ProviderError::Unknown(why)) => Err(ProviderError::Connect(io::Error::other(why))),
            token => token,
        }
    }

    async fn granted(&self) -> Result<Arc<str>, ProviderError> {
        let mut held = self.token.lock().await;
        let now = clock::now().seconds();
        if let Some((token, until)) = &*held
            && now < *until
        {
            return Ok(token.clone());
        }
        let claims = json!({
            "iss": &*self.account,
            "scope": SCOPE,
            "aud": &*self.tokens,
            "iat": now,
            "exp": now + ASSERTION_SECONDS,
        });
        let assertion = jwt::token(&json!({"alg": "RS256", "typ": "JWT"}), &claims, |text| {
            let mut signature = vec![0; self.key.public_modulus_len()];
            let random = random::generator();
            self.key.sign(&RSA_PKCS1_SHA256, &random, text, &mut signature).ok()?;
            Some(signature)
        });
        let assertion = assertion.ok_or_else(|| malformed("the key cannot sign"))?;
        let form = format!("grant_type={}&assertion={assertion}", percent_encoded(GRANT));
        let request = Request::post(&*self.tokens)
            .header(CONTENT_TYPE, "application/x-www-form-urlencoded")
            .body(Full::new(Bytes::from(form)));
        let request = request.map_err(|_| malformed("its token URL is invalid"))?;
        let answer = self.exchange.ask(request).await?;
        if answer.status != StatusCode::OK {
            return Err(answer.harmless_refusal(&answer.said()));
        }
        let granted: TokenResponse = serde_json::from_slice(&answer.body)
            .map_err(|_| malformed("its access token is malformed"))?;
        let until = now + granted.expires_in.saturating_sub(MARGIN_SECONDS);
        let token: Arc<str> = granted.access_token.into();
        *held = Some((token.clone(), until));
        Ok(token)
    }
}
