//! Renames a group.

use std::sync::Arc;

use super::add_group::check_name;
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject};
use crate::command::{Apply, Moment, Refusal};
use crate::id::GroupId;
use crate::state::State;

/// Renames a group. It keeps its members, its access and its roles.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RenameGroup {
    /// The group.
    pub group: GroupId,
    /// Its new name.
    pub name: Arc<str>,
}

impl RenameGroup {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditUsers;
}

impl Apply for RenameGroup {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        if state.group(self.group).ok_or(Refusal::GroupUnknown)?.name != self.name {
            check_name(state, &self.name)?;
            state.rename_group(at.index, self.group, &self.name);
        }
        Ok(())
    }
}

impl Audited for RenameGroup {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "group.rename"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::group(state, self.group)
    }
}
