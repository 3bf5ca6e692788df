//! Finds out whether the cluster can drop its earlier data keys although it has a witness.
//!
//! The witness may hold the only copy of an entry, and a full node must be able to open that. So it
//! must hold nothing under an earlier key, and must never get such a seal again. The state's
//! `revision` is an entry that the leader wrote after it had changed to the current key. A witness
//! that has this entry has all entries that were sealed before. And a voter that has applied it
//! seals under the current key, whenever it comes to lead.

use std::time::Duration;

use openraft::type_config::TypeConfigExt;
use watchword_base::compiled_here;
use watchword_core::data_key::DataKeys;

use super::store::Holdings;
use crate::Cluster;
use crate::member::health_poll::HealthReport;
use crate::peer::client::{self, PeerHandle};
use crate::peer::repeatable_call::CallLimits;
use crate::raft_types::{NodeId, TypeConfig};

/// How long a member may take to answer.
const ANSWER: Duration = Duration::from_secs(2);
/// How long to wait until the witnesses have a new snapshot, and the pause between two looks.
const TIMEOUT: Duration = Duration::from_secs(3);
const PAUSE: Duration = Duration::from_millis(250);

/// Why the earlier data keys must stay for now.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum KeyStillNeeded {
    /// The leader has not replaced the witness's data yet.
    #[error(
        "the previous data encryption key is retained until the witness (node {0}) receives a \
         new snapshot"
    )]
    Held(NodeId),
    /// A witness, or a voter that could send it data, does not answer.
    #[error(
        "the previous data encryption key is retained until node {0} responds, because a \
         witness may still need it; bring the node back online or remove it"
    )]
    Silent(NodeId),
    /// A witness or a voter has not got the change of the key yet.
    #[error("the previous data encryption key is retained until node {0} catches up")]
    Behind(NodeId),
}

impl Cluster {
    /// Checks that no witness needs an earlier data key, now or later. Call it when all secrets are
    /// sealed under the current key. It waits a few seconds for that.
    ///
    /// # Errors
    /// Names a node for which the keys must stay.
    #[compiled_here]
    pub async fn check_earlier_keys_unneeded(&self) -> Result<(), KeyStillNeeded> {
        let deadline = TypeConfig::now() + TIMEOUT;
        loop {
            let checked = self.check_members().await;
            if checked.is_ok() || TypeConfig::now() >= deadline {
                return checked;
            }
            TypeConfig::sleep(PAUSE).await;
        }
    }

    async fn check_members(&self) -> Result<(), KeyStillNeeded> {
        let (state, status) = (self.state(), self.status());
        let votes = |id: NodeId| status.voters.iter().any(|voter| voter.id == id);
        if state.nodes().present().all(|(_, node)| !node.is_witness) && status.witnesses.is_empty()
        {
            return Ok(());
        }
        // A witness that was removed counts for as long as it votes.
        let concerned: Vec<(NodeId, String)> = (state.nodes().iter())
            .filter(|(id, node)| votes(*id) || (node.is_witness && node.removed.is_none()))
            .filter(|(id, _)| *id != self.inner.node_id)
            .map(|(id, node)| (id, node.address.to_string()))
            .collect();
        let mut checks = Vec::new();
        for (id, address) in concerned {
            checks.push(self.check_member(id, address, *state.data_keys()));
        }
        futures::future::join_all(checks).await.into_iter().collect()
    }

    async fn check_member(
        &self,
        node: NodeId,
        address: String,
        keys: DataKeys,
    ) -> Result<(), KeyStillNeeded> {
        let request = client::frame(&()).unwrap_or_default();
        let survey = |mut peer: PeerHandle| {
            let request = request.clone();
            async move { peer.survey(request).await }
        };
        let attempt = self.timeouts().for_node(node, ANSWER, 3);
        let limits = CallLimits { attempt, unreached: Duration::ZERO };
        let answer = self.call_repeatable((node, &address), limits, &survey).await;
        let answer = answer.map_err(|_| KeyStillNeeded::Silent(node))?;
        let report =
            client::open::<HealthReport>(&answer).map_err(|_| KeyStillNeeded::Silent(node))?;
        if Holdings::read(&answer).need_other_than(keys.current) {
            return Err(KeyStillNeeded::Held(node));
        }
        if report.applied < keys.revision { Err(KeyStillNeeded::Behind(node)) } else { Ok(()) }
    }
}
