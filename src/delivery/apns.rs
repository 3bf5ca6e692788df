//! Pushes to the customer's own app on Apple devices, through the Apple Push Notification service.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use aws_lc_rs::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair};
use http_body_util::Full;
use hyper::body::Bytes;
use hyper::header::AUTHORIZATION;
use hyper::{Request, StatusCode};
use rustls::pki_types::PrivatePkcs8KeyDer;
use rustls::pki_types::pem::PemObject;
use serde_json::{Map, Value, json};
use watchword_core::directory::Trust;
use watchword_keys::jwt;

use super::http_client::{Http2Session, HttpConnector};
use super::message::Account;
use super::{ProviderError, malformed, no_key};
use watchword_base::clock;
use watchword_base::random;

/// How long a token is used, in seconds. Apple refuses tokens that are older than an hour, and
/// tokens that are renewed within 20 minutes.
const TOKEN_SECONDS: u64 = 40 * 60;

/// Which app is woken, and with which key.
pub(super) struct App {
    /// The URL of the service.
    pub(super) url: Arc<str>,
    /// The app's bundle ID.
    pub(super) topic: Arc<str>,
    /// The key's id at Apple.
    pub(super) key_id: Arc<str>,
}

/// Sends pushes for one team of developers.
pub(super) struct ApnsCarrier {
    session: Http2Session,
    app: App,
    team: Arc<str>,
    key: EcdsaKeyPair,
    /// The present token, and when it was made.
    token: Mutex<Option<(u64, Arc<str>)>>,
}

impl ApnsCarrier {
    /// Creates a client without connection. The account's password is its key, as Apple issues it:
    /// PKCS#8 in PEM.
    pub(super) fn new(
        connector: &HttpConnector,
        app: App,
        trust: &Trust,
        account: Option<Account>,
        timeout: Duration,
    ) -> Result<Self, ProviderError> {
        let signing = |(team, key): Account| {
            let key = PrivatePkcs8KeyDer::from_pem_slice(key.as_bytes()).ok()?;
            let key = key.secret_pkcs8_der();
            Some((team, EcdsaKeyPair::from_pkcs8(&ECDSA_P256_SHA256_FIXED_SIGNING, key).ok()?))
        };
        let (team, key) = account.and_then(signing).ok_or_else(no_key)?;
        let session = Http2Session::new(connector, trust, timeout)?;
        Ok(Self { session, app, team, key, token: Mutex::default() })
    }

    /// Pushes `text`, a JSON object, to the app on `device`. The service drops it if it cannot
    /// deliver it within `of_use`.
    pub(super) async fn push(
        &self,
        device: &str,
        text: &str,
        of_use: Duration,
    ) -> Result<(), ProviderError> {
        let mut told: Map<String, Value> =
            serde_json::from_str(text).map_err(|_| malformed("expected a JSON object"))?;
        // The app may replace this text before the user sees it.
        let shown =
            json!({"alert": "A login waits for you.", "sound": "default", "mutable-content": 1});
        told.insert("aps".to_owned(), shown);
        let token = self.token().ok_or_else(|| malformed("cannot sign with the private key"))?;
        let request = Request::post(format!("{}/3/device/{device}", self.app.url))
            .header(AUTHORIZATION, format!("bearer {token}"))
            .header("apns-topic", &*self.app.topic)
            .header("apns-push-type", "alert")
            .header("apns-priority", "10")
            .header("apns-expiration", clock::now().seconds() + of_use.as_secs())
            .body(Full::new(Bytes::from(Value::Object(told).to_string())));
        let request = request.map_err(|_| malformed("cannot build the request"))?;
        let answer = self.session.ask(request).await?;
        match answer.status {
            StatusCode::OK => Ok(()),
            StatusCode::GONE => Err(ProviderError::Gone),
            // Apple refuses our key or team with this status.
            StatusCode::FORBIDDEN => {
                let said = format!("{}: {}", answer.status, answer.said());
                Err(ProviderError::refused(super::Fault::Ours, said))
            }
            // This includes the token of a development build: another provider may reach that one.
            _ => Err(answer.harmless_refusal(&answer.said())),
        }
    }

    fn token(&self) -> Option<Arc<str>> {
        let now = clock::now().seconds();
        let mut held = self.token.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((made, token)) = &*held
            && (*made..made.saturating_add(TOKEN_SECONDS)).contains(&now)
        {
            return Some(token.clone());
        }
        let header = json!({"alg": "ES256", "kid": &*self.app.key_id});
        let claims = json!({"iss": &*self.team, "iat": now});
        let token = jwt::token(&header, &claims, |text| self.key.sign(&random::generator(), text));
        let token: Arc<str> = token.ok()?.into();
        *held = Some((now, token.clone()));
        Some(token)
    }
}
