//! RADIUS over TLS (RFC 6614), and RADIUS/1.1 with clients that know it (RFC 9765).
//!
//! Both sides show certificates. The client's certificate says which client it is. The node checks
//! it at the handshake, and again after each change of the clients: it closes the connection of a
//! removed client at the next packet.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use metrics::counter;
use rustls::crypto::CryptoProvider;
use rustls::pki_types::{CertificateDer, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::server::{NoServerSessionStorage, ServerConfig};
use rustls::{CertificateError, DistinguishedName, OtherError, ProtocolVersion};
use tokio::io::{BufReader, ReadHalf};
use tokio::net::TcpListener;
use tokio::sync::{Semaphore, mpsc, watch};
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use watchword_base::accept_loop::{IncomingConnection, accept_loop};
use watchword_base::balancer::{BalancedListener, Balancers, ClosingListener, Connection};
use watchword_base::connect::listen;
use watchword_base::connection_limit::ConnectionLimit;
use watchword_base::error_chain::chain;
use watchword_base::random::RandomError;
use watchword_base::{clock, compiled_here, log_throttle, random};
use watchword_keys::certificate::{ServerCertificate, proofs_of_possession, provider};
use watchword_radius::secret::Secret;
use watchword_radius::stream::{PROTOCOLS, StreamError, VERSION_1_1, read_packet, write_packets};

use super::authenticity::{ConnectionId, RadsecSession};
use super::client::{ClientTable, UnknownClientError};
use super::gateway::Origin;
use super::handler::{Disposition, RadiusHandler};
use crate::metrics as names;

/// How many connections clients may have at once. Each client needs one, and a proxy a few.
const CONNECTIONS_MAX: usize = 4_096;
/// How many handshakes may be under way at once. A further one ends the oldest.
const HANDSHAKES_MAX: usize = 64;
/// How long a handshake, or the sending of a reply, may take.
const TIMEOUT: Duration = Duration::from_secs(5);
/// How often a certificate is checked again, because it may have expired.
const CERTIFICATE_RECHECK: Duration = Duration::from_secs(600);
/// Replies that wait to be sent. A client that lets more pile up does not read them.
const REPLIES_MAX: usize = 4_096;

/// Why the node has closed a connection.
#[derive(Debug, thiserror::Error)]
enum ConnectionError {
    /// The TLS handshake has failed, or the certificate belongs to no client.
    #[error("the TLS handshake failed")]
    Handshake(#[source] io::Error),
    /// The handshake, or the sending of a reply, took too long.
    #[error("the connection timed out")]
    TooSlow,
    /// RFC 9765 section 3.4.
    #[error("RADIUS/1.1 requires TLS 1.3")]
    Version,
    /// A newer handshake needs the place of this one, or there are too many connections.
    #[error("too many connections")]
    TooMany,
    /// The client was removed, or its certificate has expired.
    #[error(transparent)]
    Stranger(#[from] UnknownClientError),
    /// The client does not send RADIUS.
    #[error(transparent)]
    Stream(#[from] StreamError),
    /// A packet is malformed, or its sender does not know the secret, which is `radsec` for all
    /// clients.
    #[error("invalid packet: {0}")]
    Packet(&'static str),
    /// No random numbers can be drawn.
    #[error(transparent)]
    Random(#[from] RandomError),
}

/// A bound socket that is not yet served.
pub struct RadsecListener {
    listener: TcpListener,
    certificate: Arc<ServerCertificate>,
}

impl RadsecListener {
    /// Binds `address`. The node will show `certificate` there.
    ///
    /// # Errors
    /// When the address cannot be bound.
    pub fn bind(address: SocketAddr, certificate: Arc<ServerCertificate>) -> io::Result<Self> {
        Ok(Self { listener: listen(address)?, certificate })
    }

    /// The address, with the port that the system chose if none was asked for.
    ///
    /// # Errors
    /// When the system does not say.
    pub fn local_address(&self) -> io::Result<SocketAddr> {
        self.listener.local_addr()
    }

    /// Takes connections while `is_open`, until `stop`; they are tracked by `tasks`.
    #[compiled_here]
    pub async fn serve(
        self,
        handler: Arc<RadiusHandler>,
        balancers: Balancers,
        is_open: watch::Receiver<bool>,
        stop: CancellationToken,
        tasks: TaskTracker,
    ) {
        let acceptor = match server(handler.clone(), self.certificate) {
            Ok(config) => TlsAcceptor::from(Arc::new(config)),
            Err(error) => return tracing::error!(%error, "RADIUS over TLS is not served"),
        };
        let server = Arc::new(RadsecServer {
            acceptor,
            handler,
            room: Semaphore::new(CONNECTIONS_MAX),
            stop: stop.clone(),
            tasks: tasks.clone(),
        });
        let serve = |connection: IncomingConnection<Connection>| {
            let (server, source) = (server.clone(), connection.source);
            tasks.spawn(async move {
                if let Err(error) = server.serve(connection).await {
                    report(Some(source), &error);
                }
            });
        };
        let limit = ConnectionLimit::new(HANDSHAKES_MAX);
        let lost = |error| report(None, &error);
        let listener =
            BalancedListener::new(ClosingListener::new(self.listener, is_open), balancers);
        accept_loop(listener, limit, stop.cancelled(), serve, lost).await;
    }
}

/// What all connections share.
struct RadsecServer {
    acceptor: TlsAcceptor,
    handler: Arc<RadiusHandler>,
    room: Semaphore,
    stop: CancellationToken,
    tasks: TaskTracker,
}

/// Counts and logs the end of a connection. Outsiders can cause this, so it logs at most once a
/// second.
fn report(source: Option<SocketAddr>, error: &dyn std::error::Error) {
    counter!(names::RADIUS_DROPPED, "cause" => "connection").increment(1);
    log_throttle::once_a_second("radsec", |suppressed| {
        let error = chain(error);
        tracing::warn!(?source, error, suppressed, "a connection for RADIUS over TLS has ended");
    });
}

impl RadsecServer {
    /// Serves a connection from its handshake to its end.
    async fn serve(
        &self,
        connection: IncomingConnection<Connection>,
    ) -> Result<(), ConnectionError> {
        let IncomingConnection { stream, source, slot } = connection;
        if stream.balancer() == Some(source.ip().to_canonical()) {
            self.handler.note_health_check(source.ip());
        }
        let via = stream.balancer().or_else(|| self.handler.as_virtual(stream.destination()?));
        let handshake = tokio::time::timeout(TIMEOUT, async {
            match stream.ends_unused().await {
                true => Ok(None),
                false => self.acceptor.accept(stream).await.map(Some),
            }
        });
        let tls = tokio::select! {
            () = self.stop.cancelled() => return Ok(()),
            tls = slot.until_evicted(handshake) => tls.ok_or(ConnectionError::TooMany)?,
        };
        let tls = tls.map_err(|_| ConnectionError::TooSlow)?.map_err(ConnectionError::Handshake)?;
        // A load balancer's health check is no error.
        let Some(tls) = tls else { return Ok(()) };
        drop(slot);
        let _room = self.room.try_acquire().map_err(|_| ConnectionError::TooMany)?;
        let caller = RadsecPeer::new(&tls, Origin { source, via })?;
        let (reader, writer) = tokio::io::split(tls);
        let (replies, queue) = mpsc::channel(REPLIES_MAX);
        let gone = CancellationToken::new();
        let going = gone.clone().drop_guard();
        let writing = self.tasks.spawn(async move {
            let _going = going;
            write_packets(writer, queue, TIMEOUT).await
        });
        let served = tokio::select! {
            () = self.stop.cancelled() => Ok(()),
            () = gone.cancelled() => Err(ConnectionError::TooSlow),
            served = self.answer(caller, BufReader::new(reader), replies) => served,
        };
        if served.is_ok() {
            // Waits until the last replies are made and sent. If they do not arrive, the client
            // notices it.
            drop(writing.await);
        }
        served
    }

    /// Answers packets until the client sends no more.
    async fn answer(
        &self,
        mut caller: RadsecPeer,
        mut reader: BufReader<ReadHalf<TlsStream<Connection>>>,
        replies: mpsc::Sender<Arc<[u8]>>,
    ) -> Result<(), ConnectionError> {
        // If too many replies wait, the client does not read them, and further ones are dropped.
        let send = |replies: &mpsc::Sender<_>, reply| drop(replies.try_send(reply));
        let mut packet = Vec::new();
        let origin = caller.origin;
        while read_packet(&mut reader, &mut packet).await? {
            let session = caller.session(self.handler.clients())?;
            let received = self.handler.receive_tls(session, &packet, origin);
            match received.map_err(|cause| ConnectionError::Packet(cause.name()))? {
                Disposition::Dropped => {}
                Disposition::Answer(reply) => send(&replies, reply),
                Disposition::Checked(checked) => {
                    let (handler, replies) = (self.handler.clone(), replies.clone());
                    self.tasks.spawn(async move {
                        if let Some(reply) = handler.answer(checked).await {
                            send(&replies, reply);
                        }
                    });
                }
            }
        }
        Ok(())
    }
}

/// The other end of a connection.
struct RadsecPeer {
    shown: Vec<CertificateDer<'static>>,
    secret: Arc<Secret>,
    mark: ConnectionId,
    origin: Origin,
    /// The result of the latest check: the revision of the clients, the time, and the session.
    known: Option<(Option<u64>, Duration, RadsecSession)>,
}

impl RadsecPeer {
    fn new(tls: &TlsStream<Connection>, origin: Origin) -> Result<Self, ConnectionError> {
        let (_, connection) = tls.get_ref();
        let secret = match connection.alpn_protocol() {
            Some(VERSION_1_1)
                if connection.protocol_version() != Some(ProtocolVersion::TLSv1_3) =>
            {
                return Err(ConnectionError::Version);
            }
            Some(VERSION_1_1) => Secret::of_version_1_1(),
            _ => Secret::of_radsec(),
        };
        let shown = connection.peer_certificates().unwrap_or_default().to_vec();
        let (secret, mark) = (Arc::new(secret), random::bytes()?);
        Ok(Self { shown, secret, mark, origin, known: None })
    }

    /// The client to which the certificate belongs now.
    ///
    /// # Errors
    /// When it belongs to no client any more.
    fn session(&mut self, clients: &ClientTable) -> Result<&RadsecSession, UnknownClientError> {
        let (revision, now) = (clients.revision(), clock::monotonic());
        let is_fresh = |(as_of, looked, _): &(_, Duration, _)| {
            *as_of == revision && now.saturating_sub(*looked) < CERTIFICATE_RECHECK
        };
        let known = match self.known.take().filter(is_fresh) {
            Some(known) => known,
            None => {
                let client = clients.find_by_certificate(&self.shown)?;
                let version = if self.secret.is_of_version_1_1() { "1.1" } else { "1.0" };
                tracing::debug!(client = %client.name, source = %self.origin.source, version, "client identified by its certificate");
                let (secret, mark) = (self.secret.clone(), self.mark);
                (revision, now, RadsecSession { client, secret, mark })
            }
        };
        Ok(&self.known.insert(known).2)
    }
}

/// The TLS configuration of the port.
fn server(
    handler: Arc<RadiusHandler>,
    certificate: Arc<ServerCertificate>,
) -> Result<ServerConfig, rustls::Error> {
    let provider = provider();
    let mut config = ServerConfig::builder_with_provider(provider.clone())
        .with_safe_default_protocol_versions()?
        .with_client_cert_verifier(Arc::new(CertificateVerifier { handler, provider }))
        .with_cert_resolver(certificate);
    config.alpn_protocols = PROTOCOLS.map(<[u8]>::to_vec).into();
    // No session can be resumed: the client would show no certificate, and could go back to an
    // older version.
    config.session_storage = Arc::new(NoServerSessionStorage {});
    config.send_tls13_tickets = 0;
    Ok(config)
}

/// Accepts only certificates of clients.
struct CertificateVerifier {
    handler: Arc<RadiusHandler>,
    provider: Arc<CryptoProvider>,
}

impl std::fmt::Debug for CertificateVerifier {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Clients(..)")
    }
}

impl ClientCertVerifier for CertificateVerifier {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &[]
    }

    fn verify_client_cert(
        &self,
        own: &CertificateDer<'_>,
        between: &[CertificateDer<'_>],
        _: UnixTime,
    ) -> Result<ClientCertVerified, rustls::Error> {
        let shown: Vec<_> = std::iter::once(own).chain(between).cloned().collect();
        match self.handler.clients().find_by_certificate(&shown) {
            Ok(_) => Ok(ClientCertVerified::assertion()),
            Err(error) => Err(CertificateError::Other(OtherError(Arc::new(error))).into()),
        }
    }

    proofs_of_possession!();
}
