//! One server of a RADIUS target: its links, and whether it answers.
//!
//! If a request gets no answer, the packet may be lost, or the server delays its answer to a wrong
//! password. A Status-Server request (RFC 5997) tells the two apart.

use std::fmt;
use std::io;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use rustls::ClientConfig;
use tokio::net::lookup_host;
use tokio::time::{sleep, timeout};
use watchword_core::client::Requirement;
use watchword_core::directory::{Probe, RadiusServer};
use watchword_core::id::ClusterId;

use super::link::{ForgeryGuard, Link, Slot};
use crate::failover::{FailoverServer, Fault, HasFault, ServerHealth, TimeoutCause, wait};
use crate::{Condition, Diagnosis, Question, contact};
use watchword_base::clock;
use watchword_base::connect::Dial;
use watchword_base::random::RandomError;
use watchword_keys::tls::{CertificateProblem, NameError, handshake, server_name};
use watchword_radius::attribute::AttributeType;
use watchword_radius::packet::{Authenticator, Packet, PacketError};
use watchword_radius::relay::{self, RelayError};
use watchword_radius::request::{Request, SentRequest};
use watchword_radius::secret::Secret;
use watchword_radius::writer::BuildError;

/// Links to one server. Together they carry 16,384 requests at a time.
const LINKS_MAX: usize = 64;
/// If a connection ends within this time after a request was sent, the server had closed it before
/// the request came.
const AT_ONCE: Duration = Duration::from_millis(100);
/// After an answer, connections count as alive for this long.
const ALIVE: Duration = Duration::from_secs(5);
/// The NAS-Identifier, if the client has sent neither its name nor its address (RFC 2865 section
/// 4.1).
const NAS_IDENTIFIER: &str = "watchword";

/// Why a server has not answered.
#[derive(Debug, thiserror::Error)]
pub enum ServerError {
    /// Its name has no address, or there is no connection to it.
    #[error("cannot connect to {server}")]
    Socket {
        /// Which.
        server: String,
        /// Why.
        #[source]
        source: io::Error,
    },
    /// It has not answered in time.
    #[error(
        "{0} timed out; check that the server is running, that this node is registered as a \
         RADIUS client, and that the shared secrets match"
    )]
    Gone(String),
    /// Its replies are not valid.
    #[error(
        "the response from {0} has an invalid authenticator or no Message-Authenticator; verify that \
     the shared secrets match"
    )]
    Disbelieved(String),
    /// It is up, but has not answered this request.
    #[error("{0} timed out on this request, but is responding to others")]
    Silent(String),
    /// The same, and it has the password.
    #[error("{0} timed out while verifying the password")]
    Unanswered(String),
    /// Its certificate is not accepted.
    #[error("cannot query {server}")]
    Certificate {
        /// Which.
        server: String,
        /// Why.
        #[source]
        source: CertificateProblem,
    },
    /// All identifiers on all links are in use.
    #[error("{0} is overloaded")]
    Overloaded(String),
    /// The request cannot be built.
    #[error("cannot send the request to {server}")]
    Build {
        /// The server.
        server: String,
        /// Why.
        #[source]
        source: BuildError,
    },
    /// Its answer cannot be read.
    #[error("cannot read the response from {server}")]
    Unreadable {
        /// The server.
        server: String,
        /// Why.
        #[source]
        source: RelayError,
    },
    /// Its answer is not a RADIUS packet.
    #[error("the response from {server} is not a valid RADIUS packet")]
    Packet {
        /// The server.
        server: String,
        /// Why.
        #[source]
        source: PacketError,
    },
    /// Its name cannot stand in a certificate.
    #[error(transparent)]
    Name(#[from] NameError),
    /// No random numbers can be drawn.
    #[error(transparent)]
    Random(#[from] RandomError),
}

impl ServerError {
    /// What it says about the server. `None`: it may concern only this request.
    pub(crate) fn condition(&self) -> Option<Condition> {
        match self {
            Self::Socket { source, .. } => Some(Condition::of_connection(source)),
            Self::Gone(_) => Some(Condition::Unreachable),
            Self::Disbelieved(_) => Some(Condition::Misconfigured),
            Self::Certificate { .. } | Self::Name(_) => Some(Condition::CertificateError),
            Self::Silent(_) | Self::Unanswered(_) | Self::Overloaded(_) => Some(Condition::Busy),
            Self::Build { .. }
            | Self::Unreadable { .. }
            | Self::Packet { .. }
            | Self::Random(_) => None,
        }
    }
}

impl HasFault for ServerError {
    fn fault(&self) -> Fault {
        match self {
            Self::Socket { .. } | Self::Gone(_) | Self::Disbelieved(_) => Fault::Passing,
            Self::Certificate { .. } | Self::Name(_) => Fault::Lasting,
            Self::Silent(_) => Fault::Silent,
            Self::Unanswered(_) => Fault::Unanswered,
            // One user's attributes may be the reason.
            Self::Overloaded(_) | Self::Unreadable { .. } | Self::Packet { .. } => Fault::Request,
            Self::Build { .. } | Self::Random(_) => Fault::Ours,
        }
    }
}

/// How requests travel to a server, and what protects them.
#[derive(Clone)]
pub(crate) enum Transport {
    /// UDP, with a shared secret.
    Udp(Secret),
    /// TLS, over connections that the `Dial` opens.
    Tls(Arc<ClientConfig>, Dial),
}

/// A server's reply, checked by the link.
pub(super) struct VerifiedReply {
    /// The bytes of the reply.
    pub(super) reply: Vec<u8>,
    /// The authenticator of the request.
    pub(super) authenticator: Authenticator,
    /// The link on which the reply came.
    pub(super) link: Arc<Link>,
}

pub(super) struct Server {
    number: u8,
    address: RadiusServer,
    transport: Transport,
    proof: Arc<ForgeryGuard>,
    probe: Probe,
    timeout: Duration,
    links: Mutex<Vec<Arc<Link>>>,
    /// A task holds this while it opens a link. The others wait for that link.
    opening: tokio::sync::Mutex<()>,
    /// How many addresses the server's name has, and which one is used next. Only for UDP: over
    /// TLS, `Dial` tries all addresses.
    addresses: AtomicUsize,
    turn: AtomicUsize,
    health: ServerHealth,
    was_asked: AtomicBool,
    /// Whether it has ever answered Status-Server.
    answers_status: AtomicBool,
}

impl fmt::Display for Server {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.address.fmt(f)
    }
}

