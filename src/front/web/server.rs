//! Serves HTTP, with limits for the number of connections and for slow clients.
//!
//! There is always room for one more connection: the server closes the one that has been idle
//! longest. A connection is also idle if its client has not sent all of a request, or does not read
//! the answer.

use std::convert::Infallible;
use std::io;
use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::extract::ConnectInfo;
use hyper::body::Incoming;
use hyper::server::conn::{http1, http2};
use hyper::service::{HttpService, Service, service_fn};
use hyper::{HeaderMap, Request};
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use hyper_util::server::graceful::GracefulConnection;
use hyper_util::service::TowerToHyperService;
use ipnet::IpNet;
use rustls::ServerConfig;
use rustls::server::Acceptor;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream, UnixListener, UnixStream};
use tokio::sync::mpsc;
use tokio_rustls::LazyConfigAcceptor;
use tokio_rustls::server::TlsStream;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use watchword_base::compiled_here;
use watchword_base::connection_limit::{Visit, Visitors};
use watchword_base::log_throttle;
use watchword_keys::certificate::{ShownCertificate, asking_tls, fingerprint, provider};

/// How long the head of a request may take to arrive, and how long a connection may be idle.
const TIMEOUT: Duration = Duration::from_secs(10);
/// How many bytes of a request are buffered. Its whole head must fit, so that endless heads cannot
/// fill the memory.
const HEAD_BYTES_MAX: usize = 16 * 1024;
/// After this time, a connection takes no further request. The last one may take the same time
/// again.
const LIFETIME: Duration = Duration::from_secs(120);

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
    certificate: Arc<ShownCertificate>,
    is_for_programs: bool,
) -> Result<Arc<ServerConfig>, rustls::Error> {
    if is_for_programs {
        let mut config = asking_tls(certificate, HTTP_2, false)?;
        config.alpn_protocols.push(HTTP_1.to_vec());
        return Ok(Arc::new(config));
    }
    let mut config = ServerConfig::builder_with_provider(provider())
        .with_safe_default_protocol_versions()?
        .with_no_client_auth()
        .with_cert_resolver(certificate);
    config.alpn_protocols = vec![HTTP_1.to_vec()];
    Ok(Arc::new(config))
}

/// Another protocol at the same port. If a client names it in the TLS handshake (RFC 7301), its
/// connection is passed on.
pub struct Beside {
    /// Its name.
    pub protocol: &'static [u8],
    /// The TLS configuration of its connections.
    pub tls: Arc<ServerConfig>,
    /// The receiver of its connections.
    pub taken: mpsc::Sender<TlsStream<TcpStream>>,
}

/// The address from which a request comes. Each request over TCP carries it as an extension.
#[derive(Clone, Copy)]
pub(super) struct Source(pub(super) IpAddr);

/// The SHA-256 digest of the certificate that the client of a request has shown, as an extension of
/// the request.
#[derive(Clone, Copy)]
pub(super) struct ClientCertificate(pub(super) [u8; 32]);

/// Whoever sends a request.
trait Sender: Clone + Send + Sync + 'static {
    /// The address, for pages that do not know this crate.
    fn address(&self) -> Option<IpAddr>;

    /// The sender of a request with these headers, which came through one of `proxies`.
    fn of(self, headers: &HeaderMap, proxies: &[IpNet]) -> Self;
}

impl Sender for Source {
    fn address(&self) -> Option<IpAddr> {
        Some(self.0)
    }

    fn of(self, headers: &HeaderMap, proxies: &[IpNet]) -> Self {
        let is_proxy =
            |address: IpAddr| proxies.iter().any(|proxy| proxy.contains(&address.to_canonical()));
        let named = headers.get_all("x-forwarded-for").iter().filter_map(|one| one.to_str().ok());
        let named: Vec<_> = named.flat_map(|one| one.split(',')).collect();
        // Each proxy has added the address from which the request came to it. What a stranger has
        // written stands before.
        let mut sender = self.0;
        for address in named.iter().rev() {
            match address.trim().parse() {
                Ok(address) if is_proxy(sender) => sender = address,
                _ => break,
            }
        }
        Self(sender)
    }
}

impl Sender for ConnectInfo<LocalProcess> {
    fn address(&self) -> Option<IpAddr> {
        None
    }

