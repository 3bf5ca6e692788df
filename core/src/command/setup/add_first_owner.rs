//! Makes the first owner. One entry uses the link up, adds the user and gives the role, so only one
//! of two people with the same link succeeds.

use std::sync::Arc;

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::access::role::{Grant, OWNER};
use crate::client::{CONSOLE, Source};
use crate::command::audit::{Audited, Subject};
use crate::command::{AddUser, Apply, GrantRoles, Moment, Refusal};
use crate::sealed::Sealed;
use crate::state::State;

/// Adds a user as the first owner, and uses up the link for that.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AddFirstOwner {
    /// SHA-256 of the link's code.
    pub digest: [u8; 32],
    /// The owner, with a password and a second factor.
    pub user: AddUser,
}

impl AddFirstOwner {
    /// The permission that it needs. The node that has got the link's code proposes it.
    pub const PERMISSION: Permission = Permission::EditAdministrators;
}

impl Apply for AddFirstOwner {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        state.check_owner_link(&self.digest, at.now)?;
        // The second command may refuse after the first has changed the state.
        let mut next = state.clone();
        self.user.apply(&mut next, at)?;
        let grants = vec![Grant { role: OWNER.into(), groups: Arc::default(), via: None }];
        GrantRoles { user: self.user.id, grants }.apply(&mut next, at)?;
        // No second link follows, so it must not be spent on an owner who cannot sign in.
        let takes_password = next
            .client(CONSOLE)
            .is_some_and(|console| console.policy.first_factor.sources().contains(&Source::Local));
        let can_sign_in = takes_password && !next.owners_in_log(&next).is_empty();
        if !can_sign_in {
            return Err(Refusal::OwnersShutOut);
        }
        next.setup.link = None;
        // Only root makes the link, and a gap ends it.
        next.name_reviewer(self.user.id);
        next.setup.is_list_shown = Some(true);
        *state = next;
        Ok(())
    }

    fn secrets(&self, state: &State) -> Vec<&Sealed> {
        self.user.secrets(state)
    }
}

impl Audited for AddFirstOwner {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "admin.first"
    }

    fn subject(&self, state: &State) -> Subject {
        self.user.subject(state)
    }
}
