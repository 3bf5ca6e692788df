//! The alerts about disconnects that wait for approval or have failed. Any node can tell.

use std::collections::{BTreeMap, BTreeSet};

use watchword_admin_kit::gateway::application_name;
use watchword_api::{Advice, AlertCode, AlertView, Remedy, WaitingDisconnects, listed};
use watchword_core::gateway::{DisconnectOutcome, GatewaySession, SessionStatus};
use watchword_core::state::State;
use watchword_core::time::{DAY_MS, Timestamp};

use super::connection::waiting;

/// How long a gateway may stay silent, in milliseconds. Each node has asked several times by then.
const SILENCE_MS_MAX: u64 = 60_000;

/// At most one alert of each kind for each application. They name no user, so any role may see them.
pub fn alerts(state: &State, now: Timestamp) -> Vec<AlertView> {
    let sessions = &state.gateways().sessions;
    let mut gateways = BTreeMap::<_, BTreeSet<_>>::new();
    for session in sessions.pending().chain(sessions.unresolved()).filter(|it| has_failed(it, now))
    {
        gateways.entry(session.client()).or_default().insert(session.description.gateway);
    }
    let failed = gateways.into_iter().map(|(client, gateways)| {
        let name = application_name(state, client);
        let text = format!(
            "Sessions of application \"{name}\" could not be disconnected at {}, so users without \
             access may still be connected. Check the gateway's accounting, RFC 5176 port, allowed senders and secret.",
            listed(gateways, "and")
        );
        AlertCode::DisconnectFailed
            .about(format!("disconnect {name}"), Advice::new(text, Remedy::ReviewDisconnects))
    });
    let held = waiting(state, sessions.unresolved().filter(|it| !it.has_expired(now)));
    let held = held.into_iter().map(|WaitingDisconnects { application, users }| {
        let users = if users == 1 { "1 user".to_owned() } else { format!("{users} users") };
        let text = format!(
            "Disconnecting {users} from application \"{application}\" exceeds its approval threshold. \
             The sessions stay connected until an administrator approves."
        );
        AlertCode::DisconnectPending.about(format!("mass disconnect {application}"), Advice::new(text, Remedy::ReviewDisconnects))
    });
    failed.chain(held).collect()
}

fn has_failed(session: &GatewaySession, now: Timestamp) -> bool {
    let age_ms = now.ms_since(session.updated);
    match session.status {
        SessionStatus::Pending => age_ms >= SILENCE_MS_MAX,
        // Without accounting, nothing says when such a session ends.
        SessionStatus::Finished(outcome) => {
            outcome != DisconnectOutcome::Dismissed && age_ms < DAY_MS
        }
        SessionStatus::Connected | SessionStatus::Stopped | SessionStatus::Held(_) => false,
    }
}
