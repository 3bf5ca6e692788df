//! Moves a token between the stock and a user.

use super::ownership::assign;
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Reset, Subject};
use crate::command::{Apply, Moment, Refusal};
use crate::id::{AccessId, DeviceId, UserId};
use crate::state::State;
use crate::user::self_service::SelfService;

/// Gives a token in stock to a user, or puts a user's back.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AssignDevice {
    /// The device.
    pub device: DeviceId,
    /// The new owner. `None`: the token goes back into stock.
    pub user: Option<UserId>,
}

impl AssignDevice {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::HelpUsers;
}

impl Apply for AssignDevice {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        assign(state, self.device, self.user)
    }
}

impl Audited for AssignDevice {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        let mut users = [state.owner_of(self.device), self.user].into_iter().flatten();
        users.try_for_each(|user| state.check_permission(actor, Self::PERMISSION, Some(user)))
    }

    fn action(&self) -> &'static str {
        "device.assign"
    }

    fn subject(&self, state: &State) -> Subject {
        match self.user {
            Some(user) => Subject::device_of(state, user, self.device),
            None => Subject::device(state, self.device),
        }
    }

    fn self_service(&self, state: &State, user: UserId, _: AccessId) -> Option<SelfService> {
        SelfService::giving_up(state, user, self.device).filter(|_| self.user.is_none())
    }

    fn resets(&self, state: &State) -> Option<Reset> {
        state.owner_of(self.device).filter(|_| self.user.is_none()).map(Reset::method)
    }
}
