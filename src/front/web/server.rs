//! Serves HTTP, with limits for the number of connections and for slow clients.
//!
//! There is always room for one more connection: the server closes the one that has been idle
//! longest. A connection is also idle if its client has not sent all of a request, or does not read
//! the answer.

use std::convert::Infallible;
use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::extract::ConnectInfo;
use futures::{FutureExt, TryFutureExt};
use http_body_util::BodyExt;
use hyper::body::{Body as _, Incoming};
use hyper::header::{CONNECTION, HeaderValue, STRICT_TRANSPORT_SECURITY};
use hyper::http::request::Parts;
use hyper::server::conn::{http1, http2};
use hyper::service::{HttpService, Service, service_fn};
use hyper::{Request, Version};
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use hyper_util::server::graceful::GracefulConnection;
use hyper_util::service::TowerToHyperService;
use rustls::ServerConfig;
use rustls::server::Acceptor;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpListener, UnixListener, UnixStream};
use tokio::sync::mpsc;
use tokio_rustls::server::TlsStream;
use tokio_rustls::{LazyConfigAcceptor, StartHandshake};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use watchword_api::FORWARD_AUTH_PATH;
use watchword_base::accept_loop::{AcceptError, IncomingConnection, Listener, accept_loop};
use watchword_base::balancer::{BalancedListener, ClosingListener, Connection};
use watchword_base::connection_limit::{ConnectionLimit, ConnectionSlot};
use watchword_base::error_chain::chain;
use watchword_base::handshake_queue::HandshakeQueue;
use watchword_base::sender::{PlainHttp, Proxies, Sender};
use watchword_base::{compiled_here, log_throttle};
use watchword_keys::certificate::{
    ACME_PROTOCOL, ServerCertificate, fingerprint, provider, tls_with_client_auth,
};

/// How long a step of the TLS handshake may take, or the answer to a ping.
const TIMEOUT: Duration = Duration::from_secs(10);
/// How long a connection may be idle. Load balancers keep theirs for a minute, and answer 502 if the
/// server closes one just when they use it again.
const IDLE_TIMEOUT: Duration = Duration::from_secs(75);
/// How many bytes of a request are buffered. Its whole head must fit, so that endless heads cannot
/// fill the memory. A browser also sends the cookies of all other sites of the domain.
const HEAD_BYTES_MAX: usize = 64 * 1024;
/// After this time, the next answer closes its connection.
const LIFETIME: Duration = Duration::from_secs(120);
/// How long a client may go on sending a request that is refused.
pub(super) const LINGER: Duration = Duration::from_secs(30);
/// How long requests under way may take when the server stops. That is enough to decide a login. A
/// phone that waits longer asks another node.
const STOP_GRACE: Duration = Duration::from_secs(1);
/// Browsers use only TLS for this host from now on, for a year (RFC 6797).
const HSTS: HeaderValue = HeaderValue::from_static("max-age=31536000");

/// The name of HTTP/2 in the TLS handshake (RFC 9113 section 3.2).
const HTTP_2: &[u8] = b"h2";
/// The name of HTTP/1.1.
const HTTP_1: &[u8] = b"http/1.1";
/// Requests at once on one connection of HTTP/2.
const STREAMS_MAX: u32 = 64;

/// TLS for HTTP, with `certificate`. Programs may speak HTTP/2, and show a certificate. Apps wait on
/// connections of their own, so HTTP/2 brings them nothing.
///
/// # Errors
/// When TLS cannot be set up.
pub fn tls(
    certificate: Arc<ServerCertificate>,
    is_for_programs: bool,
) -> Result<Arc<ServerConfig>, rustls::Error> {
    if is_for_programs {
        let mut config = tls_with_client_auth(certificate, HTTP_2, false)?;
        config.alpn_protocols.push(HTTP_1.to_vec());
        return Ok(Arc::new(config));
    }
    let mut config = ServerConfig::builder_with_provider(provider())
        .with_safe_default_protocol_versions()?
        .with_no_client_auth()
        .with_cert_resolver(certificate);
    config.alpn_protocols = vec![HTTP_1.to_vec(), ACME_PROTOCOL.to_vec()];
    Ok(Arc::new(config))
}

