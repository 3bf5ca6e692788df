//! Gives a device another name.

use std::sync::Arc;

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject};
use crate::command::refusal::check_text;
use crate::command::{Apply, Moment, Refusal, Text};
use crate::id::{AccessId, DeviceId, UserId};
use crate::state::State;
use crate::user::self_service::{Needs, SelfService};

/// Changes the label of a device, and nothing else.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RenameDevice {
    /// The device.
    pub device: DeviceId,
    /// Its new name. Empty: it is named after its kind.
    pub label: Arc<str>,
}

impl RenameDevice {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::HelpUsers;
}

impl Apply for RenameDevice {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        check_text(&self.label, false, Text::Label)?;
        let device = state.device_mut(self.device).ok_or(Refusal::DeviceUnknown)?;
        device.label = self.label.clone();
        Ok(())
    }
}

impl Audited for RenameDevice {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, state.owner_of(self.device))
    }

    fn action(&self) -> &'static str {
        "device.rename"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::device(state, self.device)
    }

    /// People choose what to remove by these names, so a session that was found open is not enough.
    /// A token with a serial number goes back into stock, and must not take a person's name along.
    fn self_service(&self, state: &State, user: UserId, _: AccessId) -> Option<SelfService> {
        let device = state.device(self.device).filter(|device| device.user == Some(user))?;
        let refusal = (!device.serial.is_empty()).then_some(Refusal::NotOffered);
        Some(SelfService { needs: Needs::Second, refusal, ..SelfService::harmless(None) })
    }
}
