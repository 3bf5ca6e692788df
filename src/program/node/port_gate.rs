//! Keeps clients away from a node that is not ready, behind a load balancer that does not ask.
//!
//! A node that starts lets the first requests wait in the system's queues. A node that stays not
//! ready closes its ports for LDAP and for RADIUS over TLS. The ports for HTTPS stay open:
//! administrators need the console most when a node is not ready.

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

/// Says when the ports for clients are served.
pub(super) struct PortGate {
    started: CancellationToken,
    is_open: watch::Receiver<bool>,
}

impl PortGate {
    /// Follows `is_ready` in a task, until `stop`.
    pub(super) fn start(
        is_ready: impl Fn() -> bool + Send + Sync + 'static,
        stop: &CancellationToken,
        tasks: &TaskTracker,
    ) -> Self {
        let (started, (open, is_open)) = (stop.child_token(), watch::channel(true));
        let gate = Self { started: started.clone(), is_open };
        tasks.spawn(stop.clone().run_until_cancelled_owned(async move {
            let first_ready = async {
                while !is_ready() {
                    sleep(START_PAUSE).await;
                }
            };
            if timeout(START_WAIT, first_ready).await.is_err() {
                tracing::debug!("serving clients although the node is not ready");
            }
            started.cancel();
            follow(is_ready, open).await;
        }));
        gate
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
async fn follow(is_ready: impl Fn() -> bool, is_open: watch::Sender<bool>) {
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
