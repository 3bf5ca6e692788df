//! HTTP requests to providers, and the beginning of their answers.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use http_body_util::{BodyExt, Full};
use hyper::body::Bytes;
use hyper::body::Incoming;
use hyper::client::conn::{http1, http2};
use hyper::header::{HOST, HeaderMap, HeaderValue, USER_AGENT};
use hyper::{Request, Response, StatusCode, Uri};
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use rustls::ClientConfig;
use tokio::sync::Mutex;
use tokio::time::timeout;
use tokio_util::task::AbortOnDropHandle;
use watchword_core::directory::Trust;

use super::connect::secure;
use super::{Fault, ProviderError, Proxy, malformed};
use watchword_base::connect::{Dial, Wire};
use watchword_base::error_chain::chain;
use watchword_keys::tls::tls_client;

/// How many bytes of an answer are read: enough for an access token.
const ANSWER_BYTES_MAX: usize = 16 * 1024;
/// How many letters of an answer get into an error.
const SAID_LETTERS_MAX: usize = 1_000;
/// A shorter part of a URL is a word rather than a key.
const KEY_BYTES_MIN: usize = 8;
/// How often an open connection is checked.
const KEEP_ALIVE: Duration = Duration::from_secs(30);

/// An answer.
pub struct HttpResponse {
    /// The status.
    pub status: StatusCode,
    headers: HeaderMap,
    /// The beginning of the body.
    pub body: Vec<u8>,
}

impl HttpResponse {
    /// The values of the header `name` that are text.
    pub fn header(&self, name: &str) -> Vec<&str> {
        self.headers.get_all(name).iter().filter_map(|value| value.to_str().ok()).collect()
    }

    /// How long the server wants to be left alone.
    pub fn retry_after(&self) -> Option<Duration> {
        super::failure_cause::retry_after(&self.headers)
    }

    /// The error for a message that must not be sent twice. After a server error the server may
    /// have accepted the message, unless it says that it has not begun (RFC 9110 section 15.6.4).
    pub(super) fn refusal(&self, said: &str) -> ProviderError {
        match self.status {
            status if status.is_server_error() && status != StatusCode::SERVICE_UNAVAILABLE => {
                ProviderError::Unknown(format!("{status}: {said}"))
            }
            _ => self.harmless_refusal(said),
        }
    }

    /// The same for a message that does no harm if it arrives twice.
    pub(super) fn harmless_refusal(&self, said: &str) -> ProviderError {
        let fault = Fault::of_http(self.status, &self.headers);
        ProviderError::refused(fault, format!("{}: {said}", self.status))
    }

    /// The text of the body, on one line.
    pub(super) fn said(&self) -> String {
        let body = String::from_utf8_lossy(&self.body);
        body.split_whitespace()
            .collect::<Vec<_>>()
            .join(" ")
            .chars()
            .take(SAID_LETTERS_MAX)
            .collect()
    }
}

/// Opens the connection for each HTTP request that leaves this host: directly, or through the proxy.
#[derive(Clone)]
pub struct HttpConnector {
    dial: Dial,
    proxy: Option<Arc<Proxy>>,
}

impl HttpConnector {
    /// A connector whose TCP connections `dial` opens.
    pub fn new(dial: Dial, proxy: Option<Proxy>) -> Self {
        Self { dial, proxy: proxy.map(Arc::new) }
    }

    fn proxy_for(&self, url: &Uri) -> Option<&Proxy> {
        let host = url.host()?.trim_matches(['[', ']']);
        self.proxy.as_deref().filter(|proxy| proxy.serves(host))
    }

    /// The caller must limit the time.
    async fn connect(&self, url: &Uri, tls: &Arc<ClientConfig>) -> Result<Wire, ProviderError> {
        let name = url.host().ok_or_else(|| malformed("the URL has no hostname"))?;
        let port = url.port_u16().unwrap_or(if is_https(url) { 443 } else { 80 });
        let host: Arc<str> = name.trim_matches(['[', ']']).into();
        let wire = match self.proxy_for(url) {
            None => (self.dial)(host.clone(), port).await.map_err(ProviderError::Connect)?,
            Some(proxy) if is_https(url) => {
                proxy.tunnel(&self.dial, &format!("{name}:{port}")).await?
            }
            // Proxies allow tunnels only to the ports of HTTPS.
            Some(proxy) => proxy.connect(&self.dial).await?,
        };
        if is_https(url) {
            secure(wire, &host, tls).await.map_err(ProviderError::Connect)
        } else {
            Ok(wire)
        }
    }
}

