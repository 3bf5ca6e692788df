//! Accepts connections, and starts a session for each.
//!
//! Strangers and applications have separate limits, so no number of strangers costs an application
//! a connection. Behind a load balancer all may have its address. So a connection that has not
//! bound makes room for a new one, and one that has bound stays.

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use rustls::ServerConfig;
use rustls::server::Acceptor;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};
use tokio_rustls::LazyConfigAcceptor;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use watchword_auth::Binds;
use watchword_base::accept_loop::{AcceptError, IncomingConnection, Listener, accept_loop};
use watchword_base::connect::{Stream, Wire};
use watchword_base::connection_limit::ConnectionLimit;
use watchword_base::error_chain::chain;
use watchword_base::handshake_queue::HandshakeQueue;
use watchword_base::log_throttle;
use watchword_base::rate_limit::{RateLimiter, per_second};
use watchword_core::State;
use watchword_core::id::ClientId;
use watchword_keys::certificate::{ServerCertificate, provider};

use crate::application::Application;
use crate::closing::Closing;
use crate::own_users::MailIndex;
use crate::session::Session;

/// How many connections strangers may have at one port. A further one ends the oldest.
const STRANGERS_MAX: usize = 64;
/// How long a TLS handshake may take.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);
/// How often the front looks for changed clients. Each bind looks, too.
const CLIENT_CHECK: Duration = Duration::from_secs(1);

/// What a port expects first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Port {
    /// LDAP, which may ask for StartTLS.
    Plain,
    /// A TLS handshake.
    Tls,
}

/// Serves LDAP. Clones share everything.
#[derive(Clone)]
pub struct LdapFront(Arc<Shared>);

/// What all connections share.
pub(crate) struct Shared {
    pub(crate) binds: Arc<Binds>,
    pub(crate) tls: Option<Arc<ServerConfig>>,
    handshakes: HandshakeQueue,
    pub(crate) mails: MailIndex,
    connections: Arc<ConnectionLimit>,
    clients_revision: watch::Sender<u64>,
    bind_rates: RateLimiter<ClientId>,
    started: tokio::time::Instant,
    /// The applications about whose unencrypted passwords the log has warned.
    warned: Mutex<BTreeSet<ClientId>>,
}

impl LdapFront {
    /// A front at which all applications together may have `connections_max` connections. `tls`
    /// comes from [`Self::tls`].
    pub fn new(binds: Arc<Binds>, tls: Option<Arc<ServerConfig>>, connections_max: usize) -> Self {
        Self(Arc::new(Shared {
            binds,
            tls,
            handshakes: HandshakeQueue::default(),
            mails: MailIndex::default(),
            connections: Arc::new(ConnectionLimit::new(connections_max)),
            clients_revision: watch::Sender::new(0),
            bind_rates: RateLimiter::new(1, Duration::ZERO),
            started: tokio::time::Instant::now(),
            warned: Mutex::default(),
        }))
    }

    /// The TLS configuration that shows `certificate`.
    ///
    /// # Errors
    /// When TLS cannot be set up.
    pub fn tls(certificate: Arc<ServerCertificate>) -> Result<Arc<ServerConfig>, rustls::Error> {
        let config = ServerConfig::builder_with_provider(provider())
            .with_safe_default_protocol_versions()?
            .with_no_client_auth()
            .with_cert_resolver(certificate);
        Ok(Arc::new(config))
    }

    /// Takes connections until `stop`; they are tracked by `tasks`.
    pub async fn serve<L: Listener<Stream: Stream + 'static>>(
        self,
        listener: L,
        port: Port,
        stop: CancellationToken,
        tasks: TaskTracker,
    ) {
        let serve = |IncomingConnection { stream, source, slot }: IncomingConnection<L::Stream>| {
            let connection = IncomingConnection { stream: Box::new(stream) as Wire, source, slot };
            self.admit(connection, port, &stop, &tasks);
        };
        let lost = |error: AcceptError| {
            log_throttle::once_a_second("ldap_accept", |suppressed| {
                tracing::warn!(
                    error = chain(&error),
                    suppressed,
                    "cannot accept an LDAP connection"
                );
            });
        };
        let strangers = ConnectionLimit::new(STRANGERS_MAX);
        tokio::select! {
            () = accept_loop(listener, strangers, stop.cancelled(), serve, lost) => {}
            never = self.0.follow_clients() => match never {},
        }
    }

    /// Starts the task of a connection, which comes with a stranger's slot.
    fn admit(
        &self,
        IncomingConnection { stream, source, slot }: IncomingConnection<Wire>,
        port: Port,
        stop: &CancellationToken,
        tasks: &TaskTracker,
    ) {
        let (shared, source) = (self.0.clone(), source.ip().to_canonical());
        let changes = shared.clients_revision.subscribe();
        let application = shared.binds.decider.look(|state| Application::at(state, source));
        let slot =
            if application.is_some() { shared.connections.admit(source) } else { Some(slot) };
        let Some(slot) = slot else { return Closing::TooMany.report(source) };
        let session = Session::new(shared, stream, source, application, slot);
        tasks.spawn(session.serve(port, changes, stop.child_token()));
    }
}

impl Shared {
    /// Makes the TLS handshake.
    pub(crate) async fn secure(&self, plain: Wire, source: IpAddr) -> Result<Wire, Closing> {
        let tls = self.tls.as_ref().ok_or(Closing::UnexpectedTls)?;
        let handshake = async {
            let hello = LazyConfigAcceptor::new(Acceptor::default(), plain).await?;
            self.handshakes.run(source, || hello.into_stream(tls.clone())).await.await
        };
        // Boxed, so that idle connections do not pay for its size.
        let handshake = Box::pin(timeout(HANDSHAKE_TIMEOUT, handshake));
        let secured = handshake.await.map_err(|elapsed| Closing::Handshake(elapsed.into()))?;
        Ok(Box::new(secured.map_err(Closing::of_handshake)?))
    }

    /// Whether `application` may bind now, by its rate.
    pub(crate) fn admits_bind(&self, application: &Application) -> bool {
        application.binds_per_second.is_none_or(|rate| {
            self.bind_rates.admits_at(application.id, self.started.elapsed(), per_second(rate))
        })
    }

    /// Warns once that `application` sends passwords in the clear.
    pub(crate) fn warn_of_clear_password(&self, application: &Application, source: IpAddr) {
        let is_first =
            || self.warned.lock().unwrap_or_else(PoisonError::into_inner).insert(application.id);
        if is_first() {
            tracing::warn!(
                client = %application.name,
                %source,
                "this application sends passwords without TLS; turn on StartTLS or LDAPS there, \
                 and then run `watchword application edit` with --require-tls yes"
            );
        }
    }

    /// Wakes the connections whenever a client has changed.
    async fn follow_clients(&self) -> Infallible {
        loop {
            let new = self.binds.decider.look(State::clients_revision);
            self.clients_revision.send_if_modified(|known| std::mem::replace(known, new) != new);
            sleep(CLIENT_CHECK).await;
        }
    }
}
