//! One connection, from its first byte to its last: what becomes of each request.

mod bind;

use std::future::pending;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use metrics::{counter, gauge};
use tokio::sync::watch;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;
use watchword_auth::{Bound, ConnectedServer, DirectoryConnection, RecentError};
use watchword_base::connect::Wire;
use watchword_base::connection_limit::{BusyGuard, ConnectionSlot};
use watchword_base::error_chain::chain;
use watchword_base::{clock, log_throttle};
use watchword_core::id::ClientId;

use crate::application::Application;
use crate::closing::Closing;
use crate::listener::Shared;
use crate::message::{Operation, Request, oid, response};
use crate::metrics::{LDAP_CONNECTIONS, LDAP_REFUSED, LDAP_REQUESTS};
use crate::own_users::{self, View};
use crate::relay::{Relay, RequestBytes};
use crate::{Port, Refusal, screen};

/// The longest request before a bind has passed. It has room for a Kerberos ticket, so that such a
/// bind gets its refusal.
const UNBOUND_REQUEST_BYTES_MAX: usize = 64 << 10;
/// The longest request after that. It is OpenLDAP's limit; Active Directory's is 10 MiB.
const REQUEST_BYTES_MAX: usize = 16 << 20;
/// How long a stranger may stay: enough for a health check, or to be told why it is not served.
const STRANGER_TIMEOUT: Duration = Duration::from_secs(5);
/// How often the bind of a connection without requests is checked.
const BIND_CHECK_INTERVAL: Duration = Duration::from_secs(60);

/// The state of one connection.
pub(crate) struct Session {
    shared: Arc<Shared>,
    source: IpAddr,
    /// `None`: the connection is a stranger's.
    application: Option<Application>,
    slot: Arc<ConnectionSlot>,
    relay: Relay,
    /// The server at the other end of the relay.
    server: Option<ConnectedServer>,
    is_tls: bool,
    identity: Identity,
}

/// Whose rights a connection has.
enum Identity {
    Anonymous,
    /// Nobody's either. But the directory has said that the password of the last bind must be
    /// changed, and some directories take that change on an anonymous connection.
    PasswordExpired,
    /// Those of an accepted bind. Such a connection does not make room for another.
    Bound {
        bound: Bound,
        _busy: BusyGuard,
    },
}

/// Why a request gets no ordinary answer.
enum Failure {
    Refused(Refusal),
    Closing(Closing),
}

impl From<Refusal> for Failure {
    fn from(refusal: Refusal) -> Self {
        Self::Refused(refusal)
    }
}

impl From<Closing> for Failure {
    fn from(closing: Closing) -> Self {
        Self::Closing(closing)
    }
}

impl Session {
    pub(crate) fn new(
        shared: Arc<Shared>,
        wire: Wire,
        source: IpAddr,
        application: Option<Application>,
        slot: ConnectionSlot,
    ) -> Self {
        Self {
            shared,
            source,
            application,
            slot: Arc::new(slot),
            relay: Relay::new(wire),
            server: None,
            is_tls: false,
            identity: Identity::Anonymous,
        }
    }

    /// Serves the connection, and closes it. `changes` wakes it when a client has changed.
    pub(crate) async fn serve(
        mut self,
        port: Port,
        changes: watch::Receiver<u64>,
        stop: CancellationToken,
    ) {
        let (slot, source) = (self.slot.clone(), self.source);
        let (count, evicted) = match self.application {
            Some(_) => (1, Closing::TooMany),
            None => (0, Closing::Stranger),
        };
        gauge!(LDAP_CONNECTIONS).increment(count);
        let unwelcome = unwelcome(self.shared.clone(), source, self.application.clone(), changes);
        let closing = tokio::select! {
            biased;
            closing = unwelcome => closing,
            served = slot.until_evicted(self.run(port, &stop)) => {
                served.map_or(evicted, |served| served.err().unwrap_or(Closing::Stopping))
            }
        };
        closing.report(source);
        self.relay.close(closing.notice()).await;
        gauge!(LDAP_CONNECTIONS).decrement(count);
    }

