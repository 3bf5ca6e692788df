//! The peer port: lets in nodes of the cluster, and callers with a join token.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use std::{fmt, io};

use futures::future::BoxFuture;
use openraft::alias::JoinHandleOf;
use openraft::type_config::TypeConfigExt;
use rustls::client::danger::HandshakeSignatureValid;
use rustls::pki_types::{CertificateDer, UnixTime};
use rustls::server::Acceptor;
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::{DigitallySignedStruct, DistinguishedName, SignatureScheme};
use tokio::sync::mpsc;
use tokio_rustls::server::TlsStream;
use tokio_rustls::{LazyConfigAcceptor, StartHandshake};
use tonic::transport::server::Connected;
use watchword_base::accept_loop::{AcceptError, IncomingConnection, Listener, accept_loop};
use watchword_base::connection_limit::ConnectionLimit;
use watchword_core::id::{ClusterId, TokenId};
use webpki::EndEntityCert;

use crate::Cluster;
use crate::peer::cert_verifier::verify_ignoring_dates;
use crate::peer::idle_timeout::IdleTimeout;
use crate::peer::member_tls::node_of;
use crate::peer::reverse::{self, Link};
use crate::peer::socket::{BoxedStream, Stream};
use crate::peer::transport::{Bearer, Caller, ConnectionMark, Transport};
use crate::raft_types::{Instant, TypeConfig};
use crate::witness::kind::NodeKind;

/// Handshakes under way at once: for one more, the oldest has to make room.
const HANDSHAKES_MAX: usize = 64;
/// How long a handshake may take, on either side. Its one round trip is not measured yet.
pub(crate) const HANDSHAKE: Duration = Duration::from_secs(5);
/// Connections that wait to be served.
const ACCEPTED_MAX: usize = 16;

/// Another protocol on the peer port, for callers that are neither members nor have a join token.
pub trait GuestProtocol: Send + Sync {
    /// The name by which a caller asks for it.
    fn alpn(&self) -> &'static [u8];

    /// Finishes the handshake, which must authenticate the caller, and serves the connection.
    fn serve(&self, connection: StartHandshake<BoxedStream>) -> BoxFuture<'_, io::Result<()>>;
}

/// Accepts connections from `listener` until the receiver that this returns is dropped. Then the
/// task ends at once, and the listener is closed.
pub(crate) fn receive(
    transport: Transport,
    cluster: Cluster,
    listener: impl Listener<Stream: Stream + 'static>,
    guests: Option<Arc<dyn GuestProtocol>>,
) -> (mpsc::Receiver<io::Result<PeerStream>>, JoinHandleOf<TypeConfig, ()>) {
    let (accepted, streams) = mpsc::channel(ACCEPTED_MAX);
    (streams, TypeConfig::spawn(accept(Door { transport, cluster, accepted, guests }, listener)))
}

async fn accept(door: Door, listener: impl Listener<Stream: Stream + 'static>) {
    let strangers = Arc::new(Strangers::default());
    let serve = |IncomingConnection { stream, source, slot }| {
        let (door, strangers) = (door.clone(), strangers.clone());
        let stream = Box::new(stream) as BoxedStream;
        drop(TypeConfig::spawn(async move {
            let shaken = slot.until_evicted(door.shake(stream, source.ip())).await;
            drop(slot);
            match shaken.unwrap_or_else(|| Err(too_many())) {
                Ok(Some((stream, caller))) => door.serve(stream, caller).await,
                Ok(None) => {}
                Err(error) => strangers.report(source, &error),
            }
        }));
    };
    let report = |error| match error {
        AcceptError::Listener(error) => {
            tracing::warn!(%error, "cannot accept a connection from a peer");
        }
        AcceptError::Full(source) => strangers.report(source, &too_many()),
    };
    let limit = ConnectionLimit::new(HANDSHAKES_MAX);
    let offering = door.cluster.inner.offering.clone();
    let offers = async {
        if let Some(offering) = offering {
            offering.keep(&door).await;
        }
        std::future::pending().await
    };
    let stop = async {
        tokio::select! {
            biased;
            () = door.accepted.closed() => {}
            () = offers => {}
        }
    };
    accept_loop(listener, limit, stop, serve, report).await;
}

