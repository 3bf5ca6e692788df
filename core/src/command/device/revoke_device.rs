//! Revokes a device.

use super::ownership::revoke;
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Reset, Subject};
use crate::command::{Apply, Moment, Refusal};
use crate::id::{AccessId, DeviceId, UserId};
use crate::state::State;
use crate::user::self_service::SelfService;

/// Removes a device.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RevokeDevice {
    /// The device.
    pub device: DeviceId,
}

impl RevokeDevice {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::HelpUsers;
}

impl Apply for RevokeDevice {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        revoke(state, self.device)
    }
}

impl Audited for RevokeDevice {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        match state.owner_of(self.device) {
            Some(user) => state.check_permission(actor, Self::PERMISSION, Some(user)),
            None => state.check_permission(actor, Permission::EditUsers, None),
        }
    }

    fn action(&self) -> &'static str {
        "device.revoke"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::device(state, self.device)
    }

    fn self_service(&self, state: &State, user: UserId, _: AccessId) -> Option<SelfService> {
        SelfService::giving_up(state, user, self.device)
    }

    fn resets(&self, state: &State) -> Option<Reset> {
        state.owner_of(self.device).map(Reset::method)
    }
}
