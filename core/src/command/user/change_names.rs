//! Changes a user's aliases.

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject};
use crate::command::refusal::check_count;
use crate::command::{Apply, Countable, Moment, RecordDigest, RecordVersion, Refusal};
use crate::id::UserId;
use crate::limits::USER_NAMES_MAX;
use crate::state::State;
use crate::user::name_index::FullName;

/// Gives a user further names, and takes others away: all or nothing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChangeNames {
    /// The user.
    pub user: UserId,
    /// Names to add.
    pub add: Vec<FullName>,
    /// Names to take away.
    pub remove: Vec<FullName>,
}

impl ChangeNames {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditUsers;
}

impl Apply for ChangeNames {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        let Self { user: id, ref add, ref remove } = *self;
        let old = state.user(id).ok_or(Refusal::UserUnknown)?;
        state.check_unlinked(id, "this user's aliases")?;
        check_count(add.len(), USER_NAMES_MAX, Countable::Names)?;
        let mut next = state.clone();
        // Adding comes first, so that one name can replace another that is needed.
        add.iter().try_for_each(|name| next.add_name(id, name))?;
        remove.iter().try_for_each(|name| next.take_name(id, name))?;
        next.remember_lost_names(id, old);
        next.follow_outage_names(id, old);
        *state = next;
        Ok(())
    }
}

impl Audited for ChangeNames {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, Some(self.user))?;
        // A role for some groups must not give names: a bare name no longer counts for anybody once two
        // people have it.
        match self.add.is_empty() {
            true => Ok(()),
            false => state.check_permission(actor, Self::PERMISSION, None),
        }
    }

    fn action(&self) -> &'static str {
        "user.alias"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::user(state, self.user)
    }

    fn expecting(&self, version: RecordDigest) -> Option<RecordVersion> {
        Some(RecordVersion::User(self.user, Some(version)))
    }
}
