//! One link to a RADIUS server, a UDP socket or a TLS connection, and the requests that wait for a
//! reply on it.
//!
//! A link carries 256 requests at a time; the identifier tells them apart (RFC 2865 section 3). A
//! free identifier is used again as late as possible. In RADIUS/1.1 a token replaces the identifier
//! (RFC 9765 section 4.2): its last byte has the same role here, and the other bytes are a
//! counter.

use std::collections::VecDeque;
use std::io;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::io::BufReader;
use tokio::net::UdpSocket;
use tokio::sync::{mpsc, oneshot};
use tokio::task::AbortHandle;
use tokio_rustls::client::TlsStream;
use watchword_core::client::Requirement;

use watchword_base::clock;
use watchword_base::connect::Wire;
use watchword_base::log_throttle;
use watchword_base::random::{self, RandomError};
use watchword_radius::attribute::AttributeType;
use watchword_radius::packet::{Authenticator, PACKET_BYTES_MAX, Packet, TOKEN_BYTES};
use watchword_radius::request::{MessageAuthenticatorRule, SentRequest};
use watchword_radius::secret::Secret;
use watchword_radius::stream::{StreamError, VERSION_1_1, read_packet, write_packets};

/// Requests that a link carries at a time.
const REQUESTS_MAX: usize = 256;

/// A link to a server.
pub(super) struct Link {
    way: LinkSocket,
    shared: Arc<LinkState>,
    receiver: AbortHandle,
}

enum LinkSocket {
    Udp(Arc<UdpSocket>),
    Tls(mpsc::Sender<Arc<[u8]>>),
}

/// The part of a link that its receiving task shares.
struct LinkState {
    /// The secret that encrypts and signs on this link.
    secret: Secret,
    proof: Arc<ForgeryGuard>,
    waiting: Mutex<PendingRequests>,
    /// Whether the link has ended.
    has_ended: AtomicBool,
    /// Whether a valid reply has arrived on this link.
    has_answered: AtomicBool,
    requests: AtomicU32,
}

/// An identifier on a link. Dropping the slot frees the identifier.
pub(super) struct Slot {
    pub(super) link: Arc<Link>,
    pub(super) identifier: u8,
}

/// The waiting requests, by identifier.
struct PendingRequests {
    free: VecDeque<u8>,
    waiters: Vec<Option<Waiter>>,
}

struct Waiter {
    sent: SentRequest,
    reply: oneshot::Sender<io::Result<Vec<u8>>>,
}

/// What protects against forged replies besides the secret, and when the last replies came.
pub(super) struct ForgeryGuard {
    /// The server's address, for the log.
    pub(super) server: String,
    pub(super) require_message_authenticator: Requirement,
    /// Whether the server has ever signed a reply that need not be signed.
    pub(super) signs: AtomicBool,
    /// When the last valid reply came, in milliseconds of the monotonic clock.
    pub(super) heard: AtomicU64,
    /// When the last invalid reply came, by the same clock.
    pub(super) last_invalid: AtomicU64,
}

impl ForgeryGuard {
    /// Whether `reply` must be signed. With EAP it always must (RFC 3579 section 3.2), so such a
    /// signature does not show that the server signs other replies too.
    fn rule(&self, reply: &Packet<'_>) -> MessageAuthenticatorRule {
        let signs = self.signs.load(Ordering::Relaxed);
        let is_required = self.require_message_authenticator.in_force(signs)
            || reply.first(AttributeType::EAP_MESSAGE).is_some();
        match is_required {
            true => MessageAuthenticatorRule::Required,
            false => MessageAuthenticatorRule::Optional,
        }
    }
}

impl Link {
    /// Opens a UDP socket to `server`, with a port of its own.
    pub(super) async fn by_udp(
        server: SocketAddr,
        secret: Secret,
        proof: Arc<ForgeryGuard>,
    ) -> io::Result<Self> {
        let any: SocketAddr = match server {
            SocketAddr::V4(_) => ([0; 4], 0).into(),
            SocketAddr::V6(_) => ([0u16; 8], 0).into(),
        };
        let socket = UdpSocket::bind(any).await?;
        // A connected socket receives packets from this server only, and reports a closed port.
        socket.connect(server).await?;
        let (socket, shared) = (Arc::new(socket), LinkState::new(secret, proof, 0));
        let receiver = tokio::spawn(receive_datagrams(socket.clone(), shared.clone()));
        Ok(Self { way: LinkSocket::Udp(socket), shared, receiver: receiver.abort_handle() })
    }

