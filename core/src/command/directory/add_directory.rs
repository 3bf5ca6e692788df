//! Adds a directory.

use super::put_directory::store_directory;
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::refusal::check_count;
use crate::command::{Apply, Countable, Moment, PutDirectory, Refusal};
use crate::limits::DIRECTORIES_MAX;
use crate::sealed::Sealed;
use crate::state::State;

/// Adds a directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AddDirectory(pub PutDirectory);

impl AddDirectory {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditDirectories;
}

impl Apply for AddDirectory {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self(put) = self;
        if state.directories.contains_key(&put.id) {
            return Err(Refusal::IdTaken);
        }
        check_count(state.directories.len() + 1, DIRECTORIES_MAX, Countable::Directories)?;
        store_directory(state, at, put)
    }

    fn secrets(&self, _: &State) -> Vec<&Sealed> {
        self.0.kind.secret().into_iter().collect()
    }
}

impl Audited for AddDirectory {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "directory.add"
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::new(&self.0.name, Target::Directory(self.0.id))
    }
}
