//! What the node does with each packet.
//!
//! ```text
//!   datagram ── parse ── client? ── authentic? ── copy? ── room? ── authenticate ── reply
//!                 │         │           │           │        │            │
//!              dropped   dropped     dropped    answered   dropped    no answer: the
//!              (malformed, unknown client, …)   or dropped (overload) NAS asks elsewhere
//! ```
//!
//! A load balancer's PROXY protocol header is taken off first, and names the source.
//!
//! A packet over TLS takes the same way, but the connection says which client has sent it. In
//! RADIUS/1.1 there are no copies (RFC 9765 section 4.2.2).
//!
//! The receiving task does everything before the authentication at once. This needs no log entry.
//! Each dropped packet is counted under its cause.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use metrics::{Counter, Gauge, Histogram, counter, gauge, histogram};
use watchword_core::client::RadiusCapabilities;
use watchword_core::gateway::{GatewayReport, RadiusGateway};
use watchword_core::id::ClientId;
use watchword_core::login::attempt::{Acceptance, Reason};

use super::accounting_record;
use super::authenticity::{RadsecSession, SenderProof, check_authentic};
use super::client::{ClientTable, KnownClient};
use super::drop_cause::DropCause;
use super::dropped::DropRecorder;
use super::duplicate::{CacheLimits, CacheLookup, DuplicateCache, InFlight, RequestKey};
use super::eap::{EapFront, Round};
use super::gateway::Origin;
use super::reject_cause::RejectCause;
use super::translate::{
    BuildReplyError, build_reply, gateway_mark, is_empty_answer, read_request, refuse, request_id,
};
use super::{gateway, shared_address, state_attribute};
use crate::RadiusConfig;
use crate::metrics as names;
use watchword_auth::{
    AccountingResult, Logins, Observations, Outcome, QueueFull, RecentError, Relayed, RequestStage,
    TrafficEvent,
};
use watchword_base::balancer::{Datagram, DatagramSessions, HeaderFault};
use watchword_base::error_chain::chain;
use watchword_base::log_throttle;
use watchword_base::rate_limit::{RateLimiter, per_second};
use watchword_base::{clock, compiled_here};
use watchword_keys::Keyring;
use watchword_radius::attribute::AttributeType;
use watchword_radius::packet::{Code, Packet};
use watchword_radius::relay;
use watchword_radius::reply::Reply;
use watchword_radius::secret::Secret;

/// The socket number of all TLS connections. Their sources tell them apart.
const CONNECTIONS: u16 = u16::MAX;

/// How many requests may wait for their users' answers.
const WAITING_MAX: usize = 32_768;

/// The RADIUS front's shared parts.
pub struct RadiusHandler {
    logins: Logins,
    observations: Arc<Observations>,
    sessions: DatagramSessions,
    virtual_addresses: Vec<IpAddr>,
    clients: ClientTable,
    drops: DropRecorder,
    duplicates: DuplicateCache,
    rates: RateLimiter<ClientId>,
    eap: Arc<EapFront>,
    /// Each request under way holds a copy of this, so its count is the number of requests.
    in_flight: Arc<()>,
    in_flight_max: AtomicUsize,
    counters: PacketCounters,
}

/// A request that has passed all checks before the authentication.
pub struct CheckedRequest {
    client: Arc<KnownClient>,
    datagram: Arc<[u8]>,
    origin: Origin,
    service: Service,
    is_eap_round: bool,
    proof: SenderProof,
    /// `None`: RADIUS/1.1, where clients send no copies.
    token: Option<InFlight>,
    /// On the clock that never jumps.
    received: Duration,
    _in_flight: Arc<()>,
}

impl CheckedRequest {
    /// Whether it is a round of EAP that ends at the nodes.
    pub(super) fn is_eap_round(&self) -> bool {
        self.is_eap_round
    }
}

/// The socket of the node at which a packet has arrived.
#[derive(Clone, Copy, Debug)]
pub struct Endpoint {
    /// Tells the node's sockets apart.
    pub number: u16,
    /// What clients ask there.
    pub service: Service,
}

