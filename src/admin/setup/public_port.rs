//! Whether anything listens at the port of the public URL.
//!
//! A URL without a port means 443, and nodes listen at another by default. A load balancer may stand
//! between, so only a connection tells.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tokio::time::timeout;
use watchword_base::clock;
use watchword_delivery::Deliveries;

/// How long a connection may take.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);
/// How long a result counts. The setup page asks every second.
const KEPT: Duration = Duration::from_secs(5);

/// The latest result of this node.
#[derive(Default)]
pub(crate) struct PublicPort(Mutex<Option<Probe>>);

#[derive(Clone)]
struct Probe {
    host: String,
    port: u16,
    /// A reading of the monotonic clock.
    begun: Duration,
    is_open: bool,
}

impl PublicPort {
    /// Only the first question about an address waits for a connection. Later ones get the last result,
    /// so that a firewall which drops packets does not slow down the overview.
    pub(super) async fn is_open(
        self: &Arc<Self>,
        deliveries: &Arc<Deliveries>,
        host: &str,
        port: u16,
    ) -> bool {
        let fresh =
            Probe { host: host.to_owned(), port, begun: clock::monotonic(), is_open: false };
        let last = self.0.lock().unwrap_or_else(PoisonError::into_inner).clone();
        let Some(last) = last.filter(|last| last.host == host && last.port == port) else {
            return self.clone().probe(deliveries.clone(), fresh).await;
        };
        if fresh.begun.saturating_sub(last.begun) >= KEPT {
            self.keep(Probe { is_open: last.is_open, ..fresh.clone() });
            tokio::spawn(self.clone().probe(deliveries.clone(), fresh));
        }
        last.is_open
    }

    async fn probe(self: Arc<Self>, deliveries: Arc<Deliveries>, probe: Probe) -> bool {
        let connected = timeout(CONNECT_TIMEOUT, deliveries.open(&probe.host, probe.port, None));
        let is_open = matches!(connected.await, Ok(Ok(_)));
        self.keep(Probe { is_open, ..probe });
        is_open
    }

    fn keep(&self, probe: Probe) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = Some(probe);
    }
}
