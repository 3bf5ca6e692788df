//! Records that a passkey can now be copied.

use crate::command::audit::{Subject, record_own_change};
use crate::command::{Apply, Moment, Refusal};
use crate::id::DeviceId;
use crate::state::State;
use crate::user::device::Kind;

/// Downgrades a passkey that was registered as device-bound, and has now signed that it can be synced.
/// Nothing upgrades it again: a copy may exist.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NotePasskeySynced {
    /// The passkey.
    pub device: DeviceId,
}

impl Apply for NotePasskeySynced {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let user = state.owner_of(self.device).ok_or(Refusal::DeviceUnknown)?;
        let subject = Subject::device(state, self.device);
        let before = subject.fields(state);
        let Some(Kind::Passkey(passkey)) = state.device_mut(self.device).map(|it| &mut it.kind)
        else {
            return Err(Refusal::DeviceMalformed);
        };
        if let Some(traits) = passkey.traits.as_mut().filter(|traits| !traits.is_syncable) {
            traits.is_syncable = true;
            record_own_change(state, at, user, "device.synced", subject, &before);
        }
        Ok(())
    }
}
