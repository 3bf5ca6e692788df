//! Tries the new address of a node before it is recorded.
//!
//! A wrong address cuts one node off. Wrong addresses of a majority stop the cluster for good,
//! because then nobody can correct the record. So each member that answers tries the address
//! itself. A witness does not: its word must not decide where a node is.

use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::type_config::TypeConfigExt;
use watchword_base::compiled_here;
use watchword_base::connect::is_address;

use crate::Cluster;
use crate::member::health_poll::HealthReport;
use crate::peer::client::{self, PeerHandle};
use crate::peer::repeatable_call::{CallError, CallLimits};
use crate::raft_types::{NodeId, TypeConfig};

/// How long one member may try, and how long this node waits for its answer.
const TRY: Duration = Duration::from_secs(3);
const TIMEOUT: Duration = Duration::from_secs(5);
/// Round trips of one try: two connections, and a question.
const TRY_TRIPS: u32 = 5;

/// The answer of a member that has tried an address: the process that runs there as the node, or
/// the reason why there is none.
pub(crate) type AddressProbe = Result<u64, String>;

/// Why an address cannot be recorded for a node.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AddressError {
    /// The text is no address.
    #[error("invalid address {0:?}; expected HOST:PORT")]
    Malformed(String),
    /// A member does not reach it there.
    #[error("node {by} cannot reach node {node} at {address}: {reason}")]
    Unreached {
        /// The member that has tried.
        by: NodeId,
        /// The node that it has looked for.
        node: NodeId,
        /// The address.
        address: String,
        /// The result.
        reason: String,
    },
    /// The node runs elsewhere, and a copy of it answers at this address.
    #[error(
        "two processes are running as node {node}, at {address} and at its registered address; \
         stop one of them"
    )]
    Copy {
        /// The node that moves.
        node: NodeId,
        /// The address.
        address: String,
    },
}

impl Cluster {
    /// Tries whether all members that answer reach `node` at `address`, and find the process there
    /// that runs as that node now.
    ///
    /// # Errors
    /// Names one that does not.
    #[compiled_here]
    pub async fn try_address(&self, node: NodeId, address: &str) -> Result<(), AddressError> {
        if !is_address(address) {
            return Err(AddressError::Malformed(address.to_owned()));
        }
        // This node may not have asked the learners for a long time.
        self.ask_members().await;
        let recorded =
            self.look(|state| state.nodes().get(node).map(|known| known.address.clone()));
        let recorded = recorded.unwrap_or_default();
        let (tried, before) = futures::join!(
            self.try_everywhere(node, address),
            self.try_everywhere(node, &recorded)
        );
        let address = address.to_owned();
        // The node has moved, so it need not answer at its earlier address.
        let mut running = before.into_iter().find_map(|(_, reached)| reached.ok());
        for (by, reached) in tried {
            let unreached =
                |reason| AddressError::Unreached { by, node, address: address.clone(), reason };
            let instance = reached.map_err(unreached)?;
            if *running.get_or_insert(instance) != instance {
                return Err(AddressError::Copy { node, address });
            }
        }
        Ok(())
    }

    /// Has all members try `address`. Returns the answers, each with the id of its member.
    async fn try_everywhere(&self, node: NodeId, address: &str) -> Vec<(NodeId, AddressProbe)> {
        let me = self.inner.node_id;
        let metrics = self.inner.raft.metrics().borrow_watched().clone();
        let members = metrics.membership_config.membership();
        let tries = |id: &NodeId| {
            *id != node && !self.is_witness(*id) && (*id == me || self.inner.survey.hears(*id))
        };
        let tried: FuturesUnordered<_> = members
            .nodes()
            .filter(|(id, _)| tries(id))
            .map(|(id, member)| self.probe_through(*id, member.addr.clone(), node, address))
            .collect();
        let mut tried: Vec<_> = tried.filter_map(std::future::ready).collect().await;
        if tried.is_empty() {
            // There is no other member. Nodes that join later will reach it from elsewhere, which
            // nobody can try now.
            tried.push((me, self.reach(node, address).await));
        }
        tried.sort_unstable_by_key(|(by, _)| *by);
        tried
    }

    /// Has `member` try the address, and returns its answer.
    async fn probe_through(
        &self,
        member: NodeId,
        at: String,
        node: NodeId,
        address: &str,
    ) -> Option<(NodeId, AddressProbe)> {
        if member == self.inner.node_id {
            return Some((member, self.reach(node, address).await));
        }
        let request = client::frame(&(node, address)).ok()?;
        let call = |mut peer: PeerHandle| {
            let request = request.clone();
            async move { peer.try_address(request).await }
        };
        let attempt = self.timeouts().for_unmeasured(TIMEOUT, TRY_TRIPS + 1);
        let limits = CallLimits { attempt, unreached: Duration::ZERO };
        let reached = match self.call_repeatable((member, &at), limits, &call).await {
            Ok(answer) => client::open::<AddressProbe>(&answer)
                .unwrap_or_else(|status| Err(status.message().to_owned())),
            Err(CallError::Refused(status)) => Err(status.message().to_owned()),
            Err(CallError::Silent(reason)) => Err(reason),
        };
        Some((member, reached))
    }

    /// Returns the process that answers at `address` as `node`.
    pub(crate) async fn reach(&self, node: NodeId, address: &str) -> AddressProbe {
        let timeout = self.timeouts().for_unmeasured(TRY, TRY_TRIPS);
        let reached = TypeConfig::timeout(timeout, self.find(node, address)).await;
        reached.unwrap_or_else(|_| Err("timed out".to_owned()))
    }

    async fn find(&self, node: NodeId, address: &str) -> AddressProbe {
        let transport = self
            .inner
            .transport
            .as_ref()
            .ok_or("cluster networking is not enabled on this node")?;
        match transport.identify(address).await {
            Ok(found) if found == node => {}
            Ok(found) => return Err(format!("the address belongs to node {found}")),
            Err(error) => return Err(error.to_string()),
        }
        let mut peer =
            self.inner.network.visit(node, address).ok_or("cluster networking is not enabled")?;
        let request = client::frame(&()).map_err(|status| status.message().to_owned())?;
        let report = peer
            .survey(request)
            .await
            .and_then(|told| client::open::<HealthReport>(told.get_ref()));
        report.map(|report| report.instance).map_err(|status| status.message().to_owned())
    }
}
