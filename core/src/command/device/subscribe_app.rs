//! Sets where pushes to an app go.

use crate::command::{Apply, Moment, Refusal};
use crate::id::DeviceId;
use crate::limits::SEALED_BYTES_MAX;
use crate::sealed::Sealed;
use crate::state::State;
use crate::user::device::Kind;

/// Sets how to wake an app when a login waits for its user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SubscribeApp {
    /// The app.
    pub device: DeviceId,
    /// How, sealed for the device's id.
    pub push: Sealed,
}

impl Apply for SubscribeApp {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        let Self { device: id, ref push } = *self;
        if push.as_bytes().len() > SEALED_BYTES_MAX {
            return Err(Refusal::KeyMalformed);
        }
        *pushed(state, id)? = Some(push.clone());
        Ok(())
    }

    fn secrets(&self, _: &State) -> Vec<&Sealed> {
        vec![&self.push]
    }
}

pub(super) fn pushed(state: &mut State, id: DeviceId) -> Result<&mut Option<Sealed>, Refusal> {
    let device = match state.devices.contains_key(&id) {
        true => state.device_mut(id),
        false => state.enrolments.device_mut(id),
    };
    match device.map(|device| &mut device.kind) {
        Some(Kind::App { push, .. }) => Ok(push),
        _ => Err(Refusal::DeviceUnknown),
    }
}
