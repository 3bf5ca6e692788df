//! Tells applications that sessions have ended (OpenID Connect Back-Channel Logout 1.0).
//!
//! The state has the queue; see [`Logouts`](watchword_core::web::Logouts). The leader runs one sender
//! for each application that has logouts waiting, so no application waits for another. A logout leaves
//! the queue only after its delivery. So a new leader needs no handover, and may deliver one again.

mod alert;
mod delivery_log;
mod lapsed;
pub(crate) mod metrics;
mod request;
mod schedule;
mod sender;

use std::collections::BTreeSet;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;
use watchword_base::compiled_here;
use watchword_base::error_chain::chain;
use watchword_core::directory::Trust;
use watchword_core::id::ClientId;

pub(crate) use self::alert::overdue_alerts;
pub(crate) use self::delivery_log::DeliveryLog;
use self::sender::Sender;
use crate::Admin;

/// The shortest time between two looks at the queue, however many entries the log gets meanwhile.
const PACE: Duration = Duration::from_millis(200);
/// The longest, while logouts wait. A node may find itself the leader without a new entry.
const LEADERSHIP_CHECK: Duration = Duration::from_secs(1);
/// Ends the error about a certificate that is not trusted.
const TRUST_ADVICE: &str = "add its CA certificate to the operating system of each node";

impl Admin {
    /// Until `stop`, delivers back-channel logouts whenever this node leads.
    #[compiled_here]
    pub async fn send_logouts(self, stop: CancellationToken) {
        let work = async { tokio::join!(self.run_logout_senders(), self.end_lapsed_sessions()) };
        stop.run_until_cancelled(work).await;
    }

    /// Keeps a sender running for each application that needs one, until the replica ends.
    async fn run_logout_senders(&self) {
        let http = match self.reach.deliveries.http_client(&Trust::System, TRUST_ADVICE) {
            Ok(http) => http,
            Err(error) => {
                return tracing::error!(error = chain(&error), "cannot send back-channel logouts");
            }
        };
        let mut changes = self.cluster.changes();
        let (mut senders, mut served) = (FuturesUnordered::new(), BTreeSet::new());
        loop {
            let pending = self.cluster.look(|state| state.logouts().pending_count());
            metrics::set_pending(pending);
            if pending > 0 && self.replica.leads() {
                for client in self.clients_with_logouts() {
                    if served.insert(client) {
                        senders.push(Sender { admin: self, http: &http, client }.run());
                    }
                }
            }
            let change = async {
                sleep(PACE).await;
                changes.changed().await
            };
            tokio::select! {
                biased;
                Some(client) = senders.next() => {
                    served.remove(&client);
                }
                changed = change => {
                    if changed.is_err() {
                        return;
                    }
                }
                () = sleep(LEADERSHIP_CHECK), if pending > 0 => {}
            }
        }
    }

    fn clients_with_logouts(&self) -> Vec<ClientId> {
        let state = self.cluster.state();
        let clients = state.clients().map(|(id, _)| id);
        clients.filter(|id| state.logouts().pending_at(*id).next().is_some()).collect()
    }
}
