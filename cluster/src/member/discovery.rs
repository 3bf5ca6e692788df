//! Finds members that have moved, among the addresses that the operator names.
//!
//! The log holds the address of each member. If all members move at once, none reaches another, and
//! nobody can write the new addresses into the log. So an operator can give a node further
//! addresses. The node asks who answers at each of them, and calls a silent member where it was
//! found. Then there is a quorum again, and the members correct the record.
//!
//! A node tells the others where it is only if its file says so: a clone would take its place.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::type_config::TypeConfigExt;
use watchword_core::Applied;
use watchword_core::command::{EditNode, NodeChange};

use crate::Cluster;
use crate::peer::transport::Transport;
use crate::raft_types::{NodeId, TypeConfig};

/// Pause between two searches.
const PERIOD: Duration = Duration::from_secs(2);
/// How long a node may take to say which one it is.
const TIMEOUT: Duration = Duration::from_secs(2);

/// New addresses of members that do not answer at the recorded ones. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct DiscoveredAddresses(Arc<Mutex<BTreeMap<NodeId, Arc<str>>>>);

impl DiscoveredAddresses {
    /// Returns the new address of `node`.
    pub(crate) fn get(&self, node: NodeId) -> Option<Arc<str>> {
        self.all().get(&node).cloned()
    }

    /// Notes where `node` was found. Returns whether that is new.
    fn note(&self, node: NodeId, address: &str) -> bool {
        let before = self.all().insert(node, address.into());
        before.as_deref() != Some(address)
    }

    fn forget(&self, node: NodeId) {
        self.all().remove(&node);
    }

    fn all(&self) -> MutexGuard<'_, BTreeMap<NodeId, Arc<str>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Cluster {
    /// Looks for silent members at `addresses`, too, from now on.
    pub fn search(&self, addresses: Vec<String>) {
        self.inner.searched.store(Arc::new(addresses));
    }

    /// Checks whether another process answers as this node at `address`.
    async fn check_for_duplicate(&self, address: &str) {
        let found = self.reach(self.inner.node_id, address).await;
        if found.is_ok_and(|instance| instance != self.inner.instance) {
            self.inner.survey.note_duplicate(address);
        }
    }

    /// The members that do not answer, with their recorded addresses.
    fn silent(&self) -> Vec<(NodeId, String)> {
        let metrics = self.inner.raft.metrics().borrow_watched().clone();
        let members = metrics.membership_config.membership();
        let (survey, peers) = (&self.inner.survey, self.inner.survey.peers());
        // This node does not ask the members that the leader tells it about.
        let is_relayed = |id: NodeId| {
            peers.iter().any(|peer| peer.id == id && peer.is_fresh && peer.round_trip.is_none())
        };
        let is_silent =
            |id: &NodeId| *id != self.inner.node_id && !survey.hears(*id) && !is_relayed(*id);
        let silent = members.nodes().filter(|(id, _)| is_silent(id));
        silent.map(|(id, node)| (*id, node.addr.clone())).collect()
    }

    /// Records that `node` is at `address`, if it does not answer where it is recorded.
    async fn record_address(&self, node: NodeId, address: &str) {
        let recorded = self.look(|state| {
            let known = state.nodes().get(node).filter(|known| known.removed.is_none());
            known.map(|known| known.address.clone())
        });
        let is_right = recorded.as_deref().is_none_or(|recorded| recorded == address);
        if is_right || !self.inner.survey.hears(node) {
            return;
        }
        if let Some(recorded) = recorded
            && self.reach(node, &recorded).await.is_ok()
        {
            return self.inner.network.found().forget(node);
        }
        if let Err(error) = self.try_address(node, address).await {
            return tracing::debug!(node, %error, "cannot record a node's new address yet");
        }
        let change = NodeChange { address: Some(address.into()), ..NodeChange::default() };
        match self.propose(EditNode { node, change }.into()).await {
            Ok(Applied::Refused(refusal)) => {
                tracing::warn!(node, address, %refusal, "a node's new address was refused");
            }
            Ok(_) => tracing::info!(node, address, "recorded a node's new address"),
            Err(error) => tracing::debug!(node, %error, "cannot record a node's new address yet"),
        }
    }
}

/// Searches for as long as the replica runs.
pub(crate) async fn keep(cluster: Cluster, transport: Transport) {
    loop {
        TypeConfig::sleep(PERIOD).await;
        if cluster.inner.raft.metrics().borrow_watched().running_state.is_err() {
            return;
        }
        let searched = cluster.inner.searched.load_full();
        if searched.is_empty() {
            continue;
        }
        let silent = cluster.silent();
        if !silent.is_empty() {
            let timeout = cluster.timeouts().for_unmeasured(TIMEOUT, 2);
            let asked = searched.iter().map(|address| look(&transport, address, timeout));
            let answers: Vec<_> = asked.collect::<FuturesUnordered<_>>().collect().await;
            for (node, address) in answers.into_iter().flatten() {
                if node == cluster.inner.node_id {
                    cluster.check_for_duplicate(&address).await;
                }
                let is_sought =
                    silent.iter().any(|(id, recorded)| *id == node && *recorded != address);
                if is_sought && cluster.inner.network.found().note(node, &address) {
                    tracing::info!(node, address, "node found at a new address");
                }
            }
        }
        let found = cluster.inner.network.found().all().clone();
        for (node, address) in found {
            cluster.record_address(node, &address).await;
        }
    }
}

/// Returns the member that answers at `address`.
async fn look(transport: &Transport, address: &str, timeout: Duration) -> Option<(NodeId, String)> {
    let node = TypeConfig::timeout(timeout, transport.identify(address)).await.ok()?.ok()?;
    Some((node, address.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_latest_place_counts() {
        let found = DiscoveredAddresses::default();
        assert!(found.note(2, "a:1") && !found.note(2, "a:1") && found.note(2, "b:1"));
        assert_eq!((found.get(2).as_deref(), found.get(3)), (Some("b:1"), None));
        found.forget(2);
        assert_eq!(found.get(2), None);
    }
}
