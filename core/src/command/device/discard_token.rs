//! Frees the key of a token that was imported by mistake.

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject};
use crate::command::{Apply, Moment, Refusal};
use crate::id::DeviceId;
use crate::state::State;

/// Removes a token in stock without revoking its key, or frees the key of a deleted user's token. A corrected
/// file can then import it again. Its used passcodes stay used.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DiscardToken {
    /// The token.
    pub device: DeviceId,
}

impl Apply for DiscardToken {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        if state.reserves_token_key(self.device) {
            state.set_token_key_reserved(self.device, false);
            return Ok(());
        }
        let device = state.device(self.device).ok_or(Refusal::DeviceUnknown)?;
        if device.user.is_some() {
            return Err(Refusal::DeviceTaken);
        }
        state.remove_device(self.device);
        Ok(())
    }
}

impl Audited for DiscardToken {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Permission::EditUsers, None)
    }

    fn action(&self) -> &'static str {
        "device.revoke"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::device(state, self.device)
    }
}
