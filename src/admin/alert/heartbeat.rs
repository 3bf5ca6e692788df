//! Tells an external monitor that the cluster works. If all nodes are down, no alert can say so, but the
//! monitor notices the silence.

use std::time::Duration;

use tokio::time::sleep;
use watchword_admin_kit::{Caller, LeaderTask, Result};
use watchword_base::compiled_here;
use watchword_base::error_chain::chain;
use watchword_core::provider::WebhookFormat;
use watchword_delivery::Webhook;

const INTERVAL: Duration = Duration::from_secs(60);
/// Pause while there is nothing to send. A new leader takes over within this time.
const IDLE: Duration = Duration::from_secs(5);

pub(super) struct Heartbeat {
    pub(super) caller: Caller,
}

#[compiled_here]
impl LeaderTask for Heartbeat {
    const INTERVAL: Duration = IDLE;
    const FAILURE: &str = "cannot send the heartbeat";

    async fn step(&mut self) -> Result<()> {
        let caller = &self.caller;
        let url = caller.cluster.look(|state| state.settings().alert_heartbeat_url());
        // The fresh read proves that a quorum follows this leader.
        if url.is_empty() || !caller.cluster.status().is_ready() || caller.state().await.is_err() {
            return Ok(());
        }
        if let Err(error) = send_heartbeat(caller, &url).await {
            tracing::warn!(error, "{}", Self::FAILURE);
        }
        sleep(INTERVAL - IDLE).await;
        Ok(())
    }
}

pub(super) async fn send_heartbeat(caller: &Caller, url: &str) -> Result<(), String> {
    let monitor = Webhook::new(url, Some(WebhookFormat::Json)).map_err(|error| chain(&error))?;
    caller.reach.deliveries.ping(&monitor).await.map_err(|error| chain(&error))
}
