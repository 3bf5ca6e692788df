//! What a front needs for a handshake that lives in the memory of one node: a way to reach that node,
//! and a place to tell administrators why handshakes fail.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use watchword_base::clock;
use watchword_core::id::ClientId;
use watchword_core::node::NodeId;

use crate::{Logins, PeerRequest, RECENT};

/// The round trips that a question to another node may take, with a new connection.
const TRIPS: u32 = 4;

impl Logins {
    /// This node.
    pub fn node(&self) -> NodeId {
        self.cluster.replica().node_id()
    }

    /// Whether a handshake that begins here can be expected to end in a decision on this side. A node
    /// that was drained still decides the logins that reach it.
    pub fn can_decide(&self) -> bool {
        self.is_ready() || self.cluster.replica().status().drained
    }

    /// Sends `question` to the full node `holder`, which needs at most the time `work` for its answer.
    /// The question may arrive twice.
    ///
    /// # Errors
    /// Why the node has not answered.
    pub async fn ask_holder(
        &self,
        holder: NodeId,
        question: PeerRequest<'_>,
        work: Duration,
    ) -> Result<Vec<u8>, String> {
        let asked = self.cluster.replica().query_member(holder, question.to_bytes());
        match tokio::time::timeout(self.cluster.timeout(work, TRIPS), asked).await {
            Ok(answer) => answer.map_err(|error| error.to_string()),
            Err(_) => Err(format!("node {holder} is not responding")),
        }
    }
}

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
