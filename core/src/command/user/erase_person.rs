//! Erases a person.

use super::delete_user::{check_deletable, check_not_held};
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, DeleteUser, Moment, RecordDigest, RecordVersion, Refusal};
use crate::id::UserId;
use crate::state::State;

/// Removes a user, if there still is one, and has the nodes erase their records about the person.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ErasePerson {
    /// The user.
    pub user: UserId,
}

impl ErasePerson {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditUsers;
    /// Its name in the history.
    pub(crate) const ACTION: &'static str = "user.erase";
}

impl Apply for ErasePerson {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { user: id } = *self;
        let earlier_records = state.earlier_records(id);
        if let Some(user) = state.user(id).cloned() {
            check_not_held(state, id)?;
            // The refusal for the last owner comes later, as it does in released versions.
            if user.link.is_some() {
                check_deletable(state, id)?;
            }
            // Tokens with serial numbers go back into stock, without the person's name on them.
            for device in user.devices.iter() {
                state.device_mut(*device).into_iter().for_each(|device| device.label = "".into());
            }
            DeleteUser { user: id }.apply(state, at)?;
        }
        state.forget_person(id);
        for earlier in earlier_records {
            state.forget_person(earlier);
        }
        Ok(())
    }
}

impl Audited for ErasePerson {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, Some(self.user))?;
        // A role for some groups covers no deleted user, and must not reach one by making a user look alike.
        let Err(refusal) = state.check_permission(actor, Self::PERMISSION, None) else {
            return Ok(());
        };
        let earlier_records = state.earlier_records(self.user);
        if earlier_records.iter().all(|id| state.erasure.undone_imports.contains_key(id)) {
            return Ok(());
        }
        Err(refusal)
    }

    fn action(&self) -> &'static str {
        Self::ACTION
    }

    fn subject(&self, _: &State) -> Subject {
        // The record of it stays, so it must not name the person.
        Subject::new(&self.user.to_string(), Target::None)
    }

    fn expecting(&self, version: RecordDigest) -> Option<RecordVersion> {
        Some(RecordVersion::User(self.user, Some(version)))
    }
}
