//! Connects to one peer. If that fails, it tries again after a pause that grows: a failure to connect
//! does not always reach openraft's own pause.

use std::collections::BTreeMap;
use std::io;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::task::{Context, Poll};
use std::time::Duration;

use hyper_util::rt::TokioIo;
use openraft::type_config::TypeConfigExt;
use tokio_rustls::client::TlsStream;
use tonic::transport::Uri;

use super::Network;
use crate::member::discovery::DiscoveredAddresses;
use crate::member::leader_quorum::Quorum;
use crate::peer::idle_timeout::IdleTimeout;
use crate::peer::listener::HANDSHAKE;
use crate::peer::reverse::ParkedConnections;
use crate::peer::reverse::relay::{self, Relay};
use crate::peer::socket::BoxedStream;
use crate::peer::transport::Transport;
use crate::raft_types::{Instant, NodeId, TypeConfig};
use crate::timeouts::{CONNECT, Timeouts, UNMEASURED};

/// Failures in a row after which the measured round trip is not trusted: the link may have changed.
const FAILURES_TRUSTED: u32 = 8;
/// Pause after the first failure to connect; it doubles up to the longest.
const PAUSE_MIN: Duration = Duration::from_millis(100);
const PAUSE_MAX: Duration = Duration::from_secs(1);

/// Connects to one peer, but not too often. Between two attempts it fails at once, so that a call
/// need not wait if it could go to another node.
#[derive(Clone)]
pub(super) struct Connector {
    transport: Transport,
    node: NodeId,
    /// Whether that is this node itself. It calls its own address to see whether another process
    /// answers there.
    is_me: bool,
    address: Arc<str>,
    found: DiscoveredAddresses,
    parked: ParkedConnections,
    /// Knows the leader, which can relay.
    quorum: Arc<OnceLock<Quorum>>,
    connection_errors: ConnectionErrors,
    timeouts: Timeouts,
    failed: Arc<Mutex<ConnectFailures>>,
}

/// The failed attempts since the last success.
#[derive(Default)]
struct ConnectFailures {
    count: u32,
    last: Option<Instant>,
}

/// Pause after so many failures in a row.
pub(super) fn pause(failures: u32) -> Duration {
    PAUSE_MIN.saturating_mul(1 << failures.saturating_sub(1).min(8)).min(PAUSE_MAX)
}

impl Connector {
    pub(super) fn new(
        network: &Network,
        transport: Transport,
        node: NodeId,
        address: &str,
    ) -> Self {
        Self {
            transport,
            node,
            is_me: node == network.me,
            address: address.into(),
            found: network.found.clone(),
            parked: network.parked.clone(),
            quorum: network.quorum.clone(),
            connection_errors: network.connection_errors.clone(),
            timeouts: network.timeouts.clone(),
            failed: Arc::default(),
        }
    }

    /// The same, but it tries no other address or way, and keeps its errors to itself.
    pub(super) fn isolated(self) -> Self {
        Self {
            found: DiscoveredAddresses::default(),
            parked: ParkedConnections::default(),
            quorum: Arc::default(),
            connection_errors: ConnectionErrors::default(),
            ..self
        }
    }

    fn failed(&self) -> MutexGuard<'_, ConnectFailures> {
        self.failed.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn is_too_early(&self) -> bool {
        let failed = self.failed();
        failed.last.is_some_and(|last| TypeConfig::now() < last + pause(failed.count))
    }

    /// The address to try next: in turn the recorded one, and the one where the node was found.
    fn address(&self) -> Arc<str> {
        let found = self.found.get(self.node).filter(|_| self.failed().count % 2 == 1);
        found.unwrap_or_else(|| self.address.clone())
    }

    /// One attempt.
    async fn attempt(&self, address: &str) -> io::Result<IdleTimeout> {
        let is_trusted = self.failed().count < FAILURES_TRUSTED;
        let measured = self.timeouts.round_trips().to(self.node).filter(|_| is_trusted);
        let timeout = CONNECT + measured.unwrap_or(UNMEASURED) * 2;
        let direct = self.secure(self.parked.dial(&self.transport, self.node, address), timeout);
        let relay = self.quorum.get().and_then(|quorum| quorum.look(|it| Relay::to(self.node, it)));
        let stream = match relay {
            None => direct.await?,
            // It connects twice: from here to the relay, and from there to the node.
            Some(relay) => {
                let timeout = self.timeouts.to_connect() * 2;
                let relayed = self.secure(relay.dial(&self.transport, self.node), timeout);
                relay::race(direct, relayed).await?
            }
        };
        self.timeouts.round_trips().note_connected(self.node);
        Ok(IdleTimeout::new(stream, Some(self.node), self.timeouts.clone()))
    }

    /// Waits up to `timeout` for a connection, and makes the handshake on it.
    async fn secure(
        &self,
        dial: impl Future<Output = io::Result<BoxedStream>> + Send,
        timeout: Duration,
    ) -> io::Result<TlsStream<BoxedStream>> {
        let timed_out = |_| io::Error::from(io::ErrorKind::TimedOut);
        let stream = TypeConfig::timeout(timeout, dial).await.map_err(timed_out)??;
        let handshake = self.transport.secure(stream, self.node);
        TypeConfig::timeout(HANDSHAKE, handshake).await.map_err(timed_out)?
    }

    async fn connect(self) -> io::Result<TokioIo<IdleTimeout>> {
        if self.is_too_early() {
            return Err(io::Error::other("the last connection attempt failed; waiting to retry"));
        }
        let address = &*self.address();
        let connected = self.attempt(address).await;
        let node = self.node;
        let mut failed = self.failed();
        match connected {
            Ok(stream) => {
                if failed.count > 0 && !self.is_me {
                    tracing::info!(node, address, "peer reachable again");
                }
                *failed = ConnectFailures::default();
                self.connection_errors.all().remove(&node);
                Ok(TokioIo::new(stream))
            }
            Err(error) => {
                failed.count = failed.count.saturating_add(1);
                failed.last = Some(TypeConfig::now());
                // Logs the first, the second, the fourth attempt, and so on.
                if failed.count.is_power_of_two() && !self.is_me {
                    tracing::warn!(node, address, %error, "peer unreachable");
                }
                self.connection_errors.all().insert(node, format!("{address}: {error}"));
                Err(error)
            }
        }
    }
}

impl tower_service::Service<Uri> for Connector {
    type Response = TokioIo<IdleTimeout>;
    type Error = io::Error;
    type Future = Pin<Box<dyn Future<Output = io::Result<Self::Response>> + Send>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, _: Uri) -> Self::Future {
        Box::pin(self.clone().connect())
    }
}

/// Why this node did not reach some members. It tells them when they ask: a member whose recorded
/// address is wrong hears from nobody, and cannot find out the reason itself. Clones share the
/// list.
#[derive(Clone, Default)]
pub(super) struct ConnectionErrors(Arc<Mutex<BTreeMap<NodeId, String>>>);

impl ConnectionErrors {
    pub(super) fn all(&self) -> MutexGuard<'_, BTreeMap<NodeId, String>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_pause_doubles_and_has_an_end() {
        let ms = |failures| pause(failures).as_millis();
        assert_eq!([ms(1), ms(2), ms(3), ms(4), ms(5)], [100, 200, 400, 800, 1_000]);
        assert_eq!(ms(u32::MAX), 1_000);
    }
}
