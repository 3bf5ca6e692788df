//! Tells an external monitor that the cluster works. If all nodes are down, no alert can say so, but the
//! monitor notices the silence.

use std::time::Duration;

use tokio::time::sleep;
use watchword_base::error_chain::chain;
use watchword_core::provider::WebhookFormat;
use watchword_delivery::Webhook;

use crate::Admin;

const INTERVAL: Duration = Duration::from_secs(60);
/// Pause while there is nothing to send. A new leader takes over within this time.
const IDLE: Duration = Duration::from_secs(5);

impl Admin {
    /// Never returns.
    pub(super) async fn send_heartbeats(&self) {
        loop {
            let url = self.cluster.look(|state| state.settings().alert_heartbeat_url());
            let is_due = !url.is_empty() && self.replica.leads() && self.decides_sign_ins().await;
            if is_due && let Err(error) = self.send_heartbeat(&url).await {
                tracing::warn!(error, "cannot send the heartbeat");
            }
            sleep(if is_due { INTERVAL } else { IDLE }).await;
        }
    }

    pub(super) async fn send_heartbeat(&self, url: &str) -> Result<(), String> {
        let monitor =
            Webhook::new(url, Some(WebhookFormat::Json)).map_err(|error| chain(&error))?;
        self.reach.deliveries.ping(&monitor).await.map_err(|error| chain(&error))
    }

    /// The fresh read proves that a quorum follows this leader.
    async fn decides_sign_ins(&self) -> bool {
        self.cluster.status().is_ready() && self.state().await.is_ok()
    }
}