fn is_https(url: &Uri) -> bool {
    url.scheme_str() == Some("https")
}

/// Sends requests to servers with a trusted certificate. Each request has its own connection.
#[derive(Clone)]
pub struct HttpClient {
    connector: HttpConnector,
    tls: Arc<ClientConfig>,
    timeout: Duration,
    answer_bytes_max: usize,
}

impl HttpClient {
    /// Creates a client. `timeout` applies to each step: the connection, the answer's status, and
    /// the rest of the answer.
    pub fn new(
        connector: &HttpConnector,
        trust: &Trust,
        timeout: Duration,
    ) -> Result<Self, ProviderError> {
        Ok(Self::with_tls(connector, tls_client(trust).map_err(ProviderError::Trust)?, timeout))
    }

    pub(super) fn with_tls(
        connector: &HttpConnector,
        tls: ClientConfig,
        timeout: Duration,
    ) -> Self {
        Self {
            connector: connector.clone(),
            tls: Arc::new(tls),
            timeout,
            answer_bytes_max: ANSWER_BYTES_MAX,
        }
    }

    /// The same client for longer answers.
    pub fn with_answer_limit(self, answer_bytes_max: usize) -> Self {
        Self { answer_bytes_max, ..self }
    }

    /// Fetches `url`.
    pub async fn get(&self, url: &str) -> Result<HttpResponse, ProviderError> {
        let request = Request::get(url).body(Vec::new());
        self.send(request.map_err(|_| malformed("the URL is invalid"))?).await
    }

    /// Sends `request` to its URL, which must name scheme and host.
    pub async fn ask(
        &self,
        mut request: Request<Full<Bytes>>,
    ) -> Result<HttpResponse, ProviderError> {
        let url = request.uri().clone();
        let wire = self.connect(&url).await?;
        let named = HeaderValue::from_str(url.authority().map_or("", |host| host.as_str()));
        request
            .headers_mut()
            .insert(HOST, named.map_err(|_| malformed("the hostname is invalid"))?);
        // Web application firewalls refuse requests without this header.
        request.headers_mut().entry(USER_AGENT).or_insert(HeaderValue::from_static("Watchword"));
        let path = url.path_and_query().map_or("/", |path| path.as_str());
        let forwarder = self.connector.proxy_for(&url).filter(|_| !is_https(&url));
        if let Some(proxy) = forwarder {
            proxy.authorize(request.headers_mut());
        } else {
            *request.uri_mut() =
                path.parse::<Uri>().map_err(|_| malformed("the URL path is invalid"))?;
        }
        let asking = async {
            let (mut sender, connection) = http1::handshake(TokioIo::new(wire)).await?;
            let connection = AbortOnDropHandle::new(tokio::spawn(connection));
            Ok((sender.send_request(request).await?, connection))
        };
        let (answer, _connection) = self.answer_of(asking).await?;
        if let Some(proxy) = forwarder
            && super::proxy::is_own_refusal(answer.status(), answer.headers())
        {
            return Err(proxy.refusal(answer.status()));
        }
        let mut answer = self.beginning(answer).await;
        if !answer.status.is_success() {
            answer.body = without_parts_of(path, &String::from_utf8_lossy(&answer.body)).into();
        }
        Ok(answer)
    }

    /// The same for a crate that knows no bodies of HTTP.
    #[watchword_base::compiled_here]
    pub async fn send(&self, request: Request<Vec<u8>>) -> Result<HttpResponse, ProviderError> {
        self.ask(request.map(Full::from)).await
    }

    async fn connect(&self, url: &Uri) -> Result<Wire, ProviderError> {
        let wire = timeout(self.timeout, self.connector.connect(url, &self.tls)).await;
        wire.unwrap_or_else(|error| Err(ProviderError::Connect(error.into())))
    }

