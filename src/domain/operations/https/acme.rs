//! Signed requests to an ACME authority (RFC 8555 section 6). It knows nothing of orders.

use std::time::Duration;

use aws_lc_rs::hmac;
use data_encoding::BASE64URL_NOPAD;
use hyper::header::CONTENT_TYPE;
use hyper::{Method, Request, StatusCode};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use watchword_base::error_chain::chain;
use watchword_core::directory::Trust;
use watchword_core::sha256::sha256;
use watchword_delivery::{Deliveries, HttpClient, HttpResponse, ProviderError};
use watchword_keys::certificate::AcmeKey;
use watchword_keys::pki::PkiError;
use watchword_keys::tls::CertificateProblem;

/// How often a request is sent whose nonce the authority refuses. It may refuse any.
const SENDS_MAX: usize = 8;
/// How many letters of an authority's words get into a message.
const SAID_LETTERS_MAX: usize = 400;

/// Why an authority has not done something.
#[derive(Debug, thiserror::Error)]
pub(super) enum AcmeError {
    #[error("cannot connect to the CA: {0}")]
    Away(String),
    #[error("the CA server's certificate {0}; add its root certificate")]
    Untrusted(String),
    #[error("the CA rejected the request: {}", .problem.said())]
    Refused { status: StatusCode, problem: AcmeProblem, retry_after: Option<Duration> },
    #[error("invalid ACME response: {0}")]
    Malformed(String),
    #[error("the CA did not complete the order within ten minutes")]
    Unfinished,
    /// The next attempt needs a new order.
    #[error("{0}")]
    Lost(String),
    /// The reason lies with the nodes.
    #[error("{0}")]
    Ours(String),
}

/// An authority's reason (RFC 8555 section 6.7).
#[derive(Debug, Deserialize)]
pub(super) struct AcmeProblem {
    #[serde(rename = "type")]
    kind: String,
    #[serde(default)]
    detail: String,
}

/// The addresses of an authority (RFC 8555 section 7.1.1).
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct AcmeDirectory {
    new_nonce: String,
    pub(super) new_account: String,
    pub(super) new_order: String,
}

/// The requests of one account.
pub(super) struct AcmeSession {
    http: HttpClient,
    pub(super) directory: AcmeDirectory,
    key: AcmeKey,
    /// The URL of the account. `None` until it is registered.
    pub(super) account: Option<String>,
    nonce: Option<String>,
}

impl AcmeSession {
    /// Reads the directory at `url`.
    pub(super) async fn open(
        deliveries: &Deliveries,
        url: &str,
        trust: &Trust,
        key: AcmeKey,
    ) -> Result<Self, AcmeError> {
        let http = deliveries.http_client(trust, "add its root certificate")?;
        let directory = parse(&checked(send(&http, Method::GET, url, Vec::new()).await?)?)?;
        Ok(Self { http, directory, key, account: None, nonce: None })
    }

    /// Reads a record of the authority (RFC 8555 section 6.3).
    pub(super) async fn get<T: DeserializeOwned>(&mut self, url: &str) -> Result<T, AcmeError> {
        parse(&self.post(url, None).await?)
    }

    /// Sends a signed request. Without a payload, it only reads.
    pub(super) async fn post(
        &mut self,
        url: &str,
        payload: Option<Value>,
    ) -> Result<HttpResponse, AcmeError> {
        let payload = payload.map(|it| it.to_string()).unwrap_or_default();
        let mut sends = 0;
        loop {
            sends += 1;
            let nonce = self.nonce().await?;
            let header = match &self.account {
                Some(kid) => json!({ "alg": "ES256", "nonce": nonce, "url": url, "kid": kid }),
                None => {
                    let jwk: Value = serde_json::from_str(&self.jwk()).unwrap_or_default();
                    json!({ "alg": "ES256", "nonce": nonce, "url": url, "jwk": jwk })
                }
            };
            let body = signed(&header, &payload, |message| self.key.sign(message))?;
            let answer = send(&self.http, Method::POST, url, body.to_string().into_bytes()).await?;
            self.nonce = header_of(&answer, "replay-nonce").ok();
            match checked(answer) {
                Err(error) if error.is("badNonce") && sends < SENDS_MAX => {}
                answer => return answer,
            }
        }
    }

    /// What proves that this account has got the challenge with `token` (RFC 8555 section 8.1).
    pub(super) fn key_authorization(&self, token: &str) -> String {
        format!("{token}.{}", BASE64URL_NOPAD.encode(&sha256(self.jwk())))
    }