/// What clients ask at a port (RFC 2865 section 3, RFC 2866 section 3).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Service {
    /// Whether a user may log in.
    Authentication,
    /// To record the start, the progress or the end of a session.
    Accounting,
}

impl Service {
    /// What a request with `code` asks.
    fn of_code(code: Code) -> Option<Self> {
        match code {
            Code::AccessRequest => Some(Self::Authentication),
            Code::AccountingRequest => Some(Self::Accounting),
            _ => None,
        }
    }
}

/// What to do with a packet.
pub enum Disposition {
    /// Nothing.
    Dropped,
    /// Send these bytes back.
    Answer(Arc<[u8]>),
    /// Call [`RadiusHandler::answer`].
    Checked(CheckedRequest),
}

struct PacketCounters {
    requests: Counter,
    resent: Counter,
    joined: Counter,
    accepts: Counter,
    challenges: Counter,
    rejects: Counter,
    in_flight: Gauge,
    seconds: Histogram,
}

impl RadiusHandler {
    /// The front of one node.
    pub fn new(logins: Logins, keys: Arc<Keyring>, config: &RadiusConfig) -> Self {
        let keep_ms = u64::try_from(config.duplicate_window.as_millis()).unwrap_or(u64::MAX);
        let virtual_addresses: Vec<_> =
            config.virtual_addresses.iter().map(IpAddr::to_canonical).collect();
        for &address in &virtual_addresses {
            logins.observations.gateways.requests.note_route(address);
        }
        Self {
            virtual_addresses,
            sessions: DatagramSessions::new(
                logins.observations.balancers("radius", &config.proxy_protocol_from),
            ),
            eap: EapFront::new(logins.clone(), keys.clone()),
            observations: logins.observations.clone(),
            drops: DropRecorder::new(logins.clone()),
            logins,
            clients: ClientTable::new(keys),
            duplicates: DuplicateCache::new(CacheLimits { keep_ms, ..CacheLimits::default() }),
            rates: RateLimiter::new(1, Duration::ZERO),
            in_flight: Arc::default(),
            in_flight_max: AtomicUsize::new(config.in_flight_max),
            counters: PacketCounters {
                requests: counter!(names::RADIUS_REQUESTS),
                resent: counter!(names::RADIUS_DUPLICATES, "handled" => "resent"),
                joined: counter!(names::RADIUS_DUPLICATES, "handled" => "joined"),
                accepts: counter!(names::RADIUS_REPLIES, "code" => "accept"),
                challenges: counter!(names::RADIUS_REPLIES, "code" => "challenge"),
                rejects: counter!(names::RADIUS_REPLIES, "code" => "reject"),
                in_flight: gauge!(names::RADIUS_IN_FLIGHT),
                seconds: histogram!(names::RADIUS_SECONDS),
            },
        }
    }

    /// Sets how many requests the node works on at once.
    pub fn set_in_flight_max(&self, most: usize) {
        self.in_flight_max.store(most, Ordering::Relaxed);
    }

    /// Takes in one datagram that `peer` has sent to `endpoint` at the address `destination`. The reply
    /// goes to `peer`, also if that is a load balancer.
    pub fn receive(
        &self,
        datagram: &[u8],
        peer: SocketAddr,
        destination: IpAddr,
        endpoint: Endpoint,
    ) -> Disposition {
        self.counters.requests.increment(1);
        let sent = match self.sessions.read(endpoint.number, peer, datagram, clock::monotonic()) {
            Ok(Datagram::From(source, payload)) => Ok((source, payload)),
            Ok(Datagram::OnlyHeader) => return Disposition::Dropped,
            Ok(Datagram::NoHeader(named)) => {
                self.source_without_header(datagram, peer, named).map(|source| (source, datagram))
            }
            Err(fault) => Err(fault),
        };
        match sent {
            Ok((source, payload)) => {
                let balancer = (source != peer).then(|| peer.ip().to_canonical());
                let origin = Origin { source, via: balancer.or(self.as_virtual(destination)) };
                match self.try_receive(payload, origin, peer, endpoint) {
                    Ok(received) => return received,
                    Err(cause) => self.report_drop(cause, source, payload),
                }
            }
            Err(fault) => {
                self.sessions.balancers().report(peer.ip(), fault);
                self.report_drop(DropCause::ProxyHeader(fault), peer, datagram);
            }
        }
        Disposition::Dropped
    }

