//! Tells administrators why EAP handshakes fail.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use watchword_base::clock;
use watchword_core::id::ClientId;

use crate::RECENT;

/// A handshake that has ended without an answer to a login.
#[derive(Clone, Debug)]
pub struct FailedHandshake {
    /// The gateway.
    pub from: IpAddr,
    /// What has happened, as a clause.
    pub why: String,
    /// What to do about it.
    pub advice: &'static str,
}

/// By client and cause, each with its time on the clock that never jumps.
type Failures = BTreeMap<(ClientId, &'static str), (FailedHandshake, Duration)>;

/// The latest failed handshake of each client and cause. The record of logins does not have them:
/// anybody near an access point can cause one.
#[derive(Default)]
pub struct HandshakeLog(Mutex<Failures>);

impl HandshakeLog {
    /// Notes a handshake that has just failed.
    pub fn note(&self, client: ClientId, cause: &'static str, failed: FailedHandshake) {
        let (now, mut failures) = (clock::monotonic(), self.failures());
        if failures.insert((client, cause), (failed, now)).is_none() {
            // This also forgets clients that were removed.
            failures.retain(|_, (_, at)| now.saturating_sub(*at) < RECENT);
        }
    }

    /// The failures of the last minutes at one client, each with its age.
    pub fn of(&self, client: ClientId) -> Vec<(FailedHandshake, Duration)> {
        let (now, failures) = (clock::monotonic(), self.failures());
        let own = failures.iter().filter(|((id, _), _)| *id == client);
        let aged = own.map(|(_, (failed, at))| (failed.clone(), now.saturating_sub(*at)));
        aged.filter(|(_, age)| *age < RECENT).collect()
    }

    fn failures(&self) -> MutexGuard<'_, Failures> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
