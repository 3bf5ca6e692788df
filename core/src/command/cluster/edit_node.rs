//! Edits a node.

use std::sync::Arc;

use super::admit_node::check_address;
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, Refusal};
use crate::node::NodeId;
use crate::state::State;

/// Changes what an administrator may edit of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EditNode {
    /// The node.
    pub node: NodeId,
    /// The change.
    pub change: NodeChange,
}

impl EditNode {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditNodes;
}

impl Apply for EditNode {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        let Self { node: id, ref change } = *self;
        let known = state.nodes.nodes.get(&id).ok_or(Refusal::NodeUnknown(id))?;
        if known.removed.is_some() {
            return Err(Refusal::NodeRemoved(id));
        }
        let before = known.address.clone();
        if let Some(address) = &change.address {
            match check_address(state, Some(id), address) {
                // The node was reached at this address, so the other one is not there. Perhaps they
                // have swapped addresses.
                Err(Refusal::NodeAddressTaken { node, .. })
                    if state.rules().swaps_node_addresses =>
                {
                    if let Some(other) = state.nodes.nodes.get_mut(&node).map(Arc::make_mut) {
                        other.address = before;
                    }
                }
                checked => checked?,
            }
        }
        let node =
            state.nodes.nodes.get_mut(&id).map(Arc::make_mut).ok_or(Refusal::NodeUnknown(id))?;
        if let Some(address) = &change.address {
            node.address = address.clone();
        }
        node.priority = change.priority.unwrap_or(node.priority);
        Ok(())
    }
}

impl Audited for EditNode {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "node.edit"
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::new(&self.node.to_string(), Target::Node(self.node))
    }
}

/// Changes to a node. A field that is `None` stays as it is.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeChange {
    /// The node's address for its peers.
    pub address: Option<Arc<str>>,
    /// If several nodes can lead, the one with the highest priority does.
    pub priority: Option<u8>,
}