/// Another protocol at the same port. If a client names it in the TLS handshake (RFC 7301), its
/// connection is passed on.
pub struct AlpnHandoff {
    /// Its name.
    pub protocol: &'static [u8],
    /// The TLS configuration of its connections.
    pub tls: Arc<ServerConfig>,
    /// The receiver of its connections.
    pub connections: mpsc::Sender<TlsStream<Connection>>,
}

/// The SHA-256 digest of the certificate that the client of a request has shown, as an extension of
/// the request.
#[derive(Clone, Copy)]
pub(super) struct CertificateDigest(pub(super) [u8; 32]);

/// The other end of a connection.
#[derive(Clone, Copy)]
enum Peer {
    /// A process at the Unix socket.
    Process(LocalProcess),
    /// A host that uses no TLS.
    Plain(IpAddr),
    /// A host that uses TLS, with the certificate that it has shown.
    Tls(IpAddr, Option<CertificateDigest>),
    /// The same, behind this load balancer, whose PROXY protocol header has named nobody.
    Behind(IpAddr, Option<CertificateDigest>),
}

impl Peer {
    /// Adds to a request what is known of its sender.
    fn describe(self, head: &mut Parts, proxies: &Proxies) {
        let Parts { headers, extensions, .. } = head;
        match self {
            Self::Process(process) => {
                extensions.insert(ConnectInfo(process));
            }
            Self::Plain(address) => {
                extensions.insert(proxies.sender(address, headers));
                PlainHttp::of(headers).map(|plain| extensions.insert(plain));
            }
            Self::Tls(address, certificate) => {
                extensions.insert(proxies.sender(address, headers));
                certificate.map(|shown| extensions.insert(shown));
            }
            Self::Behind(balancer, certificate) => {
                extensions.insert(Sender::Behind(balancer.to_canonical()));
                certificate.map(|shown| extensions.insert(shown));
            }
        }
    }
}

/// The process at the other end of a Unix socket. Each request over such a socket carries it as an
/// extension.
#[derive(Clone, Copy, Debug)]
pub(super) struct LocalProcess {
    uid: Option<u32>,
    /// The user who has logged in to the host, if it is another one. Administrators often become
    /// root with sudo.
    login: Option<u32>,
}

impl LocalProcess {
    fn of(stream: &UnixStream) -> Self {
        let Ok(credentials) = stream.peer_cred() else { return Self { uid: None, login: None } };
        let uid = credentials.uid();
        // The kernel's audit system keeps this id. It is the highest number if the process belongs
        // to no login, such as a service.
        let login =
            credentials.pid().map(|pid| std::fs::read_to_string(format!("/proc/{pid}/loginuid")));
        let login = login.and_then(|text| text.ok()?.trim().parse().ok());
        Self { uid: Some(uid), login: login.filter(|&login| login != uid && login != u32::MAX) }
    }

    /// The name of the caller in records.
    pub(super) fn name(&self) -> String {
        match *self {
            Self { uid: None, .. } => "local".to_owned(),
            Self { uid: Some(uid), login: None } => format!("local uid {uid}"),
            Self { uid: Some(uid), login: Some(login) } => {
                format!("local uid {uid} (logged in as {login})")
            }
        }
    }
}

/// A socket that accepts connections.
pub enum HttpListener {
    /// From other hosts.
    Tcp(TcpListener),
    /// From other hosts over TLS, perhaps through load balancers.
    Balanced(BalancedListener<ClosingListener>),
    /// From processes on this host.
    Unix(UnixListener),
}

/// A connection of an [`HttpListener`].
pub enum HttpStream {
    /// From another host.
    Tcp(Connection),
    /// From a process on this host.
    Unix(UnixStream),
}