    /// Takes a TLS connection after its handshake. Requests that cannot be written within
    /// `timeout` are lost.
    ///
    /// # Errors
    /// Without random numbers.
    pub(super) fn by_tls(
        tls: TlsStream<Wire>,
        proof: Arc<ForgeryGuard>,
        timeout: Duration,
    ) -> Result<Self, RandomError> {
        let secret = match tls.get_ref().1.alpn_protocol() {
            Some(VERSION_1_1) => Secret::of_version_1_1(),
            _ => Secret::of_radsec(),
        };
        let shared = LinkState::new(secret, proof, u32::from_be_bytes(random::bytes()?));
        let (reader, writer) = tokio::io::split(tls);
        let (sender, queue) = mpsc::channel(REQUESTS_MAX);
        let receiving = shared.clone();
        let receiver = tokio::spawn(async move {
            let ended = tokio::select! {
                ended = receive_packets(BufReader::new(reader), &receiving) => ended,
                written = write_packets(writer, queue, timeout) => written,
            };
            receiving.end(&ended.err().unwrap_or_else(|| io::ErrorKind::UnexpectedEof.into()));
        });
        Ok(Self { way: LinkSocket::Tls(sender), shared, receiver: receiver.abort_handle() })
    }

    /// The secret that encrypts and signs on this link.
    pub(super) fn secret(&self) -> &Secret {
        &self.shared.secret
    }

    /// Whether the link has ended.
    pub(super) fn has_ended(&self) -> bool {
        self.shared.has_ended.load(Ordering::Relaxed)
    }

    /// Whether the link has ended after it had delivered replies.
    pub(super) fn has_delivered(&self) -> bool {
        self.has_ended() && self.shared.has_answered.load(Ordering::Relaxed)
    }

    /// How often a request is sent: UDP may lose it (RFC 5080 section 2.2.1).
    pub(super) fn transmissions(&self) -> u32 {
        match self.way {
            LinkSocket::Udp(_) => 3,
            LinkSocket::Tls(_) => 1,
        }
    }

    /// Sends a request.
    pub(super) async fn send(&self, bytes: &Arc<[u8]>) -> io::Result<()> {
        match &self.way {
            LinkSocket::Udp(socket) => socket.send(bytes).await.map(drop),
            LinkSocket::Tls(sender) => {
                let sent = sender.send(bytes.clone()).await;
                sent.map_err(|_| io::ErrorKind::ConnectionAborted.into())
            }
        }
    }

    /// Reserves a free identifier, if there is one.
    pub(super) fn slot(self: &Arc<Self>) -> Option<Slot> {
        let identifier = self.shared.waiting().free.pop_front()?;
        Some(Slot { link: self.clone(), identifier })
    }
}

impl Drop for Link {
    fn drop(&mut self) {
        self.receiver.abort();
    }
}

impl Slot {
    /// Returns the authenticator for the next request: random bytes, or in RADIUS/1.1 the token.
    pub(super) fn authenticator(&self) -> Result<Authenticator, RandomError> {
        let shared = &self.link.shared;
        if !shared.secret.is_of_version_1_1() {
            return random::bytes();
        }
        let [_, high, middle, low] = shared.requests.fetch_add(1, Ordering::Relaxed).to_be_bytes();
        let mut authenticator = [0; 16];
        let token: [u8; TOKEN_BYTES] = [high, middle, low, self.identifier];
        authenticator.iter_mut().zip(token).for_each(|(to, from)| *to = from);
        Ok(authenticator)
    }

    /// Waits for the reply to `sent`.
    pub(super) fn expect(&self, sent: SentRequest) -> oneshot::Receiver<io::Result<Vec<u8>>> {
        let (reply, receiver) = oneshot::channel();
        let mut waiting = self.link.shared.waiting();
        if let Some(waiter) = waiting.waiters.get_mut(usize::from(self.identifier)) {
            *waiter = Some(Waiter { sent, reply });
        }
        receiver
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        let mut waiting = self.link.shared.waiting();
        if let Some(waiter) = waiting.waiters.get_mut(usize::from(self.identifier)) {
            *waiter = None;
        }
        waiting.free.push_back(self.identifier);
    }
}

