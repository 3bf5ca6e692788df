//! Starts, resumes and ends an emergency by what the nodes find.

use super::record::change_emergency;
use crate::command::{Apply, Moment, Refusal};
use crate::id::DirectoryId;
use crate::node::NodeId;
use crate::state::State;

/// Says whether any node gets an answer from a directory that has an outage plan.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoteOutage {
    /// The directory.
    pub directory: DirectoryId,
    /// Its revision when it was probed.
    pub revision: u64,
    /// The node that has asked the others.
    pub node: NodeId,
    /// Whether none does.
    pub is_down: bool,
}

impl Apply for NoteOutage {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { directory, revision, node, is_down } = *self;
        if state.directory(directory).is_some_and(|it| it.revision == revision)
            && let Some(next) = state.next_emergency(directory, is_down, at.now)
        {
            change_emergency(state, node, directory, next);
        }
        Ok(())
    }
}
