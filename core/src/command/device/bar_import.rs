//! Keeps a token out that its source has switched off.

use std::sync::Arc;

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::refusal::check_text;
use crate::command::{Apply, Moment, Refusal, Text};
use crate::id::UserId;
use crate::state::State;
use crate::user::import::{Fingerprint, UsedUp};

/// [Bars](State::barred_import) something that a file holds. An older export, or one in a format
/// without states, then does not switch it on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BarImport {
    /// Its owner, if that is a user here.
    pub user: Option<UserId>,
    /// Its serial number, for the history. It may be empty.
    pub serial: Arc<str>,
    /// Identifies it in other files.
    pub fingerprint: Fingerprint,
    /// Its passcodes that are used up.
    pub used: UsedUp,
}

impl BarImport {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditUsers;
}

impl Apply for BarImport {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        check_text(&self.serial, false, Text::Serial)?;
        state.bar_import(self.fingerprint, self.used);
        Ok(())
    }
}

impl Audited for BarImport {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, self.user)
    }

    fn action(&self) -> &'static str {
        "device.bar"
    }

    fn subject(&self, state: &State) -> Subject {
        match self.user {
            Some(user) => Subject::person(state, user),
            None => Subject::new(&self.serial, Target::Devices(Vec::new())),
        }
    }
}