    /// Ties this account to one that the authority has made before (RFC 8555 section 7.3.4).
    pub(super) fn binding(&self, key_id: &str, secret: &[u8]) -> Result<Value, AcmeError> {
        let header = json!({ "alg": "HS256", "kid": key_id, "url": self.directory.new_account });
        let key = hmac::Key::new(hmac::HMAC_SHA256, secret);
        signed(&header, &self.jwk(), |message| Ok(hmac::sign(&key, message).as_ref().to_vec()))
    }

    /// The public key, in the one spelling that its thumbprint is made of (RFC 7638 section 3).
    fn jwk(&self) -> String {
        let (x, y) = self.key.coordinates();
        let (x, y) = (BASE64URL_NOPAD.encode(x), BASE64URL_NOPAD.encode(y));
        format!(r#"{{"crv":"P-256","kty":"EC","x":"{x}","y":"{y}"}}"#)
    }

    async fn nonce(&mut self) -> Result<String, AcmeError> {
        if let Some(nonce) = self.nonce.take() {
            return Ok(nonce);
        }
        // An answer to HEAD could not say why the authority refuses.
        let answer = send(&self.http, Method::GET, &self.directory.new_nonce, Vec::new()).await?;
        header_of(&checked(answer)?, "replay-nonce")
    }
}

impl AcmeError {
    /// Whether the authority has refused with this type of problem, such as `badNonce`.
    pub(super) fn is(&self, kind: &str) -> bool {
        matches!(self, Self::Refused { problem, .. } if problem.name() == kind)
    }
}

impl AcmeProblem {
    fn name(&self) -> &str {
        self.kind.rsplit(':').next().unwrap_or_default()
    }

    /// Its words, on one line.
    pub(super) fn said(&self) -> String {
        let text = if self.detail.is_empty() { self.name() } else { self.detail.as_str() };
        let letters = text.trim().trim_end_matches('.').chars().take(SAID_LETTERS_MAX);
        letters.map(|letter| if letter.is_control() { ' ' } else { letter }).collect()
    }
}

impl From<ProviderError> for AcmeError {
    fn from(error: ProviderError) -> Self {
        let ProviderError::Connect(cause) = &error else { return Self::Away(chain(&error)) };
        match CertificateProblem::behind(cause) {
            Some(problem) => Self::Untrusted(problem.reason().to_owned()),
            None => Self::Away(chain(cause)),
        }
    }
}

impl From<PkiError> for AcmeError {
    fn from(error: PkiError) -> Self {
        Self::Ours(chain(&error))
    }
}

pub(super) fn parse<T: DeserializeOwned>(answer: &HttpResponse) -> Result<T, AcmeError> {
    let malformed = |_| AcmeError::Malformed("unexpected JSON".to_owned());
    serde_json::from_slice(&answer.body).map_err(malformed)
}

/// The value of a header that the answer must have.
pub(super) fn header_of(answer: &HttpResponse, name: &str) -> Result<String, AcmeError> {
    let value = answer.header(name).first().map(|value| (*value).to_owned());
    value.ok_or_else(|| AcmeError::Malformed(format!("missing header {name}")))
}

/// A signature in flattened JSON (RFC 7515 section 7.2.2).
fn signed(
    header: &Value,
    payload: &str,
    sign: impl FnOnce(&[u8]) -> Result<Vec<u8>, PkiError>,
) -> Result<Value, AcmeError> {
    let protected = BASE64URL_NOPAD.encode(header.to_string().as_bytes());
    let payload = BASE64URL_NOPAD.encode(payload.as_bytes());
    let signature = BASE64URL_NOPAD.encode(&sign(format!("{protected}.{payload}").as_bytes())?);
    Ok(json!({ "protected": protected, "payload": payload, "signature": signature }))
}

async fn send(
    http: &HttpClient,
    method: Method,
    url: &str,
    body: Vec<u8>,
) -> Result<HttpResponse, AcmeError> {
    let request = Request::builder().method(method).uri(url);
    let request = request.header(CONTENT_TYPE, "application/jose+json").body(body).ok();
    let request = request.filter(|request| request.uri().scheme_str() == Some("https"));
    let unfit = || AcmeError::Malformed("it contains a URL without HTTPS".to_owned());
    Ok(http.send(request.ok_or_else(unfit)?).await?)
}

fn checked(answer: HttpResponse) -> Result<HttpResponse, AcmeError> {
    let (status, retry_after) = (answer.status, answer.retry_after());
    if status.is_success() {
        return Ok(answer);
    }
    Err(match parse(&answer) {
        Ok(problem) => AcmeError::Refused { status, problem, retry_after },
        Err(_) if status.is_server_error() => AcmeError::Away(format!("HTTP status {status}")),
        Err(_) => AcmeError::Malformed(format!("HTTP status {status}")),
    })
}