impl Listener for HttpListener {
    type Stream = HttpStream;

    async fn accept(&mut self) -> io::Result<(HttpStream, SocketAddr)> {
        Ok(match self {
            Self::Tcp(listener) => {
                let (stream, source) = Listener::accept(listener).await?;
                (HttpStream::Tcp(stream.into()), source)
            }
            Self::Balanced(listener) => {
                let (stream, source) = listener.accept().await?;
                (HttpStream::Tcp(stream), source)
            }
            Self::Unix(listener) => {
                (HttpStream::Unix(listener.accept().await?.0), (Ipv4Addr::LOCALHOST, 0).into())
            }
        })
    }
}

/// An HTTP server.
pub struct Server {
    router: Router,
    tls: Option<(Arc<ServerConfig>, Option<AlpnHandoff>)>,
    handshakes: HandshakeQueue,
    connections_max: usize,
    per_source_max: usize,
    has_no_timeouts: bool,
    proxies: Arc<Proxies>,
    demands_tls: Arc<dyn Fn() -> bool + Send + Sync>,
}

impl Server {
    /// Serves `router` in the clear on `connections_max` connections at once.
    pub fn new(router: Router, connections_max: usize) -> Self {
        Self::per_address(router, connections_max, connections_max)
    }

    /// The same, but one address can have only `most` of these connections, so that it cannot take
    /// all of them.
    pub fn per_address(router: Router, connections_max: usize, most: usize) -> Self {
        Self {
            router,
            tls: None,
            handshakes: HandshakeQueue::default(),
            connections_max,
            per_source_max: most,
            has_no_timeouts: false,
            proxies: Arc::default(),
            demands_tls: Arc::new(|| false),
        }
    }

    /// The same over TLS, with another protocol at the same port.
    pub fn over(self, tls: Arc<ServerConfig>, handoff: AlpnHandoff) -> Self {
        Self { tls: Some((tls, Some(handoff))), ..self }
    }

    /// The same over TLS.
    pub fn over_tls(self, tls: Arc<ServerConfig>) -> Self {
        Self { tls: Some((tls, None)), ..self }
    }

    /// The same, but behind these proxies, which name the senders of requests.
    pub fn behind(self, proxies: Proxies) -> Self {
        Self { proxies: proxies.into(), ..self }
    }

    /// The same, but while `demands_tls` holds, browsers that use TLS are told to use nothing else.
    pub fn with_hsts(self, demands_tls: impl Fn() -> bool + Send + Sync + 'static) -> Self {
        Self { demands_tls: Arc::new(demands_tls), ..self }
    }

    /// The same, but a connection may be idle until another one needs its place.
    pub fn without_timeouts(self) -> Self {
        Self { has_no_timeouts: true, ..self }
    }

    /// Accepts connections from `listener` until `stop`.
    #[compiled_here]
    pub async fn serve(self, listener: HttpListener, stop: CancellationToken) {
        let (server, connections) = (Arc::new(self), TaskTracker::new());
        let serve = |IncomingConnection { stream, source, slot }| {
            let (server, slot, stop) = (server.clone(), Arc::new(slot), stop.clone());
            connections.spawn(async move {
                let served = server.greet(stream, source.ip(), &slot, stop);
                if let Some(Err(error)) = slot.until_evicted(served).await {
                    tracing::debug!(%error, "a connection has ended before its first request");
                }
            });
        };
        let limit = ConnectionLimit::new(server.connections_max).per_source(server.per_source_max);
        accept_loop(listener, limit, stop.cancelled(), serve, report).await;
        connections.close();
        match server.has_no_timeouts {
            true => connections.wait().await,
            false => drop(tokio::time::timeout(STOP_GRACE, connections.wait()).await),
        }
    }

