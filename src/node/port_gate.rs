//! Keeps clients away from a node that is not ready, behind a load balancer that does not ask.
//!
//! A node that starts lets the first requests wait in the system's queues. A node that stays not
//! ready closes its ports for LDAP and for RADIUS over TLS. The ports for HTTPS stay open until the
//! node stops: administrators need the console most when a node is not ready.

use std::time::Duration;

use tokio::sync::watch;
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

/// How long requests wait for a node that starts. It usually needs a few round trips.
const START_WAIT: Duration = Duration::from_secs(3);
/// Pause between two looks at such a node.
const START_PAUSE: Duration = Duration::from_millis(5);
/// How long a node must be not ready before it closes the ports. An election is over by then, and
/// a balancer with a better check has moved away without one refused connection.
const CLOSE_AFTER: Duration = Duration::from_secs(10);
/// Pause between two looks at a node that has started.
const PAUSE: Duration = Duration::from_millis(250);
/// How long a new connection may need for its handshake and its first request.
const LAST_REQUESTS: Duration = Duration::from_secs(1);

/// Says when the ports for clients are served.
#[derive(Clone)]
pub(super) struct PortGate {
    started: CancellationToken,
    closing: CancellationToken,
    is_open: watch::Receiver<bool>,
    is_https_open: watch::Receiver<bool>,
}

impl PortGate {
    /// Follows `is_ready` in a task, from when the data is `upgraded` until `stop`.
    pub(super) fn start(
        is_ready: impl Fn() -> bool + Send + Sync + 'static,
        upgraded: CancellationToken,
        stop: &CancellationToken,
        tasks: &TaskTracker,
    ) -> Self {
        let (started, closing) = (stop.child_token(), stop.child_token());
        let ((open, is_open), (https_open, is_https_open)) =
            (watch::channel(true), watch::channel(true));
        let gate =
            Self { started: started.clone(), closing: closing.clone(), is_open, is_https_open };
        tasks.spawn(async move {
            let first_ready = async {
                while !is_ready() {
                    sleep(START_PAUSE).await;
                }
            };
            closing.run_until_cancelled(upgraded.cancelled()).await;
            closing.run_until_cancelled(timeout(START_WAIT, first_ready)).await;
            started.cancel();
            closing.run_until_cancelled(follow(is_ready, &open)).await;
            closing.cancelled().await;
            open.send_replace(false);
            https_open.send_replace(false);
        });
        gate
    }

    /// Closes all ports for TCP, for good. A balancer sends a refused connection to another node,
    /// but not one that was accepted and then closed. So this waits for their first requests.
    pub(super) async fn close(&self) {
        self.closing.cancel();
        sleep(LAST_REQUESTS).await;
    }

    /// Whether the ports for HTTPS are open.
    pub(super) fn is_https_open(&self) -> watch::Receiver<bool> {
        self.is_https_open.clone()
    }

    /// Runs `serve` when the node is first ready, has taken too long for that, or stops.
    pub(super) fn hold<F: Future>(&self, serve: F) -> impl Future<Output = F::Output> + use<F> {
        let started = self.started.clone();
        async move {
            started.cancelled().await;
            serve.await
        }
    }

    /// Whether the ports for LDAP and for RADIUS over TLS are open.
    pub(super) fn is_open(&self) -> watch::Receiver<bool> {
        self.is_open.clone()
    }
}

/// Keeps `is_open` up to date, for as long as a port follows it.
async fn follow(is_ready: impl Fn() -> bool, is_open: &watch::Sender<bool>) {
    // Counted in pauses, so that a node that was suspended does not close its ports on waking.
    let mut unready = Duration::ZERO;
    while !is_open.is_closed() {
        unready = if is_ready() { Duration::ZERO } else { unready + PAUSE };
        let wanted = unready <= CLOSE_AFTER;
        if is_open.send_if_modified(|open| std::mem::replace(open, wanted) != wanted) {
            match wanted {
                true => tracing::info!("the ports for LDAP and RADIUS over TLS are open again"),
                false => tracing::info!(
                    "the ports for LDAP and RADIUS over TLS are closed until the node is ready"
                ),
            }
        }
        sleep(PAUSE).await;
    }
}