    /// `destination`, if it is one of the node's virtual IP addresses.
    pub(super) fn as_virtual(&self, destination: IpAddr) -> Option<IpAddr> {
        self.virtual_addresses.iter().copied().find(|it| *it == destination.to_canonical())
    }

    /// Notes that `balancer` checks this node, and so would send gateways here.
    pub(super) fn note_health_check(&self, balancer: IpAddr) {
        self.observations.gateways.requests.note_route(balancer);
    }

    /// Counts a datagram that is dropped unread, because it has waited too long.
    pub(super) fn shed(&self, peer: SocketAddr) {
        self.counters.requests.increment(1);
        self.report_drop(DropCause::Overload, peer, &[]);
    }

    /// Who has sent a datagram that `balancer` has not given a header: the gateway that its session
    /// has `named`, or the balancer itself if this is its health check. The check may come from a
    /// port that a session has used before.
    fn source_without_header(
        &self,
        datagram: &[u8],
        balancer: SocketAddr,
        named: Option<SocketAddr>,
    ) -> Result<SocketAddr, HeaderFault> {
        let status = Packet::parse(datagram).ok().filter(|it| it.code == Code::StatusServer);
        let Some(status) = status else { return named.ok_or(HeaderFault::Missing) };
        let is_own = self.find_client(&status, balancer).is_ok_and(|client| {
            check_authentic(&status, &client, RadiusCapabilities::default).is_ok()
        });
        Ok(named.filter(|_| !is_own).unwrap_or(balancer))
    }

    fn try_receive(
        &self,
        datagram: &[u8],
        origin: Origin,
        peer: SocketAddr,
        endpoint: Endpoint,
    ) -> Result<Disposition, DropCause> {
        let source = origin.source;
        let packet = Packet::parse(datagram)?;
        let client = self.find_client(&packet, source)?;
        self.check_not_blocked(source)?;
        let capabilities = || self.capabilities(&client, source);
        let proof = check_authentic(&packet, &client, capabilities)?;
        if let Some((_, until)) = client.previous_secret
            && let Some(secret) = proof.age_of_secret(&packet, &client)
        {
            let from = source.ip().to_canonical().to_string();
            self.observations.secret_uses.note(client.id, until, from, secret);
        }
        if packet.code == Code::StatusServer {
            let report = gateway::report(&packet, &client, &proof, origin);
            return self.answer_status(&packet, &proof.secret, endpoint.service, report);
        }
        if Service::of_code(packet.code) != Some(endpoint.service) {
            return Err(DropCause::UnsupportedCode);
        }
        if self.is_proxy_loop(&packet) {
            return Err(DropCause::ProxyLoop);
        }
        self.admit(packet, client, origin, proof, Some((endpoint.number, peer)))
    }

    fn check_not_blocked(&self, source: SocketAddr) -> Result<(), DropCause> {
        let address = source.ip().to_canonical();
        if self.logins.look(|state| state.blocks_address(address)) {
            return Err(DropCause::Blocked);
        }
        Ok(())
    }

    fn find_client(
        &self,
        packet: &Packet<'_>,
        source: SocketAddr,
    ) -> Result<Arc<KnownClient>, DropCause> {
        let address = source.ip().to_canonical();
        let candidates = self.clients().find(address);
        let found = shared_address::choose(packet, &candidates).or_else(|cause| {
            // An empty answer shows no secret, but its State belongs to one client.
            let mut clients = candidates.iter().map(|it| &it.client);
            clients.find(|it| is_empty_answer(packet, it, &self.logins)).cloned().ok_or(cause)
        });
        if matches!(found, Err(DropCause::UnknownNasIdentifier)) {
            let name = shared_address::nas_identifier(packet).into();
            self.observations
                .recent_errors
                .record(RecentError::UnknownNasIdentifier(address, name));
        }
        found
    }

