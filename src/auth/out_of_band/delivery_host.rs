//! Accepts the hosts through which this node reaches its providers.

use std::sync::Arc;

use tokio::sync::mpsc;
use tokio_rustls::server::TlsStream;
use tokio_util::sync::CancellationToken;
use watchword_base::balancer::Connection;
use watchword_base::error_chain::chain;
use watchword_base::{compiled_here, log_throttle};

use crate::Prompts;

impl Prompts {
    /// Accepts hosts through which this node reaches its providers, until `stop`.
    #[compiled_here]
    pub async fn accept_delivery_hosts(
        self: Arc<Self>,
        mut hosts: mpsc::Receiver<TlsStream<Connection>>,
        stop: CancellationToken,
    ) {
        while let Some(Some(host)) = stop.run_until_cancelled(hosts.recv()).await {
            let (one, stop) = (self.clone(), stop.clone());
            tokio::spawn(async move {
                let is_known = |digest: &[u8; 32]| {
                    one.decider.look(|state| {
                        state.providers().iter().any(|(_, one)| one.fields.through.contains(digest))
                    })
                };
                let attached = one.backends.deliveries.attach(host, is_known);
                // When the node stops, it finishes its calls before it leaves the host.
                let ended = async {
                    stop.cancelled().await;
                    one.calls.ended().await;
                };
                let attached = tokio::select! {
                    attached = attached => attached,
                    () = ended => Ok(()),
                };
                if let Err(error) = attached {
                    log_throttle::once_a_second("relay", |suppressed| {
                        let error = chain(&error);
                        tracing::warn!(error, suppressed, "a delivery host has disconnected");
                    });
                }
            });
        }
    }
}