    fn of(self, _: &HeaderMap, _: &[IpNet]) -> Self {
        self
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
pub enum Door {
    /// From other hosts.
    Tcp(TcpListener),
    /// From processes on this host.
    Unix(UnixListener),
}

/// A new connection.
enum Arrival {
    Tcp(TcpStream, IpAddr),
    Unix(UnixStream),
}

impl Door {
    async fn next(&self) -> io::Result<Arrival> {
        Ok(match self {
            Self::Tcp(listener) => {
                let (stream, source) = listener.accept().await?;
                Arrival::Tcp(stream, source.ip())
            }
            Self::Unix(listener) => Arrival::Unix(listener.accept().await?.0),
        })
    }
}

impl Arrival {
    fn source(&self) -> IpAddr {
        match self {
            Self::Tcp(_, source) => *source,
            Self::Unix(_) => Ipv4Addr::LOCALHOST.into(),
        }
    }
}

/// An HTTP server.
pub struct Server {
    router: Router,
    tls: Option<(Arc<ServerConfig>, Option<Beside>)>,
    visitors: Arc<Visitors>,
    is_patient: bool,
    proxies: Arc<[IpNet]>,
}

impl Server {
    /// Serves `router` in the clear on `connections_max` connections at once.
    pub fn new(router: Router, connections_max: usize) -> Self {
        Self::within(router, Visitors::at_most(connections_max))
    }

    /// The same, but one address can have only `most` of these connections, so that it cannot take
    /// all of them.
    pub fn per_address(router: Router, connections_max: usize, most: usize) -> Self {
        Self::within(router, Visitors::at_most(connections_max).of_one(most))
    }

    fn within(router: Router, visitors: Visitors) -> Self {
        Self {
            router,
            tls: None,
            visitors: Arc::new(visitors),
            is_patient: false,
            proxies: [].into(),
        }
    }

    /// The same over TLS, with another protocol at the same port.
    pub fn over(self, tls: Arc<ServerConfig>, beside: Beside) -> Self {
        Self { tls: Some((tls, Some(beside))), ..self }
    }

    /// The same over TLS.
    pub fn over_tls(self, tls: Arc<ServerConfig>) -> Self {
        Self { tls: Some((tls, None)), ..self }
    }

    /// The same, but behind these proxies, which name the senders of requests.
    pub fn behind(self, proxies: &[IpNet]) -> Self {
        Self { proxies: proxies.into(), ..self }
    }

    /// The same, but a connection may be idle until another one needs its place.
    pub fn patient(self) -> Self {
        Self { is_patient: true, ..self }
    }

    /// Accepts connections at `door` until `stop`.
    #[compiled_here]
    pub async fn serve(self, door: Door, stop: CancellationToken) {
        let (server, connections) = (Arc::new(self), TaskTracker::new());
        loop {
            let arrived = tokio::select! {
                () = stop.cancelled() => break,
                arrived = door.next() => arrived,
            };
            match arrived {
                Ok(arrival) => server.take(arrival, &connections, stop.clone()),
                Err(error) => {
                    log_throttle::once_a_second("http_accept", |suppressed| {
                        tracing::warn!(%error, suppressed, "cannot accept a connection");
                    });
                    // Usually too many files are open. Some will be closed soon.
                    tokio::time::sleep(Duration::from_millis(100)).await;
                }
            }
        }
        // Only a patient server, which serves administrators, finishes its requests. A phone that
        // waits for a login asks another node.
        if server.is_patient {
            connections.close();
            connections.wait().await;
        }
    }

    fn take(
        self: &Arc<Self>,
        arrival: Arrival,
        connections: &TaskTracker,
        stop: CancellationToken,
    ) {
        let address = arrival.source();
        let Some(visit) = self.visitors.enter(address) else {
            log_throttle::once_a_second("http_address", |suppressed| {
                tracing::warn!(%address, suppressed, "too many connections are being served");
            });
            return;
        };
        let (server, visit) = (self.clone(), Arc::new(visit));
        connections.spawn(async move {
            tokio::select! {
                greeted = server.greet(arrival, &visit, stop) => {
                    if let Err(error) = greeted {
                        tracing::debug!(%error, "a connection has ended before its first request");
                    }
                }
                () = visit.shown_out() => {}
            }
        });
    }

    async fn greet(
        &self,
        arrival: Arrival,
        visit: &Arc<Visit>,
        stop: CancellationToken,
    ) -> io::Result<()> {
        let (stream, source) = match arrival {
            Arrival::Tcp(stream, source) => (stream, Source(source)),
            Arrival::Unix(stream) => {
                let caller = ConnectInfo(LocalProcess::of(&stream));
                self.serve_connection(stream, (caller, None), visit, stop).await;
                return Ok(());
            }
        };
        let Some((tls, beside)) = &self.tls else {
            self.serve_connection(stream, (source, None), visit, stop).await;
            return Ok(());
        };
        let greeting = LazyConfigAcceptor::new(Acceptor::default(), stream);
        let greeting = tokio::time::timeout(TIMEOUT, greeting).await??;
        let beside = beside.as_ref().filter(|beside| {
            let mut named = greeting.client_hello().alpn().into_iter().flatten();
            named.any(|protocol| protocol == beside.protocol)
        });
        let tls = beside.map_or(tls, |beside| &beside.tls);
        let stream = tokio::time::timeout(TIMEOUT, greeting.into_stream(tls.clone())).await??;
        let session = stream.get_ref().1;
        let shown = session.peer_certificates().and_then(<[_]>::first);
        let sender = (source, shown.map(|shown| ClientCertificate(fingerprint(shown))));
        match beside {
            // If this fails, the receiver has stopped, or has too many connections already.
            Some(beside) => drop(beside.taken.try_send(stream)),
            None if session.alpn_protocol() == Some(HTTP_2) => {
                let service = self.service(sender, visit);
                let mut http = http2::Builder::new(TokioExecutor::new());
                http.timer(TokioTimer::new()).max_concurrent_streams(STREAMS_MAX);
                http.max_header_list_size(HEAD_BYTES_MAX as u32).max_send_buf_size(HEAD_BYTES_MAX);
                // A client that is gone says nothing. One that is idle answers.
                http.keep_alive_interval(TIMEOUT).keep_alive_timeout(TIMEOUT);
                self.serve_until(http.serve_connection(TokioIo::new(stream), service), stop).await;
            }
            None => self.serve_connection(stream, sender, visit, stop).await,
        }
        Ok(())
    }

    /// Answers requests, each of which carries the sender and `visit`.
    fn service<S: Sender>(
        &self,
        (source, certificate): (S, Option<ClientCertificate>),
        visit: &Arc<Visit>,
    ) -> impl HttpService<Incoming, ResBody = Body, Error = Infallible, Future: Send> + use<S> {
        let (router, visit) = (TowerToHyperService::new(self.router.clone()), visit.clone());
        let proxies = self.proxies.clone();
        service_fn(move |mut request: Request<Incoming>| {
            let source = source.clone().of(request.headers(), &proxies);
            source.address().map(|address| request.extensions_mut().insert(address));
            request.extensions_mut().insert(source);
            certificate.map(|shown| request.extensions_mut().insert(shown));
            request.extensions_mut().insert(visit.clone());
            router.call(request)
        })
    }

    /// Serves one connection of HTTP/1.
    async fn serve_connection<S>(
        &self,
        stream: S,
        sender: (impl Sender, Option<ClientCertificate>),
        visit: &Arc<Visit>,
        stop: CancellationToken,
    ) where
        S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
    {
        let service = self.service(sender, visit);
        let mut http = http1::Builder::new();
        http.timer(TokioTimer::new()).max_buf_size(HEAD_BYTES_MAX);
        http.header_read_timeout((!self.is_patient).then_some(TIMEOUT));
        self.serve_until(http.serve_connection(TokioIo::new(stream), service), stop).await;
    }

    /// Lets a connection go on until it ends, `stop`, or the end of its lifetime.
    async fn serve_until(&self, connection: impl GracefulConnection, stop: CancellationToken) {
        let mut connection = std::pin::pin!(connection);
        let lifetime = async {
            match self.is_patient {
                true => std::future::pending().await,
                false => tokio::time::sleep(LIFETIME).await,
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_known_proxy_says_who_has_sent_a_request() {
        let proxies = ["10.0.0.0/8".parse().expect("a range")];
        for (from, named, sender) in [
            ("192.0.2.1", "203.0.113.9", "192.0.2.1"),
            ("10.0.0.1", "203.0.113.9", "203.0.113.9"),
            ("10.0.0.1", "127.0.0.1, 203.0.113.9", "203.0.113.9"),
            ("10.0.0.1", "203.0.113.9, 10.0.0.2", "203.0.113.9"),
            ("::ffff:10.0.0.1", "203.0.113.9", "203.0.113.9"),
            ("10.0.0.1", "nobody", "10.0.0.1"),
        ] {
            let mut headers = HeaderMap::new();
            headers.insert("x-forwarded-for", named.parse().expect("a value"));
            let found = Source(from.parse().expect("an address")).of(&headers, &proxies);
            assert_eq!(found.0.to_string(), sender, "{from} {named}");
        }
    }
}