fn asks_for(hello: &StartHandshake<BoxedStream>, protocol: &[u8]) -> bool {
    hello.client_hello().alpn().is_some_and(|mut names| names.any(|name| name == protocol))
}

fn too_many() -> io::Error {
    io::Error::other("too many concurrent handshakes")
}

/// The way of a connection to this node's services.
#[derive(Clone)]
pub(crate) struct Door {
    pub(crate) transport: Transport,
    pub(crate) cluster: Cluster,
    accepted: mpsc::Sender<io::Result<PeerStream>>,
    guests: Option<Arc<dyn GuestProtocol>>,
}

impl Door {
    /// Serves a connection that this node has made itself, as if the other node had made it.
    pub(crate) fn admit_offered(&self, stream: BoxedStream) {
        let door = self.clone();
        drop(TypeConfig::spawn(async move {
            match door.shake(stream, Ipv4Addr::UNSPECIFIED.into()).await {
                Ok(Some((stream, caller))) => door.serve(stream, caller).await,
                Ok(None) => {}
                Err(error) => tracing::debug!(%error, "an offered connection was not used"),
            }
        }));
    }

    /// Makes the handshake, and finds out who calls. `None`: it was a guest, who has been served.
    async fn shake(
        &self,
        stream: BoxedStream,
        source: IpAddr,
    ) -> io::Result<Option<(TlsStream<BoxedStream>, Caller)>> {
        let deadline = TypeConfig::now() + HANDSHAKE;
        let hello = LazyConfigAcceptor::new(Acceptor::default(), stream);
        let hello = TypeConfig::timeout_at(deadline, hello).await;
        let hello = hello.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()))?;
        if let Some(guests) = &self.guests
            && asks_for(&hello, guests.alpn())
        {
            return guests.serve(hello).await.map(|()| None);
        }
        let doorman = Arc::new(Doorman {
            members: self.transport.members(),
            cluster: self.cluster.clone(),
            id: self.transport.cluster(),
        });
        let config = self.transport.server(doorman.clone()).map_err(io::Error::other)?;
        let stream = TypeConfig::timeout_at(deadline, hello.into_stream(Arc::new(config))).await;
        let stream = stream.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()))?;
        let tls = stream.get_ref().1;
        let mark = ConnectionMark::of(tls).map_err(io::Error::other)?;
        let shown = tls.peer_certificates().and_then(|chain| chain.first());
        let caller =
            shown.and_then(|shown| doorman.caller(shown, mark, source)).ok_or_else(|| {
                io::Error::other("the certificate does not belong to a node or a join token")
            })?;
        Ok(Some((stream, caller)))
    }

    /// Passes a connection for calls on to the server. Serves an offer or a relay itself.
    async fn serve(self, stream: TlsStream<BoxedStream>, caller: Caller) {
        let Self { transport, cluster, accepted, guests: _ } = self;
        if stream.get_ref().1.alpn_protocol() == Some(reverse::ALPN) {
            return tokio::select! {
                biased;
                () = accepted.closed() => {}
                () = reverse::serve(cluster, transport, caller, Link::new(stream)) => {}
            };
        }
        let peer = match caller {
            Caller::Node(node) | Caller::Witness(node) => Some(node),
            Caller::Token(_) => None,
        };
        let stream = IdleTimeout::new(stream, peer, cluster.timeouts().clone());
        drop(accepted.send(Ok(PeerStream { stream, caller })).await);
    }
}

/// Lets in callers that have a certificate of the cluster, or hold a join token. The admission says
/// why an expired token is refused.
struct Doorman {
    members: Arc<dyn ClientCertVerifier>,
    cluster: Cluster,
    id: ClusterId,
}

impl fmt::Debug for Doorman {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Doorman").finish_non_exhaustive()
    }
}

