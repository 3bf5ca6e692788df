//! Records how a scheduled backup has ended.

use std::sync::Arc;

use crate::backup::WrittenBackup;
use crate::command::{Apply, Moment, Refusal};
use crate::node::NodeId;
use crate::state::State;

/// Records a node's try to write a scheduled backup. It may have written one, and still have failed
/// to delete the oldest.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoteBackup {
    /// The node.
    pub node: NodeId,
    /// The revision of the schedule that it has followed.
    pub revision: u64,
    /// The path and the length of the file, if it has written one.
    pub file: Option<(Arc<str>, u64)>,
    /// What has failed.
    pub failure: Option<Arc<str>>,
    /// Whether a restore has proved that file.
    pub is_proved: bool,
}

impl Apply for NoteBackup {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { node, revision, ref file, ref failure, is_proved } = *self;
        // The schedule may have ended while the node wrote.
        if state.backup_due(node).is_none() {
            return Ok(());
        }
        let mut backups = state.backups_of(node).cloned().unwrap_or_default();
        if let Some((file, bytes)) = file.clone() {
            backups.written = Some(WrittenBackup { time: at.now, revision, file, bytes });
        }
        if is_proved {
            backups.proved = Some(at.now);
        }
        backups.failure = failure.clone().map(|why| (at.now, why));
        state.backups.nodes.insert(node, backups);
        Ok(())
    }
}
