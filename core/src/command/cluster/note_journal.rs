//! Records whether a node's backup journal keeps up.

use std::sync::Arc;

use crate::command::{Apply, Moment, Refusal};
use crate::node::NodeId;
use crate::state::State;

/// Records that a node's journal is a minute behind, or has caught up.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoteJournal {
    /// The node.
    pub node: NodeId,
    /// Why it is behind. `None`: it has caught up.
    pub failure: Option<Arc<str>>,
}

impl Apply for NoteJournal {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        if state.backup_due(self.node).is_none() {
            return Ok(());
        }
        let mut backups = state.backups_of(self.node).cloned().unwrap_or_default();
        let since = backups.journal_failure.map_or(at.now, |(since, _)| since);
        backups.journal_failure = self.failure.clone().map(|why| (since, why));
        state.backups.nodes.insert(self.node, backups);
        Ok(())
    }
}
