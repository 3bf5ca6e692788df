//! Revokes a device that was lost.

use super::ownership::revoke;
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Reset, Subject};
use crate::command::{Apply, Moment, Refusal, RevokeDevice};
use crate::id::{AccessId, DeviceId, UserId};
use crate::state::State;
use crate::user::self_service::SelfService;

/// Removes a device that its user has lost, even if it is the last.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LoseDevice {
    /// The device.
    pub device: DeviceId,
}

impl LoseDevice {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::HelpUsers;
}

impl Apply for LoseDevice {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        revoke(state, self.device)
    }
}

impl Audited for LoseDevice {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        RevokeDevice { device: self.device }.authorize(state, actor)
    }

    fn action(&self) -> &'static str {
        "device.lose"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::device(state, self.device)
    }

    fn self_service(&self, state: &State, user: UserId, _: AccessId) -> Option<SelfService> {
        SelfService::losing(state, user, self.device)
    }

    fn resets(&self, state: &State) -> Option<Reset> {
        state.owner_of(self.device).map(Reset::method)
    }
}
