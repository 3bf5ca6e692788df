//! Adds a user.

use std::sync::Arc;

use super::validation::{check_name, checked_profile};
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject};
use crate::command::device::new_device::{check_device, enrolled};
use crate::command::refusal::check_count;
use crate::command::{Apply, Countable, Moment, NewDevice, NewPassword, Refusal};
use crate::id::UserId;
use crate::limits::{USER_DEVICES_MAX, USER_NAMES_MAX, USERS_MAX};
use crate::sealed::Sealed;
use crate::state::State;
use crate::user::name::UserName;
use crate::user::name_index::FullName;
use crate::user::{Profile, User};

/// Adds a user, with devices.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AddUser {
    /// Drawn at random by the proposer.
    pub id: UserId,
    /// Canonical name.
    pub name: UserName,
    /// The descriptive part.
    pub profile: Profile,
    /// A local password.
    pub password: Option<NewPassword>,
    /// False adds the user disabled.
    pub enabled: bool,
    /// Devices to enrol along with the user.
    pub devices: Vec<NewDevice>,
    /// Further names.
    pub aliases: Vec<FullName>,
}

impl AddUser {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditUsers;
}

impl Apply for AddUser {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        self.aliases.iter().try_for_each(|alias| state.check_name(self.id, alias))?;
        check_count(self.aliases.len(), USER_NAMES_MAX, Countable::Names)?;
        check_name(state, self.id, &self.name)?;
        match state.users.get(&self.id) {
            Some(held) if held.name == self.name => {
                return Err(Refusal::UserExists(self.name.as_str().into()));
            }
            Some(_) => return Err(Refusal::IdTaken),
            None => {}
        }
        check_count(state.users.len() + 1, USERS_MAX, Countable::Users)?;
        check_count(self.devices.len(), USER_DEVICES_MAX, Countable::Devices)?;
        let profile = checked_profile(state, &self.profile)?;
        for (position, one) in self.devices.iter().enumerate() {
            check_device(state, one)?;
            let is_same = |other: &NewDevice| {
                other.id == one.id
                    || (!one.serial.is_empty() && other.serial == one.serial)
                    || one.kind.fingerprint().is_some_and(|it| other.kind.fingerprint() == Some(it))
            };
            if self.devices.iter().take(position).any(is_same) {
                return Err(Refusal::IdTaken);
            }
        }
        let user = User {
            profile: profile.into(),
            enabled: self.enabled,
            password: self.password.as_ref().map(|password| password.set(at)),
            devices: self.devices.iter().map(|one| one.id).collect(),
            has_enrolled: !self.devices.is_empty(),
            ..User::new(self.name.clone(), at.now)
        };
        state.check_joining(None, &user)?;
        for one in &self.devices {
            state.insert_device(one.id, Arc::new(enrolled(one, Some(self.id), at)));
        }

        state.users.insert(self.id, Arc::new(user));
        state.insert_name(&self.name, self.id);
        self.aliases.iter().try_for_each(|alias| state.add_name(self.id, alias))?;
        state.follow_edit(self.id, None);
        Ok(())
    }

    fn secrets(&self, _: &State) -> Vec<&Sealed> {
        let devices = self.devices.iter().flat_map(|device| device.kind.seals());
        self.password.iter().flat_map(NewPassword::seals).chain(devices).collect()
    }
}

impl Audited for AddUser {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)?;
        state.authorize_joining(actor, self.profile.groups.iter())
    }

    fn action(&self) -> &'static str {
        "user.add"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject { name: self.name.text(), ..Subject::user(state, self.id) }
    }
}
