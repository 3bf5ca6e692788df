//! Pushes to the customer's own app on Android, through Firebase Cloud Messaging, HTTP v1. A
//! service account signs a request for an access token (RFC 7523), and each push carries that
//! token.

use std::sync::Arc;
use std::time::Duration;

use http_body_util::Full;
use hyper::body::Bytes;
use hyper::header::{AUTHORIZATION, CONTENT_TYPE};
use hyper::{Request, StatusCode};
use serde_json::{Value, json};
use watchword_core::directory::Trust;
use watchword_core::provider::{OAuth, OAuthGrant};

use super::http_client::{HttpClient, HttpConnector};
use super::message::Account;
use super::oauth::AccessTokens;
use super::{ProviderError, malformed, no_key};

const SCOPE: &str = "https://www.googleapis.com/auth/firebase.messaging";

/// Sends pushes for one service account.
pub(super) struct FcmCarrier {
    exchange: HttpClient,
    url: Arc<str>,
    tokens: Box<AccessTokens>,
}

impl FcmCarrier {
    /// Creates a client that sends pushes to `url` and gets its tokens from `token_url`. The
    /// account's password is its key: PKCS#8 in PEM.
    pub(super) fn new(
        connector: &HttpConnector,
        (url, token_url): (Arc<str>, Arc<str>),
        trust: &Trust,
        account: Option<Account>,
        timeout: Duration,
    ) -> Result<Self, ProviderError> {
        let (client_id, key) = account.ok_or_else(no_key)?;
        let client =
            OAuth { grant: OAuthGrant::ServiceAccount, token_url, client_id, scope: SCOPE.into() };
        let exchange = HttpClient::new(connector, trust, timeout)?;
        let tokens = AccessTokens::new(exchange.clone(), client, key, None, timeout)?;
        Ok(Self { exchange, url, tokens: Box::new(tokens) })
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
            .header(AUTHORIZATION, format!("Bearer {}", self.tokens.token().await?))
            .header(CONTENT_TYPE, "application/json")
            .body(Full::new(Bytes::from(message.to_string())));
        let request = request.map_err(|_| malformed("the URL is invalid"))?;
        let answer = self.exchange.ask(request).await?;
        let said = answer.said();
        match answer.status {
            StatusCode::OK => Ok(()),
            StatusCode::NOT_FOUND if said.contains("UNREGISTERED") => Err(ProviderError::Gone),
            status => {
                if status == StatusCode::UNAUTHORIZED {
                    self.tokens.forget().await;
                }
                Err(answer.harmless_refusal(&said))
            }
        }
    }
}