    /// Answers requests until `stop`, and then finishes those under way.
    async fn run(&mut self, port: Port, stop: &CancellationToken) -> Result<(), Closing> {
        if port == Port::Tls {
            match stop.run_until_cancelled(self.secure()).await {
                Some(secured) => secured?,
                None => return Ok(()),
            }
        }
        loop {
            let Some(bytes) = stop.run_until_cancelled(self.next_request()).await else {
                return self.relay.detach().await.map(drop);
            };
            let bytes = bytes?;
            let request = Request::read(&bytes).ok_or(Closing::Malformed)?;
            counter!(LDAP_REQUESTS, "operation" => request.operation.name()).increment(1);
            match self.handle(&request, &bytes).await {
                Ok(()) => {}
                Err(Failure::Refused(refusal)) => self.refuse(&request, refusal)?,
                Err(Failure::Closing(closing)) => return Err(closing),
            }
        }
    }

    /// Waits for a request. A search can deliver results for days meanwhile, so the bind is checked too.
    async fn next_request(&mut self) -> Result<RequestBytes, Closing> {
        let (Identity::Bound { bound, .. }, Some(application)) =
            (&self.identity, &self.application)
        else {
            return self.relay.next_request(UNBOUND_REQUEST_BYTES_MAX).await;
        };
        loop {
            match timeout(BIND_CHECK_INTERVAL, self.relay.next_request(REQUEST_BYTES_MAX)).await {
                Ok(request) => return request,
                Err(_) if self.shared.binds.upholds_bind(application.id, bound) => {}
                Err(_) => return Err(Closing::UserShutOut),
            }
        }
    }

    async fn handle(&mut self, request: &Request<'_>, bytes: &[u8]) -> Result<(), Failure> {
        match request.operation {
            // Boxed, so that idle connections do not pay for its size.
            Operation::Bind(bind) => return Box::pin(self.bind(request, bind)).await,
            Operation::Unbind | Operation::Abandon(_) => {
                if self.relay.is_attached() {
                    self.relay.forward(request, bytes)?;
                }
                let is_unbind = matches!(request.operation, Operation::Unbind);
                return if is_unbind { Err(Closing::Left.into()) } else { Ok(()) };
            }
            // Also for a stranger, who then reads the refusal of its bind.
            Operation::Extended(oid::START_TLS) => return self.start_tls(request).await,
            _ => {}
        }
        let &Application { id, directory, .. } = self.known_application()?;
        if let Identity::Bound { bound, .. } = &self.identity
            && !self.shared.binds.use_bind(id, bound)
        {
            return Err(Closing::UserShutOut.into());
        }
        screen::check(request)?;
        if directory.is_none() {
            return Box::pin(self.answer_from_own_users(id, request)).await;
        }
        // It takes the old password, so anybody could try passwords with it, and nothing would count
        // them.
        if matches!(request.operation, Operation::Extended(oid::PASSWORD_MODIFY))
            && matches!(self.identity, Identity::Anonymous)
        {
            return Err(Refusal::UnboundPasswordChange.into());
        }
        if !self.relay.is_attached() {
            Box::pin(self.connect(id)).await?;
        }
        Ok(self.relay.forward(request, bytes)?)
    }

    async fn answer_from_own_users(
        &mut self,
        client: ClientId,
        request: &Request<'_>,
    ) -> Result<(), Failure> {
        let bound = match &self.identity {
            Identity::Bound { bound, .. } => Some(bound),
            Identity::Anonymous | Identity::PasswordExpired => None,
        };
        let state = self.shared.binds.decider.state();
        let client = state.client(client).ok_or(Closing::ClientChanged)?;
        let (now, offers_tls) = (clock::now().max(state.time()), self.shared.tls.is_some());
        let view = View { state: &state, client, bound, now, offers_tls, shows_all_groups: false };
        let responses = own_users::answer(&view, &self.shared.mails, request).await?;
        self.relay.respond(&responses);
        Ok(())
    }

