//! Asks the nodes, through their API for programs.

use std::fmt;
use std::net::IpAddr;
use std::sync::Arc;

use axum::body::{Body, Bytes, to_bytes};
use axum::http::header::{AUTHORIZATION, CONTENT_TYPE, ETAG, HeaderMap, HeaderValue, IF_MATCH};
use axum::http::request::Builder;
use axum::http::{Request, Response};
use data_encoding::{DecodeError, HEXLOWER};
use futures::future::BoxFuture;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use watchword_admin::{SignIn, SignedIn};
use watchword_base::error_chain::chain;
use watchword_base::{log_throttle, random};

use super::remote::REQUEST_KEY;

/// Sends a request to a node, for a person at this address.
pub type Ask = dyn Fn(Request<Body>, IpAddr) -> BoxFuture<'static, Response<Body>> + Send + Sync;

/// Longest answer, in bytes.
const ANSWER_BYTES_MAX: usize = 8 * 1024 * 1024;

/// A way to ask the nodes.
#[derive(Clone)]
pub struct Nodes(Arc<Ask>);

/// Why a node has not done what it was asked for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Problem {
    /// Nobody is signed in any more.
    SignedOut,
    /// The person must show the second factor again first.
    SecondFactor,
    /// No node can decide now.
    Unavailable,
    /// What the request is about has ended. With the node's words, in English.
    Gone(String),
    /// Anything else, with the node's words.
    Refused(String),
}

/// A page of a list.
#[derive(Deserialize)]
pub(crate) struct List<T> {
    pub(crate) items: Vec<T>,
    /// Where the next page begins.
    pub(crate) next: Option<String>,
}

/// An error as the API tells it.
#[derive(Deserialize)]
struct Told {
    #[serde(rename = "type")]
    kind: String,
    detail: String,
}

impl Problem {
    /// What to say above the form that was sent. An error: filling it in again would not help.
    pub(crate) fn flaw(self) -> Result<String, Self> {
        match self {
            Self::Refused(flaw) => Ok(flaw),
            Self::SignedOut | Self::SecondFactor | Self::Unavailable | Self::Gone(_) => Err(self),
        }
    }

    /// `None` in place of [`Problem::Gone`].
    pub(crate) fn unless_gone<T>(answer: Result<T, Self>) -> Result<Option<T>, Self> {
        match answer {
            Err(Self::Gone(_)) => Ok(None),
            answer => answer.map(Some),
        }
    }

    /// A fault that is no visitor's. Operators read what it was.
    pub(crate) fn broken(error: impl std::error::Error) -> Self {
        log_throttle::once_a_second("portal", |suppressed| {
            tracing::warn!(
                error = chain(&error),
                suppressed,
                "a page got no answer that it can read"
            );
        });
        Self::Unavailable
    }
}

/// An id in the address of a page. It has only hexadecimal digits, so it is safe in a path of the API.
#[derive(Deserialize)]
#[serde(try_from = "String")]
pub(crate) struct Id(String);

impl Id {
    pub(crate) fn is(&self, id: &str) -> bool {
        self.0 == id
    }
}

impl TryFrom<String> for Id {
    type Error = DecodeError;

    fn try_from(text: String) -> Result<Self, DecodeError> {
        HEXLOWER.decode(text.as_bytes()).map(|_| Self(text))
    }
}

impl fmt::Display for Id {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// Somebody for whom the nodes are asked.
pub(crate) struct Api<'a> {
    pub(crate) nodes: &'a Nodes,
    /// The secret of the session.
    pub(crate) secret: Option<&'a str>,
    pub(crate) from: IpAddr,
}

impl Nodes {
    /// Asks by this function.
    pub fn new(ask: Arc<Ask>) -> Self {
        Self(ask)
    }
}

