//! Lets an app show passcodes.

use std::sync::Arc;

use crate::command::{Apply, Moment, Refusal};
use crate::factor::{Algorithm, DIGITS_MIN};
use crate::id::DeviceId;
use crate::limits::SEALED_BYTES_MAX;
use crate::sealed::Sealed;
use crate::state::State;
use crate::user::app_token::APP_PERIOD_SECONDS;
use crate::user::device::{Device, Kind};

/// Stores the key by which an app makes passcodes. The first one stays: the app keeps it as long as it
/// keeps its own key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GiveAppKey {
    /// The app.
    pub device: DeviceId,
    /// The key, sealed for the device's id.
    pub key: Sealed,
}

impl Apply for GiveAppKey {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { device: id, ref key } = *self;
        if key.as_bytes().len() > SEALED_BYTES_MAX {
            return Err(Refusal::KeyMalformed);
        }
        let app = state.device_mut(id).filter(|device| matches!(device.kind, Kind::App { .. }));
        let app = app.ok_or(Refusal::DeviceUnknown)?;
        if app.token.is_none() {
            let kind = Kind::totp(key.clone(), Algorithm::Sha1, DIGITS_MIN, APP_PERIOD_SECONDS);
            app.token = Some(Arc::new(Device { kind, created: at.now, ..app.clone() }));
        }
        Ok(())
    }

    fn secrets(&self, _: &State) -> Vec<&Sealed> {
        vec![&self.key]
    }
}
