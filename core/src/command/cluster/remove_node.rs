//! Removes a node.

use std::sync::Arc;

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, Refusal};
use crate::node::NodeId;
use crate::state::State;

/// Marks a node as removed, for ever.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RemoveNode {
    /// The node.
    pub node: NodeId,
}

impl RemoveNode {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditNodes;
}

impl Apply for RemoveNode {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { node: id } = *self;
        if state.nodes.is_last_voter(id) {
            return Err(Refusal::LastVoter(id));
        }
        let node =
            state.nodes.nodes.get_mut(&id).map(Arc::make_mut).ok_or(Refusal::NodeUnknown(id))?;
        node.removed.get_or_insert(at.now);
        Ok(())
    }
}

impl Audited for RemoveNode {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "node.remove"
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::new(&self.node.to_string(), Target::Node(self.node))
    }
}