    /// Takes in one packet that arrived by a connection.
    ///
    /// # Errors
    /// When the connection must end, because the sender does not speak RADIUS or does not know the
    /// secret (RFC 6613 section 2.6.4).
    pub(super) fn receive_tls(
        &self,
        session: &RadsecSession,
        bytes: &[u8],
        origin: Origin,
    ) -> Result<Disposition, DropCause> {
        self.counters.requests.increment(1);
        self.try_receive_tls(session, bytes, origin).or_else(|cause| {
            self.report_drop(cause, origin.source, bytes);
            if cause.ends_connection() { Err(cause) } else { Ok(Disposition::Dropped) }
        })
    }

    fn try_receive_tls(
        &self,
        session: &RadsecSession,
        bytes: &[u8],
        origin: Origin,
    ) -> Result<Disposition, DropCause> {
        let source = origin.source;
        let packet = Packet::parse(bytes)?;
        self.check_not_blocked(source)?;
        let proof = session.check(&packet)?;
        if packet.code == Code::StatusServer {
            // This port has both services. A node that cannot commit cannot serve logins, so it
            // must not answer.
            let report = gateway::report(&packet, &session.client, &proof, origin);
            return self.answer_status(&packet, &proof.secret, Service::Authentication, report);
        }
        if self.is_proxy_loop(&packet) {
            return Err(DropCause::ProxyLoop);
        }
        let path = (!session.secret.is_of_version_1_1()).then_some((CONNECTIONS, source));
        self.admit(packet, session.client.clone(), origin, proof, path)
    }

    /// Accepts an authentic request for processing, if it is no copy of one that came by the same
    /// `path`, the client's rate allows it, and there is room.
    ///
    /// The path is our socket and the other end. A copy from another port of a load balancer needs
    /// its own reply, because the balancer may have closed the first port.
    fn admit(
        &self,
        packet: Packet<'_>,
        client: Arc<KnownClient>,
        origin: Origin,
        proof: SenderProof,
        path: Option<(u16, SocketAddr)>,
    ) -> Result<Disposition, DropCause> {
        let service = Service::of_code(packet.code).ok_or(DropCause::UnsupportedCode)?;
        let received = clock::monotonic();
        let key = path.map(|path| RequestKey::new(path, (client.id, origin.source), &packet));
        let token = match key.map(|key| self.duplicates.begin(&key, clock::in_ms(received))) {
            None => None,
            Some(CacheLookup::New(token)) => Some(token),
            Some(CacheLookup::Join) => {
                self.counters.joined.increment(1);
                return Ok(Disposition::Dropped);
            }
            Some(CacheLookup::Answered(reply)) => {
                self.counters.resent.increment(1);
                return Ok(Disposition::Answer(reply));
            }
            Some(CacheLookup::Full) => return Err(DropCause::Overload),
        };
        if service == Service::Authentication {
            self.observe(&packet, &client, &proof, origin)?;
        } else if client.previous_secret.is_some() {
            let report = gateway::report(&packet, &client, &proof, origin);
            self.observations.gateways.requests.note(report);
        }
        // Copies do not count for the rate. Otherwise a client that repeats its requests because it
        // gets no reply would never get one.
        if let Some(rate) = client.rate
            && !self.rates.admits_at(client.id, received, per_second(rate))
        {
            return Err(DropCause::RateLimited);
        }
        let most = self.in_flight_max.load(Ordering::Relaxed);
        if self.working() >= most || self.in_flight() >= most + WAITING_MAX {
            return Err(DropCause::Overload);
        }
        let may_continue = || {
            packet.first(AttributeType::STATE).is_some()
                || self.logins.decider.awaits_user(request_id(&packet, client.id, proof.connection))
        };
        if service == Service::Authentication
            && self.logins.decider.admission.admit(may_continue).is_err()
        {
            return Err(DropCause::Overload);
        }
        self.counters.in_flight.increment(1);
        let datagram = packet.bytes().into();
        Ok(Disposition::Checked(CheckedRequest {
            is_eap_round: EapFront::ends(&client, &packet),
            client,
            datagram,
            origin,
            service,
            proof,
            token,
            received,
            _in_flight: self.in_flight.clone(),
        }))
    }