    async fn greet(
        &self,
        stream: HttpStream,
        source: IpAddr,
        slot: &Arc<ConnectionSlot>,
        stop: CancellationToken,
    ) -> io::Result<()> {
        let stream = match stream {
            HttpStream::Tcp(stream) => stream,
            HttpStream::Unix(stream) => {
                let caller = Peer::Process(LocalProcess::of(&stream));
                self.serve_connection(stream, caller, slot, stop).await;
                return Ok(());
            }
        };
        let Some((tls, handoff)) = &self.tls else {
            self.serve_connection(stream, Peer::Plain(source), slot, stop).await;
            return Ok(());
        };
        let greeting = tokio::time::timeout(TIMEOUT, client_hello(stream)).await??;
        let handoff = handoff.as_ref().filter(|handoff| {
            let mut named = greeting.client_hello().alpn().into_iter().flatten();
            named.any(|protocol| protocol == handoff.protocol)
        });
        let tls = handoff.map_or(tls, |handoff| &handoff.tls);
        let handshake = self.handshakes.run(source, || greeting.into_stream(tls.clone()));
        let stream = tokio::time::timeout(TIMEOUT, handshake.flatten()).await??;
        let (connection, session) = stream.get_ref();
        let shown = session.peer_certificates().and_then(<[_]>::first);
        let shown = shown.map(|shown| CertificateDigest(fingerprint(shown)));
        let peer = match connection.hides_sender() {
            true => Peer::Behind(source, shown),
            false => Peer::Tls(source, shown),
        };
        match handoff {
            // If this fails, the receiver has stopped, or has too many connections already.
            Some(handoff) => drop(handoff.connections.try_send(stream)),
            // The certificate in the handshake was the whole answer.
            None if session.alpn_protocol() == Some(ACME_PROTOCOL) => {}
            None if session.alpn_protocol() == Some(HTTP_2) => {
                let service = self.service(peer, slot);
                let mut http = http2::Builder::new(TokioExecutor::new());
                http.timer(TokioTimer::new()).max_concurrent_streams(STREAMS_MAX);
                http.max_header_list_size(HEAD_BYTES_MAX as u32).max_send_buf_size(HEAD_BYTES_MAX);
                // A client that is gone says nothing. One that is idle answers.
                http.keep_alive_interval(TIMEOUT).keep_alive_timeout(TIMEOUT);
                let connection = http.serve_connection(TokioIo::new(stream), service);
                self.serve_until(pin!(connection), &stop).await;
            }
            None => self.serve_connection(stream, peer, slot, stop).await,
        }
        Ok(())
    }

    /// Answers requests, each of which carries the sender and `slot`.
    fn service(
        &self,
        peer: Peer,
        slot: &Arc<ConnectionSlot>,
    ) -> impl HttpService<Incoming, ResBody = Body, Error = Infallible, Future: Send> + use<> {
        let (router, slot) = (TowerToHyperService::new(self.router.clone()), slot.clone());
        let (proxies, demands_tls) = (self.proxies.clone(), self.demands_tls.clone());
        let end = (!self.has_no_timeouts).then(|| tokio::time::Instant::now() + LIFETIME);
        service_fn(move |request: Request<Incoming>| {
            let (mut head, body) = request.into_parts();
            peer.describe(&mut head, &proxies);
            head.extensions.insert(slot.clone());
            // A proxy would pass the header on, and it would bind the proxy's site for a year.
            let is_strict = !head.uri.path().starts_with(FORWARD_AUTH_PATH)
                && head.extensions.get::<PlainHttp>().is_none()
                && demands_tls();
            let is_http_1 = head.version < Version::HTTP_2;
            let (body, is_read) = watched(body);
            router.call(Request::from_parts(head, body)).map_ok(move |mut response| {
                if is_strict {
                    response.headers_mut().insert(STRICT_TRANSPORT_SECURITY, HSTS);
                }
                // hyper closes a connection whose request was answered without reading its body. The
                // client must know, or it would lose its next request.
                let is_old = end.is_some_and(|end| end <= tokio::time::Instant::now());
                if is_http_1 && (is_old || !is_read.load(Ordering::Relaxed)) {
                    response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
                }
                response
            })
        })
    }

