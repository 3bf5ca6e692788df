//! Records that a RADIUS server signs its answers.

use std::sync::Arc;

use crate::command::{Apply, Moment, Refusal};
use crate::directory::DirectoryKind;
use crate::id::DirectoryId;
use crate::state::State;

/// Records that a server of a RADIUS target signs answers that need not be signed. The directory's own
/// revision stays, because no login under way becomes wrong.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LearnServer {
    /// The directory.
    pub directory: DirectoryId,
    /// The revision of the directory whose server it is.
    pub revision: u64,
    /// Its number.
    pub server: u8,
}

impl Apply for LearnServer {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { directory: id, revision, server: number } = *self;
        let directory = state.directory_mut(id).ok_or(Refusal::DirectoryUnknown)?;
        let DirectoryKind::Radius(target) = &mut directory.kind else {
            return Err(Refusal::DirectoryUnknown);
        };
        // It may be another server by now.
        if directory.revision == revision
            && let Some(server) = Arc::make_mut(&mut target.servers).get_mut(usize::from(number))
        {
            server.signs = true;
            state.directories_revision = at.index;
        }
        Ok(())
    }
}