impl FailoverServer<ServerError> for Arc<Server> {
    /// An unreachable server that has answered Status-Server before is not due until it answers a
    /// probe. Many servers ignore Status-Server; a login tries these again.
    fn is_due(&self) -> bool {
        let is_probed = self.answers_status.load(Ordering::Relaxed);
        !(is_probed && self.health.backoff().is_some()) && self.health.is_due(self.timeout)
    }

    /// Probes a server that has just become unreachable, at once and until it answers.
    fn note<T>(&self, asked: Duration, answered: &Result<T, ServerError>) {
        let has_gone = self.health.note(self.as_ref(), asked, answered);
        let is_first = !self.was_asked.swap(true, Ordering::Relaxed);
        if self.probe == Probe::Status && (has_gone || is_first) {
            tokio::spawn(probe(Arc::downgrade(self)));
        }
    }
}

impl Server {
    /// Creates server `number` of the target, without links.
    pub(super) fn new(
        number: u8,
        address: &RadiusServer,
        probe: Probe,
        require_message_authenticator: Requirement,
        transport: Transport,
        timeout: Duration,
    ) -> Self {
        let proof = ForgeryGuard {
            server: address.to_string(),
            require_message_authenticator,
            signs: AtomicBool::new(address.signs),
            heard: AtomicU64::default(),
            last_invalid: AtomicU64::default(),
        };
        Self {
            number,
            address: address.clone(),
            transport,
            proof: Arc::new(proof),
            probe,
            timeout,
            links: Mutex::default(),
            opening: tokio::sync::Mutex::default(),
            addresses: AtomicUsize::new(1),
            turn: AtomicUsize::default(),
            health: ServerHealth::default(),
            was_asked: AtomicBool::new(false),
            answers_status: AtomicBool::new(false),
        }
    }

    /// The server's number within the target.
    pub(super) fn number(&self) -> u8 {
        self.number
    }

    /// Notes whether the server signs its replies. Another node may have found that out.
    pub(super) fn note_signs(&self, signs: bool) {
        if signs {
            self.proof.signs.store(true, Ordering::Relaxed);
        }
    }

    /// Whether the verified `reply` is the first that is signed although it need not be. Over TLS
    /// signatures do not matter, so this is always false.
    pub(super) fn shows_that_it_signs(&self, reply: &Packet<'_>) -> bool {
        matches!(self.transport, Transport::Udp(_))
            && reply.first(AttributeType::MESSAGE_AUTHENTICATOR).is_some()
            && reply.first(AttributeType::EAP_MESSAGE).is_none()
            && !self.proof.signs.swap(true, Ordering::Relaxed)
    }