    /// Serves one connection of HTTP/1.
    async fn serve_connection<S>(
        &self,
        stream: S,
        peer: Peer,
        slot: &Arc<ConnectionSlot>,
        stop: CancellationToken,
    ) where
        S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
    {
        let service = self.service(peer, slot);
        let mut http = http1::Builder::new();
        http.timer(TokioTimer::new()).max_buf_size(HEAD_BYTES_MAX);
        http.header_read_timeout((!self.has_no_timeouts).then_some(IDLE_TIMEOUT));
        let mut connection = http.serve_connection(TokioIo::new(stream), service);
        self.serve_until(Pin::new(&mut connection), &stop).await;
        let stream = connection.into_parts().io.into_inner();
        stop.run_until_cancelled(close_and_linger(stream)).await;
    }

    /// Lets a connection go on until it ends, `stop`, or the end of its lifetime.
    async fn serve_until(
        &self,
        mut connection: Pin<&mut impl GracefulConnection>,
        stop: &CancellationToken,
    ) {
        let lifetime = async {
            match self.has_no_timeouts {
                true => std::future::pending().await,
                // By then, HTTP/1 has announced the end, or has been idle for too long.
                false => tokio::time::sleep(LIFETIME + IDLE_TIMEOUT).await,
            }
        };
        // It does not matter how the connection has ended.
        tokio::select! {
            ended = connection.as_mut() => return drop(ended),
            () = stop.cancelled() => {}
            () = lifetime => {}
        }
        connection.as_mut().graceful_shutdown();
        drop(tokio::time::timeout(LIFETIME, connection).await);
    }
}

/// Stops sending, and reads until the client closes, too (RFC 9112 section 9.6). Data that stays unread
/// would reset the connection, and a client that is still sending would lose its answer.
async fn close_and_linger(mut stream: impl AsyncRead + AsyncWrite + Unpin) {
    let closing = async {
        stream.shutdown().await?;
        tokio::io::copy(&mut stream, &mut tokio::io::sink()).await
    };
    // Whatever happens here, the client has been sent its answer.
    let _closed = tokio::time::timeout(LINGER, closing).await;
}

/// The same body, and a flag that says whether it has been read to its end.
fn watched(body: Incoming) -> (Body, Arc<AtomicBool>) {
    let is_read = Arc::new(AtomicBool::new(body.is_end_stream()));
    if body.is_end_stream() {
        return (Body::empty(), is_read);
    }
    let flag = is_read.clone();
    let at_end = futures::future::lazy(move |_| {
        flag.store(true, Ordering::Relaxed);
        None
    });
    (Body::new(body.with_trailers(at_end).fuse()), is_read)
}

/// Logs a connection that is not served.
fn report(error: AcceptError) {
    let cause = match error {
        AcceptError::Listener(_) => "http_accept",
        AcceptError::Full(_) => "http_address",
    };
    log_throttle::once_a_second(cause, |suppressed| {
        tracing::warn!(error = chain(&error), suppressed, "an HTTP connection is not served");
    });
}

/// Reads the first message of a TLS handshake. A browser that speaks plain HTTP is told why it gets no page.
async fn client_hello(mut stream: Connection) -> io::Result<StartHandshake<Connection>> {
    const USE_HTTPS: &[u8] =
        b"HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain\r\nConnection: close\r\n\r\n\
        This port requires HTTPS. Use a URL that starts with https://\n";
    let first = stream.read_u8().await?;
    // A method begins with a capital letter, and a TLS record never does.
    if first.is_ascii_uppercase() {
        stream.write_all(USE_HTTPS).await?;
        close_and_linger(stream).await;
        return Err(io::Error::new(
            io::ErrorKind::InvalidData,
            "plain HTTP request on an HTTPS port",
        ));
    }
    let mut acceptor = Acceptor::default();
    acceptor.read_tls(&mut [first].as_slice())?;
    LazyConfigAcceptor::new(acceptor, stream).await
}

