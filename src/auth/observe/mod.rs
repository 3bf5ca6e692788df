//! What a node notices about sign-ins, for metrics, alerts and troubleshooting. It decides nothing.

pub(crate) mod activity;
pub(crate) mod handshake;
pub(crate) mod incomplete;
pub mod metrics;
pub(crate) mod recent_errors;
pub(crate) mod request_log;
pub(crate) mod secret_use;
pub(crate) mod speed;

use std::sync::Arc;

use watchword_keys::Keyring;

use crate::logins::NodeParts;
use crate::observe::activity::PendingActivity;
use crate::observe::incomplete::IncompleteLogins;
use crate::observe::metrics::LoginCounters;
use crate::observe::speed::Speedometer;
use crate::{
    Decider, GatewayMonitor, HandshakeLog, PasswordVerifierPool, RecentErrors, RequestLog,
    SecretUses,
};

/// The counters, logs and monitors of one node.
pub struct Observations {
    decider: Decider,
    keys: Arc<Keyring>,
    passwords: PasswordVerifierPool,
    counters: LoginCounters,
    incomplete: IncompleteLogins,
    pending_activity: PendingActivity,
    pub(crate) speedometer: Speedometer,
    /// Who still uses a secret that is being replaced.
    pub secret_uses: SecretUses,
    /// Recent errors that kept this node from deciding logins.
    pub recent_errors: Arc<RecentErrors>,
    /// How far the latest requests of each client have got.
    pub request_log: RequestLog,
    /// Why EAP handshakes have failed lately.
    pub failed_handshakes: HandshakeLog,
    /// What this node observes of RADIUS gateways.
    pub gateways: Arc<GatewayMonitor>,
}

impl Observations {
    pub(crate) fn new(node: &NodeParts, decider: &Decider) -> Self {
        Self {
            decider: decider.clone(),
            keys: node.keys.clone(),
            passwords: node.passwords.clone(),
            counters: LoginCounters::new(),
            incomplete: IncompleteLogins::default(),
            pending_activity: PendingActivity::default(),
            speedometer: Speedometer::default(),
            secret_uses: SecretUses::default(),
            recent_errors: node.recent_errors.clone(),
            request_log: RequestLog::default(),
            failed_handshakes: HandshakeLog::default(),
            gateways: node.gateways.clone(),
        }
    }
}