    /// Notes an Access-Request for the coverage, for the watch over gateways, and for a drill, which may ignore it.
    fn observe(
        &self,
        packet: &Packet<'_>,
        client: &KnownClient,
        proof: &SenderProof,
        origin: Origin,
    ) -> Result<(), DropCause> {
        let monitor = &self.observations.gateways;
        if proof.is_protected {
            monitor.requests.note(gateway::report(packet, client, proof, origin));
        }
        let first_request = || {
            let id = request_id(packet, client.id, proof.connection);
            gateway::first_request(packet, id, client, origin.source)
        };
        let begins_sign_in = packet.first(AttributeType::STATE).is_none();
        let event = if !proof.is_certain {
            TrafficEvent::Unproven
        } else if begins_sign_in {
            TrafficEvent::Heard
        } else {
            TrafficEvent::Continued
        };
        monitor.traffic.note(gateway::gateway(client, origin.source), event);
        if begins_sign_in && monitor.drill.ignores(first_request) {
            Err(DropCause::Drill)
        } else {
            Ok(())
        }
    }

    fn in_flight(&self) -> usize {
        Arc::strong_count(&self.in_flight) - 1
    }

    /// The requests in flight, except those that wait for their users' answers and cost only memory.
    pub(super) fn working(&self) -> usize {
        self.in_flight().saturating_sub(self.logins.prompts.waiting() + self.eap.waiting())
    }

    /// The table of clients, as new as this node's state.
    pub(super) fn clients(&self) -> &ClientTable {
        if !self.logins.look(|state| self.clients.is_of(state)) {
            self.clients.update(&self.logins.decider.state());
        }
        &self.clients
    }

    /// Whether the request is in a proxy loop: a node of this cluster has passed it to a
    /// RADIUS server, and that server or another has sent it back.
    fn is_proxy_loop(&self, packet: &Packet<'_>) -> bool {
        let mut states = packet.all(AttributeType::PROXY_STATE).peekable();
        if states.peek().is_none() {
            return false;
        }
        let cluster = self.logins.look(|state| state.nodes().authority().map(|it| it.cluster));
        let mark = cluster.map(relay::mark);
        states.any(|state| mark.is_some_and(|mark| state == mark))
    }

    /// Answers Status-Server (RFC 5997). An Access-Accept says that this node can commit. A node
    /// that cannot commit does not answer, so that the client asks another node. Accounting needs
    /// no commits, so its port always answers.
    fn answer_status(
        &self,
        packet: &Packet<'_>,
        secret: &Secret,
        service: Service,
        report: GatewayReport,
    ) -> Result<Disposition, DropCause> {
        if service == Service::Authentication {
            let gateway = report.gateway;
            self.observations.gateways.requests.note(report);
            if self.observations.gateways.drill.ignores_status(gateway) {
                return Err(DropCause::Drill);
            }
        }
        let code = match service {
            Service::Authentication
                if !self.logins.decider.serves()
                    || self.logins.directories.steps_back().is_some() =>
            {
                return Err(DropCause::NotReady);
            }
            Service::Authentication => Code::AccessAccept,
            Service::Accounting => Code::AccountingResponse,
        };
        let mut buffer = Vec::new();
        let reply = Reply::start(&mut buffer, code, packet);
        let bytes = reply.sign(secret).map_err(|_| DropCause::ReplyTooLong)?;
        Ok(Disposition::Answer(bytes.into()))
    }

