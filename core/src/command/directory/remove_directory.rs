//! Removes a directory.

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::outage::record::close_emergency;
use crate::command::{Apply, Moment, RecordDigest, RecordVersion, Refusal};
use crate::id::DirectoryId;
use crate::login::access::old_server::FormerNames;
use crate::state::State;

/// Removes a directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RemoveDirectory {
    /// The directory.
    pub directory: DirectoryId,
}

impl RemoveDirectory {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditDirectories;
}

impl Apply for RemoveDirectory {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { directory: id } = *self;
        if !state.directories.contains_key(&id) {
            return Err(Refusal::DirectoryUnknown);
        }
        let asking = state.clients.iter().find(|(_, client)| client.policy.asks(id));
        if let Some((_, client)) = asking {
            return Err(Refusal::DirectoryInUse(client.name.clone()));
        }
        if let Some((_, source)) = state.sources_of_directory(id).next() {
            return Err(Refusal::UsedBySource(source.name.clone()));
        }
        close_emergency(state, id, at.now);
        state.outages.remove_plan(id);
        state.directories.remove(&id);
        state.directories_revision = at.index;
        if !state.may_have_old_server() {
            state.former_names = FormerNames::default();
        }
        Ok(())
    }
}

impl Audited for RemoveDirectory {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "directory.remove"
    }

    fn subject(&self, state: &State) -> Subject {
        let name = state.directory(self.directory).map(|directory| &*directory.name);
        Subject::new(name.unwrap_or_default(), Target::Directory(self.directory))
    }

    fn expecting(&self, version: RecordDigest) -> Option<RecordVersion> {
        Some(RecordVersion::Directory(self.directory, Some(version)))
    }
}
