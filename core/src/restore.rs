//! Continues a cluster from a saved state, on one new node.
//!
//! The saved state may not know of the last nodes that joined, nor of the last recoveries. So the id of the
//! new node and the epoch leap ahead. [`crate::gap`] deals with the sign-ins and changes that it has missed.

use std::sync::Arc;

use crate::command::{Moment, Refusal};
use crate::gap::Gap;
use crate::mutant::Mutant;
use crate::node::{Authority, Node, NodeId, check_node_name, site_name};
use crate::state::State;

/// Restored nodes get the ids 101, 201 and so on.
const NODE_ID_STEP: NodeId = 100;
/// More recoveries than a gap can hide.
const EPOCH_LEAP: u64 = 1_000;

/// How a saved state continues.
#[derive(Clone, Debug)]
pub struct Restoration {
    /// What it may have missed.
    pub gap: Gap,
    /// The time of the restored state, RFC 3339, for the audit log.
    pub restored_to: Arc<str>,
    /// The id of the new node; see [`restored_node_id`].
    pub node: NodeId,
    /// Its address for its peers.
    pub address: Arc<str>,
    /// The key of its first certificate, a DER SubjectPublicKeyInfo.
    pub public_key: Arc<[u8]>,
    /// The authority of a new identity. `None`: the cluster keeps its own.
    pub authority: Option<Authority>,
    /// The latest epoch that any backup file shows.
    pub epoch_seen: u64,
}

/// The id for a restored node, well above the `highest` that is known.
pub fn restored_node_id(highest: NodeId) -> NodeId {
    (highest + NODE_ID_STEP / 2).next_multiple_of(NODE_ID_STEP) + 1
}

impl State {
    /// This state, which is at the newest feature level, as the restored node starts with it at the log
    /// index `index`. The caller takes its new records.
    #[must_use]
    pub fn restored(self, index: u64, restoration: &Restoration) -> Self {
        let Restoration { gap, node, address, public_key, authority, epoch_seen, .. } = restoration;
        let mut state = self.for_backup();
        let now = state.time.max(gap.noticed);
        if let Some(authority) = authority {
            state.transactions.first_cluster = Some(state.first_cluster());
            state.nodes.authority = Some(Arc::new(authority.clone()));
            // Nobody can check the signatures of the earlier nodes any more.
            state.history.signed = state.history.next;
        }
        let lost: Vec<NodeId> = state.nodes.present().map(|(id, _)| id).collect();
        for id in lost {
            if let Some(lost) = state.nodes.nodes.get_mut(&id) {
                Arc::make_mut(lost).removed = Some(now);
            }
        }
        let new = Node::new(address.clone(), public_key.clone(), now);
        state.nodes.nodes.insert(*node, Arc::new(new));
        let ended_epoch = state.nodes.epoch;
        // By the clock, so that the later of two restores from the same files has the higher epoch.
        let leap = ended_epoch.max(*epoch_seen).saturating_add(EPOCH_LEAP);
        if !Mutant::KeepEpoch.is_active() {
            state.nodes.epoch = leap.max(now.seconds());
        }
        if !Mutant::OmitGap.is_active() {
            let at = Moment { index, now, stamped: gap.noticed, issuer: None };
            state.close_gap(gap, ended_epoch, at);
        }
        state.time = now;
        let spread_ms = state.clock_spread_ms();
        state.leases.lose_all_but(None, spread_ms);
        state.backups.restart(now);
        state.sent_alerts = Arc::default();
        state.record_restore(*node, &restoration.restored_to);
        state
    }

    /// Gives a node that was just restored its name, or else that of its host, and its site. No entry does
    /// this, so that its first store is complete.
    ///
    /// # Errors
    /// When the name or the site is not allowed.
    pub fn name_restored_node(
        &mut self,
        id: NodeId,
        name: Option<&str>,
        host_name: &str,
        site: Option<&str>,
    ) -> Result<(), Refusal> {
        name.map(check_node_name).transpose()?;
        let site = site.map(site_name).transpose()?;
        let name = name.map(Into::into).or_else(|| self.nodes.default_name(host_name, id));
        let node = self.nodes.nodes.get_mut(&id).map(Arc::make_mut);
        let node = node.ok_or(Refusal::NodeUnknown(id))?;
        node.name = name;
        node.site = site;
        Ok(())
    }
}
