//! Talks to a node: JSON over HTTP, through the node's Unix socket or over TLS.

use std::io::ErrorKind;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use http_body_util::{BodyExt, Full};
use hyper::body::Bytes;
use hyper::client::conn::http1::{self, SendRequest};
use hyper::header::{CONTENT_TYPE, HOST};
use hyper::{Method, Request, StatusCode, Uri};
use hyper_util::rt::TokioIo;
use rustls::ClientConfig;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::UnixStream;
use tokio::runtime::Runtime;
use watchword_core::directory::Trust;

use crate::cli::client::remote;
use crate::cli::client::sign_in::SavedSignIn;
use crate::cli::command::phone_app::trust;
use crate::cli::{Failure, NODE_FILE, NodeArgs, small_runtime};
use crate::config::{Config, ConfigError};
use crate::node::setup_stage::silence;
use watchword_base::connect::over_tcp;
use watchword_base::error_chain::chain;
use watchword_delivery::{connect, percent_encoded};
use watchword_front_web::without_nulls;
use watchword_keys::tls::tls_client;

/// The default port of HTTPS.
const HTTPS_PORT: u16 = 443;
/// How long it may take to connect.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// A connection to a node, for blocking callers.
pub(crate) struct Connection {
    runtime: Runtime,
    sender: SendRequest<Full<Bytes>>,
    host: String,
    /// Headers that say in whose name the requests are made.
    headers: Vec<(&'static str, String)>,
    /// Whether it speaks to the API for programs, over the network.
    is_remote: bool,
    /// What to do if the node does not know the caller.
    advice: &'static str,
}

impl Connection {
    /// Connects to the node whose file `args` names.
    pub(crate) fn open(args: &NodeArgs) -> Result<Self, Failure> {
        let named = [("watchword-as", &args.acting_as), ("idempotency-key", &args.request)];
        let named = named.into_iter().filter_map(|(name, value)| Some((name, value.clone()?)));
        let headers: Vec<_> = named.collect();
        // On a host that runs no node, somebody may have signed in to one.
        if args.config == Path::new(NODE_FILE)
            && !args.config.exists()
            && let Some(remote) = SavedSignIn::stored()?
        {
            if args.acting_as.is_some() {
                return Err(Failure::new(
                    "--as works only on a node's host; here, sign in as that administrator: watchword login",
                ));
            }
            let mut node = Self::open_remote(&remote)?;
            node.headers.extend(headers);
            node.advice = "; sign in again: watchword login";
            return Ok(node);
        }
        let config = Config::read(&args.config).map_err(|error| {
            let advice = match error {
                ConfigError::Missing(_) => {
                    "; if this host runs no node, sign in to one: watchword login"
                }
                _ => "",
            };
            Failure::new(format!("{}{advice}", chain(&error)))
        })?;
        Ok(Self { headers, ..Self::open_node(&config)? })
    }

    /// Connects to the node at which somebody has signed in.
    pub(crate) fn open_remote(remote: &SavedSignIn) -> Result<Self, Failure> {
        let trust = trust(remote.authorities.as_deref())?;
        let headers = vec![("authorization", format!("Bearer {}", remote.secret))];
        Ok(Self { headers, is_remote: true, ..Self::open_https(&remote.server, &trust)? })
    }

    /// Connects to the node with this configuration.
    pub(crate) fn open_node(config: &Config) -> Result<Self, Failure> {
        let path = config.admin_socket();
        let runtime = small_runtime()?;
        let sender = runtime.block_on(async {
            let stream = UnixStream::connect(&path).await.map_err(|error| {
                let why = match error.kind() {
                    ErrorKind::PermissionDenied => {
                        "only root and the node's user may: try sudo".to_owned()
                    }
                    _ => silence(&config.data_dir),
                };
                let path = path.display();
                Failure::new(format!("cannot reach the node at {path} ({why}): {error}"))
            })?;
            handshake(stream).await
        })?;
        let host = "watchword".to_owned();
        Ok(Self { runtime, sender, host, headers: Vec::new(), is_remote: false, advice: "" })
    }

    /// Connects over TLS to the node at `https://HOST[:PORT]`. `trust` must accept its certificate.
    pub(crate) fn open_https(server: &str, trust: &Trust) -> Result<Self, Failure> {
        let server = HttpsServer::new(server, trust)?;
        let runtime = small_runtime()?;
        let sender = runtime.block_on(server.connect())?;
        let host = server.authority;
        Ok(Self { runtime, sender, host, headers: Vec::new(), is_remote: false, advice: "" })
    }

    /// Sends a GET request.
    pub(crate) fn get<T: DeserializeOwned>(&mut self, path: &str) -> Result<T, Failure> {
        self.call(Method::GET, path, None::<&()>)
    }

    /// Sends a POST request.
    pub(crate) fn post<B: Serialize, T: DeserializeOwned>(
        &mut self,
        path: &str,
        body: &B,
    ) -> Result<T, Failure> {
        self.call(Method::POST, path, Some(body))
    }

    /// Sends a POST request whose answer is not JSON.
    pub(crate) fn post_for_bytes<B: Serialize>(
        &mut self,
        path: &str,
        body: &B,
    ) -> Result<Bytes, Failure> {
        self.send(Method::POST, path, Some(body))
    }

    /// Sends a PATCH request.
    pub(crate) fn patch<B: Serialize, T: DeserializeOwned>(
        &mut self,
        path: &str,
        body: &B,
    ) -> Result<T, Failure> {
        self.call(Method::PATCH, path, Some(body))
    }

