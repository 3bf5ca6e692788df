//! Decides when the ports for LDAP and for RADIUS over TLS are closed, so that a load balancer that
//! only connects learns that this node is not ready.
//!
//! The ports for HTTPS stay open: administrators need the console most when a node is not ready.

use std::time::Duration;

use tokio::sync::watch;
use tokio::time::sleep;

/// How long a node must be not ready before it closes the ports. An election is over by then, and
/// a balancer with a better check has moved away without one refused connection.
const CLOSE_AFTER: Duration = Duration::from_secs(10);
/// Pause between two looks at the node.
const PAUSE: Duration = Duration::from_millis(250);

/// Keeps `is_open` up to date, for as long as a port follows it.
pub(super) async fn follow(is_ready: impl Fn() -> bool, is_open: watch::Sender<bool>) {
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