impl Doorman {
    /// Returns the caller with this `certificate`, after the handshake of a connection.
    fn caller(
        &self,
        certificate: &CertificateDer<'_>,
        connection: ConnectionMark,
        source: IpAddr,
    ) -> Option<Caller> {
        let now = UnixTime::since_unix_epoch(Duration::from_millis((self.cluster.inner.clock)().0));
        // The names in a certificate count only if our authority has signed it.
        if self.is_by_authority(certificate, &[], now).is_ok() {
            return Some(match node_of(self.id, certificate)? {
                (node, NodeKind::Full) => Caller::Node(node),
                (node, NodeKind::Witness) => Caller::Witness(node),
            });
        }
        let token = self.token(certificate)?;
        Some(Caller::Token(Bearer { token, connection, source }))
    }

    /// Whether our authority has signed `certificate`.
    fn is_by_authority(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, rustls::Error> {
        verify_ignoring_dates(now, |time| {
            self.members.verify_client_cert(certificate, intermediates, time)
        })
    }

    /// The join token that has the key in `certificate`. It does not matter who signed the
    /// certificate: the handshake proves that the caller holds the key.
    fn token(&self, certificate: &CertificateDer<'_>) -> Option<TokenId> {
        let certificate = EndEntityCert::try_from(certificate).ok()?;
        let key = certificate.subject_public_key_info();
        self.cluster.inner.view.facts().nodes.token_of(&key).map(|(id, _)| id)
    }
}

impl ClientCertVerifier for Doorman {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &[]
    }

    fn verify_client_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, rustls::Error> {
        match self.is_by_authority(certificate, intermediates, now) {
            Err(_) if self.token(certificate).is_some() => Ok(ClientCertVerified::assertion()),
            verified => verified,
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.members.verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.members.verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.members.supported_verify_schemes()
    }
}

/// A connection whose other end has proved who it is.
pub(crate) struct PeerStream {
    stream: IdleTimeout,
    caller: Caller,
}

impl Connected for PeerStream {
    type ConnectInfo = Caller;

    fn connect_info(&self) -> Caller {
        self.caller
    }
}

impl tokio::io::AsyncRead for PeerStream {
    fn poll_read(
        self: std::pin::Pin<&mut Self>,
        cx: &mut std::task::Context<'_>,
        buffer: &mut tokio::io::ReadBuf<'_>,
    ) -> std::task::Poll<io::Result<()>> {
        std::pin::Pin::new(&mut self.get_mut().stream).poll_read(cx, buffer)
    }
}

impl tokio::io::AsyncWrite for PeerStream {
    fn poll_write(
        self: std::pin::Pin<&mut Self>,
        cx: &mut std::task::Context<'_>,
        bytes: &[u8],
    ) -> std::task::Poll<io::Result<usize>> {
        std::pin::Pin::new(&mut self.get_mut().stream).poll_write(cx, bytes)
    }

    fn poll_flush(
        self: std::pin::Pin<&mut Self>,
        cx: &mut std::task::Context<'_>,
    ) -> std::task::Poll<io::Result<()>> {
        std::pin::Pin::new(&mut self.get_mut().stream).poll_flush(cx)
    }

    fn poll_shutdown(
        self: std::pin::Pin<&mut Self>,
        cx: &mut std::task::Context<'_>,
    ) -> std::task::Poll<io::Result<()>> {
        std::pin::Pin::new(&mut self.get_mut().stream).poll_shutdown(cx)
    }
}

/// Logs callers that are refused, once a second at most: anybody can call.
#[derive(Default)]
struct Strangers {
    last: Mutex<Option<(Instant, u64)>>,
}

impl Strangers {
    fn report(&self, source: SocketAddr, error: &io::Error) {
        let now = TypeConfig::now();
        let mut last = self.last.lock().unwrap_or_else(PoisonError::into_inner);
        match &mut *last {
            Some((told, suppressed)) if now < *told + Duration::from_secs(1) => *suppressed += 1,
            last => {
                let suppressed = last.map_or(0, |(_, suppressed)| suppressed);
                *last = Some((now, 0));
                tracing::warn!(%source, %error, suppressed, "connection refused at the peer port");
            }
        }
    }
}
