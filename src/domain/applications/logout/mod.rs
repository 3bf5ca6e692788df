//! Tells applications that sessions have ended (OpenID Connect Back-Channel Logout 1.0).
//!
//! The state has the queue; see [`Logouts`](watchword_core::web::Logouts). The leader runs one sender
//! for each application that has logouts waiting, so no application waits for another. A logout leaves
//! the queue only after its delivery. So a new leader needs no handover, and may deliver one again.

pub mod alert;
pub(crate) mod delivery_log;
pub mod lapsed;
pub mod metrics;
mod request;
mod schedule;
mod sender;

use std::collections::BTreeSet;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use tokio::time::sleep;
use watchword_admin_kit::Caller;
use watchword_base::compiled_here;
use watchword_base::error_chain::chain;
use watchword_core::directory::Trust;
use watchword_core::id::ClientId;

use self::delivery_log::DeliveryLog;
use self::sender::Sender;

/// The shortest time between two looks at the queue, however many entries the log gets meanwhile.
const PACE: Duration = Duration::from_millis(200);
/// The longest, while logouts wait. A node may find itself the leader without a new entry.
const LEADERSHIP_CHECK: Duration = Duration::from_secs(1);
/// Ends the error about a certificate that is not trusted.
const TRUST_ADVICE: &str = "add its CA certificate to the operating system of each node";

/// Keeps a sender running for each application that needs one, until the replica ends.
#[compiled_here]
pub async fn send_logouts(caller: &Caller, log: &DeliveryLog) {
    let http = match caller.reach.deliveries.http_client(&Trust::System, TRUST_ADVICE) {
        Ok(http) => http,
        Err(error) => {
            return tracing::error!(error = chain(&error), "cannot send back-channel logouts");
        }
    };
    let mut changes = caller.cluster.changes();
    let (mut senders, mut served) = (FuturesUnordered::new(), BTreeSet::new());
    loop {
        let pending = caller.cluster.look(|state| state.logouts().pending_count());
        metrics::set_pending(pending);
        if pending > 0 && caller.replica.leads() {
            for client in clients_with_logouts(caller) {
                if served.insert(client) {
                    senders.push(Sender { caller, log, http: &http, client }.run());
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

fn clients_with_logouts(caller: &Caller) -> Vec<ClientId> {
    let state = caller.cluster.state();
    let clients = state.clients().map(|(id, _)| id);
    clients.filter(|id| state.logouts().pending_at(*id).next().is_some()).collect()
}