    /// Waits for the answer to a request that is under way. If this fails, the server may have
    /// accepted the request.
    async fn answer_of<T>(
        &self,
        asking: impl Future<Output = Result<T, hyper::Error>>,
    ) -> Result<T, ProviderError> {
        let asked = timeout(self.timeout, asking).await;
        let asked = asked.map_err(|error| ProviderError::Unknown(error.to_string()))?;
        asked.map_err(|error| ProviderError::Unknown(chain(&error)))
    }

    /// Reads the beginning of an answer. The status counts even if the rest does not arrive in
    /// time.
    async fn beginning(&self, answer: Response<Incoming>) -> HttpResponse {
        let (head, mut body) = answer.into_parts();
        let mut said = Vec::new();
        let reading = async {
            while said.len() < self.answer_bytes_max
                && let Some(Ok(frame)) = body.frame().await
            {
                said.extend(frame.into_data().unwrap_or_default());
            }
        };
        drop(timeout(self.timeout, reading).await);
        HttpResponse { status: head.status, headers: head.headers, body: said }
    }
}

/// Hides what an error page repeats of the path and query, as in `Cannot POST /hooks/KEY`. Any part
/// of them may be a key, and errors get into logs and alerts.
fn without_parts_of(path: &str, page: &str) -> String {
    let parts =
        path.split(['/', '?', '&']).filter_map(|part| part.rsplit('=').find(|it| !it.is_empty()));
    let long = std::iter::once(path).chain(parts).filter(|part| part.len() >= KEY_BYTES_MIN);
    long.fold(page.to_owned(), |page, part| page.replace(part, "…"))
}

/// The same with HTTP/2 (RFC 9113), over one connection that stays open. Some providers treat
/// frequent reconnections as an attack.
pub(super) struct Http2Session {
    exchange: HttpClient,
    open: Mutex<Option<http2::SendRequest<Full<Bytes>>>>,
}

impl Http2Session {
    /// Creates a client without connection.
    pub(super) fn new(
        connector: &HttpConnector,
        trust: &Trust,
        timeout: Duration,
    ) -> Result<Self, ProviderError> {
        let mut exchange = HttpClient::new(connector, trust, timeout)?;
        Arc::make_mut(&mut exchange.tls).alpn_protocols = vec![b"h2".to_vec()];
        Ok(Self { exchange, open: Mutex::default() })
    }

    /// Sends `request` to its URL.
    pub(super) async fn ask(
        &self,
        request: Request<Full<Bytes>>,
    ) -> Result<HttpResponse, ProviderError> {
        let mut sender = self.sender(request.uri()).await?;
        let answer = self.exchange.answer_of(sender.send_request(request)).await?;
        Ok(self.exchange.beginning(answer).await)
    }

    /// Returns the open connection, or a new one. If another task is already connecting, this waits
    /// for it, for up to the time-out.
    async fn sender(&self, url: &Uri) -> Result<http2::SendRequest<Full<Bytes>>, ProviderError> {
        let sender = timeout(self.exchange.timeout, self.connected(url)).await;
        sender.unwrap_or_else(|error| Err(ProviderError::Connect(error.into())))
    }

    async fn connected(&self, url: &Uri) -> Result<http2::SendRequest<Full<Bytes>>, ProviderError> {
        let mut open = self.open.lock().await;
        if let Some(sender) = open.as_ref().filter(|sender| !sender.is_closed()) {
            return Ok(sender.clone());
        }
        let wire = TokioIo::new(self.exchange.connect(url).await?);
        let begun = http2::Builder::new(TokioExecutor::new())
            .timer(TokioTimer::new())
            // Otherwise the node would not notice that the server has vanished.
            .keep_alive_interval(KEEP_ALIVE)
            .keep_alive_timeout(self.exchange.timeout)
            .keep_alive_while_idle(true)
            // Until the server has said how many streams it accepts.
            .initial_max_send_streams(1)
            .handshake(wire)
            .await;
        let (sender, connection) =
            begun.map_err(|error| ProviderError::Connect(io::Error::other(error)))?;
        // It ends when the last sender is dropped.
        tokio::spawn(async move {
            if let Err(error) = connection.await {
                tracing::debug!(error = chain(&error), "the provider closed the connection");
            }
        });
        *open = Some(sender.clone());
        Ok(sender)
    }
}