    /// Sends Status-Server and waits for the answer (RFC 5997).
    pub(super) async fn probe(&self) -> Result<(), ServerError> {
        let build = |buffer: &mut Vec<u8>, identifier, authenticator, secret: &Secret| {
            let mut request = Request::status_server(buffer, identifier, authenticator);
            request.attributes.push_text(AttributeType::NAS_IDENTIFIER, NAS_IDENTIFIER)?;
            Ok(request.sign(secret).1)
        };
        let started = clock::monotonic();
        let asked = async { self.exchange_by(&self.slot().await?, &build).await.map(drop) };
        timeout(self.timeout, asked).await.unwrap_or_else(|_| Err(self.gone(started)))
    }

    /// What a probe says about the server. Many servers ignore Status-Server, so silence says something
    /// only about one that has answered it before.
    pub(super) async fn diagnose(&self) -> Option<Diagnosis> {
        let Err(error) = self.probe().await else {
            self.answers_status.store(true, Ordering::Relaxed);
            return Some(Diagnosis::REACHABLE);
        };
        if matches!(error, ServerError::Gone(_)) && !self.answers_status.load(Ordering::Relaxed) {
            return None;
        }
        // A firewall may have forgotten the connection.
        self.links().clear();
        Diagnosis::of_server(error)
    }

    /// Whether the server has answered any request after `since`, or answers a probe within half of
    /// the time-out.
    async fn is_alive(&self, since: Duration) -> bool {
        let has_answered = || self.proof.heard.load(Ordering::Relaxed) > clock::in_ms(since);
        if self.probe == Probe::Status && !has_answered() {
            drop(timeout(self.timeout / 2, self.probe()).await);
        }
        has_answered()
    }

    /// Sends a login to the server.
    pub(super) async fn ask(&self, question: &Question<'_>) -> Result<VerifiedReply, ServerError> {
        let build = |buffer: &mut Vec<u8>, identifier, authenticator, secret: &Secret| {
            let mut request = Request::access(buffer, identifier, authenticator, true);
            let attributes = &mut request.attributes;
            let has = |kind| relay::first(question.relayed.attributes(), kind).is_some();
            if !has(AttributeType::USER_NAME) {
                attributes.push_text(AttributeType::USER_NAME, question.name)?;
            }
            if !has(AttributeType::NAS_IDENTIFIER) && !has(AttributeType::NAS_IP_ADDRESS) {
                attributes.push_text(AttributeType::NAS_IDENTIFIER, NAS_IDENTIFIER)?;
            }
            for found in relay::attributes(question.relayed.attributes()) {
                attributes.push(found.kind, found.value)?;
            }
            if let Some(continuation) = question.continuation
                && !continuation.state.is_empty()
            {
                attributes.push(AttributeType::STATE, &continuation.state)?;
            }
            attributes.push(AttributeType::PROXY_STATE, &relay::mark(question.cluster))?;
            if let Some(password) = question.password {
                request.push_password(password, secret)?;
            }
            // A request is built only when it has a link.
            contact::note_password_sent();
            Ok(request.sign(secret).1)
        };
        self.drop_dead_links().await;
        self.exchange(build, self.health.password_timeout(self.timeout)).await
    }

    /// Before a login, probes a TLS connection that was silent for a while, and drops it if no
    /// answer comes. A firewall may have forgotten the connection, and the password would be lost
    /// in it.
    async fn drop_dead_links(&self) {
        let heard = Duration::from_millis(self.proof.heard.load(Ordering::Relaxed));
        let is_doubtful = matches!(self.transport, Transport::Tls(..))
            && self.answers_status.load(Ordering::Relaxed)
            && clock::monotonic().saturating_sub(heard) > ALIVE
            && !self.links().is_empty();
        if is_doubtful && !matches!(timeout(self.timeout / 2, self.probe()).await, Ok(Ok(()))) {
            self.links().clear();
        }
    }

    /// Passes on an accounting request.
    pub(super) async fn account(&self, said: &[u8], cluster: ClusterId) -> Result<(), ServerError> {
        let build = |buffer: &mut Vec<u8>, identifier, authenticator, secret: &Secret| {
            let mut request = Request::accounting(buffer, identifier, authenticator);
            for found in relay::attributes(said) {
                request.attributes.push(found.kind, found.value)?;
            }
            request.attributes.push(AttributeType::PROXY_STATE, &relay::mark(cluster))?;
            Ok(request.sign(secret).1)
        };
        self.exchange(build, self.timeout).await.map(drop)
    }