    /// Processes a request and builds the reply. `None`: the client gets no reply.
    pub async fn answer(&self, checked: CheckedRequest) -> Option<Arc<[u8]>> {
        let source = checked.origin.source;
        let received = checked.received;
        let sender = gateway::gateway(&checked.client, source);
        let datagram = checked.datagram.clone();
        let reply = match checked.service {
            Service::Authentication => self.try_answer(checked).await.inspect_err(|_| {
                self.observations.gateways.traffic.note(sender, TrafficEvent::Unanswered);
            }),
            // In a box, so that logins do not carry its size.
            Service::Accounting => Box::pin(self.try_account(checked)).await,
        };
        self.counters.in_flight.decrement(1);
        self.counters.seconds.record(clock::monotonic().saturating_sub(received));
        reply.map_err(|cause| self.report_drop(cause, source, &datagram)).ok()
    }

    /// Answers a round of EAP that another node has forwarded.
    #[compiled_here]
    pub async fn answer_forwarded(&self, round: &[u8]) -> Vec<u8> {
        self.eap.answer_forwarded(round, self.clients()).await
    }

    async fn try_answer(&self, checked: CheckedRequest) -> Result<Arc<[u8]>, DropCause> {
        let CheckedRequest { client, datagram, origin, proof, token, received, .. } = checked;
        let source = origin.source;
        let sender = gateway::gateway(&client, source);
        let packet = Packet::parse(&datagram)?;
        let mut buffer = Vec::new();
        let built = if checked.is_eap_round {
            let round = Round { client: &client, packet, source };
            // In a box, so that other logins do not carry its size.
            let reply = Box::pin(self.eap.answer(round)).await?;
            let built = check_built(reply.build(&mut buffer, &packet, &proof.secret), &client)?;
            built.map(|()| self.count(sender, reply.code()))
        } else {
            let decided = match read_request(&packet, &client, &proof, source, &self.logins) {
                Some(request) => decide(&self.logins, request, &client, (source, received)).await?,
                None => {
                    // It is no login, so the sign-in log will not show it.
                    let unsigned = RecentError::Unsigned(source.ip().to_canonical());
                    self.observations.recent_errors.record(unsigned);
                    Err(RejectCause::NoUserPassword)
                }
            };
            match decided {
                Ok(mut outcome) => {
                    if let Outcome::Challenge { token, .. }
                    | Outcome::DirectoryChallenge { token, .. } = &mut outcome
                    {
                        *token = state_attribute::write(std::mem::take(token));
                    }
                    // An unsigned request proves its gateway only by a right password.
                    if !proof.is_protected && code_of(&outcome) != Code::AccessReject {
                        let report = gateway::report(&packet, &client, &proof, origin);
                        self.observations.gateways.requests.note(report);
                        if !proof.is_certain {
                            self.observations.gateways.traffic.note(sender, TrafficEvent::Heard);
                        }
                    }
                    let built = build_reply(&mut buffer, &outcome, &packet, &proof.secret);
                    check_built(built, &client)?.map(|()| {
                        self.count(sender, code_of(&outcome));
                        self.learn(&outcome, &packet, (&client, source), proof.is_signed);
                    })
                }
                Err(refusal) => Err(refusal),
            }
        };
        if let Err(cause) = built {
            refuse(&mut buffer, &[], &packet, &proof.secret)
                .map_err(|_| DropCause::ReplyTooLong)?;
            self.count(sender, Code::AccessReject);
            cause.report(source);
        }
        let reply: Arc<[u8]> = buffer.into();
        cache_reply(token, &reply);
        Ok(reply)
    }

    /// Counts a packet without a reply under its cause, and logs at most one a second for each
    /// cause.
    fn report_drop(&self, cause: DropCause, source: SocketAddr, bytes: &[u8]) {
        self.drops.record(cause, source.ip(), bytes, self.clients());
        if let Some(error) = cause.recent_error(source.ip()) {
            self.observations.recent_errors.record(error);
        }
        if matches!(cause, DropCause::Overload) {
            self.logins.decider.admission.note_overload();
        }
        let cause = cause.name();
        counter!(names::RADIUS_DROPPED, "cause" => cause).increment(1);
        log_throttle::once_a_second(cause, |suppressed| {
            tracing::warn!(%source, cause, suppressed, "RADIUS packet dropped");
        });
    }

