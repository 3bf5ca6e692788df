//! Adds a group.

use std::sync::Arc;

use super::link_group::{authorize_origin, check_origin, link};
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject};
use crate::command::refusal::{check_count, check_text};
use crate::command::{Apply, Countable, Moment, Refusal, Text};
use crate::group::{Group, GroupOrigin};
use crate::id::GroupId;
use crate::limits::GROUPS_MAX;
use crate::state::State;

/// Adds a local group, or one that mirrors a group of a source. That source then runs in full.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AddGroup {
    /// Drawn at random by the proposer.
    pub id: GroupId,
    /// Unique name.
    pub name: Arc<str>,
    /// What it mirrors.
    pub origin: Option<GroupOrigin>,
}

impl AddGroup {
    /// The permission that it needs. With an origin, it also needs that to change the source.
    pub const PERMISSION: Permission = Permission::EditUsers;
}

impl Apply for AddGroup {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { id, ref name, ref origin } = *self;
        if let Some(origin) = origin {
            check_origin(state, origin)?;
            if let Some((_, other)) = state.group_by_origin(origin.source, origin.object) {
                return Err(Refusal::GroupMirrored(other.name.clone()));
            }
        }
        check_name(state, name)?;
        if state.group(id).is_some() {
            return Err(Refusal::IdTaken);
        }
        check_count(state.group_count() + 1, GROUPS_MAX, Countable::AllGroups)?;
        state.groups.insert(id, Group::new(name.clone(), None));
        origin.iter().for_each(|origin| link(state, at, id, origin));
        Ok(())
    }
}

/// Checks that a group can get this name.
pub(super) fn check_name(state: &State, name: &Arc<str>) -> Result<(), Refusal> {
    check_text(name, true, Text::Profile)?;
    state.group_by_name(name).map_or(Ok(()), |_| Err(Refusal::GroupExists(name.clone())))
}

impl Audited for AddGroup {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)?;
        self.origin.iter().try_for_each(|origin| authorize_origin(state, actor, origin))
    }

    fn action(&self) -> &'static str {
        "group.add"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject { name: (&*self.name).into(), ..Subject::group(state, self.id) }
    }
}