    /// The application, or the reason why a stranger is not served.
    fn known_application(&self) -> Result<&Application, Refusal> {
        self.application.as_ref().ok_or_else(|| match self.shared.binds.decider.serves() {
            true => Refusal::UnknownClient(self.source),
            // Its state may be too old to have the client.
            false => Refusal::NotReady,
        })
    }

    /// Opens an anonymous connection to the directory of `client`.
    async fn connect(&mut self, client: ClientId) -> Result<(), Failure> {
        let connected = self.shared.binds.connect_directory(client).await.map_err(|error| {
            log_throttle::once_a_second("ldap_directory", |suppressed| {
                tracing::error!(error = chain(&error), suppressed, "LDAP request not passed on");
            });
            Refusal::DirectoryUnreachable
        })?;
        self.attach(connected.ok_or(Closing::ClientChanged)?);
        Ok(())
    }

    fn attach(&mut self, DirectoryConnection { wire, server }: DirectoryConnection) {
        self.relay.attach(wire);
        self.server = Some(server);
    }

    /// RFC 4511 section 4.14.
    async fn start_tls(&mut self, request: &Request<'_>) -> Result<(), Failure> {
        // Anybody on the network could have inserted these bytes.
        if self.relay.has_unread() {
            return Err(Closing::EarlyRequest.into());
        }
        if self.shared.tls.is_none() {
            return Err(Refusal::NoCertificate.into());
        }
        if self.is_tls || !self.relay.is_settled() {
            return Err(Refusal::StartTlsSequence.into());
        }
        self.relay.respond(&response::start_tls(request.id));
        Ok(self.secure().await?)
    }

    async fn secure(&mut self) -> Result<(), Closing> {
        let shared = &self.shared;
        let source = self.source;
        self.relay.upgrade(|plain| shared.secure(plain, source)).await?;
        self.is_tls = true;
        Ok(())
    }

    /// Answers, counts and logs a refusal. A stranger gets only one.
    fn refuse(&mut self, request: &Request<'_>, refusal: Refusal) -> Result<(), Closing> {
        let ((code, cause), source) = (refusal.code_and_cause(), self.source);
        self.relay.respond(&response::result(request, code, &refusal.to_string()));
        counter!(LDAP_REFUSED, "cause" => cause).increment(1);
        if let Refusal::UnknownClient(address) = refusal {
            self.shared
                .binds
                .observations
                .recent_errors
                .record(RecentError::UnknownLdapClient(address));
        }
        // These two are logged where they arise, and each health check would repeat them.
        if !matches!(refusal, Refusal::NotReady | Refusal::DirectoryUnreachable) {
            log_throttle::once_a_second(cause, |suppressed| {
                let client = self.application.as_ref().map(|application| &*application.name);
                let (operation, reason) = (request.operation.name(), refusal.to_string());
                tracing::warn!(client, %source, operation, reason, suppressed, "LDAP request refused");
            });
        }
        if self.application.is_some() { Ok(()) } else { Err(Closing::Stranger) }
    }
}

/// Waits until a connection from `source` must end, whatever it is doing.
async fn unwelcome(
    shared: Arc<Shared>,
    source: IpAddr,
    application: Option<Application>,
    mut changes: watch::Receiver<u64>,
) -> Closing {
    let Some(mut known) = application else {
        tokio::time::sleep(STRANGER_TIMEOUT).await;
        return Closing::Stranger;
    };
    while changes.changed().await.is_ok() {
        match shared.binds.decider.look(|state| known.renewed(state, source)) {
            Some(renewed) => known = renewed,
            None => return Closing::ClientChanged,
        }
    }
    pending().await
}