    /// Sends the request that `build` makes, and waits for the reply: for up to `timeout` if the
    /// server is up. If one address is silent, the other addresses of the name are tried too,
    /// before the server counts as down.
    async fn exchange<B>(&self, build: B, timeout: Duration) -> Result<VerifiedReply, ServerError>
    where
        B: Fn(&mut Vec<u8>, u8, Authenticator, &Secret) -> Result<SentRequest, BuildError>,
    {
        let mut tried = 1;
        loop {
            let turn = self.turn.load(Ordering::Relaxed);
            let answered = self.exchange_once(&build, timeout).await;
            if !answered.as_ref().is_err_and(|error| error.fault() == Fault::Passing) {
                return answered;
            }
            self.links().clear();
            // Another request may already have moved on to the next address.
            let (now, next) = (Ordering::Relaxed, turn.wrapping_add(1));
            let _ = self.turn.compare_exchange(turn, next, now, now);
            if tried >= self.addresses.load(Ordering::Relaxed) {
                return answered;
            }
            tried += 1;
        }
    }

    async fn exchange_once<B>(
        &self,
        build: &B,
        timeout: Duration,
    ) -> Result<VerifiedReply, ServerError>
    where
        B: Fn(&mut Vec<u8>, u8, Authenticator, &Secret) -> Result<SentRequest, BuildError>,
    {
        let started = clock::monotonic();
        let exchange = async {
            let slot = self.slot().await?;
            match self.exchange_by(&slot, build).await {
                // The server may close an idle connection at the moment when it is used again.
                Err(ServerError::Socket { .. })
                    if slot.link.has_delivered()
                        && clock::monotonic().saturating_sub(started) < AT_ONCE =>
                {
                    self.exchange_by(&self.slot().await?, build).await
                }
                answered => answered,
            }
        };
        match wait(exchange, self.timeout, timeout, || self.is_alive(started)).await {
            Ok(answered) => answered,
            Err(TimeoutCause::Gone) => Err(self.gone(started)),
            Err(TimeoutCause::Late) if timeout > self.timeout => {
                Err(ServerError::Unanswered(self.to_string()))
            }
            Err(TimeoutCause::Late) => Err(ServerError::Silent(self.to_string())),
        }
    }

    async fn exchange_by<B>(&self, slot: &Slot, build: &B) -> Result<VerifiedReply, ServerError>
    where
        B: Fn(&mut Vec<u8>, u8, Authenticator, &Secret) -> Result<SentRequest, BuildError>,
    {
        let (link, mut bytes) = (&slot.link, Vec::new());
        let sent = build(&mut bytes, slot.identifier, slot.authenticator()?, link.secret())
            .map_err(|source| ServerError::Build { server: self.to_string(), source })?;
        let mut reply = slot.expect(sent);
        let bytes: Arc<[u8]> = bytes.into();
        let mut transmissions = 0;
        loop {
            link.send(&bytes).await.map_err(|source| self.unreachable(source))?;
            transmissions += 1;
            let pause = match transmissions < link.transmissions() {
                true => self.timeout / link.transmissions(),
                // The caller limits the time for the last one.
                false => Duration::MAX,
            };
            let Ok(reply) = timeout(pause, &mut reply).await else { continue };
            // If the sender was dropped, the link has ended.
            let reply = reply.unwrap_or_else(|_| Err(io::ErrorKind::BrokenPipe.into()));
            let reply = reply.map_err(|source| self.unreachable(source))?;
            return Ok(VerifiedReply {
                reply,
                authenticator: sent.authenticator,
                link: link.clone(),
            });
        }
    }

    /// Reserves an identifier on one of the links; opens a new link if necessary.
    async fn slot(&self) -> Result<Slot, ServerError> {
        let overloaded = || ServerError::Overloaded(self.to_string());
        if let Some(slot) = self.free_slot() {
            return Ok(slot);
        }
        let _opening = self.opening.lock().await;
        if let Some(slot) = self.free_slot() {
            return Ok(slot);
        }
        if self.links().len() >= LINKS_MAX {
            return Err(overloaded());
        }
        let link = Arc::new(self.open().await?);
        self.links().push(link.clone());
        link.slot().ok_or_else(overloaded)
    }