impl LinkState {
    fn new(secret: Secret, proof: Arc<ForgeryGuard>, requests: u32) -> Arc<Self> {
        let waiters = std::iter::repeat_with(|| None).take(REQUESTS_MAX).collect();
        Arc::new(Self {
            secret,
            proof,
            waiting: Mutex::new(PendingRequests { free: (0..=u8::MAX).collect(), waiters }),
            has_ended: AtomicBool::new(false),
            has_answered: AtomicBool::new(false),
            requests: AtomicU32::new(requests),
        })
    }

    /// Hands a reply to the request that waits for it. Returns an error if the packet is not a
    /// valid reply to that request, made with the shared secret.
    fn deliver(&self, bytes: &[u8]) -> Result<(), &'static str> {
        let reply = Packet::parse(bytes).map_err(|error| error.name())?;
        let identifier = match reply.token() {
            [.., last] if self.secret.is_of_version_1_1() => usize::from(last),
            _ => usize::from(reply.identifier),
        };
        let sent = match self.waiting().waiters.get(identifier).and_then(Option::as_ref) {
            Some(waiter) => waiter.sent,
            // The reply is late, or a duplicate.
            None => return Ok(()),
        };
        let rule = self.proof.rule(&reply);
        sent.verify_reply(bytes, &self.secret, rule).map_err(|error| error.name())?;
        self.has_answered.store(true, Ordering::Relaxed);
        self.proof.heard.store(clock::in_ms(clock::monotonic()), Ordering::Relaxed);
        let mut waiting = self.waiting();
        let waiter = waiting.waiters.get_mut(identifier);
        if let Some(waiter) = waiter.and_then(|slot| slot.take_if(|waiter| waiter.sent == sent)) {
            // The waiting request may just have timed out.
            let _ = waiter.reply.send(Ok(bytes.to_vec()));
        }
        Ok(())
    }

    /// Ends all waiting requests with `error`: no reply can come.
    fn fail(&self, error: &io::Error) {
        let waiters: Vec<_> = self.waiting().waiters.iter_mut().filter_map(Option::take).collect();
        for waiter in waiters {
            let _ = waiter.reply.send(Err(io::Error::new(error.kind(), error.to_string())));
        }
    }

    fn report(&self, cause: &str) {
        self.proof.last_invalid.store(clock::in_ms(clock::monotonic()), Ordering::Relaxed);
        log_throttle::once_a_second("radius_reply", |suppressed| {
            let server = &self.proof.server;
            tracing::warn!(%server, cause, suppressed, "dropped an invalid RADIUS reply");
        });
    }

    fn end(&self, error: &io::Error) {
        self.has_ended.store(true, Ordering::Relaxed);
        self.fail(error);
    }

    fn waiting(&self) -> MutexGuard<'_, PendingRequests> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

async fn receive_datagrams(socket: Arc<UdpSocket>, shared: Arc<LinkState>) {
    let mut buffer = [0; PACKET_BYTES_MAX];
    loop {
        match socket.recv(&mut buffer).await {
            Ok(length) => {
                let datagram = buffer.get(..length).unwrap_or_default();
                if let Err(cause) = shared.deliver(datagram) {
                    shared.report(cause);
                }
            }
            Err(error) if error.kind() == io::ErrorKind::ConnectionRefused => shared.fail(&error),
            Err(error) => return shared.end(&error),
        }
    }
}

async fn receive_packets(
    mut reader: BufReader<tokio::io::ReadHalf<TlsStream<Wire>>>,
    shared: &LinkState,
) -> io::Result<()> {
    let mut packet = Vec::new();
    loop {
        match read_packet(&mut reader, &mut packet).await {
            Ok(true) => {}
            Ok(false) => return Ok(()),
            Err(StreamError::Io(error)) => return Err(error),
            Err(error @ StreamError::Packet(_)) => return Err(io::Error::other(error)),
        }
        if let Err(cause) = shared.deliver(&packet) {
            // The rest of the stream is not trustworthy either (RFC 6613 section 2.6.4).
            shared.report(cause);
            return Err(io::Error::other("invalid reply"));
        }
    }
}