impl Api<'_> {
    pub(crate) async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, Problem> {
        read(&self.ask(Request::get(path), None).await?)
    }

    /// Gets a record, and its version for [`Api::patch_version`].
    pub(crate) async fn get_with_version<T: DeserializeOwned>(
        &self,
        path: &str,
    ) -> Result<(T, HeaderValue), Problem> {
        let (mut headers, body) = self.exchange(Request::get(path), None).await?;
        let version = headers
            .remove(ETAG)
            .ok_or_else(|| Problem::broken(std::io::Error::other("a record has no version")))?;
        Ok((read(&body)?, version))
    }

    pub(crate) async fn post<T: DeserializeOwned>(
        &self,
        path: &str,
        body: impl Serialize,
    ) -> Result<T, Problem> {
        read(&self.ask(repeatable(Request::post(path))?, Some(written(body)?)).await?)
    }

    /// Posts something whose answer says nothing that a page needs.
    pub(crate) async fn tell(&self, path: &str, body: impl Serialize) -> Result<(), Problem> {
        self.ask(repeatable(Request::post(path))?, Some(written(body)?)).await.map(drop)
    }

    pub(crate) async fn patch(&self, path: &str, body: impl Serialize) -> Result<(), Problem> {
        self.ask(repeatable(Request::patch(path))?, Some(written(body)?)).await.map(drop)
    }

    /// Changes a record, unless somebody else has done so since it had this version.
    pub(crate) async fn patch_version(
        &self,
        path: &str,
        version: HeaderValue,
        body: impl Serialize,
    ) -> Result<(), Problem> {
        let request = repeatable(Request::patch(path).header(IF_MATCH, version))?;
        self.ask(request, Some(written(body)?)).await.map(drop)
    }

    pub(crate) async fn delete(&self, path: &str) -> Result<(), Problem> {
        self.ask(repeatable(Request::delete(path))?, None).await.map(drop)
    }

    /// Gets a list, or its first page.
    pub(crate) async fn list<T: DeserializeOwned>(&self, path: &str) -> Result<Vec<T>, Problem> {
        Ok(self.get::<List<T>>(path).await?.items)
    }

    /// Posts to an operation that takes nothing.
    pub(crate) async fn start<T: DeserializeOwned>(&self, path: &str) -> Result<T, Problem> {
        self.post(path, serde_json::Map::new()).await
    }

    /// Deletes something, and reads the answer.
    pub(crate) async fn remove<T: DeserializeOwned>(&self, path: &str) -> Result<T, Problem> {
        read(&self.ask(repeatable(Request::delete(path))?, None).await?)
    }

    /// A step of a sign-in. What the person has typed goes to one node only: at a second one, a wrong
    /// password would count twice.
    pub(crate) async fn sign_in(&self, step: SignIn) -> Result<SignedIn, Problem> {
        match (&step.password, &step.passcode, &step.passkey) {
            (None, None, None) => self.post("/sessions", step).await,
            _ => read(&self.ask(Request::post("/sessions"), Some(written(step)?)).await?),
        }
    }

    async fn ask(&self, request: Builder, json: Option<Body>) -> Result<Bytes, Problem> {
        self.exchange(request, json).await.map(|(_, body)| body)
    }

    async fn exchange(
        &self,
        mut request: Builder,
        json: Option<Body>,
    ) -> Result<(HeaderMap, Bytes), Problem> {
        let path = request.uri_ref().map(ToString::to_string).unwrap_or_default();
        request = request.uri(format!("{}{path}", watchword_api::SDK_PATH));
        if let Some(secret) = self.secret {
            request = request.header(AUTHORIZATION, format!("Bearer {secret}"));
        }
        if json.is_some() {
            request = request.header(CONTENT_TYPE, "application/json");
        }
        let request = request.body(json.unwrap_or_default()).map_err(Problem::broken)?;
        let (head, body) = (self.nodes.0)(request, self.from).await.into_parts();
        let status = head.status;
        if status.is_server_error() {
            return Err(Problem::Unavailable);
        }
        let body = to_bytes(body, ANSWER_BYTES_MAX).await.map_err(Problem::broken)?;
        if status.is_success() {
            return Ok((head.headers, body));
        }
        let Told { kind, detail } = read(&body)?;
        Err(match kind.rsplit('#').next() {
            Some("unauthorized") => Problem::SignedOut,
            Some("second_factor") => Problem::SecondFactor,
            Some("not_found") => Problem::Gone(detail),
            _ => Problem::Refused(detail),
        })
    }
}

/// Gives a request a key, so that another node can be asked if the first one dies.
fn repeatable(request: Builder) -> Result<Builder, Problem> {
    let key = random::bytes::<16>().map_err(Problem::broken)?;
    Ok(request.header(REQUEST_KEY, HEXLOWER.encode(&key)))
}

fn written(body: impl Serialize) -> Result<Body, Problem> {
    serde_json::to_vec(&body).map(Body::from).map_err(Problem::broken)
}

fn read<T: DeserializeOwned>(body: &[u8]) -> Result<T, Problem> {
    serde_json::from_slice(body).map_err(Problem::broken)
}
