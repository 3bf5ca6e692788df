//! Carries HTTP requests to one node: through its Unix socket, or over TLS.

use std::io::{self, ErrorKind};
use std::sync::Arc;
use std::time::Duration;

use http_body_util::{BodyExt, Full};
use hyper::body::Bytes;
use hyper::client::conn::http1::{self, SendRequest};
use hyper::header::{HOST, HeaderValue};
use hyper::{Request, Response, Uri};
use hyper_util::rt::TokioIo;
use rustls::ClientConfig;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::UnixStream;
use tokio::sync::Mutex;
use watchword_api::wire::late_refusal;
use watchword_api::{LAST_STATE, LAST_STATE_ALLOWED, Transport, state_age};
use watchword_base::connect::{Wire, over_tcp};
use watchword_base::error_chain::chain;
use watchword_core::directory::Trust;
use watchword_keys::tls;

use crate::Failure;
use crate::client::last_state::LastState;
use crate::client::socket::NodeSocket;
use crate::client::{export, unaware};

const HTTPS_PORT: u16 = 443;
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

type Sender = SendRequest<Full<Bytes>>;

/// One connection to a node. After a request has failed, the next one connects again.
pub struct HttpTransport {
    endpoint: Endpoint,
    /// `None` while a request is in flight, so that a cancelled request closes its connection.
    idle: Mutex<Option<Sender>>,
    /// Whether reads ask for the last state of a node that is cut off.
    pub(super) last_state: LastState,
    answer_bytes_max: usize,
}

/// Why a request has no answer.
#[derive(Debug, thiserror::Error)]
pub enum TransportError {
    /// The request was not sent.
    #[error("{0}")]
    Unreachable(String),
    /// The node may have carried the request out.
    #[error("the connection to the node was lost")]
    Broken(#[from] hyper::Error),
    /// The rest of the answer was not read.
    #[error("the node's response exceeds the limit of {0} bytes")]
    TooLong(usize),
}

impl HttpTransport {
    /// Connects. Call this in the runtime that will send the requests.
    pub async fn connect(endpoint: Endpoint) -> Result<Self, TransportError> {
        let idle = Mutex::new(Some(endpoint.connect().await?));
        Ok(Self { endpoint, idle, last_state: LastState::Refused, answer_bytes_max: usize::MAX })
    }

    /// Connects with the first request.
    pub fn unconnected(endpoint: Endpoint) -> Self {
        Self {
            endpoint,
            idle: Mutex::default(),
            last_state: LastState::Refused,
            answer_bytes_max: usize::MAX,
        }
    }

    /// Refuses longer answers, for a caller that does not trust the node.
    #[must_use]
    pub fn with_limit(self, answer_bytes_max: usize) -> Self {
        Self { answer_bytes_max, ..self }
    }

    /// Whether this is the node's own socket.
    pub fn is_local(&self) -> bool {
        matches!(self.endpoint, Endpoint::Socket(_))
    }
}

impl Transport for HttpTransport {
    type Error = TransportError;

    async fn send(&self, mut request: Request<Bytes>) -> Result<Response<Bytes>, TransportError> {
        let mut idle = self.idle.lock().await;
        let mut sender = match idle.take().filter(|sender| !sender.is_closed()) {
            Some(sender) => sender,
            None => self.endpoint.connect().await?,
        };
        request.headers_mut().insert(HOST, self.endpoint.host());
        if self.last_state != LastState::Refused && request.method().is_safe() {
            request.headers_mut().insert(LAST_STATE, LAST_STATE_ALLOWED);
        }
        export::mark(request.headers_mut());
        sender.ready().await?;
        let (head, mut body) = sender.send_request(request.map(Full::new)).await?.into_parts();
        let mut received = Vec::new();
        while let Some(frame) = body.frame().await {
            match frame {
                Ok(frame) => received.extend_from_slice(frame.data_ref().map_or(&[], |data| data)),
                Err(error) => return late_refusal(&received).ok_or_else(|| error.into()),
            }
            if received.len() > self.answer_bytes_max {
                return Err(TransportError::TooLong(self.answer_bytes_max));
            }
        }
        *idle = Some(sender);
        if let Some(age) = state_age(&head.headers) {
            self.last_state.note(age);
        }
        unaware::note(&head.headers);
        Ok(Response::from_parts(head, received.into()))
    }
}

/// Where a node listens.
#[derive(Clone)]
pub enum Endpoint {
    /// On this host.
    Socket(NodeSocket),
    /// At an HTTPS port.
    Https {
        /// A name, or an address without brackets.
        host: Arc<str>,
        /// The TCP port.
        port: u16,
        /// Both as the URL has them, for the header `Host`.
        authority: HeaderValue,
        /// Which certificates are accepted.
        tls: Arc<ClientConfig>,
    },
}

impl Endpoint {
    /// `url` is `https://HOST[:PORT]`. `trust` must accept the node's certificate.
    pub fn https(url: &str, trust: &Trust) -> Result<Self, Failure> {
        let parsed = url.parse::<Uri>().ok().filter(|url| url.scheme_str() == Some("https"));
        let authority = parsed.as_ref().and_then(Uri::authority);
        let authority = authority.ok_or_else(|| {
            Failure::new(format!("invalid URL {url:?}; use the format https://HOST:PORT"))
        })?;
        Ok(Self::Https {
            // In a URL, an IPv6 address has brackets.
            host: authority.host().trim_matches(['[', ']']).into(),
            port: authority.port_u16().unwrap_or(HTTPS_PORT),
            authority: authority.as_str().parse()?,
            tls: Arc::new(tls::client(trust, None, super::trust::ADVICE_FLAGS)?),
        })
    }

    fn host(&self) -> HeaderValue {
        match self {
            Self::Socket(_) => HeaderValue::from_static("watchword"),
            Self::Https { authority, .. } => authority.clone(),
        }
    }

    async fn connect(&self) -> Result<Sender, TransportError> {
        match self {
            Self::Socket(NodeSocket { path, data_dir, explain_silence }) => {
                let stream = UnixStream::connect(path).await.map_err(|error| {
                    let why = match error.kind() {
                        ErrorKind::PermissionDenied => {
                            "requires root or the node's service account; try sudo".to_owned()
                        }
                        _ => explain_silence(data_dir),
                    };
                    format!("cannot reach the node at {} ({why}): {error}", path.display())
                });
                handshake(stream.map_err(TransportError::Unreachable)?).await
            }
            Self::Https { host, port, authority, tls } => {
                let connecting = connect_with_tls(host, *port, tls);
                let stream = tokio::time::timeout(CONNECT_TIMEOUT, connecting).await;
                let stream = stream.map_err(io::Error::from).flatten().map_err(|error| {
                    let server = String::from_utf8_lossy(authority.as_bytes());
                    format!("cannot reach a node at https://{server}: {}", chain(&error))
                });
                handshake(stream.map_err(TransportError::Unreachable)?).await
            }
        }
    }
}

async fn connect_with_tls(
    host: &Arc<str>,
    port: u16,
    config: &Arc<ClientConfig>,
) -> io::Result<Wire> {
    let wire = over_tcp()(host.clone(), port).await?;
    let name = tls::server_name(host).map_err(io::Error::other)?;
    Ok(Box::new(tls::handshake(config, name, wire).await?))
}

async fn handshake<S>(stream: S) -> Result<Sender, TransportError>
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