    /// Passes on a client's report about a session. The client gets a reply only when that has
    /// succeeded (RFC 2866 section 2.2).
    async fn try_account(&self, checked: CheckedRequest) -> Result<Arc<[u8]>, DropCause> {
        let CheckedRequest { client, datagram, origin, proof, token, .. } = checked;
        let source = origin.source;
        let packet = Packet::parse(&datagram)?;
        if let Some(report) = gateway::accounting_report(&packet, &client, source) {
            self.observations
                .gateways
                .accounting
                .push(report)
                .map_err(|QueueFull| DropCause::NotForwarded)?;
        }
        let attributes = Relayed::of_radius(relay::take_request(&packet));
        let passed =
            self.logins.radius_clients.account(client.id, &attributes, client.timeout).await;
        let handled = match passed {
            Ok(AccountingResult::PassedOn) => "passed_on",
            Ok(AccountingResult::Noted) => "noted",
            Err(error) => {
                log_throttle::once_a_second("accounting", |suppressed| {
                    let (client, error) = (&client.name, chain(&error));
                    tracing::error!(%client, error, suppressed, "cannot forward accounting");
                });
                return Err(DropCause::NotForwarded);
            }
        };
        let mut buffer = Vec::new();
        let reply = Reply::start(&mut buffer, Code::AccountingResponse, &packet);
        let reply = reply.sign(&proof.secret).map_err(|_| DropCause::ReplyTooLong)?;
        let reply: Arc<[u8]> = Arc::from(reply);
        cache_reply(token, &reply);
        let status = packet.first_u32(AttributeType::ACCT_STATUS_TYPE).map_or("none", status_name);
        let feed = &self.observations.gateways.feed;
        if feed.is_enabled() {
            let gateway = gateway::identity(&packet, &proof, source);
            feed.push(accounting_record::read(&packet, &datagram, &client, gateway, status));
        }
        counter!(names::RADIUS_ACCOUNTING, "status" => status, "handled" => handled).increment(1);
        tracing::debug!(client = %client.name, status, handled, "accounting");
        Ok(reply)
    }

    fn count(&self, gateway: RadiusGateway, code: Code) {
        let traffic = &self.observations.gateways.traffic;
        match code {
            Code::AccessAccept => {
                self.counters.accepts.increment(1);
                traffic.note(gateway, TrafficEvent::Allowed);
            }
            Code::AccessChallenge => self.counters.challenges.increment(1),
            _ => {
                self.counters.rejects.increment(1);
                traffic.note(gateway, TrafficEvent::Denied);
            }
        }
    }

    /// What accepted logins from `source` have shown. Among clients with one secret, the NAS-Identifier
    /// chooses, and anybody on the path can change that. So they are judged together.
    fn capabilities(&self, client: &KnownClient, source: SocketAddr) -> RadiusCapabilities {
        let address = source.ip().to_canonical();
        let candidates = self.clients().find(address);
        let others = candidates.iter().map(|it| &it.client).filter(|it| it.id != client.id);
        let alike = others.filter(|other| other.secret.is_same(&client.secret));
        self.logins.look(|state| {
            let own = state.capabilities(client.id, address);
            alike.fold(own, |shown, other| shown.or(state.capabilities(other.id, address)))
        })
    }

