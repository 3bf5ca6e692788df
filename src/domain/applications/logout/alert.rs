//! The alerts about logouts that do not reach their application.

use std::time::Duration;

use watchword_admin_kit::Caller;
use watchword_api::{AlertCode, AlertView};
use watchword_base::clock;
use watchword_core::client::Client;
use watchword_core::state::State;
use watchword_core::time::Timestamp;

use super::delivery_log::DeliveryLog;

/// How long a logout may wait. An application's restart takes less, and so do the retries of a rejection.
const WAIT_MAX: Duration = Duration::from_secs(10 * 60);
/// How long rejections are reported after the latest. Only a further logout could show a repair.
const REJECTIONS_REPORTED: Duration = Duration::from_secs(24 * 60 * 60);

/// An alert for each application whose logouts have waited long. Any node can tell.
pub fn overdue_alerts(state: &State, now: Timestamp) -> Vec<AlertView> {
    let alerts = state.clients().filter_map(|(id, client)| {
        let oldest = state.logouts().pending_at(id).map(|logout| logout.since).min()?;
        let waited = Duration::from_millis(now.ms_since(oldest));
        (waited >= WAIT_MAX).then(|| {
            let text = format!(
                "Back-channel logouts have not reached application \"{}\" for {}, so blocked users \
                 may still be signed in there. The application's latest requests show the error.",
                client.name,
                clock::in_words(waited)
            );
            about(client, text)
        })
    });
    alerts.collect()
}

/// An alert for each application that rejects every logout. Only the leader can tell.
pub fn rejected_logout_alerts(caller: &Caller, log: &DeliveryLog, state: &State) -> Vec<AlertView> {
    let alerts = state.clients().filter_map(|(id, client)| {
        let failure = log.latest_failure(id, client)?;
        let is_current = failure.rejects_all && failure.age < REJECTIONS_REPORTED;
        (is_current && caller.replica.leads()).then(|| {
            let text = format!(
                "Application \"{}\" has accepted no back-channel logout, so blocked users may \
                 still be signed in there: {}. Check its back-channel logout URI and its log.",
                client.name, failure.reason
            );
            about(client, text)
        })
    });
    alerts.collect()
}

fn about(client: &Client, text: String) -> AlertView {
    AlertCode::LogoutFailed.about(format!("logout {}", client.name), text)
}