#[cfg(test)]
mod tests {
    use std::io::ErrorKind::BrokenPipe;

    use axum::routing::get;
    use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream};
    use tokio::time::sleep;

    use super::*;

    const HOST: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);

    fn connect(peer: Peer) -> DuplexStream {
        let (client, stream) = tokio::io::duplex(HEAD_BYTES_MAX);
        let router = Router::new().route("/", get(async || ()));
        let router = router.route("/read", get(async |_: axum::body::Bytes| ()));
        let server = Server::new(router, 1).with_hsts(|| true);
        let slot = Arc::new(Arc::new(ConnectionLimit::new(1)).admit(HOST).expect("room"));
        tokio::spawn(async move {
            server.serve_connection(stream, peer, &slot, CancellationToken::new()).await;
        });
        client
    }

    /// Sends a request with these further lines, and returns the head of the answer.
    async fn ask(client: &mut DuplexStream, lines: &str) -> String {
        send(client, &format!("GET / HTTP/1.1\r\nHost: localhost\r\n{lines}\r\n")).await
    }

    async fn send(client: &mut DuplexStream, request: &str) -> String {
        client.write_all(request.as_bytes()).await.expect("the connection is open");
        let mut answer = String::new();
        while !answer.ends_with("\r\n\r\n") {
            answer.push(client.read_u8().await.expect("an answer").into());
        }
        assert!(answer.starts_with("HTTP/1.1 200"), "{answer}");
        answer
    }

    #[tokio::test(start_paused = true)]
    async fn a_connection_never_ends_unannounced_while_a_balancer_may_use_it() {
        let mut client = connect(Peer::Plain(HOST));
        for is_last in [false, false, true] {
            assert_eq!(ask(&mut client, "").await.contains("connection: close"), is_last);
            sleep(Duration::from_secs(74)).await;
        }
        let mut idle = connect(Peer::Plain(HOST));
        ask(&mut idle, "").await;
        assert_eq!(idle.read(&mut [0]).await.expect("the end"), 0);
    }

    #[tokio::test]
    async fn an_answer_that_comes_before_the_body_announces_the_end_of_its_connection() {
        let mut client = connect(Peer::Plain(HOST));
        let whole = "GET /read HTTP/1.1\r\nHost: localhost\r\nContent-Length: 2\r\n\r\n{}";
        assert!(!send(&mut client, whole).await.contains("connection: close"));
        assert!(ask(&mut client, "Content-Length: 2\r\n").await.contains("connection: close"));
        assert_eq!(client.read(&mut [0]).await.expect("the end"), 0);
    }

    #[tokio::test(start_paused = true)]
    async fn a_client_may_go_on_sending_for_a_while_after_an_early_answer() {
        let (mut client, part) = (connect(Peer::Plain(HOST)), vec![b'x'; 4 * HEAD_BYTES_MAX]);
        ask(&mut client, "Content-Length: 1000000\r\n").await;
        assert_eq!(client.read(&mut [0]).await.expect("the end"), 0);
        client.write_all(&part).await.expect("the server still reads");
        sleep(LINGER + Duration::from_secs(1)).await;
        assert_eq!(client.write_all(&part).await.map_err(|error| error.kind()), Err(BrokenPipe));
    }

    #[tokio::test]
    async fn hsts_goes_to_browsers_that_use_tls() {
        for (peer, lines, expected) in [
            (Peer::Tls(HOST, None), "", true),
            (Peer::Plain(HOST), "X-Forwarded-Proto: https\r\n", true),
            (Peer::Plain(HOST), "", false),
        ] {
            let answer = ask(&mut connect(peer), lines).await;
            assert_eq!(answer.contains("strict-transport-security"), expected, "{answer}");
        }
    }

    #[tokio::test]
    async fn large_cookies_of_other_sites_fit_into_a_request() {
        let cookies = format!("Cookie: tracking={}\r\n", "x".repeat(40_000));
        ask(&mut connect(Peer::Plain(HOST)), &cookies).await;
    }
}