    /// Learns how the client sends its requests, from a login that proves that the sender knows the
    /// secret. The reply does not wait for this.
    fn learn(
        &self,
        outcome: &Outcome,
        packet: &Packet<'_>,
        (client, source): (&Arc<KnownClient>, SocketAddr),
        is_signed: bool,
    ) {
        let Outcome::Accept { by, .. } = outcome else { return };
        // A right passcode also proves the secret, because it was hidden under it. Requests with
        // EAP are always signed, so they do not show whether the client signs its other requests.
        let is_proven = match packet.first(AttributeType::EAP_MESSAGE) {
            None => is_signed || matches!(by, Acceptance::Passcode(_)),
            Some(_) => false,
        };
        if !is_proven || client.requirements.is_none() {
            return;
        }
        let is_no_proxy = packet.first(AttributeType::PROXY_STATE).is_none();
        let shown = RadiusCapabilities { signs: is_signed, is_no_proxy };
        let address = source.ip().to_canonical();
        let gateway = gateway_mark(packet);
        let is_news = self.logins.look(|state| {
            let known = state.capabilities(client.id, address);
            known.or(shown) != known || state.is_new_device(client.id, address, gateway)
        });
        if !is_news {
            return;
        }
        let (logins, client) = (self.logins.clone(), client.clone());
        tokio::spawn(async move {
            let learnt = logins
                .radius_clients
                .learn_client((client.id, client.revision), (address, gateway), shown)
                .await;
            if let Err(error) = learnt {
                let client = &client.name;
                tracing::warn!(%client, %address, %error, "cannot record the client's capabilities");
            }
        });
    }
}

/// Gets the decision on a login. Returns a refusal if no node could decide it.
pub(super) async fn decide(
    logins: &Logins,
    request: watchword_auth::Request,
    client: &KnownClient,
    (source, received): (SocketAddr, Duration),
) -> Result<Result<Outcome, RejectCause>, DropCause> {
    let note =
        |stage| logins.observations.request_log.note(client.id, stage, source.ip(), received);
    note(RequestStage::Arrived);
    let result = logins.for_client(client.id).authenticate(request).await;
    note(RequestStage::of(&result));
    let error = match result {
        // The request was under way when its gateway was blocked.
        Ok(Outcome::Reject { reason: Reason::GatewayBlocked, .. }) => {
            return Err(DropCause::Blocked);
        }
        Ok(outcome) => return Ok(Ok(outcome)),
        Err(watchword_auth::Error::Busy) => return Err(DropCause::Overload),
        Err(error) => error,
    };
    if !error.is_usual() {
        log_throttle::once_a_second("login", |suppressed| {
            let error = chain(&error);
            tracing::error!(client = %client.name, error, suppressed, "login not decided");
        });
    }
    if error.is_of_request() {
        Ok(Err(RejectCause::Undecidable))
    } else {
        Err(DropCause::Undecided)
    }
}

/// Logs why a reply could not be built. Returns a refusal if no other node could build it either.
fn check_built(
    built: Result<(), BuildReplyError>,
    client: &KnownClient,
) -> Result<Result<(), RejectCause>, DropCause> {
    let Err(error) = built else { return Ok(Ok(())) };
    log_throttle::once_a_second("reply", |suppressed| {
        let (client, error) = (&client.name, chain(&error));
        tracing::error!(%client, error, suppressed, "no reply can be built");
    });
    match error {
        BuildReplyError::Random(_) => Err(DropCause::Undecided),
        BuildReplyError::Build(_) | BuildReplyError::Relay(_) => Ok(Err(RejectCause::ReplyTooLong)),
    }
}

fn code_of(outcome: &Outcome) -> Code {
    match outcome {
        Outcome::Accept { .. } => Code::AccessAccept,
        Outcome::Challenge { .. } | Outcome::DirectoryChallenge { .. } => Code::AccessChallenge,
        Outcome::Reject { .. } => Code::AccessReject,
    }
}

fn cache_reply(token: Option<InFlight>, reply: &Arc<[u8]>) {
    if let Some(token) = token {
        token.answer(reply.clone(), clock::in_ms(clock::monotonic()));
    }
}

/// Acct-Status-Type (RFC 2866 section 5.1), as a label.
fn status_name(status: u32) -> &'static str {
    match status {
        1 => "start",
        2 => "stop",
        3 => "interim",
        7 => "on",
        8 => "off",
        _ => "other",
    }
}
