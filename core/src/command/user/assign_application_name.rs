//! Chooses the name that applications get for a user.

use smol_str::SmolStr;

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, Refusal};
use crate::id::UserId;
use crate::state::State;

/// Makes one of a user's names the [application name](crate::user::naming::application). The user
/// then gets the accounts of a deleted, renamed or disabled user who had it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AssignApplicationName {
    /// The user.
    pub user: UserId,
    /// The name, in canonical form.
    pub name: SmolStr,
}

impl AssignApplicationName {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditUsers;
}

impl Apply for AssignApplicationName {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        state.assign_application_name(self.user, &self.name)
    }
}

impl Audited for AssignApplicationName {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, Some(self.user))?;
        // The earlier holder may have been outside the groups of a limited role.
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "user.application_name"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject { target: Target::ApplicationName(self.user), ..Subject::user(state, self.user) }
    }
}