    /// Sends a DELETE request.
    pub(crate) fn delete<T: DeserializeOwned>(&mut self, path: &str) -> Result<T, Failure> {
        self.call(Method::DELETE, path, None::<&()>)
    }

    fn call<B: Serialize, T: DeserializeOwned>(
        &mut self,
        method: Method,
        path: &str,
        body: Option<&B>,
    ) -> Result<T, Failure> {
        let body = self.send(method.clone(), path, body)?;
        // Treat an empty answer as JSON's null.
        let text: &[u8] = if body.is_empty() { b"null" } else { &body };
        if self.is_remote {
            return Ok(serde_json::from_value(remote::answer(
                &method,
                path,
                serde_json::from_slice(text)?,
            ))?);
        }
        Ok(serde_json::from_slice(text)?)
    }

    fn send<B: Serialize>(
        &mut self,
        method: Method,
        path: &str,
        body: Option<&B>,
    ) -> Result<Bytes, Failure> {
        let mut body = body.map(serde_json::to_value).transpose()?;
        if self.is_remote && method == Method::PATCH {
            // There, `null` takes a value away. Here, it is a field that nobody has named.
            body = body.map(without_nulls);
        }
        let body = body.as_ref().map(serde_json::to_vec).transpose()?;
        self.exchange(method, path, body.unwrap_or_default())
    }

    fn exchange(&mut self, method: Method, path: &str, body: Vec<u8>) -> Result<Bytes, Failure> {
        let path = if self.is_remote { remote::route(path) } else { path.to_owned() };
        let request = Request::builder()
            .method(method)
            .uri(&path)
            .header(HOST, &self.host)
            .header(CONTENT_TYPE, "application/json");
        let request = self
            .headers
            .iter()
            .fold(request, |request, (name, value)| request.header(*name, value.as_bytes()));
        let request = request.body(Full::new(Bytes::from(body)))?;
        let (status, body) = self.runtime.block_on(async {
            self.sender.ready().await?;
            let response = self.sender.send_request(request).await?;
            let status = response.status();
            let body = response.into_body().collect().await?.to_bytes();
            Ok::<_, Failure>((status, body))
        })?;
        if status.is_success() {
            return Ok(body);
        }
        let said = serde_json::from_slice::<Value>(&body).unwrap_or_default();
        // The API for programs has another form of error than the others.
        let said = ["message", "detail"].iter().find_map(|field| said.get(field)?.as_str());
        Err(match said.ok_or(()) {
            Ok(reason) if status == StatusCode::UNAUTHORIZED => {
                Failure::new(format!("{reason}{}", self.advice))
            }
            Ok(reason) => Failure::new(reason),
            Err(()) => {
                let text = String::from_utf8_lossy(&body);
                Failure::new(format!("the node answered {status}: {}", text.trim()))
            }
        })
    }
}

/// A node that is reached over TLS.
pub(crate) struct HttpsServer {
    host: Arc<str>,
    port: u16,
    authority: String,
    tls: Arc<ClientConfig>,
}

impl HttpsServer {
    /// `url` is `https://HOST[:PORT]`. `trust` must accept the node's certificate.
    pub(crate) fn new(url: &str, trust: &Trust) -> Result<Self, Failure> {
        let parsed = url.parse::<Uri>().ok().filter(|url| url.scheme_str() == Some("https"));
        let authority = parsed.as_ref().and_then(Uri::authority);
        let authority = authority
            .ok_or_else(|| Failure::new(format!("{url:?} is not written as https://HOST:PORT")))?;
        Ok(Self {
            // In a URL, an IPv6 address has brackets.
            host: authority.host().trim_matches(['[', ']']).into(),
            port: authority.port_u16().unwrap_or(HTTPS_PORT),
            authority: authority.to_string(),
            tls: Arc::new(tls_client(trust)?),
        })
    }

    /// Host and port as in the URL.
    pub(crate) fn authority(&self) -> &str {
        &self.authority
    }

    /// Makes a connection. Call this in a runtime.
    pub(crate) async fn connect(&self) -> Result<SendRequest<Full<Bytes>>, Failure> {
        let dial = over_tcp();
        let connecting = connect(&dial, &self.host, self.port, Some(&self.tls));
        let stream = tokio::time::timeout(CONNECT_TIMEOUT, connecting).await;
        let stream = stream.map_err(std::io::Error::from).flatten();
        let stream = stream.map_err(|error| {
            let reason = chain(&error);
            let advice = if reason.contains("UnknownIssuer") {
                "; name the authority that issued it: --ca-file"
            } else if reason.contains("CaUsedAsEndEntity") {
                "; the node needs a certificate that is not an authority's: make one with CA:FALSE"
            } else {
                ""
            };
            let server = &self.authority;
            Failure::new(format!("cannot reach a node at https://{server}: {reason}{advice}"))
        })?;
        handshake(stream).await
    }
}

async fn handshake<S>(stream: S) -> Result<SendRequest<Full<Bytes>>, Failure>
where
    S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
{
    let (sender, connection) = http1::handshake(TokioIo::new(stream)).await?;
    tokio::spawn(async move {
        if let Err(error) = connection.await {
            tracing::debug!(%error, "the connection to the node ended");
        }
    });
    Ok(sender)
}

/// Builds a path of the API from its parts, and escapes them.
pub(crate) fn path(parts: &[&str]) -> String {
    parts.iter().map(|part| format!("/{}", percent_encoded(part))).collect()
}
