//! Ends pushes to an app.

use super::subscribe_app::pushed;
use crate::command::{Apply, Moment, Refusal};
use crate::id::DeviceId;
use crate::sealed::Sealed;
use crate::state::State;

/// Removes a way to wake an app, if the app still has it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnsubscribeApp {
    /// The app.
    pub device: DeviceId,
    /// How it was woken.
    pub push: Sealed,
}

impl Apply for UnsubscribeApp {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        let Self { device: id, ref push } = *self;
        let present = pushed(state, id)?;
        if present.as_ref() == Some(push) {
            *present = None;
        }
        Ok(())
    }
}
