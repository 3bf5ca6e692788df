//! Closes the gap of a node that continues alone.

use crate::command::{Apply, Moment, Refusal};
use crate::gap::Gap;
use crate::node::NodeId;
use crate::state::State;

/// Closes a [`Gap`]. Never proposed: it follows [`Recover`](super::recover::Recover) in the store of the node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CloseGap {
    /// The node that continues.
    pub node: NodeId,
    /// What it may have lost.
    pub gap: Gap,
}

impl Apply for CloseGap {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        // `Recover` has added one.
        let ended_epoch = state.nodes.epoch.saturating_sub(1);
        state.close_gap(&self.gap, ended_epoch, at);
        Ok(())
    }
}