    fn free_slot(&self) -> Option<Slot> {
        let mut links = self.links();
        links.retain(|link| !link.has_ended());
        links.iter().find_map(Link::slot)
    }

    async fn open(&self) -> Result<Link, ServerError> {
        let unreachable = |source| self.unreachable(source);
        let RadiusServer { host, port, .. } = &self.address;
        let (trusted, dial) = match &self.transport {
            Transport::Udp(secret) => {
                let addresses = lookup_host((&**host, *port)).await.map_err(unreachable)?;
                return self.open_any(addresses.collect(), secret).await.map_err(unreachable);
            }
            Transport::Tls(trusted, dial) => (trusted, dial),
        };
        let wire = dial(host.clone(), *port).await.map_err(unreachable)?;
        let tls = handshake(trusted, server_name(host)?, wire).await.map_err(|error| {
            let Some(source) = CertificateProblem::behind(&error) else {
                return unreachable(error);
            };
            ServerError::Certificate { server: self.to_string(), source }
        })?;
        Ok(Link::by_tls(tls, self.proof.clone(), self.timeout)?)
    }

    /// Opens a socket to the address that is next in turn. If there is no route to it, as is common
    /// with IPv6, tries the following ones.
    async fn open_any(&self, addresses: Vec<SocketAddr>, secret: &Secret) -> io::Result<Link> {
        let count = addresses.len();
        self.addresses.store(count, Ordering::Relaxed);
        let turn = self.turn.load(Ordering::Relaxed).checked_rem(count).unwrap_or(0);
        let mut failure = io::ErrorKind::NotFound.into();
        for address in addresses.into_iter().cycle().skip(turn).take(count) {
            match Link::by_udp(address, secret.clone(), self.proof.clone()).await {
                Ok(link) => return Ok(link),
                Err(error) => failure = error,
            }
        }
        Err(failure)
    }

    /// The error for a reply that is not a RADIUS packet.
    pub(super) fn not_a_packet(&self, source: PacketError) -> ServerError {
        ServerError::Packet { server: self.to_string(), source }
    }

    /// The error when no valid reply has come after `since`.
    fn gone(&self, since: Duration) -> ServerError {
        match self.proof.last_invalid.load(Ordering::Relaxed) > clock::in_ms(since) {
            true => ServerError::Disbelieved(self.to_string()),
            false => ServerError::Gone(self.to_string()),
        }
    }

    fn unreachable(&self, source: io::Error) -> ServerError {
        ServerError::Socket { server: self.to_string(), source }
    }

    fn links(&self) -> MutexGuard<'_, Vec<Arc<Link>>> {
        self.links.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Sends Status-Server. If the server is reachable, it does so once, to learn whether the server
/// answers such requests. Otherwise it repeats that until the server answers a probe or a login.
async fn probe(server: Weak<Server>) {
    while let Some(server) = server.upgrade() {
        let answered = server.probe().await;
        server.answers_status.fetch_or(answered.is_ok(), Ordering::Relaxed);
        if answered.is_err() {
            server.links().clear();
        }
        if server.health.backoff().is_some() {
            server.health.note_probe(server.as_ref(), &answered);
        }
        let Some(rest) = server.health.backoff() else { break };
        drop(server);
        sleep(rest).await;
    }
}

#[cfg(test)]
mod tests {
    use watchword_radius::packet::Code;

    use super::super::failover_tests::{SECRET, TIMEOUT, question, server};
    use super::*;
    use crate::Relayed;

    #[tokio::test]
    async fn the_next_address_of_a_name_is_tried_when_one_is_silent() {
        let (port, _) = server(Some((Duration::ZERO, Code::AccessAccept))).await;
        let silent = tokio::net::UdpSocket::bind("127.0.0.1:0").await.expect("a port");
        let silent = silent.local_addr().expect("an address");
        let alive = SocketAddr::from(([127, 0, 0, 1], port));
        let address = RadiusServer { host: "127.0.0.1".into(), port, signs: false };
        let secret = Secret::new(SECRET).expect("a secret");
        let transport = Transport::Udp(secret.clone());
        let server = Server::new(0, &address, Probe::Login, Requirement::Auto, transport, TIMEOUT);
        // As if the server's name had both addresses.
        let link = server.open_any(vec![silent, alive], &secret).await.expect("a socket");
        server.links().push(Arc::new(link));
        assert!(server.ask(&question(&Relayed::default())).await.is_ok());
        assert_eq!(server.turn.load(Ordering::Relaxed), 1, "it stays with the one that answers");
    }
}
