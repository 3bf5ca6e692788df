//! One logout request: its token, and what the response means (Back-Channel Logout 1.0, sections 2.4
//! to 2.8).

use std::sync::Arc;
use std::time::Duration;

use data_encoding::{BASE64, HEXLOWER};
use hyper::header::{AUTHORIZATION, CONTENT_TYPE};
use hyper::{Request, StatusCode};
use serde_json::{Value, json};
use tokio::time::timeout;
use watchword_api::sso_url;
use watchword_auth::Logins;
use watchword_base::error_chain::chain;
use watchword_base::{clock, random};
use watchword_core::id::ClientId;
use watchword_core::state::State;
use watchword_core::web::{KeyPurpose, PendingLogout};
use watchword_delivery::{HttpClient, HttpUrl, ProviderError};

/// How long an application may take, from the connection to the end of its response.
const TIMEOUT: Duration = Duration::from_secs(5);
/// How long a logout token is valid. Section 4 recommends at most two minutes.
const TOKEN_SECONDS: u64 = 120;
/// How much of an application's error description is shown.
const DESCRIPTION_CHARS_MAX: usize = 200;

/// Where the logouts of one application go, and what their tokens have in common.
pub struct Endpoint {
    /// The application's name.
    pub name: Arc<str>,
    pub(super) uri: Arc<str>,
    client_id: Arc<str>,
    issuer: Option<String>,
}

/// A request that has ended.
pub struct Try {
    pub logout: PendingLogout,
    /// `None`: the application has accepted it.
    pub failure: Option<Failure>,
}

/// Why a logout was not accepted.
pub struct Failure {
    pub kind: FailureKind,
    /// For administrators: a clause without a full stop.
    pub reason: String,
}

/// What a failure says about further requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FailureKind {
    /// The application does not want this token. Many say so of a session that they no longer have.
    Rejected,
    /// Any other request would fail, too.
    Unavailable,
    /// A server error or a redirect. It may concern only this session, which may still be open.
    Other,
}

impl Endpoint {
    /// The endpoint of `client`, if that speaks OpenID Connect.
    pub fn of(state: &State, client: ClientId) -> Option<Self> {
        let client = state.client(client)?;
        let oidc = client.oidc()?;
        Some(Self {
            name: client.name.clone(),
            uri: oidc.backchannel_logout_uri.clone(),
            client_id: oidc.client_id.clone(),
            issuer: sso_url(&state.settings().app_url()),
        })
    }

    /// Sends `logout` once, with a new token. A redirect is not followed.
    pub async fn post(&self, logins: &Logins, http: &HttpClient, logout: PendingLogout) -> Try {
        let failure = match self.request(logins, logout) {
            Ok(request) => match timeout(TIMEOUT, http.send(request)).await {
                Ok(Ok(response)) => Failure::of_response(response.status, &response.body),
                Ok(Err(error)) => Some(Failure::of_transport(&error)),
                Err(_) => Some(Failure::unavailable(format!(
                    "no response within {} seconds",
                    TIMEOUT.as_secs()
                ))),
            },
            Err(reason) => Some(Failure::unavailable(reason)),
        };
        Try { logout, failure }
    }

    fn request(&self, logins: &Logins, logout: PendingLogout) -> Result<Request<Vec<u8>>, String> {
        let url = HttpUrl::parse(&self.uri).map_err(|error| error.to_string())?;
        let mut request =
            Request::post(&url.uri).header(CONTENT_TYPE, "application/x-www-form-urlencoded");
        if let Some(pair) = &url.credentials {
            request = request.header(AUTHORIZATION, format!("Basic {}", BASE64.encode(pair)));
        }
        // A token has no character that a form must encode.
        let form = format!("logout_token={}", self.token(logins, logout)?);
        request.body(form.into_bytes()).map_err(|error| chain(&error))
    }

    fn token(&self, logins: &Logins, logout: PendingLogout) -> Result<String, String> {
        let issuer = self.issuer.as_deref().ok_or("the setting app.url is empty")?;
        let id: [u8; 16] = random::bytes().map_err(|error| chain(&error))?;
        let now = clock::now().seconds();
        let claims = json!({
            "iss": issuer,
            "aud": &*self.client_id,
            "iat": now,
            "exp": now + TOKEN_SECONDS,
            "jti": HEXLOWER.encode(&id),
            "sub": logout.user.to_string(),
            "sid": logout.sid.to_string(),
            "events": {"http://schemas.openid.net/event/backchannel-logout": {}},
        });
        let signer = logins.web.signer(KeyPurpose::Tokens);
        let signed = signer.and_then(|signer| signer.sign_token("logout+jwt", &claims));
        signed.map_err(|error| format!("cannot sign the logout token: {}", chain(&error)))
    }
}

impl Try {
    pub(super) fn failure_kind(&self) -> Option<FailureKind> {
        self.failure.as_ref().map(|failure| failure.kind)
    }
}

impl Failure {
    fn unavailable(reason: String) -> Self {
        Self { kind: FailureKind::Unavailable, reason }
    }

    /// The client's own words for these errors are about providers.
    fn of_transport(error: &ProviderError) -> Self {
        Self::unavailable(match error {
            ProviderError::Connect(source) => format!("cannot connect: {}", chain(source)),
            ProviderError::Unknown(why) => format!("no response: {why}"),
            other => chain(other),
        })
    }

    fn of_response(status: StatusCode, body: &[u8]) -> Option<Self> {
        let kind = match status.as_u16() {
            200..=299 => return None,
            408 | 429 | 502..=504 => FailureKind::Unavailable,
            400..=499 => FailureKind::Rejected,
            _ => FailureKind::Other,
        };
        let detail = match error_description(body) {
            Some(description) => format!(" ({description:?})"),
            None if status.is_redirection() => ", and redirects are not followed".to_owned(),
            None => String::new(),
        };
        Some(Self { kind, reason: format!("the application returned {status}{detail}") })
    }
}

/// What an error response in the form of section 2.8 says.
fn error_description(body: &[u8]) -> Option<String> {
    let body: Value = serde_json::from_slice(body).ok()?;
    let description = body.get("error_description").or_else(|| body.get("error"))?.as_str()?;
    Some(description.chars().take(DESCRIPTION_CHARS_MAX).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_status_decides_how_a_logout_is_retried() {
        use FailureKind::{Other, Rejected, Unavailable};
        let failure = |status, body: &str| {
            Failure::of_response(StatusCode::from_u16(status).expect("a status"), body.as_bytes())
        };
        let kinds = [204, 302, 400, 429, 500, 503].map(|it| failure(it, "").map(|it| it.kind));
        let failed = [Other, Rejected, Unavailable, Other, Unavailable].map(Some);
        assert_eq!((kinds[0], &kinds[1..]), (None, &failed[..]));
        let reason = failure(400, r#"{"error_description": "bad\naud"}"#).expect("failed").reason;
        assert_eq!(reason, r#"the application returned 400 Bad Request ("bad\naud")"#);
    }
}
